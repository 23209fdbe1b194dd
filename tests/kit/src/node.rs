//! Creates and starts nodes as an operator does: `rakit init` or a settings file, then `rakit serve`.
//!
//! Invariant: any setting that a [`Node`] does not override keeps the default of the program under test.

use std::io;
use std::net::TcpListener;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use command_fds::{CommandFdExt as _, FdMapping};
use serde::Deserialize;

use crate::process::{Process, tethered};
use crate::{command, wait, write_file};

/// The first account of every test cluster.
pub const ADMIN: &str = "admin";
pub const PASSWORD: &str = "kata-sandi-klaster-uji";

/// A node's addresses and the way it is started. Changes take effect at its next start.
#[derive(Clone, Debug, Default)]
pub struct Node {
    /// Its node ID; 0 before it has joined.
    pub id: u64,
    /// Its directory: settings, certificates, data.
    pub dir: PathBuf,
    /// Base URL of the public listener.
    pub public: String,
    /// Base URL of the officer listener.
    pub officer: String,
    /// Base URL of the listener for operators.
    pub ops: String,
    pub program: PathBuf,
    /// Its log file, appended to across restarts.
    pub log: PathBuf,
    /// Additional environment variables. `RAKIT_*` variables override the settings file.
    pub environment: Vec<(String, String)>,
    pub namespace: Option<String>,
    /// Listening sockets, each with its name. They are held open for the node, as with socket activation, so that its
    /// ports stay open during a restart.
    pub sockets: Vec<(&'static str, Arc<TcpListener>)>,
}

/// Options for a node that joins later.
#[derive(Clone, Debug, Default)]
pub struct Guest {
    /// Whether it is a read-only edge node.
    pub edge: bool,
    /// The node's advertised peer address, if different from the listen address.
    pub advertised: Option<String>,
}

/// Creates a CA and the first nodes of a cluster in `dir`. The nodes use the addresses in `hosts`, or loopback if
/// `hosts` is empty.
pub async fn init(
    program: &Path,
    place: (&Path, &str),
    size: (usize, u16),
    hosts: &[String],
) -> io::Result<Vec<Node>> {
    init_at(program, place, size, hosts, None).await
}

/// Like [`init`], but starts the cluster at the given feature level. `None` selects the program's default.
pub async fn init_at(
    program: &Path,
    (dir, name): (&Path, &str),
    (nodes, base_port): (usize, u16),
    hosts: &[String],
    level: Option<u32>,
) -> io::Result<Vec<Node>> {
    let password = dir.with_extension("password");
    write_file(&password, PASSWORD)?;
    let mut init = command::rakit(program, ["init", "--json", "--name", name]);
    init.args(["--nodes", &nodes.to_string(), "--base-port", &base_port.to_string()]);
    init.args(hosts.iter().flat_map(|host| ["--host", host]));
    if let Some(level) = level {
        init.args(["--level", &level.to_string()]);
    }
    init.arg("--cluster-dir").arg(dir).arg("--admin-password-file").arg(password);
    let output = command::run(&mut init, wait::PATIENCE).await?;
    if !output.done() {
        return Err(io::Error::other(format!("rakit init: {}", output.reason())));
    }
    parse(program, &output.stdout)
}

/// The nodes in the output of `rakit init --json` or `rakit restore --json`.
pub fn parse(program: &Path, printed: &str) -> io::Result<Vec<Node>> {
    #[derive(Deserialize)]
    struct Output {
        nodes: Vec<Entry>,
    }
    #[derive(Deserialize)]
    struct Entry {
        id: u64,
        settings: PathBuf,
        public: String,
        officer: String,
        ops: String,
    }
    let output: Output =
        serde_json::from_str(printed).map_err(|error| io::Error::other(format!("{error}: {printed}")))?;
    let node = |Entry { id, settings, public, officer, ops }| {
        let dir = settings.parent().unwrap_or(&settings);
        Node { id, public, officer, ops, ..Node::in_dir(program, dir) }
    };
    Ok(output.nodes.into_iter().map(node).collect())
}

impl Node {
    fn in_dir(program: &Path, dir: &Path) -> Self {
        Self {
            dir: dir.to_owned(),
            program: program.to_owned(),
            log: dir.join("rakit.log"),
            ..Self::default()
        }
    }

    /// Creates a directory with only a settings file, ready for `rakit join`. An edge gets no officer listener.
    pub fn empty(program: &Path, dir: &Path, ports: [u16; 4], guest: &Guest) -> io::Result<Self> {
        std::fs::create_dir_all(dir)?;
        let name = dir.file_name().unwrap_or_default().display();
        let [public, officer, peer, ops] = ports.map(|port| format!("127.0.0.1:{port}"));
        let advertised = guest.advertised.as_ref().unwrap_or(&peer);
        let officer_section = if guest.edge {
            String::new()
        } else {
            format!("[listeners.officer]\naddress = \"{officer}\"\nurl = \"https://{officer}\"\n")
        };
        let text = format!(
            r#"[node]
name = "{name}"
data = "data"
[listeners.public]
address = "{public}"
url = "http://{public}"
{officer_section}[listeners.peer]
address = "{peer}"
advertised = "{advertised}"
[listeners.ops]
address = "{ops}"
url = "http://{ops}"
[tls]
ca = "tls/ca.pem"
peer_certificate = "tls/peer.pem"
peer_key = "tls/peer-key.pem"
server_certificate = "tls/server.pem"
server_key = "tls/server-key.pem"
"#
        );
        let (public, officer, ops) =
            (format!("http://{public}"), format!("https://{officer}"), format!("http://{ops}"));
        let node = Self { public, officer, ops, ..Self::in_dir(program, dir) };
        write_file(&node.settings(), &text)?;
        Ok(node)
    }

    /// Makes the node exit at once if data, certificates or ports are missing, instead of waiting for them.
    #[must_use]
    pub fn without_waiting(mut self) -> Self {
        self.environment.push(("RAKIT_WAIT_S".to_owned(), "0".to_owned()));
        self
    }

    pub fn settings(&self) -> PathBuf {
        self.dir.join("rakit.toml")
    }

    /// The command line that starts this node. The first element is the program.
    pub fn command(&self) -> [String; 4] {
        let text = |path: &Path| path.display().to_string();
        [text(&self.program), "serve".to_owned(), "--config".to_owned(), text(&self.settings())]
    }

    pub fn join(&self, invitation: &Path) -> tokio::process::Command {
        let mut join = command::rakit(&self.program, ["join", "--host", "127.0.0.1"]);
        join.arg("--invitation").arg(invitation).arg("--config").arg(self.settings());
        join
    }

    /// Starts `rakit serve` without waiting for it.
    pub fn start(&self) -> io::Result<Process> {
        let [program, arguments @ ..] = self.command();
        let mut command = if self.sockets.is_empty() {
            tethered(program, self.namespace.as_deref())
        } else {
            self.with_sockets(&program)?
        };
        command.args(arguments).env("LANG", "en_US.UTF-8").envs(self.environment.iter().cloned());
        Process::spawn(&mut command, &self.log)
    }

    /// Passes the sockets as in `sd_listen_fds(3)`. `LISTEN_PID` must be the node's PID, so a shell sets it to its own
    /// PID and then replaces itself with the node.
    fn with_sockets(&self, program: &str) -> io::Result<Command> {
        const FIRST: i32 = 3;
        let names: Vec<&str> = self.sockets.iter().map(|(name, _)| *name).collect();
        let mappings = (FIRST..).zip(&self.sockets).map(|(child_fd, (_, socket))| {
            Ok(FdMapping { parent_fd: socket.as_fd().try_clone_to_owned()?, child_fd })
        });
        let mut command = tethered("sh", self.namespace.as_deref());
        command.fd_mappings(mappings.collect::<io::Result<_>>()?).map_err(io::Error::other)?;
        command.args(["-c", "LISTEN_PID=$$ exec \"$@\"", "sh", program]);
        command.env("LISTEN_FDS", names.len().to_string()).env("LISTEN_FDNAMES", names.join(":"));
        Ok(command)
    }
}
