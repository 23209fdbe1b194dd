//! Draining: an operator keeps this node from leading, usually before stopping it.
//!
//! Invariant: a drain never leaves the cluster without a leader. The drain is cancelled if no other node can lead.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use store::Engine;
use tally::ids::NodeId;

use super::LeaderTransfer;
use crate::error::OperateError;
use crate::fitness::{Fitness, Obstacle};
use crate::local::LocalNode;
use crate::quorum::is_majority;
use crate::runtime::{self, Instant};

const DRAIN_LEADER_DEADLINE: Duration = Duration::from_secs(5);

/// If the cluster has no leader for this many election timeouts, a drained node may cancel its own drain.
const LEADERLESS_ELECTIONS: u64 = 10;

/// Number of consecutive checks that must find no leader before a drained node resumes.
const LEADERLESS_ROUNDS: u32 = 10;

/// The time of the last message from a leader, whether or not Raft accepted the message.
#[derive(Debug)]
pub(crate) struct LeaderContact(Mutex<Instant>);

impl LeaderContact {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(runtime::now()))
    }

    pub(crate) fn note(&self) {
        *self.0.lock() = runtime::now();
    }

    fn silence(&self) -> Duration {
        runtime::since(*self.0.lock())
    }
}

pub(crate) struct Drain<E: Engine> {
    node: Arc<LocalNode<E>>,
    fitness: Arc<Fitness<E>>,
    transfer: Arc<LeaderTransfer<E>>,
    contact: Arc<LeaderContact>,
    /// Consecutive checks that found no leader.
    leaderless_rounds: AtomicU32,
}

impl<E: Engine> Drain<E> {
    pub(crate) fn new(
        node: Arc<LocalNode<E>>,
        fitness: Arc<Fitness<E>>,
        transfer: Arc<LeaderTransfer<E>>,
        contact: Arc<LeaderContact>,
    ) -> Self {
        Self { node, fitness, transfer, contact, leaderless_rounds: AtomicU32::new(0) }
    }

    /// Transfers leadership away and keeps this node from leading until `Cluster::resume`.
    pub(crate) async fn drain(&self) -> Result<NodeId, OperateError> {
        self.fitness.set(Obstacle::Draining, true);
        if self.node.is_leader() {
            let transferred = self.transfer.transfer_here(None).await;
            if transferred.is_err() {
                // No other node took over, so cancel the drain to let this node keep leading.
                self.resume();
            }
            return transferred;
        }
        let leader = self.node.wait_leader(DRAIN_LEADER_DEADLINE).await;
        if leader.is_err() {
            self.resume();
        }
        leader
    }

    /// Ends this node's drain if a majority is reachable but has no leader. This node may be the only one with the
    /// whole log, and then no other node can be elected. The drain ends only after several consecutive checks find no
    /// leader. One check is not enough: if this node itself has stalled, a live leader also seems silent.
    pub(crate) fn end_drain_without_leader(&self) {
        let timers = self.node.timers();
        let timeout = Duration::from_millis(LEADERLESS_ELECTIONS * timers.election_max_ms);
        let leaderless = self.fitness.has(Obstacle::Draining)
            && !self.node.settings().edge
            && !self.node.is_leader()
            && self.contact.silence() > timeout
            && self.reaches_majority();
        let rounds = if leaderless { self.leaderless_rounds.load(Ordering::Relaxed) + 1 } else { 0 };
        self.leaderless_rounds.store(rounds, Ordering::Relaxed);
        if rounds >= LEADERLESS_ROUNDS {
            tracing::warn!("the cluster has no leader; this node ends its drain");
            self.resume();
        }
    }

    fn reaches_majority(&self) -> bool {
        let configurations = self.node.configurations();
        let reached = |id: &u64| *id == self.node.id().0 || self.node.peers().is_connected(NodeId(*id));
        is_majority(&configurations, &configurations.iter().flatten().copied().filter(reached).collect())
    }

    /// Ends a drain, so that this node may lead again.
    pub(crate) fn resume(&self) {
        self.fitness.set(Obstacle::Draining, false);
    }
}
