//! The test harness: starts and stops nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use store::engine::Disk;
use store::engine::disk::Space;
use store::{Engine, Identity, MemoryDisk, MemoryEngine, StateMemory, create_on, open_on};
use tally::command::{Command, Item, Principal, RequestIdentity};
use tally::ids::{Fingerprint, NodeId, RequestKey};
use tally::outcome::{Answer, Outcome};

use super::network::{Hub, Pipes};
use crate::rpc::clones::Runs;
use crate::rpc::identity::LocalIdentity;
use crate::rpc::peers::Peers;
use crate::settings::{AttachmentRates, LogRetention, Settings};
use crate::timers::Timers;
use crate::{Cluster, Dial, Member, OperateError, PeerIdentity, ProposeError, StartError};
use crate::{MemberRole, runtime};

pub(super) const CLUSTER: [u8; 16] = [0xc1; 16];
pub(super) const TIMEOUT: Duration = Duration::from_mins(1);

fn incarnation(id: u64) -> [u8; 16] {
    [u8::try_from(id).unwrap(); 16]
}

pub(super) fn settings(id: u64) -> Settings {
    // These timers are slow enough to avoid constant elections on a loaded machine.
    let timers = Timers { heartbeat_ms: 100, election_min_ms: 500, election_max_ms: 800 };
    let log_retention =
        LogRetention { entries_max: 1_000_000, bytes_max: u64::MAX, entries_kept: 10, bytes_kept: u64::MAX };
    let release = format!("release of {id}");
    // Scrub fast, so that damage is found at once.
    let rate = 1_000_000_000;
    let attachment_rates =
        AttachmentRates { pull_bytes_per_s: rate, scrub_bytes_per_s: rate, scrub_pause_ms: 50 };
    Settings {
        timers,
        release,
        log_retention,
        attachment_rates,
        ..Settings::new(NodeId(id), CLUSTER, incarnation(id))
    }
}

/// The newest feature level that test nodes support. Levels above the real ones have no effect; they only let tests
/// raise the level.
pub(super) const LEVEL_NEWEST: u32 = 100;

/// Store options for tests. With these options, a failed flush stops the node but does not abort the test process.
fn options(newest: u32, memory: StateMemory) -> store::Options {
    let levels = tally::Levels { newest, ..tally::Levels::KNOWN };
    store::Options { fatal: Arc::new(|_| ()), levels, memory, ..store::Options::default() }
}

pub(super) fn member(id: u64) -> Member {
    Member {
        id: NodeId(id),
        incarnation: incarnation(id),
        peer_address: format!("node-{id}"),
        ..Member::default()
    }
}

/// The identity of a voter in the first epoch.
pub(super) fn local_identity(id: u64) -> LocalIdentity {
    LocalIdentity { cluster: CLUSTER, epoch: 1, node: NodeId(id), incarnation: incarnation(id), edge: false }
}

pub(super) fn identity(settings: &Settings) -> Identity {
    Identity {
        cluster: settings.cluster,
        epoch: settings.epoch,
        node: settings.node.0,
        incarnation: settings.incarnation,
        edge: settings.edge,
    }
}

/// A test cluster: its nodes and their disks.
pub(super) struct World<D: Disk> {
    pub(super) hub: Arc<Hub<D::Engine>>,
    disks: BTreeMap<u64, D>,
    keys: AtomicU64,
    /// The memory limits of nodes that are started later.
    pub(super) memory: StateMemory,
}

impl World<MemoryDisk> {
    /// A founded cluster of `count` voters, with a leader.
    pub(super) async fn of(count: u64) -> Self {
        Self::on((1..=count).map(|id| (id, MemoryDisk::new())).collect()).await
    }

    /// [`Self::of`], and its leader.
    pub(super) async fn with_leader(count: u64) -> (Self, Cluster<MemoryEngine>) {
        let world = Self::of(count).await;
        let leader = world.node(world.leader().await);
        (world, leader)
    }

    pub(super) async fn start_empty(&mut self, settings: Settings) -> Cluster<MemoryEngine> {
        self.add_disk(settings.node.0, MemoryDisk::new());
        self.start(settings).await
    }

    /// Starts an empty node under a new id, and adds it through `peer` as a learner or an edge.
    pub(super) async fn add_learner(
        &mut self,
        peer: &Cluster<MemoryEngine>,
        settings: impl Fn(u64) -> Settings,
    ) -> (NodeId, Cluster<MemoryEngine>) {
        let id = peer.allocate_node().await.unwrap();
        let node = self.start_empty(settings(id.0)).await;
        let role = if node.settings().edge { MemberRole::Edge } else { member(id.0).role };
        peer.add_member(Member { role, ..member(id.0) }).await.unwrap();
        (id, node)
    }

    /// Sets the free space of a node's disk of 100 GiB.
    pub(super) fn set_free_space(&self, id: u64, percent: u64) {
        self.disk(id).set_space(Space { free_bytes: percent << 30, total_bytes: 100 << 30 });
    }
}

impl<D: Disk> World<D> {
    pub(super) async fn on(disks: BTreeMap<u64, D>) -> Self {
        Self::with(disks, settings).await
    }

    /// A founded cluster of voters on `disks`. `settings` returns the settings for each node id.
    pub(super) async fn with(disks: BTreeMap<u64, D>, settings: fn(u64) -> Settings) -> Self {
        let world = Self::empty(disks);
        for id in world.disks.keys() {
            world.start(settings(*id)).await;
        }
        let members = world.disks.keys().map(|id| member(*id)).collect();
        let first = *world.disks.keys().next().unwrap();
        world
            .node(first)
            .initialize(members, "Uji".into(), crate::floor::raises(1, tally::LEVEL_NEWEST))
            .await
            .unwrap();
        // Wait for all nodes: a follower may know the leader from a heartbeat but still lack the membership.
        world.agree().await;
        world
    }

    /// A world with disks but no running nodes.
    pub(super) fn empty(disks: BTreeMap<u64, D>) -> Self {
        Self { hub: Hub::new(), disks, keys: AtomicU64::new(1), memory: StateMemory::default() }
    }

    pub(super) fn node(&self, id: u64) -> Cluster<D::Engine> {
        self.hub.find(NodeId(id)).unwrap()
    }

    pub(super) fn all(&self) -> Vec<Cluster<D::Engine>> {
        let running = self.hub.running.lock();
        running.values().cloned().collect()
    }

    /// Starts a node on its disk, creating the data on first use.
    pub(super) async fn start(&self, settings: Settings) -> Cluster<D::Engine> {
        self.start_release(settings, LEVEL_NEWEST).await
    }

    pub(super) async fn start_release(&self, settings: Settings, level_newest: u32) -> Cluster<D::Engine> {
        self.try_start(settings, level_newest).await.unwrap()
    }

    pub(super) async fn try_start(
        &self,
        settings: Settings,
        level_newest: u32,
    ) -> Result<Cluster<D::Engine>, StartError> {
        // A node without threads runs in virtual time, so a task flushes its log.
        let work = Arc::new(tokio::sync::Notify::new());
        let options = || {
            let mut options = options(level_newest, self.memory);
            if settings.apply_inline {
                let work = Arc::clone(&work);
                options.flusher = store::Flusher::Driven;
                options.clock.on_work = Arc::new(move || work.notify_one());
            }
            options
        };
        let disk = &self.disks[&settings.node.0];
        self.wait_disk_released(settings.node.0).await;
        let stores = match open_on(disk, None, options()) {
            Ok(stores) => stores,
            Err(_) => create_on(disk, &identity(&settings), options()).unwrap(),
        };
        if settings.apply_inline {
            let log = stores.0.clone();
            runtime::spawn(async move {
                loop {
                    work.notified().await;
                    log.drive();
                }
            });
        }
        let dial = self.dialer(&settings);
        let id = settings.node;
        let cluster = Cluster::start(settings, stores.0, stores.1, dial).await?;
        self.hub.running.lock().insert(id, cluster.clone());
        Ok(cluster)
    }

    pub(super) fn dialer(&self, settings: &Settings) -> Arc<dyn Dial> {
        let from = PeerIdentity { cluster: settings.cluster, node: settings.node, edge: settings.edge };
        Arc::new(Pipes { hub: Arc::clone(&self.hub), from })
    }

    /// Outbound connections for a fake peer, which sends `myself` as its identity header and presents `certificate`.
    pub(super) fn peers_of(&self, myself: LocalIdentity, certificate: PeerIdentity) -> Peers {
        let dial = Arc::new(Pipes { hub: Arc::clone(&self.hub), from: certificate });
        Peers::new(myself, dial, Runs::default(), crate::latency::Latency::new(&settings(1)))
    }

    /// Waits until a killed node has released its disk. Until then it may still apply committed entries.
    pub(super) async fn wait_disk_released(&self, id: u64) {
        until("the data directory is unlocked", || self.disks[&id].lock().unwrap().is_some()).await;
    }

    pub(super) fn disk(&self, id: u64) -> D {
        self.disks[&id].clone()
    }

    pub(super) fn add_disk(&mut self, id: u64, disk: D) {
        self.disks.insert(id, disk);
    }

    /// Stops a node without notifying the others.
    pub(super) async fn kill(&self, id: u64) {
        let node = self.hub.running.lock().remove(&NodeId(id)).unwrap();
        node.features().node.set_stopping();
        node.features().raft.shutdown().await.unwrap();
    }

    /// Kills all running nodes except `survivors`.
    pub(super) async fn kill_all_but(&self, survivors: &[u64]) {
        let running: Vec<u64> = self.hub.running.lock().keys().map(|id| id.0).collect();
        for id in running.into_iter().filter(|id| !survivors.contains(id)) {
            self.kill(id).await;
        }
    }

    /// Waits until all running nodes agree on the leader.
    pub(super) async fn leader(&self) -> u64 {
        let mut leader = None;
        until("one leader", || {
            let all = self.all();
            let leaders: BTreeSet<Option<NodeId>> = all.iter().map(Cluster::leader).collect();
            leader = leaders.first().copied().flatten();
            leaders.len() == 1 && leader.is_some_and(|id| all.iter().any(|node| node.settings().node == id))
        })
        .await;
        leader.unwrap().0
    }

    /// Waits until a node other than `id` leads.
    pub(super) async fn leader_of_others(&self, id: u64) -> u64 {
        let mut leader = None;
        until("a leader of the others", || {
            let others = self.all().into_iter().filter(|node| node.settings().node.0 != id);
            leader = others.filter(Cluster::is_leader).map(|node| node.settings().node.0).next();
            leader.is_some()
        })
        .await;
        leader.unwrap()
    }

    pub(super) async fn follower(&self) -> u64 {
        let leader = self.leader().await;
        self.all().iter().map(|node| node.settings().node.0).find(|id| *id != leader).unwrap()
    }

    /// Returns an item with a unique key. Applying the item allocates the next node id. That id therefore shows how
    /// many items were applied before it.
    pub(super) fn item(&self) -> Item {
        let number = self.keys.fetch_add(1, Ordering::Relaxed);
        item_with_key(number)
    }

    /// Writes `count` items through a node, one after another.
    pub(super) async fn write_items(&self, node: &Cluster<D::Engine>, count: usize) {
        for _ in 0..count {
            write(node, self.item()).await;
        }
    }

    /// Waits until every running node has applied up to the highest log index among them.
    pub(super) async fn all_applied(&self) {
        until("the same index everywhere", || {
            let indexes: BTreeSet<u64> = self.all().iter().map(Cluster::applied_index).collect();
            let last = self.all().iter().map(|node| node.status().last_index).max();
            indexes.len() == 1 && indexes.first().copied() == last
        })
        .await;
    }

    /// Asserts that all running nodes converge on the same index and state.
    pub(super) async fn agree(&self) {
        self.all_applied().await;
        // Nodes also propose entries of their own, so poll until all hashes are for the same index.
        let mut hashes = Vec::new();
        until("hashes of one index", || {
            hashes = self.all().iter().map(|node| node.machine().state_hash()).collect();
            hashes.windows(2).all(|pair| pair[0].index == pair[1].index)
        })
        .await;
        assert!(hashes.windows(2).all(|pair| pair[0] == pair[1]), "{hashes:?}");
    }
}

pub(super) fn item_with_key(number: u64) -> Item {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&number.to_be_bytes());
    let request = RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) };
    Item { request: Some(request), command: Command::AllocateNode }
}

/// Proposes one item and expects success.
pub(super) async fn write<E: Engine>(node: &Cluster<E>, item: Item) -> Answer {
    let mut results = node.propose(Principal::System, vec![item]).await;
    assert_eq!(results.len(), 1);
    results.pop().unwrap().unwrap()
}

/// Asserts that a precondition failed, and that its text contains `why`.
#[track_caller]
pub(super) fn assert_refused<T>(result: Result<T, OperateError>, why: &str) {
    let error = result.map(drop).unwrap_err();
    assert!(matches!(&error, OperateError::Precondition(text) if text.english().contains(why)), "{error}");
}

/// The newly allocated node id in `answer`.
pub(super) fn number(answer: &Answer) -> u64 {
    let Outcome::NodeAllocated(id) = answer.outcome else { panic!("unexpected outcome {answer:?}") };
    id.0
}

pub(super) fn numbers(results: &[Result<Answer, ProposeError>]) -> Vec<u64> {
    results.iter().map(|result| number(result.as_ref().unwrap())).collect()
}

/// Polls until a condition holds. Panics after [`TIMEOUT`].
pub(super) async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = runtime::now() + TIMEOUT;
    while !holds() {
        assert!(runtime::now() < deadline, "not in time: {what}");
        runtime::sleep(Duration::from_millis(5)).await;
    }
}
