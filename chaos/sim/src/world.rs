//! The state of a run: nodes, active faults and violations.
//!
//! Invariant: a node that exits is restarted, as by a service manager. An exit or a failed start without a fault to
//! explain it is a violation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicU32;

use chaos_checkers::rng::Rng;
use cluster::Timers;
use cluster::simulation::Process;
use parking_lot::Mutex;
use tally::ids::NodeId;

use super::bugs::InjectedBug;
use super::clock::WallClock;
use super::disk::DiskState;
use super::history::History;
use super::moment::sleep_ms;
use super::nemesis::Plan;
use super::network::Network;
use super::node::{LEVEL_NEW, Node, Site};
use super::trace::{Kind, Trace};
use super::violations::Violations;
use super::watch::{Watch, Writes};

pub(super) const ROLLBACK_CHECKER: &str = "rollback";
/// Interval for polling for exited nodes.
const ROUND_MS: u64 = 50;
/// The simulated service manager's restart delay.
const RESTART_MS: u64 = 700;

/// The simulated cluster with its network, history and violations.
pub(super) struct World {
    pub(super) seed: u64,
    pub(super) bug: Option<InjectedBug>,
    pub(super) network: Network,
    pub(super) trace: Trace,
    pub(super) history: Mutex<History>,
    pub(super) watch: Mutex<Watch>,
    pub(super) violations: Violations,
    /// The committed writes on each disk that was not put back, at the time of that fault.
    pub(super) kept_writes: Mutex<BTreeMap<u64, Writes>>,
    /// Whether the plan puts disks back. The promises that the usual checkers test do not hold then.
    rolls_back: bool,
    sites: Mutex<BTreeMap<u64, Site>>,
    running: Mutex<BTreeMap<u64, Node>>,
    /// For each node, the number of active faults that prevent its restart.
    kept_down: Mutex<BTreeMap<u64, u32>>,
    /// Nodes that had a disk fault and may therefore exit.
    excused: Mutex<BTreeSet<u64>>,
    starting: Mutex<BTreeSet<u64>>,
    starts: Mutex<u64>,
    level_asked: Mutex<bool>,
    over: Mutex<bool>,
}

impl World {
    pub(super) fn new(plan: &Plan, bug: Option<InjectedBug>, violations: Violations) -> Arc<Self> {
        let seed = plan.seed;
        let trace = Trace::default();
        let network = Network::new(Rng::of(seed, 1), trace.clone());
        Arc::new(Self {
            seed,
            bug,
            network,
            trace,
            history: Mutex::default(),
            watch: Mutex::default(),
            violations,
            kept_writes: Mutex::default(),
            rolls_back: plan.rolls_back(),
            sites: Mutex::default(),
            running: Mutex::default(),
            kept_down: Mutex::default(),
            excused: Mutex::default(),
            starting: Mutex::default(),
            starts: Mutex::default(),
            level_asked: Mutex::default(),
            over: Mutex::default(),
        })
    }

    pub(super) fn add_site(&self, id: u64) {
        let disk = DiskState::new(id, Rng::of(self.seed, id + 1_000), self.bug, self.trace.clone());
        let (clock, network) = (WallClock::default(), self.network.clone());
        let level_newest = Arc::new(AtomicU32::new(LEVEL_NEW));
        let timers = self.bug.map_or(Timers::LAN, InjectedBug::timers);
        self.sites.lock().insert(id, Site { id, disk, clock, network, timers, level_newest });
    }

    /// Permanently removes the machine of a node that left the cluster.
    pub(super) fn remove_site(&self, id: u64) {
        self.sites.lock().remove(&id);
        self.take_down(id, false);
    }

    pub(super) fn site(&self, id: u64) -> Option<Site> {
        self.sites.lock().get(&id).cloned()
    }

    pub(super) fn sites(&self) -> Vec<Site> {
        self.sites.lock().values().cloned().collect()
    }

    pub(super) fn ids(&self) -> Vec<u64> {
        self.sites.lock().keys().copied().collect()
    }

    pub(super) fn node(&self, id: u64) -> Option<Node> {
        self.running.lock().get(&id).cloned()
    }

    pub(super) fn nodes(&self) -> Vec<(u64, Node)> {
        self.running.lock().iter().map(|(id, node)| (*id, node.clone())).collect()
    }

    /// The node that leads the newest term.
    pub(super) fn leader(&self) -> Option<u64> {
        let leads = |(id, node): (u64, Node)| {
            let vote = node.cluster.log().vote().ok().flatten()?;
            (node.cluster.leader() == Some(NodeId(id)) && vote.node == id).then_some((vote.term, id))
        };
        self.nodes().into_iter().filter_map(leads).max().map(|(_, id)| id)
    }

    /// The leader's running process.
    pub(super) fn leader_node(&self) -> Option<Node> {
        self.node(self.leader()?)
    }

    pub(super) fn report_violation(&self, checker: &'static str, what: &str) {
        if !self.rolls_back || checker == ROLLBACK_CHECKER {
            self.violations.add(checker, what);
        }
    }

    /// Marks the run as over. The clients stop, and nodes that exit are not restarted.
    pub(super) fn finish(&self) {
        *self.over.lock() = true;
    }

    pub(super) fn is_over(&self) -> bool {
        *self.over.lock()
    }

    /// Records that the node had a disk fault, so that its exit or failed start is not a violation.
    pub(super) fn excuse(&self, id: u64) {
        self.excused.lock().insert(id);
    }

    /// Records that the next feature level was requested.
    pub(super) fn ask_for_level(&self) {
        *self.level_asked.lock() = true;
    }

    /// Whether the error message `why` is an expected refusal: the node runs the old release, which cannot start at the
    /// new feature level.
    fn is_outdated(&self, id: u64, why: &str) -> bool {
        let old = self.site(id).is_some_and(|site| site.level_newest() < LEVEL_NEW);
        old && *self.level_asked.lock() && why.contains("needs feature level")
    }

    /// Starts a node unless it is already running.
    pub(super) async fn start(&self, id: u64) {
        let Some(site) = self.site(id).filter(|_| self.node(id).is_none()) else { return };
        if !self.starting.lock().insert(id) {
            return;
        }
        self.start_site(&site).await;
        self.starting.lock().remove(&id);
        if self.kept_down.lock().contains_key(&id) || self.site(id).is_none() {
            // A fault took the node down while it was starting.
            self.take_down(id, false);
        }
    }

    async fn start_site(&self, site: &Site) {
        let id = site.id;
        let number = {
            let mut starts = self.starts.lock();
            *starts += 1;
            *starts
        };
        let seed = Rng::of(self.seed, number + 2_000).next_u64();
        let process = if self.bug == Some(InjectedBug::LeaderRestore) {
            Process::restoring_leaders(seed)
        } else {
            Process::new(seed)
        };
        self.trace.add(Kind::Fault, &[1, id]);
        match site.start(&process).await {
            Ok(node) => {
                self.watch.lock().restarted(id);
                self.running.lock().insert(id, node);
            }
            Err(error) => {
                process.kill();
                site.disk.settle();
                if !self.excused.lock().contains(&id) && !self.is_outdated(id, &error) {
                    self.report_violation(
                        "start",
                        &format!("node {id} does not start on its own data: {error}"),
                    );
                }
            }
        }
    }

    /// Kills a node's process. `silently` simulates a power loss.
    pub(super) fn take_down(&self, id: u64, silently: bool) {
        let Some(node) = self.running.lock().remove(&id) else { return };
        self.trace.add(Kind::Fault, &[2, id]);
        node.kill();
        self.network.close(id, silently);
        if let Some(site) = self.site(id) {
            site.disk.settle();
        }
    }

    /// Takes a node down until [`World::release`].
    pub(super) fn keep_down(&self, id: u64, silently: bool) {
        *self.kept_down.lock().entry(id).or_default() += 1;
        self.take_down(id, silently);
    }

    /// Undoes one `keep_down` call. Restarts the node unless another fault still keeps it down.
    pub(super) async fn release(&self, id: u64) {
        {
            let mut kept = self.kept_down.lock();
            let left = kept.get(&id).copied().unwrap_or_default().saturating_sub(1);
            if left > 0 {
                kept.insert(id, left);
                return;
            }
            kept.remove(&id);
        }
        self.start(id).await;
    }

    /// Restarts exited nodes until the run ends.
    pub(super) async fn restart_exited(self: Arc<Self>) {
        while !self.is_over() {
            sleep_ms(ROUND_MS).await;
            for (id, node) in self.nodes() {
                let Some(why) = node.failure() else { continue };
                if !self.excused.lock().contains(&id) && !self.is_outdated(id, &why) {
                    self.report_violation("failure", &format!("node {id} ended by itself: {why}"));
                }
                self.take_down(id, false);
                drop(tokio::spawn(Arc::clone(&self).start_later(id)));
            }
        }
    }

    async fn start_later(self: Arc<Self>, id: u64) {
        sleep_ms(RESTART_MS).await;
        if !self.kept_down.lock().contains_key(&id) {
            self.start(id).await;
        }
    }

    /// Ends all faults: partitions, downtime, pauses, slowness and clock skew.
    pub(super) async fn heal(&self) {
        self.network.links.set_quality(2, 0);
        self.network.heal_all();
        self.kept_down.lock().clear();
        for site in self.sites() {
            site.disk.set_flush_ms(2);
            site.disk.set_hangs(false);
            site.disk.restore_space();
            site.clock.set_right();
            site.install(LEVEL_NEW);
        }
        for (_, node) in self.nodes() {
            node.process.resume();
        }
        for id in self.ids() {
            self.start(id).await;
        }
    }
}
