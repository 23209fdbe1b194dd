//! The base that every component builds on: this node's settings, storage, peer links and view of Raft.
//!
//! Invariant: `LocalNode` only reads Raft's status. A component that sends commands to Raft is given its own
//! `RaftHandle`.

mod lifecycle;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use store::{Engine, Log, Machine, View};
use tally::ids::{LogTime, NodeId};
use tokio::sync::watch;

use self::lifecycle::Lifecycle;
use crate::adapter::RaftHandle;
use crate::error::OperateError;
use crate::member::Member;
use crate::reminders::Reminders;
use crate::rpc::peers::Peers;
use crate::runtime;
use crate::settings::Settings;
use crate::steady::SteadyClock;
use crate::timers::Timers;
use crate::types::{RaftMetrics, TypeConfig, named_members};

/// The parts of this node that all components share.
pub(crate) struct LocalNode<E: Engine> {
    settings: Settings,
    raft: RaftHandle<E>,
    log: Log<E>,
    machine: Machine<E>,
    peers: Arc<Peers>,
    applied: watch::Receiver<u64>,
    server_metrics: WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>>,
    reminders: Reminders<(NodeId, &'static str)>,
    lifecycle: Lifecycle,
    clock: SteadyClock,
}

impl<E: Engine> LocalNode<E> {
    pub(crate) fn new(
        settings: Settings,
        raft: RaftHandle<E>,
        log: Log<E>,
        machine: Machine<E>,
        peers: Arc<Peers>,
        applied: watch::Receiver<u64>,
    ) -> Self {
        Self {
            server_metrics: raft.server_metrics(),
            clock: SteadyClock::new(Arc::clone(&settings.clock)),
            settings,
            raft,
            log,
            machine,
            peers,
            applied,
            reminders: Reminders::default(),
            lifecycle: Lifecycle::default(),
        }
    }

    pub(crate) const fn id(&self) -> NodeId {
        self.settings.node
    }

    pub(crate) fn peers(&self) -> &Peers {
        &self.peers
    }

    /// The current timers, which follow the measured round trip and flush.
    pub(crate) fn timers(&self) -> Timers {
        self.peers.latency().timers()
    }

    /// Rate limits for log lines about peers, by topic.
    pub(crate) const fn reminders(&self) -> &Reminders<(NodeId, &'static str)> {
        &self.reminders
    }

    pub(crate) const fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The wall clock's time, without [large steps](crate::steady).
    pub(crate) fn now(&self) -> LogTime {
        self.clock.read(|| self.log_time()).0
    }

    /// The step of the wall clock that this node does not follow, in milliseconds; 0 for none.
    pub(crate) fn clock_step_ms(&self) -> i64 {
        self.clock.read(|| self.log_time()).1
    }

    /// How far log time is ahead of this node's time, in milliseconds; 0 if it is not.
    pub(crate) fn log_time_ahead_ms(&self) -> u64 {
        self.log_time().0.saturating_sub(self.now().0)
    }

    /// 0 before the cluster is founded, or if the state is unreadable.
    pub(crate) fn log_time(&self) -> LogTime {
        tally::query::StateQueries::ledger(&self.view()).map_or(LogTime(0), |ledger| ledger.log_time)
    }

    /// Returns the newest view of the local state, without waiting.
    pub(crate) fn view(&self) -> View<E> {
        self.machine.view()
    }

    /// Whether attachments are stored on the nodes or in a bucket. If the state is unreadable, returns storage on the
    /// nodes, because that mode has the stricter checks.
    pub(crate) fn storage(&self) -> tally::storage::Storage {
        tally::query::StateQueries::storage(&self.view()).unwrap_or_default().storage
    }

    /// The sites of the nodes. Empty if the state is unreadable.
    pub(crate) fn sites(&self) -> tally::sites::Sites {
        tally::query::StateQueries::sites(&self.view()).unwrap_or_default()
    }

    /// The state machine. Callers use it for state hashes, snapshots and the list of changed regions.
    pub(crate) const fn machine(&self) -> &Machine<E> {
        &self.machine
    }

    pub(crate) const fn log(&self) -> &Log<E> {
        &self.log
    }

    pub(crate) fn applied(&self) -> watch::Receiver<u64> {
        self.applied.clone()
    }

    pub(crate) fn applied_index(&self) -> u64 {
        *self.applied.borrow()
    }

    /// The last known leader.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.raft.server_metrics().borrow_watched().current_leader.map(NodeId)
    }

    /// Whether this node considers itself the leader.
    pub(crate) fn is_leader(&self) -> bool {
        self.leader() == Some(self.settings.node)
    }

    pub(crate) async fn wait_leader(&self, deadline: Duration) -> Result<NodeId, OperateError> {
        let mut metrics = self.raft.server_metrics();
        let wait = async {
            loop {
                if let Some(leader) = self.leader() {
                    return Some(leader);
                }
                metrics.changed().await.ok()?;
            }
        };
        let leader = runtime::timeout(deadline, wait).await.ok().flatten();
        leader.ok_or_else(|| OperateError::Unavailable(texts::no_leader_elected()))
    }

    pub(crate) fn metrics(&self) -> RaftMetrics {
        self.raft.metrics().borrow_watched().clone()
    }

    /// Looks up a member in the effective membership.
    pub(crate) fn member(&self, id: NodeId) -> Option<Member> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let mut member = metrics.membership_config.membership().get_node(&id.0)?.clone();
        member.id = id;
        Some(member)
    }

    /// Whether the effective membership has this node.
    pub(crate) fn is_listed(&self) -> bool {
        self.server_metrics.borrow_watched().membership_config.membership().get_node(&self.id().0).is_some()
    }

    /// The voters of each active configuration.
    pub(crate) fn configurations(&self) -> Vec<BTreeSet<u64>> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().get_joint_config().clone()
    }

    /// This node and the members that acknowledged a message within three configured election timeouts.
    /// Raft's times of acknowledgement already include the timers' extension (see `rpc::heartbeats`).
    pub(crate) fn alive(&self) -> BTreeSet<u64> {
        let metrics = self.metrics();
        let timeout = Duration::from_millis(3 * self.settings.timers.election_max_ms);
        let mut alive = BTreeSet::from([self.settings.node.0]);
        for (id, at) in metrics.heartbeat.iter().flatten() {
            if at.is_some_and(|at| runtime::since(at.into_inner()) <= timeout) {
                alive.insert(*id);
            }
        }
        alive
    }

    /// All members of the effective membership, ordered by id.
    pub(crate) fn members(&self) -> Vec<Member> {
        named_members(self.metrics().membership_config.membership())
    }

    /// Watches all of Raft's metrics. They change many times a second.
    pub(crate) fn watch_metrics(&self) -> WatchReceiverOf<TypeConfig, RaftMetrics> {
        self.raft.metrics()
    }

    /// Watches only the vote, the leader and the membership.
    pub(crate) fn watch_server_metrics(&self) -> WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>> {
        self.raft.server_metrics()
    }

    /// Entries committed but not applied here.
    pub(crate) fn apply_lag(&self) -> u64 {
        let metrics = self.raft.data_metrics();
        let metrics = metrics.borrow_watched();
        let committed = metrics.local_committed.map_or(0, |id| id.index);
        committed.saturating_sub(*self.applied.borrow())
    }
}
