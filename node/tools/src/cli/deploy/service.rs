//! A node's directory and systemd units on its machine.
//!
//! Invariant: a node's data is never replaced, and is never left on two machines.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use node_setup::failure::Failure;
use node_setup::settings::{self, Settings};
use node_setup::text;

use super::machine::{Access, Machine};
use crate::poller::host_of;

pub(super) const HOME: &str = "/var/lib/rakit";
pub(super) const DATA: &str = "/var/lib/rakit/data";
pub(super) const SETTINGS_FILE: &str = "/var/lib/rakit/rakit.toml";
pub(super) const INVITATION: &str = "/var/lib/rakit/invitation.json";
pub(super) const UNIT: &str = "rakit.service";
/// The sockets of the listeners that `https` replaces.
pub(super) const PROXIED_SOCKETS: [&str; 2] = ["rakit-public.socket", "rakit-officer.socket"];
/// Holds the certificate of the node that is being copied, until the copy is complete.
const INCOMPLETE: &str = "/var/lib/rakit/incomplete";
/// The port of `rakit-peer.socket`.
const PEER_PORT: u16 = 8082;
/// Deadline of the copy of a node. A restored one has all photos.
const COPY_MAX: &str = "24h";
const MOVED: &str = "moved";

/// A node whose directory is still in the cluster's directory.
pub(super) struct UnmovedNode {
    directory: PathBuf,
    pub(super) host: String,
}

impl UnmovedNode {
    /// Lists the nodes in the cluster's directory, and checks that the units can run them.
    pub(super) fn list(cluster_directory: &Path) -> Result<Vec<Self>, Failure> {
        let shown = cluster_directory.display();
        let failed = |error: std::io::Error| Failure::failed(format!("{shown}: {error}"));
        let mut nodes: Vec<Self> = Vec::new();
        for entry in cluster_directory.read_dir().map_err(failed)? {
            let directory = entry.map_err(failed)?.path();
            let file = directory.join("rakit.toml");
            if directory.extension().is_some_and(|extension| extension == MOVED) {
                std::fs::remove_dir_all(&directory).map_err(failed)?;
            } else if file.exists() {
                let text = std::fs::read_to_string(&file).map_err(failed)?;
                let settings = parse(&text, &file.display().to_string())?;
                let host = host_of(&settings.listeners.peer.advertised).to_owned();
                if nodes.iter().any(|node| node.host == host) {
                    return Err(shared_machine());
                }
                nodes.push(Self { directory, host });
            }
        }
        Ok(nodes)
    }

    /// Fails if the machine has another node. Returns whether it has all of this one.
    pub(super) fn is_on(&self, machine: &Machine) -> Result<bool, Failure> {
        let identity = Some(self.identity()?);
        if !machine.has(DATA)? || machine.read(INCOMPLETE)? == identity {
            return Ok(false);
        }
        if machine.read("/var/lib/rakit/tls/peer.pem")? == identity {
            Ok(true)
        } else {
            Err(occupied(machine))
        }
    }

    fn identity(&self) -> Result<String, Failure> {
        std::fs::read_to_string(self.directory.join("tls/peer.pem")).map_err(|error| self.failure(&error))
    }

    fn failure(&self, cause: &impl std::fmt::Display) -> Failure {
        Failure::failed(format!("{}: {cause}", self.directory.display()))
    }

    pub(super) fn move_to(&self, machine: &Machine) -> Result<(), Failure> {
        if !self.is_on(machine)? {
            machine.write(INCOMPLETE, Access::Node, &self.identity()?)?;
            self.copy_to(machine)?;
            machine.run(&["rm", INCOMPLETE])?;
            machine.run(&["sync", "--file-system", HOME])?;
        }
        // Rename first, so that an interrupted removal leaves nothing that looks like a node.
        let moved = self.directory.with_extension(MOVED);
        let removed = std::fs::rename(&self.directory, &moved).and_then(|()| std::fs::remove_dir_all(&moved));
        removed.map_err(|error| self.failure(&error))
    }

    fn copy_to(&self, machine: &Machine) -> Result<(), Failure> {
        let mut pack = Command::new("tar");
        pack.args(["--create", "--file=-", "--directory"]).arg(&self.directory).arg(".");
        let mut pack = pack.stdout(Stdio::piped()).spawn().map_err(|error| self.failure(&error))?;
        let unpack = ["tar", "--extract", "--file=-", "--no-overwrite-dir", "--directory", HOME];
        let command = machine.command(&[&unpack, &["sync", "--file-system", HOME]], COPY_MAX);
        let unpacked = machine.attempt(command, pack.stdout.take().map_or_else(Stdio::null, Stdio::from));
        let packed = pack.wait().map_err(|error| self.failure(&error))?;
        unpacked?.map_err(|cause| machine.failure(&unpack, &cause))?;
        if packed.success() { Ok(()) } else { Err(self.failure(&format!("tar: {packed}"))) }
    }
}

/// Parses settings, and checks that they are those of `rakit init --domain`.
fn parse(text: &str, name: &str) -> Result<Settings, Failure> {
    let settings = settings::parse(text, name, &[])?;
    if settings.tls.common_url.is_none() {
        return Err(Failure::usage(text!(
            "{name}: tidak ada nama publik; buat klasternya dengan `rakit init --domain`, atau `rakit restore --settings`",
            "{name}: has no public name; make the cluster with `rakit init --domain`, or `rakit restore --settings`"
        )));
    }
    if settings.listeners.peer.address.port() != PEER_PORT {
        return Err(shared_machine());
    }
    Ok(settings)
}

fn shared_machine() -> Failure {
    Failure::usage(text!(
        "perlu satu mesin per simpul, dengan porta bawaan; buat klasternya lagi dengan satu --host per simpul",
        "each node needs its own machine and the default ports; make the cluster again with one --host for each node"
    ))
}

pub(super) fn occupied(machine: &Machine) -> Failure {
    let host = &machine.host;
    Failure::precondition(text!(
        "{host}: {HOME} sudah berisi simpul lain, yang tidak disentuh; hentikan simpul itu dan pindahkan isinya, lalu ulangi",
        "{host}: {HOME} has another node, which was not touched; stop that node and move its files away, then repeat"
    ))
}

/// Whether a machine's node has ever started.
pub(super) fn has_run(machine: &Machine) -> Result<bool, Failure> {
    machine.has(&format!("{DATA}/{}", node_setup::log_key::FILE))
}

/// The settings of the node on a machine.
pub(super) fn settings(machine: &Machine) -> Result<Settings, Failure> {
    let host = &machine.host;
    if !machine.has(DATA)? {
        return Err(Failure::precondition(text!(
            "{host}: data simpulnya hilang; keluarkan simpul itu dengan `rakit node remove`, lalu sebutkan {host} sebagai host baru",
            "{host}: the node's data is gone; remove that node with `rakit node remove`, then name {host} as a new host"
        )));
    }
    parse(&machine.run(&["cat", SETTINGS_FILE])?, &format!("{host}:{SETTINGS_FILE}"))
}

/// Links a drop-in of the package, so that it follows upgrades. An existing file stays.
pub(super) fn link_drop_in(machine: &Machine, name: &str) -> Result<(), Failure> {
    const FOLDER: &str = "/etc/systemd/system/rakit.service.d";
    if !machine.has(&format!("{FOLDER}/{name}"))? {
        machine.run(&["mkdir", "--parents", FOLDER])?;
        machine.run(&["ln", "--symbolic", "--force", &format!("/usr/share/rakit/{name}"), FOLDER])?;
    }
    Ok(())
}

/// Sets the node up to start at every boot. A running node is left as it is.
pub(super) fn enable(machine: &Machine) -> Result<(), Failure> {
    let listeners = settings(machine)?.listeners;
    if !machine.succeeds(&["systemctl", "is-active", UNIT])? {
        machine.run(&["chown", "--recursive", "rakit:rakit", HOME])?;
        machine.run(&["chmod", "700", HOME])?;
        link_drop_in(machine, "scanner.conf")?;
        if listeners.https.address.is_some() {
            link_drop_in(machine, "https.conf")?;
        }
        let switch = if listeners.has_only_https_open() { &["disable", "--now"][..] } else { &["enable"] };
        machine.run(&[&["systemctl"], switch, &PROXIED_SOCKETS].concat())?;
    }
    machine.run(&["systemctl", "enable", "rakit-peer.socket", "rakit-ops.socket", UNIT]).map(drop)
}

/// Returns once the node serves.
pub(super) fn start(machine: &Machine) -> Result<(), Failure> {
    // The unit would wait a day for a port that is in use.
    let start = machine.command(&[&["systemctl", "start", UNIT]], "5m");
    if machine.attempt(start, Stdio::null())?.is_ok() {
        return machine.run(&["rm", "--force", INVITATION]).map(drop);
    }
    let host = &machine.host;
    let status = machine.run(&["systemctl", "show", "--value", "--property=StatusText", UNIT])?;
    let status = status.trim();
    Err(Failure::failed(text!(
        "{host}: simpul tidak menyala ({status}); lihat `journalctl -u rakit`, lalu ulangi",
        "{host}: the node does not start ({status}); see `journalctl -u rakit`, and repeat"
    )))
}
