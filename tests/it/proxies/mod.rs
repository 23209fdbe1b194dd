//! Tests the proxy configurations of `docs/deploy` in front of three real nodes: caching, routing and serving stale
//! pages.
//!
//! Invariant: the configuration files are used as shipped. Only addresses and folders are replaced, and each text to
//! replace must occur in the file. To count the requests that reached a node, the tests count distinct `Request-Id`
//! values.

mod haproxy;
pub(crate) mod nginx;
mod promises;
mod rotation;
mod varnish;

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use kit::country::CONTEST;
use reqwest::Client;
use rustix::process::Signal;
use tempfile::TempDir;
use tests::client::{Answer, address, get_until_ok, send};
use tests::cluster::Cluster;
use tests::files::project;
use tests::program::{require, write_file};
use tests::{process, wait};

const NODES: usize = 3;

/// The path of the national results page.
fn page() -> String {
    format!("/{CONTEST}/0")
}

/// The source address from which the proxy connects to the officer listener. The tests also connect to that listener
/// directly, so the proxy needs an address of its own.
const OWN: &str = "127.0.0.9";

/// Starts three nodes that trust the proxy's addresses and serve the national results page.
pub(crate) async fn nodes() -> Cluster {
    let settings = [
        ("RAKIT_LISTENERS_PUBLIC_PROXIES", "127.0.0.1"),
        ("RAKIT_LISTENERS_OFFICER_PROXIES", OWN),
        ("RAKIT_LISTENERS_OFFICER_PROXY_PROTOCOL", "true"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let cluster = Cluster::with_country(3, settings.to_vec()).await;
    for node in cluster.nodes() {
        get_until_ok(cluster.http(), &format!("{}{}", node.public, page())).await;
    }
    cluster
}

/// Pairs each node address in the shipped proxy configurations with the matching address in this test cluster.
pub(crate) fn addresses_in_place(cluster: &Cluster) -> Vec<(&'static str, String)> {
    const SHIPPED: [[&str; NODES]; 2] = [
        ["127.0.0.1:8080", "127.0.0.1:8090", "127.0.0.1:8100"],
        ["127.0.0.1:8081", "127.0.0.1:8091", "127.0.0.1:8101"],
    ];
    let public = cluster.nodes().iter().map(|node| &node.public);
    let own = public.chain(cluster.nodes().iter().map(|node| &node.officer));
    SHIPPED.into_iter().flatten().zip(own.map(|url| address(url).to_owned())).collect()
}

/// Returns a text replacement for an IPv6 listener in a shipped file. It binds the listener to loopback, or comments
/// the listener out if the machine has no IPv6.
pub(crate) fn on_ipv6_loopback(shipped: &'static str, line: String) -> (&'static str, String) {
    (shipped, if std::net::TcpListener::bind("[::1]:0").is_ok() { line } else { "#".to_owned() })
}

/// Folder and ports for a proxy that has not started yet.
pub(crate) struct ProxySetup {
    folder: TempDir,
    /// Port for the public.
    pub(crate) public: u16,
    /// Port for officers.
    officers: u16,
}

impl ProxySetup {
    pub(crate) fn new() -> Self {
        let folder = tempfile::Builder::new().prefix("rakit-proxy-").tempdir().expect("a folder for a proxy");
        // The proxy's workers drop privileges and must still read their files.
        fs::set_permissions(folder.path(), Permissions::from_mode(0o755)).expect("our own folder");
        let public = kit::ports::free(1).unwrap();
        Self { folder, public, officers: public + 1 }
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    /// Copies a file from `docs/deploy` into the test's folder, and applies the (from, to) replacements in `changes`.
    pub(crate) fn file(&self, name: &str, changes: &[(&str, String)]) -> PathBuf {
        let shipped = project("docs/deploy").join(name);
        let mut text =
            fs::read_to_string(&shipped).unwrap_or_else(|error| panic!("{}: {error}", shipped.display()));
        for (from, to) in changes {
            assert!(text.contains(from), "docs/deploy/{name} does not say {from:?} any more");
            text = text.replace(from, to);
        }
        let path = self.folder.path().join(name);
        write_file(&path, &text);
        path
    }

    /// Starts the daemon and waits until it answers.
    pub(crate) async fn run(self, http: &Client, program: &str, arguments: &[&str]) -> Proxy {
        require(&[program]);
        let log = fs::File::create(self.folder.path().join("output")).expect("a log file");
        let child = Command::new(program)
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a second handle"))
            .stderr(log)
            .spawn()
            .unwrap_or_else(|error| panic!("{program}: {error}"));
        let mut proxy = Proxy { child, place: self };
        wait::until(&format!("{program} to answer"), async || {
            if let Some(status) = proxy.child.try_wait().expect("the state of our own child") {
                panic!("{program} ended: {status}");
            }
            send(http.get(proxy.url("/"))).await.ok().filter(|answer| answer.status == 200)
        })
        .await;
        proxy
    }
}

/// A running proxy. Stops on drop.
pub(crate) struct Proxy {
    child: Child,
    place: ProxySetup,
}

impl Proxy {
    /// The URL of a path at the proxy's public port.
    pub(crate) fn url(&self, path: &str) -> String {
        format!("http://127.0.0.1:{}{path}", self.place.public)
    }

    /// Base URL for officers.
    fn officers(&self) -> String {
        format!("https://127.0.0.1:{}", self.place.officers)
    }

    /// Sends a GET request. Panics without an answer, because the proxy must answer even when all nodes are down.
    pub(crate) async fn get(&self, http: &Client, path: &str) -> Answer {
        send(http.get(self.url(path))).await.expect("an answer of the proxy")
    }

    /// Age of an answer in seconds, from its `Age` header. Without that header, the age is the proxy's current time
    /// minus the answer's `Date`. The proxy's time is read from a fresh 405 response.
    async fn age_s(&self, http: &Client, answer: &Answer) -> u64 {
        const DAY_S: u64 = 24 * 60 * 60;
        if let Ok(age_s) = answer.header("age").parse() {
            return age_s;
        }
        let now = send(http.post(self.url("/"))).await.expect("an answer of the proxy").expect_status(405);
        (second_of_day(&now) + DAY_S - second_of_day(answer)) % DAY_S
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // Do not use SIGKILL: killing the proxy's master process would leave its workers running.
        if let Ok(pid) = i32::try_from(self.child.id()) {
            process::signal(pid, Signal::TERM);
        }
        drop(self.child.wait());
        if std::thread::panicking() {
            show_output(self.place.folder.path());
        }
    }
}

/// Prints the daemon's output after a failed test.
#[expect(clippy::print_stderr, reason = "the output of a failing test")]
fn show_output(folder: &Path) {
    eprintln!("== {}", folder.display());
    eprintln!("{}", fs::read_to_string(folder.join("output")).unwrap_or_default());
}

/// Seconds since midnight, parsed from a `Date` header such as `Mon, 23 Nov 2026 03:05:31 GMT`.
fn second_of_day(answer: &Answer) -> u64 {
    let time = answer.header("date").split(' ').nth(4).unwrap_or_else(|| panic!("no time: {answer:?}"));
    time.split(':').fold(0, |sum, part| sum * 60 + part.parse::<u64>().expect("digits"))
}
