//! Creates the certificates, settings and data directories of all nodes of a new cluster.
//!
//! ```text
//! DIR/ca/                       the certificate authority
//! DIR/context.json              where commands find the cluster
//! DIR/operator/                 the certificate of those commands, if the nodes serve a public name
//! DIR/node-N/rakit.toml         settings of the node with number N
//! DIR/node-N/tls/               its certificates
//! DIR/node-N/data/              its data
//! ```
//!
//! Invariant: a node's directory can be moved to another machine as a whole: its settings name no path outside it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use crate::ca::{self, Authority};
use crate::durable::{self, Access};
use crate::failure::Failure;
use crate::founding::{Administrator, Founding, FoundingMember};
use crate::settings::{Listener, Listeners, NameListener, Node, Peer, ProxiedListener, Settings, Tls};
use crate::tls::identity::NodeName;
use crate::{file_system, sites, text};
use tally::ids::NodeId;

use crate::context::{Context, ContextAccount, ContextNode};

/// Port offset between consecutive nodes.
const PORTS_PER_NODE: u16 = 10;
/// Offset between the local ports of consecutive SSH tunnels. Each tunnel leads to one machine's ops listener.
const PORTS_PER_TUNNEL: u16 = 100;
const NODES_MAX: usize = 9;

/// Initialises a new node's data directory. Returns the node's incarnation identifier.
pub type CreateData = fn(&Path, NodeName) -> Result<[u8; 16], Failure>;

#[derive(Clone, Debug)]
pub struct Blueprint {
    /// Directory for the authority and all nodes.
    pub directory: PathBuf,
    pub name: String,
    pub nodes: usize,
    /// The host of each node, in node order. With a single host, all nodes run on that machine.
    pub hosts: Vec<String>,
    /// First port. On one machine, node `i` uses four ports, starting at `base_port + 10 i`.
    pub base_port: u16,
    /// Template for each node's settings; `None` selects the defaults. Three things are not copied from it: node names,
    /// addresses, and the paths of the files that the certificate authority issues.
    pub model: Option<Settings>,
    /// If set, nodes are named by position: `node-0`, `node-1` and so on. Otherwise each node is named `node-ID`.
    pub names_from_zero: bool,
}

/// A node that has certificates and settings, but no data yet.
#[derive(Clone, Debug)]
pub struct PlannedNode {
    pub name: NodeName,
    pub data: PathBuf,
    pub settings: Settings,
    file: PathBuf,
}

#[derive(Clone, Debug, serde::Serialize)]
pub struct NodeEndpoints {
    pub id: u64,
    pub settings: PathBuf,
    pub public: String,
    pub officer: String,
    pub ops: String,
}

impl Blueprint {
    /// Makes the nodes serve readers and officers as `https://domain`, with a certificate from `acme_directory`.
    pub fn under_name(self, domain: &str, acme_directory: &str) -> Result<Self, Failure> {
        self.refuse_shared_host(domain)?;
        let url = format!("https://{domain}");
        let mut model = self.settings(0)?;
        model.listeners.public.url.clone_from(&url);
        model.tls.common_url = Some(url);
        model.serve_public_name(unspecified(model.listeners.peer.address.ip()), acme_directory);
        "node".clone_into(&mut model.node.name);
        crate::settings::check(&model, "--domain")?;
        Ok(Self { model: Some(model), ..self })
    }

    fn refuse_shared_host(&self, domain: &str) -> Result<(), Failure> {
        if self.hosts.iter().any(|host| host.trim_end_matches('.').eq_ignore_ascii_case(domain)) {
            return Err(Failure::usage(text!(
                "--host {domain}: itu nama publik, yang dipakai semua mesin; sebutkan nama lain atau alamat IP mesinnya",
                "--host {domain}: that is the public name, which all machines share; give the machine's own name or IP address"
            )));
        }
        Ok(())
    }

    /// Creates a new cluster's authority, nodes and founding plan. Refuses a directory that has an authority. After a
    /// failure the files stay for inspection, and the operator must remove them.
    /// `site_names` are the values of `--site`.
    pub fn make(
        &self,
        username: &str,
        password: &str,
        level: u32,
        site_names: &[String],
        create_data: CreateData,
    ) -> Result<Vec<NodeEndpoints>, Failure> {
        let administrator = administrator(username, password)?;
        let site_names = sites::for_each_node(site_names, self.nodes)?;
        let planned = self.plan(1)?;
        let mut members = Vec::new();
        for node in &planned {
            let incarnation = create_data(&node.data, node.name)?;
            members.push(FoundingMember::of(node.name.node.0, &incarnation, &node.settings.listeners));
        }
        // The node with the lowest id founds the cluster, so only it gets the founding plan. The plan is written last.
        if let Some(founder) = planned.first() {
            sites::save(&founder.data, members.iter().map(|member| member.id).zip(site_names).collect())?;
            Founding { name: self.name.clone(), members, administrator, level }.save(&founder.data)?;
        }
        Ok(planned.iter().map(PlannedNode::made).collect())
    }

    /// Creates everything except the nodes' data: the authority, and each node's certificates and settings. Node ids
    /// start at `first`.
    pub fn plan(&self, first: u64) -> Result<Vec<PlannedNode>, Failure> {
        if self.nodes == 0 || self.nodes > NODES_MAX {
            return Err(Failure::usage(text!(
                "banyaknya simpul harus 1 sampai {NODES_MAX}",
                "the number of nodes must be 1 to {NODES_MAX}"
            )));
        }
        if self.hosts.len() != 1 && self.hosts.len() != self.nodes {
            return Err(Failure::usage(text!(
                "beri satu --host, atau satu untuk setiap simpul",
                "give one --host, or one for each node"
            )));
        }
        if let Some(model) = &self.model
            && let Some(domain) = model.tls.common_dns_name()
            && model.listeners.has_only_https_open()
        {
            self.refuse_shared_host(&domain)?;
        }
        // Build the settings first, so that a port out of range fails before the authority is created.
        let settings = (0..self.nodes).map(|place| self.settings(place)).collect::<Result<Vec<_>, _>>()?;
        file_system::check(&self.directory)?;
        Authority::check_hosts(&self.hosts)?;
        let ca_directory = self.directory.join("ca");
        let mut authority = Authority::create(&ca_directory, &self.name)?;
        authority.permit(&ca_directory, &self.hosts)?;
        let mut planned = Vec::new();
        for (place, mut settings) in settings.into_iter().enumerate() {
            let id = u64::try_from(place).ok().and_then(|place| first.checked_add(place));
            let id =
                id.ok_or_else(|| Failure::failed(text!("nomor simpul habis", "no node number is left")))?;
            settings.node.name =
                if self.names_from_zero { format!("node-{place}") } else { format!("node-{id}") };
            let directory = self.directory.join(&settings.node.name);
            let name = NodeName { cluster: authority.cluster, node: NodeId(id), edge: false };
            authority.issue(name, &self.names(place), &directory.join("tls"))?;
            let content = settings.to_file()?;
            let file = directory.join("rakit.toml");
            durable::write(&file, content.as_bytes(), Access::Everyone)
                .map_err(|error| Failure::failed(format!("{}: {error}", file.display())))?;
            let data = directory.join(&settings.node.data);
            planned.push(PlannedNode { name, data, settings, file });
        }
        Ok(planned)
    }

    /// Returns the `context.json` for these nodes, and SSH commands for tunnels. Call it after [`Self::plan`].
    ///
    /// Each ops listener is bound to loopback. Commands reach nodes that serve a public name at their peers' port, with
    /// an operator's certificate that this function issues. They reach other nodes on several machines through tunnels.
    pub fn context(
        &self,
        made: &[NodeEndpoints],
        admin: ContextAccount,
    ) -> Result<(Context, Vec<String>), Failure> {
        let ca = Some(Path::new("ca").join(ca::AUTHORITY_CERTIFICATE));
        let mut context = Context { ca, admin, ..Context::default() };
        if self.model.as_ref().is_some_and(|model| model.listeners.has_only_https_open()) {
            context.use_operator_certificate(&self.directory)?;
        }
        let mut tunnels = Vec::new();
        let port = self.base_port + 3;
        for (number, node) in (0_u16..).zip(made) {
            let place = usize::from(number);
            let listeners = self.settings(place)?.listeners;
            let mut ops = node.ops.clone();
            if context.certificate.is_some() {
                ops = format!("https://{}", listeners.peer.advertised);
            } else if self.hosts.len() > 1 {
                let here = port.saturating_add(number * PORTS_PER_TUNNEL);
                tunnels.push(format!("ssh -fN -L {here}:127.0.0.1:{port} root@{}", self.host(place)));
                ops = format!("http://127.0.0.1:{here}");
            }
            // Commands trust only the cluster's authority, so they do not read under the public name.
            let public = if listeners.has_only_https_open() {
                node.officer.clone()
            } else {
                self.own_public_url(place)?
            };
            context.nodes.push(ContextNode { id: Some(node.id), public, officer: node.officer.clone(), ops });
        }
        Ok((context, tunnels))
    }

    fn host(&self, place: usize) -> &str {
        self.hosts.get(place).or_else(|| self.hosts.first()).map_or("127.0.0.1", String::as_str)
    }

    /// The host as URLs write it.
    fn url_host(&self, place: usize) -> String {
        let host = self.host(place);
        if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
    }

    /// The port of a node's listener: `more` is 0 for the public, 1 for officers, 2 for peers and 3 for operators.
    fn port(&self, place: usize, more: u16) -> Result<u16, Failure> {
        let shift = if self.hosts.len() > 1 { Some(0) } else { u16::try_from(place).ok() };
        let first = shift
            .and_then(|shift| shift.checked_mul(PORTS_PER_NODE))
            .and_then(|shift| self.base_port.checked_add(shift));
        first.and_then(|first| first.checked_add(more)).filter(|port| *port > 3).ok_or_else(|| {
            let base = self.base_port;
            Failure::usage(text!(
                "--base-port {base}: porta semua simpul harus antara 1 dan 65535",
                "--base-port {base}: the ports of all nodes must be from 1 to 65535"
            ))
        })
    }

    fn own_public_url(&self, place: usize) -> Result<String, Failure> {
        let scheme = if self.model.as_ref().is_some_and(|model| model.tls.public) { "https" } else { "http" };
        Ok(format!("{scheme}://{}:{}", self.url_host(place), self.port(place, 0)?))
    }

    /// The URL that readers and officers share, if the model has one.
    fn shared_url(&self) -> Option<&String> {
        let model = self.model.as_ref()?;
        model.tls.common_url.as_ref().filter(|url| **url == model.listeners.public.url)
    }

    /// Host names for a node's server certificate.
    fn names(&self, place: usize) -> Vec<String> {
        let mut names = vec![self.host(place).to_owned()];
        for local in ["localhost", "127.0.0.1"] {
            if !names.iter().any(|name| name == local) {
                names.push(local.to_owned());
            }
        }
        names
    }

    fn settings(&self, place: usize) -> Result<Settings, Failure> {
        let host = self.host(place);
        let shown = self.url_host(place);
        let any = match host.parse::<IpAddr>() {
            Ok(address) if address.is_loopback() => shown.as_str(),
            Ok(address) if address.is_ipv6() => "[::]",
            Ok(_) | Err(_) => "0.0.0.0",
        };
        let port = |more: u16| self.port(place, more);
        let (public, officer, peer, ops) = (port(0)?, port(1)?, port(2)?, port(3)?);
        let address = |ip: &str, port: u16| {
            format!("{ip}:{port}").parse().map_err(|_| {
                Failure::usage(text!("--host {host}: bukan alamat", "--host {host}: not an address"))
            })
        };
        let file = |name: &str| Path::new("tls").join(name);
        let fronted = |address, url, model: Option<&ProxiedListener>| ProxiedListener {
            address,
            url,
            proxies: model.map(|model| model.proxies.clone()).unwrap_or_default(),
            proxy_protocol: model.is_some_and(|model| model.proxy_protocol),
        };
        let (listeners, tls) = self.model.as_ref().map(|model| (&model.listeners, &model.tls)).unzip();
        let is_public_tls = tls.is_some_and(|tls| tls.public);
        let public_url = self.shared_url().cloned().map_or_else(|| self.own_public_url(place), Ok)?;
        let officer_url = format!("https://{shown}:{officer}");
        let node = Node { name: String::new(), data: PathBuf::from("data") };
        // Only one node of a machine can have the ports of the public name.
        let of_name = |model: Option<NameListener>| {
            let old = model.and_then(|model| model.address).filter(|_| self.hosts.len() > 1 || place == 0);
            // A public name is served on every interface, even if the peers use loopback.
            let own =
                |old: SocketAddr| if old.ip().is_unspecified() { Ok(old) } else { address(any, old.port()) };
            old.map(own).transpose().map(|address| NameListener { address })
        };
        let has_only_https_open = listeners.is_some_and(Listeners::has_only_https_open);
        let mut listeners = Listeners {
            public: fronted(address(any, public)?, public_url, listeners.map(|model| &model.public)),
            officer: Some(fronted(
                address(any, officer)?,
                officer_url,
                listeners.and_then(|model| model.officer.as_ref()),
            )),
            peer: Peer {
                address: address(any, peer)?,
                advertised: format!("{shown}:{peer}"),
                overrides: String::new(),
            },
            ops: Listener { address: address("127.0.0.1", ops)?, url: format!("http://127.0.0.1:{ops}") },
            https: of_name(listeners.map(|model| model.https))?,
            http: of_name(listeners.map(|model| model.http))?,
        };
        if has_only_https_open && listeners.https.address.is_some() {
            listeners.keep_only_https_open();
        }
        let tls = Tls {
            ca: file(ca::AUTHORITY_CERTIFICATE),
            peer_certificate: file(ca::PEER_CERTIFICATE),
            peer_key: file(ca::PEER_KEY),
            server_certificate: file(ca::SERVER_CERTIFICATE),
            server_key: file(ca::SERVER_KEY),
            public: is_public_tls,
            crl: None,
            common_url: tls.and_then(|tls| tls.common_url.clone()),
            common_certificate: tls.and_then(|tls| tls.common_certificate.clone()),
            common_key: tls.and_then(|tls| tls.common_key.clone()),
        };
        Ok(match self.model.clone() {
            Some(model) => Settings { node, listeners, tls, ..model },
            None => Settings::with_defaults(node, listeners, tls),
        })
    }
}

/// The address for all interfaces of the family of `ip`.
fn unspecified(ip: IpAddr) -> IpAddr {
    if ip.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}

impl PlannedNode {
    /// The node's id, settings file and URLs, for the command's output.
    pub fn made(&self) -> NodeEndpoints {
        let listeners = &self.settings.listeners;
        NodeEndpoints {
            id: self.name.node.0,
            settings: self.file.clone(),
            public: listeners.public.url.clone(),
            officer: listeners.officer_url(),
            ops: listeners.ops.url.clone(),
        }
    }
}

/// Builds the first administrator's account: checks the username and hashes the password.
pub fn administrator(username: &str, password: &str) -> Result<Administrator, Failure> {
    if !tally::account::username_allowed(username) {
        return Err(Failure::usage(text!(
            "nama pengguna \"{username}\" hanya boleh a-z, 0-9, titik, - dan _",
            "user name \"{username}\" may only have a-z, 0-9, dots, - and _"
        )));
    }
    let password_hash = api_contract::credentials::password::hash(password)
        .map_err(|error| Failure::failed(error.to_string()))?;
    Ok(Administrator { username: username.to_owned(), password_hash })
}
