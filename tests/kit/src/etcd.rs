//! Runs a three-member cluster of Debian's etcd, for comparison with Rakit.
//!
//! Invariant: as in Rakit, all connections use TLS with elliptic-curve keys, and a majority of members flushes each
//! write to disk before it is acknowledged.

use std::io;
use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::links::{Distance, LinkProxy, Links};
use crate::process::{Process, tethered};
use crate::wait::{PATIENCE, poll};
use crate::{command, ports, tls};

pub const MEMBERS: usize = 3;
/// Deadline for one status request.
const STATUS_MAX: Duration = Duration::from_secs(1);

/// Creates a CA and one certificate for all members.
const CERTIFICATES: &str = "set -e
curve='-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
openssl req -x509 $curve -keyout ca-key.pem -out ca.pem -days 2 -subj /CN=etcd-ca
openssl req $curve -keyout key.pem -out request.pem -subj /CN=etcd
printf 'subjectAltName=IP:127.0.0.1\\nextendedKeyUsage=serverAuth,clientAuth\\n' > extensions
openssl x509 -req -in request.pem -CA ca.pem -CAkey ca-key.pem -CAcreateserial -days 2 -extfile extensions -out cert.pem";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Timers {
    pub heartbeat_ms: u32,
    pub election_ms: u32,
}

impl Timers {
    /// The defaults of etcd.
    pub const DEFAULT: Self = Self { heartbeat_ms: 100, election_ms: 1_000 };
    /// A 50 ms heartbeat, with the smallest election timeout that etcd recommends for it.
    pub const QUICK: Self = Self { heartbeat_ms: 50, election_ms: 500 };
}

/// A running etcd cluster. Stops on drop.
#[derive(Debug)]
pub struct Etcd {
    members: [Option<Process>; MEMBERS],
    links: Option<Links>,
    base_port: u16,
    timers: Timers,
    http: reqwest::Client,
    /// The certificate of its CA, in PEM.
    pub authority: Vec<u8>,
    folder: TempDir,
}

/// The version line of the installed etcd, if there is one.
pub async fn version() -> Option<String> {
    let output = command::run(Command::new("etcd").arg("--version"), PATIENCE).await.ok()?;
    output.stdout.lines().next().map(str::to_owned)
}

impl Etcd {
    /// Starts the members, with their data below `parent`, and waits until all are healthy.
    pub async fn start(parent: &Path, timers: Timers) -> io::Result<Self> {
        Self::start_distant(parent, timers, None).await
    }

    /// Like [`Self::start`], with a distance between the members.
    pub async fn start_distant(
        parent: &Path,
        timers: Timers,
        distance: Option<Distance>,
    ) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix("rakit-etcd-").tempdir_in(parent)?;
        let mut openssl = Command::new("sh");
        let output = command::run(openssl.args(["-c", CERTIFICATES]).current_dir(&folder), PATIENCE).await?;
        if !output.done() {
            return Err(io::Error::other(format!("openssl: {}", output.reason())));
        }
        let authority = std::fs::read(folder.path().join("ca.pem"))?;
        let http = tls::trusting(&authority)?.timeout(STATUS_MAX).build().map_err(io::Error::other)?;
        let base_port = ports::free(u16::try_from(MEMBERS).map_err(io::Error::other)?)?;
        let proxies = (0..MEMBERS).map(|member| LinkProxy::of(base_port, member));
        let links = distance.map(|distance| Links::uniform(proxies, distance)).transpose()?;
        let mut etcd =
            Self { members: Default::default(), links, base_port, timers, http, authority, folder };
        etcd.start_members(&[0, 1, 2]).await?;
        Ok(etcd)
    }

    /// The URL at which a member serves clients.
    pub fn url(&self, member: usize) -> String {
        format!("https://127.0.0.1:{}", ports::of(self.base_port, member)[0])
    }

    fn peer_url(&self, member: usize) -> String {
        format!("https://127.0.0.1:{}", ports::of(self.base_port, member)[2])
    }

    /// PIDs of the running members.
    pub fn pids(&self) -> impl Iterator<Item = u32> {
        self.members.iter().flatten().map(Process::id)
    }

    pub fn kill(&mut self, member: usize) {
        self.members[member] = None;
    }

    /// Starts members and waits until each is healthy, which requires a leader.
    pub async fn start_members(&mut self, members: &[usize]) -> io::Result<()> {
        for member in members {
            self.members[*member] = Some(self.spawn(*member)?);
        }
        for member in members {
            let health = format!("{}/health", self.url(*member));
            let healthy =
                poll(PATIENCE, async || self.http.get(&health).send().await.ok()?.error_for_status().ok());
            healthy.await.ok_or_else(|| io::Error::other(format!("etcd member {member} is not healthy")))?;
        }
        Ok(())
    }

    fn spawn(&self, member: usize) -> io::Result<Process> {
        let name = format!("member-{member}");
        let all: Vec<String> =
            (0..MEMBERS).map(|other| format!("member-{other}={}", self.peer_url(other))).collect();
        let (client, peer) = (self.url(member), self.peer_url(member));
        let mut command = tethered("etcd", None);
        command.args(["--name", &name, "--data-dir", &name]);
        command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
        let behind =
            self.links.as_ref().map(|_| format!("https://{}", LinkProxy::of(self.base_port, member).target));
        command.args([
            "--listen-peer-urls",
            behind.as_ref().unwrap_or(&peer),
            "--initial-advertise-peer-urls",
            &peer,
        ]);
        command.args(["--initial-cluster", &all.join(","), "--log-level", "error"]);
        command.args(["--heartbeat-interval", &self.timers.heartbeat_ms.to_string()]);
        command.args(["--election-timeout", &self.timers.election_ms.to_string()]);
        command.args(["--cert-file", "cert.pem", "--key-file", "key.pem"]);
        command.args(["--peer-cert-file", "cert.pem", "--peer-key-file", "key.pem"]);
        command.args(["--peer-trusted-ca-file", "ca.pem", "--peer-client-cert-auth"]);
        Process::spawn(command.current_dir(&self.folder), &self.folder.path().join(format!("{name}.log")))
    }

    /// Waits for a member that claims to be the leader.
    pub async fn leader(&self) -> io::Result<usize> {
        let leader = poll(PATIENCE, async || {
            for member in 0..MEMBERS {
                let request =
                    self.http.post(format!("{}/v3/maintenance/status", self.url(member))).body("{}");
                let Ok(response) = request.send().await else { continue };
                let status: Value = response.json().await.unwrap_or_default();
                if status["leader"].is_string() && status["leader"] == status["header"]["member_id"] {
                    return Some(member);
                }
            }
            None
        });
        leader.await.ok_or_else(|| io::Error::other("etcd has no leader"))
    }
}
