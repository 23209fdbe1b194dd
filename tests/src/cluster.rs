//! A cluster of real processes on this machine. The processes stop when the test ends.

use std::fs;
use std::path::{Path, PathBuf};

use kit::country::VILLAGES;
use kit::invitation::Invitation;
use kit::links::{Distance, LinkProxy, Links};
use kit::node::{self, ADMIN, Guest, Node, PASSWORD};
use kit::ports;
use kit::process::{Process, last_lines};
use reqwest::Client;
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::client::{self, Answer, Officer};
use crate::files::text;
use crate::program::{command, path_of, rakit, write_file};
use crate::{process, wait};

/// A running cluster. It uses the newest feature level unless the constructor is given another level. The fields are
/// declared in the order in which they must be dropped.
pub struct Cluster {
    /// Each node's current or last process.
    processes: Vec<Process>,
    nodes: Vec<Node>,
    _links: Option<Links>,
    base_port: u16,
    authority: PathBuf,
    http: Client,
    folder: TempDir,
}

impl Cluster {
    /// Three empty nodes.
    pub async fn empty() -> Self {
        Self::with_settings(&std::env::temp_dir(), 3, Vec::new()).await
    }

    /// [`Cluster::empty`] with long election timeouts, so that a busy machine rarely changes the leader.
    pub async fn with_slow_elections() -> Self {
        Self::with_settings(&std::env::temp_dir(), 3, vec![("RAKIT_TIMERS_PROFILE".into(), "wan".into())])
            .await
    }

    /// Three nodes that know the regions and the contest of [`kit::country`].
    pub async fn with_register() -> Self {
        Self::empty().await.registered().await
    }

    /// [`Cluster::with_register`], and the admin, signed in at the first node.
    pub async fn with_admin() -> (Self, Officer) {
        let cluster = Self::with_register().await;
        let admin = cluster.admin(0).await;
        (cluster, admin)
    }

    /// Three empty nodes that start at a feature level.
    pub async fn empty_at(level: u32) -> Self {
        Self::create(&std::env::temp_dir(), 3, Vec::new(), Some(level)).await
    }

    pub async fn with_register_at(level: u32) -> Self {
        Self::empty_at(level).await.registered().await
    }

    async fn registered(self) -> Self {
        self.load(&VILLAGES).await;
        self.equal_state().await;
        self
    }

    /// `count` nodes that have loaded [`kit::country`]. `environment` overrides their settings files.
    pub async fn with_country(count: u16, environment: Vec<(String, String)>) -> Self {
        Self::with_settings(&std::env::temp_dir(), count, environment).await.registered().await
    }

    /// [`Cluster::alone`] with the default settings, in the temporary folder.
    pub async fn single() -> Self {
        Self::alone(&std::env::temp_dir(), Vec::new()).await
    }

    pub async fn single_with_register() -> Self {
        Self::single().await.registered().await
    }

    /// A single empty node below `parent`, ready for officers. `environment` overrides its settings file.
    pub async fn alone(parent: &Path, environment: Vec<(String, String)>) -> Self {
        let cluster = Self::with_settings(parent, 1, environment).await;
        cluster.ready(0).await;
        cluster
    }

    /// An empty cluster with a leader, in a new folder below `parent`. `environment` overrides the settings files.
    pub async fn with_settings(parent: &Path, count: u16, environment: Vec<(String, String)>) -> Self {
        Self::create(parent, count, environment, None).await
    }

    /// Like [`Cluster::with_settings`], but at feature level `level`. `None` selects the default of `rakit init`.
    pub async fn create(
        parent: &Path,
        count: u16,
        environment: Vec<(String, String)>,
        level: Option<u32>,
    ) -> Self {
        Self::build(parent, count, environment, level, None).await
    }

    /// Three empty nodes below `parent`, with a distance between them.
    pub async fn distant(parent: &Path, distance: Distance) -> Self {
        Self::build(parent, 3, Vec::new(), None, Some(distance)).await
    }

    async fn build(
        parent: &Path,
        count: u16,
        environment: Vec<(String, String)>,
        level: Option<u32>,
        distance: Option<Distance>,
    ) -> Self {
        let folder =
            tempfile::Builder::new().prefix("rakit-test-").tempdir_in(parent).expect("a folder for the test");
        let (dir, base_port) = (folder.path().join("cluster"), ports::free(count).unwrap());
        let nodes =
            node::init_at(&path_of("rakit"), (&dir, "rakit"), (count.into(), base_port), &[], level).await;
        let proxies = (0..count.into()).map(|place| LinkProxy::of(base_port, place));
        let links = distance.map(|distance| Links::uniform(proxies.clone(), distance).unwrap());
        let configure = |(node, proxy): (Node, LinkProxy)| {
            let behind = distance.map(|_| proxy.setting());
            Node { environment: environment.iter().cloned().chain(behind).collect(), ..node }
        };
        let nodes: Vec<Node> = nodes.unwrap().into_iter().zip(proxies).map(configure).collect();
        let processes = nodes.iter().map(|node| node.start().unwrap()).collect();
        let authority = dir.join("ca/ca.pem");
        let http = client::trusting(&fs::read(&authority).expect("the authority's certificate"));
        let mut cluster = Self { processes, nodes, _links: links, base_port, authority, http, folder };
        cluster.write_cluster_file();
        cluster.founded().await;
        cluster
    }

    /// Writes the cluster description that `--cluster` reads, in the same format as `rakit demo`.
    fn write_cluster_file(&self) {
        let entry = |(place, node): (usize, &Node)| {
            json!({
                "id": node.id, "pid": self.pid(place), "dir": node.dir, "command": node.command(),
                "public": node.public, "officer": node.officer, "peer": self.peer_address(place), "ops": node.ops,
            })
        };
        let nodes: Vec<Value> = self.nodes.iter().enumerate().map(entry).collect();
        let admin = json!({"username": ADMIN, "password": PASSWORD});
        let file = json!({"cluster": "test", "ca": self.authority, "admin": admin, "nodes": nodes});
        write_file(&self.file_path(), &format!("{file:#}"));
    }

    /// Waits until the first account exists and every node knows a leader.
    async fn founded(&mut self) {
        // The first node removes this file once the cluster is founded. Poll the file, because repeated sign-in
        // attempts would add entries to the audit log.
        let plan = self.nodes[0].dir.join("data/founding.json");
        for node in 0..self.nodes.len() {
            wait::until(&format!("a leader at node {node}"), async || {
                assert_eq!(self.processes.iter_mut().find_map(Process::ended), None, "a node has ended");
                self.ops(node, "/api/v1/cluster").await?.json()["leader"].as_u64().filter(|_| !plan.exists())
            })
            .await;
        }
    }

    /// A temporary folder that is removed with the cluster.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Where `cluster.json` is.
    pub fn file_path(&self) -> PathBuf {
        self.folder.path().join("cluster/cluster.json")
    }

    pub fn authority_path(&self) -> &Path {
        &self.authority
    }

    /// The initial nodes.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    pub fn peer_address(&self, node: usize) -> String {
        format!("127.0.0.1:{}", ports::of(self.base_port, node)[2])
    }

    /// An HTTP client that trusts this cluster.
    pub fn http(&self) -> &Client {
        &self.http
    }

    /// Logs in at a node with the cluster's first account, the admin.
    pub async fn admin(&self, node: usize) -> Officer {
        Officer::login(&self.http, &self.nodes()[node].officer, ADMIN, PASSWORD).await
    }

    /// GET at a node's public listener.
    pub async fn public(&self, node: usize, path: &str) -> Answer {
        let url = format!("{}{path}", self.nodes()[node].public);
        client::send(self.http.get(url)).await.expect("an answer of the public listener")
    }

    /// The body of a file at `url`, which need not be text. Panics unless the status is 200.
    pub async fn download(&self, url: &str) -> Vec<u8> {
        let response = self.http.get(url).send().await.expect("an answer");
        assert_eq!(response.status(), 200, "{url}");
        response.bytes().await.expect("a whole file").into()
    }

    /// Waits until a node's public page contains `text`, and returns the page. Cached pages lag briefly behind a write.
    pub async fn shows(&self, node: usize, path: &str, text: &str) -> String {
        wait::until(&format!("{text} in {path}"), async || {
            Some(self.public(node, path).await.text).filter(|page| page.contains(text))
        })
        .await
    }

    /// Sends a GET request to a node's ops listener. Returns `None` if the node does not answer.
    pub async fn ops(&self, node: usize, path: &str) -> Option<Answer> {
        let url = format!("{}{path}", self.nodes()[node].ops);
        client::send(self.http.get(url)).await.ok()
    }

    /// The value of a series at a node, given by name and labels as the node prints them.
    pub async fn metric(&self, node: usize, series: &str) -> Option<f64> {
        let metrics = self.ops(node, "/metrics").await?.text;
        metrics.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' ')?.parse().ok())
    }

    /// PID of a node's current or last process.
    pub fn pid(&self, node: usize) -> Option<i32> {
        i32::try_from(self.processes.get(node)?.id()).ok()
    }

    /// Waits for a running leader and returns its position in [`Cluster::nodes`].
    pub async fn leader(&self) -> usize {
        wait::until("a leader", async || {
            for node in 0..self.nodes().len() {
                let Ok(answer) =
                    client::send(self.http.get(format!("{}/api/v1/status", self.nodes()[node].public))).await
                else {
                    continue;
                };
                let leader = answer.json()["leader"].as_u64();
                let place = self.nodes().iter().position(|candidate| Some(candidate.id) == leader);
                // Nodes keep reporting a killed leader for a moment.
                if let Some(place) = place.filter(|place| self.pid(*place).is_some_and(process::runs)) {
                    return Some(place);
                }
            }
            None
        })
        .await
    }

    /// Kills a node with SIGKILL and waits until it is gone.
    pub async fn kill(&self, node: usize) {
        let pid = self.pid(node).expect("a node of this cluster");
        process::signal(pid, Signal::KILL);
        process::gone(pid).await;
    }

    pub async fn kill_all(&self) {
        for node in (0..self.nodes.len()).filter(|node| self.pid(*node).is_some_and(process::runs)) {
            self.kill(node).await;
        }
    }

    /// Calls [`Cluster::start`], then waits until the node is ready for officers.
    pub async fn restart(&mut self, node: usize) {
        self.start(node);
        self.ready(node).await;
    }

    /// Stops a node, and restarts it with one more setting.
    pub async fn restart_with(&mut self, node: usize, setting: (String, String)) {
        self.terminate(node).await;
        self.nodes[node].environment.push(setting);
        self.restart(node).await;
    }

    /// Adds settings for a node's next start.
    pub fn set(&mut self, node: usize, settings: impl IntoIterator<Item = (String, String)>) {
        self.nodes[node].environment.extend(settings);
    }

    /// Starts a node that has exited.
    pub fn start(&mut self, node: usize) {
        self.start_as(node, &path_of("rakit"));
    }

    /// Like `start`, with another binary, such as an earlier release.
    pub fn start_as(&mut self, node: usize, program: &Path) {
        self.processes[node] =
            Node { program: program.to_owned(), ..self.nodes[node].clone() }.start().unwrap();
    }

    /// Creates the directory and settings of a node that has not joined yet.
    pub fn guest(&self, name: &str, edge: bool) -> Node {
        let (ports, guest) = (ports::of(ports::free(1).unwrap(), 0), Guest { edge, advertised: None });
        Node::empty(&path_of("rakit"), &self.folder().join(name), ports, &guest).unwrap().without_waiting()
    }

    /// Runs `rakit node invite` with extra `flags`. The invitation is written to `file`.
    pub async fn invite(&self, file: &Path, flags: &[&str]) -> Invitation {
        let mut invite = command();
        invite.args(["--json", "node", "invite", "--cluster"]).arg(self.file_path()).args(flags);
        Invitation::open(invite, self.authority.parent().unwrap(), file).await.unwrap()
    }

    /// Waits until the transparency log has `entries` entries and all nodes have signed its checkpoint and its totals.
    /// The log's files then stay the same until the next form arrives.
    pub async fn signed_by_all(&self, entries: usize) {
        for node in 0..self.nodes.len() {
            for path in ["/log/checkpoint", "/log/totals"] {
                let url = format!("{}{path}", self.nodes[node].public);
                wait::signed_note(&self.http, &url, self.nodes.len(), Some(entries)).await;
            }
        }
    }

    /// Stops a node with SIGTERM and waits until it is gone.
    pub async fn terminate(&self, node: usize) {
        let pid = self.pid(node).expect("the node runs");
        process::signal(pid, Signal::TERM);
        process::gone(pid).await;
    }

    /// Waits until a node is ready for officers.
    pub async fn ready(&self, node: usize) {
        self.healthy(node, "/readyz/officer").await;
    }

    /// Waits until every node is ready for officers.
    pub async fn all_ready(&self) {
        for node in 0..self.nodes.len() {
            self.ready(node).await;
        }
    }

    /// Waits until the given health check of a node passes.
    pub async fn healthy(&self, node: usize, check: &str) {
        client::get_until_ok(&self.http, &format!("{}{check}", self.nodes[node].ops)).await;
    }

    /// Waits until every node has applied `index`, then returns each node's answer for `path`.
    pub async fn everywhere(&self, path: &str, index: u64) -> Vec<Value> {
        let mut answers = Vec::new();
        for node in 0..self.nodes().len() {
            let joint = if path.contains('?') { '&' } else { '?' };
            let url = format!("{}{path}{joint}min_index={index}", self.nodes[node].public);
            answers.push(client::get_until_ok(&self.http, &url).await.json());
        }
        answers
    }

    /// Waits until all nodes report the same state hash at the same index, and returns both.
    pub async fn equal_state(&self) -> (u64, String) {
        wait::until("one state hash at one index on every node", async || {
            let mut states = Vec::new();
            for node in 0..self.nodes().len() {
                let answer = self.ops(node, "/api/v1/state-hash").await?.json();
                states.push((answer["index"].as_u64()?, answer["hash"].as_str()?.to_owned()));
            }
            let same_index = states.iter().all(|(index, _)| *index == states[0].0);
            if same_index {
                assert!(states.iter().all(|pair| *pair == states[0]), "replicas differ: {states:?}");
            }
            same_index.then(|| states[0].clone())
        })
        .await
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            print_logs(self.folder.path());
        }
    }
}

/// Restores the newest backup as a cluster of one node, which is not started.
pub async fn restore(backups: &Path, target: &Path) -> Node {
    let port = ports::free(1).unwrap().to_string();
    let mut words = vec!["restore", text(backups), "--cluster-dir", text(target)];
    words.extend(["--nodes", "1", "--base-port", &port, "--json"]);
    node::parse(&path_of("rakit"), &rakit(words).await.expect_code(0).stdout).unwrap().remove(0)
}

/// Starts nodes that belong to no [`Cluster`], such as restored ones, and waits until all are ready.
pub async fn serve(nodes: &[Node]) -> Vec<Process> {
    let processes = nodes.iter().map(|node| node.start().unwrap()).collect();
    for node in nodes {
        ready(node).await;
    }
    processes
}

/// Waits until a node that belongs to no `Cluster` is ready.
pub async fn ready(node: &Node) {
    client::get_until_ok(&client::trusting(&[]), &format!("{}/readyz", node.ops)).await;
}

/// Prints the tail of every log file below `folder`, except those in database directories.
#[expect(clippy::print_stderr, reason = "the output of a failing test")]
fn print_logs(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.extension().is_some_and(|extension| extension == "log") {
            eprintln!("== {}\n    {}", path.display(), last_lines(&path, 30));
        } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) && !path.join("state").exists() {
            print_logs(&path);
        }
    }
}
