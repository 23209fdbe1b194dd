//! Three nodes under one name, each on its own loopback address, and Pebble as their authority.
//!
//! Invariant: each program resolves the name from a hosts file in a mount namespace of its own, so none asks DNS.

use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use kit::process::{Process, tethered};
use reqwest::Client;
use serde_json::json;
use tempfile::TempDir;
use tests::client::{get_until_ok, trusting};
use tests::cluster::Cluster;
use tests::program::{path_of, run, write_file};
use tests::wait;
use tokio::net::TcpStream;
use tokio::process::Command;

use super::setting;
use crate::common_name::public_authority;

const NAME: &str = "hasil.example";

pub(super) struct Machines {
    pub(super) cluster: Cluster,
    pebble: Option<Process>,
    folder: TempDir,
    /// The port of `https`. The next ones are for `http`, Pebble's API, and Pebble's management.
    port: u16,
    pub(super) url: String,
}

fn host(node: usize) -> String {
    format!("127.0.0.{}", node + 2)
}

/// Writes a script that runs `program` with the hosts file `SCRIPT.hosts`.
fn write_launcher(script: &Path, program: &Path) {
    let inner = r#"mount --bind "$0" /etc/hosts && exec "$@""#;
    write_file(
        script,
        &format!(
            "#!/bin/sh\nexec unshare --mount sh -c '{inner}' \"$0.hosts\" '{}' \"$@\"\n",
            program.display()
        ),
    );
    std::fs::set_permissions(script, std::fs::Permissions::from_mode(0o755)).unwrap();
}

fn write_hosts(script: &Path, nodes: &[usize]) {
    let lines = nodes.iter().map(|node| format!("{} {NAME}\n", host(*node))).collect::<Vec<_>>().concat();
    write_file(&script.with_extension("hosts"), &format!("127.0.0.1 localhost\n{lines}"));
}

impl Machines {
    /// Returns once all nodes serve the name. `None` if this machine allows no mount namespace.
    #[expect(clippy::print_stderr, reason = "the Makefile collects the lines that begin with SKIPPED")]
    pub(super) async fn start(certificate_life_s: u64) -> Option<Self> {
        if !run(Command::new("unshare").args(["--mount", "true"])).await.done() {
            eprintln!(
                "SKIPPED: a mount namespace is refused here: the public name is not tested with Pebble"
            );
            return None;
        }
        let (folder, cluster) = (tempfile::tempdir().unwrap(), Cluster::with_register().await);
        let port = kit::ports::free(1).unwrap();
        let mut machines =
            Self { cluster, pebble: None, folder, port, url: format!("https://{NAME}:{port}") };
        public_authority(machines.folder.path()).await;
        write_launcher(&machines.program(), &path_of("rakit"));
        write_hosts(&machines.program(), &[0, 1, 2]);
        write_launcher(&machines.file("pebble"), Path::new("pebble"));
        machines.validate_at(0);
        let pebble = json!({"pebble": {
            "listenAddress": format!("127.0.0.1:{}", port + 2), "managementListenAddress": format!("127.0.0.1:{}", port + 3),
            "certificate": machines.file("chain.pem"), "privateKey": machines.file("site.key"),
            "httpPort": port + 1, "tlsPort": port, "certificateValidityPeriod": certificate_life_s,
        }});
        write_file(&machines.file("pebble.json"), &pebble.to_string());
        machines.start_authority().await;
        machines.cluster.kill_all().await;
        for node in 0..3 {
            let settings = machines.settings(node);
            machines.cluster.set(node, settings);
            machines.start_node(node);
            // The first majority must include the node at which Pebble validates.
            wait::until("port 80", async || {
                TcpStream::connect(format!("{}:{}", host(node), port + 1)).await.ok()
            })
            .await;
        }
        for node in 0..3 {
            machines.serves(node).await;
        }
        Some(machines)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The program `rakit`, for which the name has the addresses of all three nodes.
    pub(super) fn program(&self) -> PathBuf {
        self.file("rakit")
    }

    /// The root of the certificates that Pebble issues.
    pub(super) fn root(&self) -> PathBuf {
        self.file("issuing-root.pem")
    }

    pub(super) fn settings(&self, node: usize) -> Vec<(String, String)> {
        vec![
            setting("TLS_COMMON_URL", &self.url),
            setting("LISTENERS_HTTPS_ADDRESS", self.address(node)),
            setting("LISTENERS_HTTP_ADDRESS", format!("{}:{}", host(node), self.port + 1)),
            setting("ACME_DIRECTORY", format!("https://localhost:{}/dir", self.port + 2)),
            setting("ACME_CA", self.file("root.pem").display()),
            ("SSL_CERT_FILE".to_owned(), self.root().display().to_string()),
        ]
    }

    pub(super) fn start_node(&mut self, node: usize) {
        let program = self.program();
        self.cluster.start_as(node, &program);
    }

    /// Makes Pebble resolve the name to this node.
    pub(super) fn validate_at(&self, node: usize) {
        write_hosts(&self.file("pebble"), &[node]);
    }

    /// Starts Pebble. Each run has a new root, and knows no earlier account.
    pub(super) async fn start_authority(&mut self) {
        let mut command = tethered(self.file("pebble"), None);
        command.arg("-config").arg(self.file("pebble.json"));
        command.envs([
            ("PEBBLE_VA_NOSLEEP", "1"),
            ("PEBBLE_WFE_NONCEREJECT", "0"),
            ("PEBBLE_AUTHZREUSE", "0"),
        ]);
        self.pebble = Some(Process::spawn(&mut command, &self.file("pebble.log")).unwrap());
        let http = trusting(&std::fs::read(self.file("root.pem")).unwrap());
        get_until_ok(&http, &format!("https://localhost:{}/dir", self.port + 2)).await;
        write_file(
            &self.root(),
            &get_until_ok(&http, &format!("https://localhost:{}/roots/0", self.port + 3)).await.text,
        );
    }

    pub(super) fn stop_authority(&mut self) {
        self.pebble = None;
    }

    /// The number of certificates that Pebble has issued.
    pub(super) fn issued(&self) -> usize {
        std::fs::read_to_string(self.file("pebble.log")).unwrap().matches("Issued certificate serial").count()
    }

    pub(super) fn address(&self, node: usize) -> SocketAddr {
        format!("{}:{}", host(node), self.port).parse().unwrap()
    }

    /// A client that trusts only Pebble. Like a browser, it tries the nodes in order until one accepts its connection.
    pub(super) fn client(&self, nodes: &[usize]) -> Client {
        let addresses: Vec<SocketAddr> = nodes.iter().map(|node| self.address(*node)).collect();
        let builder = kit::tls::trusting(&std::fs::read(self.root()).unwrap()).unwrap();
        builder
            .resolve_to_addrs(NAME, &addresses)
            .tls_info(true)
            .timeout(kit::wait::PATIENCE)
            .build()
            .unwrap()
    }

    /// Waits until a node is ready under the name, and returns its certificate.
    pub(super) async fn serves(&self, node: usize) -> Vec<u8> {
        wait::until(&format!("the name at node {node}"), async || {
            let response = self.client(&[node]).get(format!("{}/readyz", self.url)).send().await.ok()?;
            let tls =
                response.extensions().get::<reqwest::tls::TlsInfo>().filter(|_| response.status() == 200)?;
            Some(tls.peer_certificate()?.to_vec())
        })
        .await
    }

    pub(super) async fn refuses(&self, node: usize) {
        wait::until("a closed port", async || TcpStream::connect(self.address(node)).await.err()).await;
    }
}
