//! A cluster of real processes: the initial nodes and any that join later ("guests"). Each initial node can have its
//! own disk.
//!
//! Invariant: all files are in one new directory. Dropping the fleet removes processes, mounts and directory. A node's
//! position in the fleet (`place`) never changes and is independent of its node ID.

mod blueprint;
mod bucket;
mod clients;
mod disasters;
mod guests;
mod inspect;
mod node;
mod programs;
mod setup;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kit::command::{self, CommandOutput};
use kit::links::{LinkProxy, Links};
use kit::node::{ADMIN, PASSWORD};
use kit::ports;
use kit::seaweed::Seaweed;
use tempfile::TempDir;
use tokio::time::Instant;
use uuid::Uuid;

use self::node::Node;
use super::disk::PowerDisk;
use super::hosts::Hosts;
use super::operator;
use super::transport::{HttpClient, HttpTransport};
use super::{RunError, bugs, country, harness, violation};

pub(super) use self::blueprint::{Blueprint, NODES, Ports};
pub(super) use self::clients::NodeProbe;
pub(super) use self::node::settings_of;

pub(super) const NAME: &str = "chaos";

/// Owns the nodes and their resources. Field order is drop order.
pub(super) struct Fleet {
    nodes: Vec<Node>,
    links: Option<Links>,
    hosts: Option<Hosts>,
    store: Option<Seaweed>,
    transport: Arc<HttpTransport>,
    base_port: u16,
    overrides: Vec<(String, String)>,
    rakit: PathBuf,
    folder: TempDir,
}

impl Fleet {
    /// Creates and starts the cluster. Returns the fleet and a signed-in officer client. If this machine cannot
    /// simulate power loss, the third value says why.
    pub(super) async fn build(blueprint: &Blueprint) -> Result<(Self, HttpClient, Option<String>), RunError> {
        let folder = tempfile::Builder::new().prefix("rakit-chaos-").tempdir_in(&blueprint.parent_dir);
        let folder = folder.map_err(harness)?;
        // This thread stays in the clients' network namespace (the hub) until `hosts` is dropped.
        let mut hosts = blueprint.hosts.then(|| Hosts::new(blueprint.nodes)).transpose().map_err(harness)?;
        let base_port = ports::free(setup::PORT_PLACES).map_err(harness)?;
        let names = hosts.iter().flat_map(|_| (0..blueprint.nodes).map(Hosts::address)).collect::<Vec<_>>();
        let (directory, size) = (folder.path().join("made"), (blueprint.nodes, base_port));
        let specs =
            kit::node::init_at(blueprint.founder(0), (&directory, NAME), size, &names, Some(blueprint.level));
        let specs = specs.await.map_err(harness)?;
        if let Some(hosts) = &mut hosts {
            let ops = (0..blueprint.nodes).map(|place| ports::of(base_port, place)[3]);
            hosts.forward_ports(ops).map_err(harness)?;
        }
        let wanted = blueprint.power.then(|| setup::disks(folder.path(), blueprint.nodes));
        let (mut disks, skipped) = match wanted {
            Some(Ok(disks)) => (disks.into_iter().map(Some).collect(), None),
            Some(Err(why)) => (Vec::new(), Some(why)),
            None => (Vec::new(), None),
        };
        disks.resize_with(blueprint.nodes, || None);
        let preload = blueprint.bug.map(|bug| bug.library(folder.path())).transpose()?;
        let proxies = (0..blueprint.nodes + blueprint.guests).map(|place| LinkProxy::of(base_port, place));
        let links = blueprint.links.then(|| Links::open(proxies)).transpose().map_err(harness)?;
        let namespaces: Vec<String> =
            hosts.iter().flat_map(|hosts| (0..blueprint.nodes).map(|place| hosts.space(place))).collect();
        let mut fleet = Self::empty(folder, &directory, base_port, &blueprint.rakit, &blueprint.overrides)?;
        fleet.links = links;
        fleet.hosts = hosts;
        for (place, (spec, disk)) in specs.into_iter().zip(disks).enumerate() {
            let node = fleet.add("node", spec);
            blueprint.founder(place).clone_into(&mut node.spec.program);
            node.spec.namespace = namespaces.get(place).cloned();
            if let Some(disk) = &disk {
                node.spec.dir = setup::move_to_disk(&node.spec.dir, disk)?;
            }
            node.disk = disk;
            if let Some(library) = &preload {
                bugs::preload(&mut node.spec, library);
            }
            if blueprint.ports == Ports::Held {
                node.spec.sockets = setup::sockets(base_port, place)?;
            }
        }
        let every: Vec<usize> = (0..blueprint.nodes).collect();
        fleet.start(&every).await?;
        let officers = fleet.officers(blueprint.guests);
        fleet.wait_founded().await?;
        fleet.found(&officers, blueprint.stations).await?;
        Ok((fleet, officers, skipped))
    }

    /// A fleet without nodes, whose clients trust the authority in `directory`.
    fn empty(
        folder: TempDir,
        directory: &Path,
        base_port: u16,
        rakit: &Path,
        overrides: &[(String, String)],
    ) -> Result<Self, RunError> {
        let authority = std::fs::read(directory.join("ca/ca.pem")).map_err(harness)?;
        Ok(Self {
            nodes: Vec::new(),
            links: None,
            hosts: None,
            store: None,
            transport: Arc::new(HttpTransport::new(&authority)?),
            base_port,
            overrides: overrides.to_vec(),
            rakit: rakit.to_owned(),
            folder,
        })
    }

    /// Adds a node without starting it. Its log file is outside its directory, so that a power loss drops no lines.
    fn add(&mut self, kind: &str, spec: kit::node::Node) -> &mut Node {
        let place = self.nodes.len();
        let log = self.folder.path().join(format!("node-{place}.log"));
        // By default, a node whose data is missing waits for it to appear. Turn that off: the checkers expect the node
        // to exit at once.
        let behind = self.links.as_ref().map(|_| LinkProxy::of(self.base_port, place).setting());
        let environment = self.overrides.iter().cloned().chain(behind).collect();
        let spec = kit::node::Node { log, environment, ..spec }.without_waiting();
        self.nodes.push_mut(Node::new(format!("{kind}-{place}"), spec, &self.transport))
    }

    /// Loads the sample country and signs in. Then syncs the disks, because an injected bug may disable the nodes' own
    /// flushes.
    async fn found(&self, officers: &HttpClient, stations: u64) -> Result<(), RunError> {
        let operator = self.operators().next().ok_or_else(|| harness("no nodes"))?;
        operator.define_regions(Uuid::new_v4(), &country::regions(stations)).await.map_err(harness)?;
        operator.define_contests(Uuid::new_v4(), &kit::country::contests_json()).await.map_err(harness)?;
        sign_in(officers).await?;
        self.nodes
            .iter()
            .filter_map(|node| node.disk.as_ref())
            .try_for_each(|disk| disk.settle().map_err(harness))
    }

    /// Starts nodes together and waits until all are ready for officers. Returns the time taken.
    pub(super) async fn start(&mut self, which: &[usize]) -> Result<Duration, RunError> {
        let began = Instant::now();
        for place in which {
            self.launch_only(*place)?;
        }
        self.wait_ready(which, began).await
    }

    /// Kills all members, and starts them with clocks that are ahead. A running node does not follow a large step.
    pub(super) async fn restart_ahead(&mut self, ahead_s: i64) -> Result<Duration, RunError> {
        let members = self.members();
        for place in &members {
            self.kill(*place);
        }
        let began = Instant::now();
        for place in &members {
            self.launch_ahead(*place, ahead_s)?;
        }
        self.wait_ready(&members, began).await
    }

    /// Waits until the nodes are ready for officers. Returns the time since `began`.
    async fn wait_ready(&mut self, which: &[usize], began: Instant) -> Result<Duration, RunError> {
        for (_, node) in self.nodes.iter_mut().enumerate().filter(|(number, _)| which.contains(number)) {
            node.ready(began).await?;
        }
        Ok(began.elapsed())
    }

    /// Starts a node without waiting for it.
    pub(super) fn launch_only(&mut self, place: usize) -> Result<(), RunError> {
        self.launch_ahead(place, 0)
    }

    fn launch_ahead(&mut self, place: usize, ahead_s: i64) -> Result<(), RunError> {
        let node = self.nodes.get_mut(place).ok_or_else(|| harness("no such node"))?;
        bugs::set_clock(&node.spec, ahead_s)?;
        let process = node.spec.start().map_err(harness)?;
        if let Some(links) = &self.links {
            links.set_process(place, process.id());
        }
        node.running.store(process.id(), Ordering::Relaxed);
        node.process = Some(process);
        Ok(())
    }

    /// Restarts the nodes in `which` that have exited, and waits until all of `which` are ready. Returns the time
    /// taken.
    pub(super) async fn revive(&mut self, which: &[usize]) -> Result<Duration, RunError> {
        let ended: Vec<usize> = which.iter().copied().filter(|node| self.ended(*node)).collect();
        let began = Instant::now();
        self.start(&ended).await?;
        self.wait_ready(which, began).await
    }

    fn node(&self, place: usize) -> Result<&Node, RunError> {
        self.nodes.get(place).ok_or_else(|| harness("no such node"))
    }

    pub(super) fn signal(&self, node: usize, signal: rustix::process::Signal) -> Result<(), String> {
        let process = self.nodes.get(node).and_then(|node| node.process.as_ref());
        process.ok_or("no such process")?.signal(signal).map_err(|error| error.to_string())
    }

    /// Whether all threads of a node are halted: its process is stopped, has exited or was never started.
    pub(super) fn is_halted(&mut self, node: usize) -> bool {
        let process = self.nodes.get_mut(node).and_then(|node| node.process.as_mut());
        process.is_none_or(|process| process.is_stopped() || process.ended().is_some())
    }

    pub(super) fn public(&self, node: usize) -> Result<&HttpClient, RunError> {
        self.node(node).map(|node| &node.public)
    }

    pub(super) fn kill(&mut self, node: usize) {
        if let Some(node) = self.nodes.get_mut(node) {
            // Dropping the process kills and reaps it.
            node.process = None;
        }
    }

    pub(super) fn disk(&mut self, node: usize) -> Result<&mut PowerDisk, RunError> {
        let disk = self.nodes.get_mut(node).and_then(|node| node.disk.as_mut());
        disk.ok_or_else(|| harness("a power loss without a disk that can lose power"))
    }

    /// The leader's index in `nodes`, according to the first node that answers.
    pub(super) async fn leader(&self) -> Option<usize> {
        for node in self.nodes.iter().filter(|node| node.member) {
            if let Ok(status) = node.status_client.status().await {
                let leader = status.value.leader?;
                return self.nodes.iter().position(|node| node.spec.id == leader && node.member);
            }
        }
        None
    }

    pub(super) async fn require_leader(&self) -> Result<usize, RunError> {
        self.leader().await.ok_or_else(|| harness("there is no leader"))
    }

    /// The first member that is not the leader.
    pub(super) async fn require_follower(&self) -> Result<usize, RunError> {
        let leader = self.require_leader().await?;
        self.members().into_iter().find(|place| *place != leader).ok_or_else(|| harness("one node"))
    }

    /// Transfers leadership to any other voter.
    pub(super) async fn transfer_leadership(&self) -> Result<(), RunError> {
        let operator = self.operators().next().ok_or_else(|| harness("no nodes"))?;
        let refused = |error| violation(format!("a leadership transfer was refused: {error}"));
        operator.transfer(None).await.map(drop).map_err(refused)
    }

    /// Whether a node other than `node` claims to be the leader.
    pub(super) async fn other_node_leads(&self, node: usize) -> bool {
        let others = self.nodes.iter().enumerate().filter(|(place, other)| *place != node && other.member);
        for (_, other) in others {
            let status = other.status_client.status().await;
            if status.is_ok_and(|status| status.value.leader == Some(other.spec.id)) {
                return true;
            }
        }
        false
    }

    /// Whether a node has no running process: it has exited, was killed or was never started.
    pub(super) fn ended(&mut self, node: usize) -> bool {
        let process = self.nodes.get_mut(node).and_then(|node| node.process.as_mut());
        process.is_none_or(|process| process.ended().is_some())
    }

    /// The exit status of a node's process, or `None` if it has not exited.
    pub(super) fn how_ended(&mut self, place: usize) -> Option<String> {
        self.nodes.get_mut(place)?.process.as_mut()?.ended().map(|status| status.to_string())
    }

    /// The file whose presence makes a node's disk hang.
    pub(super) fn hang_file(&self, node: usize) -> Result<PathBuf, RunError> {
        Ok(bugs::hang_file(&self.node(node)?.spec))
    }

    /// Offsets a node's clock by `seconds`.
    pub(super) fn set_clock(&self, node: usize, seconds: i64) -> Result<(), RunError> {
        bugs::set_clock(&self.node(node)?.spec, seconds)
    }

    pub(super) fn operators(&self) -> impl Iterator<Item = &HttpClient> + Clone {
        self.nodes.iter().filter(|node| node.member).map(|node| &node.operator)
    }

    pub(super) fn operator(&self, place: usize) -> Result<&HttpClient, RunError> {
        self.node(place).map(|node| &node.operator)
    }

    pub(super) fn id(&self, place: usize) -> u64 {
        self.nodes.get(place).map_or(0, |node| node.spec.id)
    }

    /// The indexes in `nodes` of the current cluster members.
    pub(super) fn members(&self) -> Vec<usize> {
        (0..).zip(&self.nodes).filter(|(_, node)| node.member).map(|(place, _)| place).collect()
    }

    pub(super) fn set_member(&mut self, place: usize, member: bool) {
        if let Some(node) = self.nodes.get_mut(place) {
            node.member = member;
        }
    }

    /// Records a node's ID and marks it as a member.
    pub(super) fn set_id(&mut self, place: usize, id: u64) {
        if let Some(node) = self.nodes.get_mut(place) {
            node.spec.id = id;
            node.member = true;
        }
    }

    /// The directory of a node: settings, certificates, data.
    pub(super) fn directory(&self, place: usize) -> Result<PathBuf, RunError> {
        self.node(place).map(|node| node.spec.dir.clone())
    }

    /// The program under test.
    pub(super) fn rakit(&self) -> &Path {
        &self.rakit
    }

    pub(super) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The base port for a second cluster on this machine.
    pub(super) const fn second_cluster_port(&self) -> u16 {
        self.base_port + setup::SECOND_CLUSTER_OFFSET
    }

    /// Builds an operator command. Commands that contact the cluster get the addresses of all running members.
    pub(super) fn command(&self, args: &[&str]) -> tokio::process::Command {
        self.command_at(args, |node| node.process.is_some())
    }

    /// Like `command`, but includes members that are down.
    pub(super) fn command_all(&self, args: &[&str]) -> tokio::process::Command {
        self.command_at(args, |_| true)
    }

    fn command_at(&self, args: &[&str], named: impl Fn(&Node) -> bool) -> tokio::process::Command {
        let mut command = command::rakit(&self.rakit, args);
        for node in self.nodes.iter().filter(|node| node.member && named(node)) {
            command.args(["--ops", &node.spec.ops]);
        }
        command
    }

    /// Runs an operator command and waits for it to exit.
    pub(super) async fn run_command(&self, args: &[&str]) -> Result<CommandOutput, RunError> {
        operator::run(&mut self.command(args)).await
    }

    /// Runs an operator command that must succeed.
    pub(super) async fn order(&self, args: &[&str]) -> Result<(), RunError> {
        operator::succeed(&mut self.command(args), &format!("`rakit {}`", args.join(" "))).await.map(drop)
    }

    /// Keeps the directory for inspection and returns its path.
    pub(super) fn keep(&mut self) -> PathBuf {
        self.folder.disable_cleanup(true);
        self.folder.path().to_owned()
    }
}

/// Signs in as the initial administrator.
pub(super) async fn sign_in(officers: &HttpClient) -> Result<(), RunError> {
    officers.sign_in(ADMIN, PASSWORD).await.map(drop).map_err(harness)
}
