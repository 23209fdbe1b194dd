//! Leadership transfer, built on openraft's.
//!
//! Invariant: a transfer delays proposals but never fails them. If the successor does not take over within an election
//! timeout, the leader steps down and a normal election follows.

pub(crate) mod drain;
pub(crate) mod eligibility;
pub(crate) mod preference;
pub(crate) mod tracker;

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::VoteRequest;
use store::Engine;
use tally::ids::NodeId;
use tokio::sync::Notify;

use self::eligibility::Eligibility;
use crate::adapter::RaftHandle;
use crate::admission::Admission;
use crate::error::OperateError;
use crate::followers::Followers;
use crate::local::LocalNode;
use crate::types::{RaftMetrics, matched, raft_log_id, raft_vote, store_vote, voters};
use crate::{quorum, runtime};

/// Longest time that proposals are held while the successor catches up.
const HOLD: Duration = Duration::from_millis(50);
/// Maximum number of entries by which a requested successor may lag. Above it, the transfer is refused.
pub const LAG_ENTRIES_MAX: u64 = 1_000;

/// A guard that delays new proposals until the guard is dropped.
struct ProposalHold<'a>(&'a Admission);

impl<'a> ProposalHold<'a> {
    fn new(admission: &'a Admission) -> Self {
        admission.set_held(true);
        Self(admission)
    }
}

impl Drop for ProposalHold<'_> {
    fn drop(&mut self) {
        self.0.set_held(false);
    }
}

pub(crate) struct LeaderTransfer<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    eligibility: Eligibility<E>,
    followers: Arc<Followers>,
    admission: Arc<Admission>,
    requests: Notify,
    /// Each running change of members holds a clone.
    changes: Arc<()>,
}

impl<E: Engine> LeaderTransfer<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        eligibility: Eligibility<E>,
        followers: Arc<Followers>,
        admission: Arc<Admission>,
    ) -> Self {
        Self {
            raft,
            node,
            eligibility,
            followers,
            admission,
            requests: Notify::new(),
            changes: Arc::default(),
        }
    }

    /// Keeps leadership from returning to a preferred site while the guard lives. That would interrupt the change.
    pub(crate) fn begin_change(&self) -> Arc<()> {
        Arc::clone(&self.changes)
    }

    fn is_changing(&self) -> bool {
        Arc::strong_count(&self.changes) > 1
    }

    /// Requests a leadership transfer, which the `Monitor` task then executes. Does not block, and can be called from
    /// any thread.
    pub(crate) fn request(&self) {
        self.requests.notify_one();
    }

    #[cfg(test)]
    pub(crate) const fn eligibility(&self) -> &Eligibility<E> {
        &self.eligibility
    }

    /// Waits for a call to [`Self::request`].
    pub(crate) async fn requested(&self) {
        self.requests.notified().await;
    }

    /// On the leader: transfers leadership to `to`, or picks an eligible voter if it is `None`. Returns the new leader.
    pub(crate) async fn transfer_here(self: &Arc<Self>, to: Option<NodeId>) -> Result<NodeId, OperateError> {
        if let Some(to) = self.successor(to).await? {
            if to == self.node.id() {
                return Ok(to);
            }
            self.start_transfer(to).await?;
        }
        let timeout = 3 * self.node.timers().election_max_ms + 500;
        let new_leader = self.wait_other_leader(Duration::from_millis(timeout)).await;
        new_leader.ok_or_else(|| OperateError::Unavailable(texts::successor_late()))
    }

    /// Pauses proposals briefly while node `to` catches up, then starts the leadership transfer.
    pub(crate) async fn start_transfer(self: &Arc<Self>, to: NodeId) -> Result<(), OperateError> {
        let hold = ProposalHold::new(&self.admission);
        let caught_up = |metrics: &RaftMetrics| matched(metrics, to.0) >= metrics.last_log_index;
        // A small lag is fine: the successor waits for the remaining entries before it stands for election.
        drop(self.raft.wait(Some(HOLD)).metrics(caught_up, "successor caught up").await);
        let led = self.raft.with_raft_state(|state| store_vote(state.vote_ref())).await;
        let led = led.map_err(OperateError::failed)?;
        let begun = self.raft.trigger().transfer_leader(to.0).await;
        // Stop holding proposals back. From here on openraft refuses them, and they wait for the new leader.
        drop(hold);
        begun.map_err(OperateError::failed)?;
        if led.committed && led.node == self.node.id().0 {
            runtime::spawn(step_down_after_transfer(Arc::downgrade(self), led, to));
        }
        Ok(())
    }

    /// Chooses the successor. Returns `None` if this node has lost leadership. Waits up to three election timeouts for
    /// a candidate to answer, because a node that has just started might not answer yet.
    async fn successor(&self, to: Option<NodeId>) -> Result<Option<NodeId>, OperateError> {
        let timers = self.node.timers();
        let timeout = Duration::from_millis(3 * timers.election_max_ms);
        let heartbeat = Duration::from_millis(timers.heartbeat_ms);
        let began = runtime::now();
        let mut changes = self.node.watch_metrics();
        loop {
            let metrics = self.node.metrics();
            if metrics.state != ServerState::Leader {
                return Ok(None);
            }
            // Compute `answering` once for both calls below. Otherwise a voter could answer between them: `choose`
            // would reject it as silent, and `has_silent_candidate` would see no reason to retry.
            let answering = self.answering(&metrics);
            let chosen = self.choose(&metrics, &answering, to);
            if chosen.is_ok() || !self.has_silent_candidate(&metrics, &answering, to) {
                return chosen.map(Some);
            }
            let left = timeout.saturating_sub(runtime::since(began));
            // openraft emits no event when a peer responds late, so check again after one heartbeat interval.
            let next_check = runtime::timeout(left.min(heartbeat), changes.changed()).await;
            if left.is_zero() || matches!(next_check, Ok(Err(_))) {
                return chosen.map(Some);
            }
        }
    }

    /// Whether a voter that is eligible to become the next leader has not answered yet.
    fn has_silent_candidate(
        &self,
        metrics: &RaftMetrics,
        answering: &BTreeSet<u64>,
        to: Option<NodeId>,
    ) -> bool {
        let myself = self.node.id().0;
        let silent = |id: u64| !answering.contains(&id) || matched(metrics, id).is_none();
        let wanted = |id: u64| id != myself && to.is_none_or(|to| to.0 == id);
        voters(metrics.committed_membership_config.membership())
            .into_iter()
            .any(|id| wanted(id) && silent(id) && self.eligibility.unfit(NodeId(id)).is_none())
    }

    /// Returns this node and its responsive peers. A peer is responsive if it acknowledged a heartbeat sent within the
    /// minimum election timeout. That time spans at least three heartbeats, so a peer that missed them all is stopping
    /// or still starting. Peers without a control connection are omitted: the transfer message is sent only once, and
    /// would not reach them.
    pub(crate) fn answering(&self, metrics: &RaftMetrics) -> BTreeSet<u64> {
        let within = Duration::from_millis(self.node.timers().election_min_ms);
        let mut answering = self.followers.within(metrics.current_term, within);
        answering.retain(|id| self.node.peers().has_control_connection(NodeId(*id)));
        answering.insert(self.node.id().0);
        answering
    }

    fn choose(
        &self,
        metrics: &RaftMetrics,
        answering: &BTreeSet<u64>,
        to: Option<NodeId>,
    ) -> Result<NodeId, OperateError> {
        let membership = metrics.committed_membership_config.membership();
        let voters = voters(membership);
        let myself = self.node.id();
        let Some(to) = to else {
            let fit = answering
                .iter()
                .copied()
                .filter(|id| self.eligibility.unfit(NodeId(*id)).is_none())
                .collect();
            let sites = self.node.sites();
            // A voter that lags would delay writes, so its site does not help it.
            let rank = |id| if is_caught_up(metrics, id) { sites.rank(NodeId(id)) } else { usize::MAX };
            let best = quorum::successor(&voters, &fit, myself.0, |id| {
                matched(metrics, id).map(|index| (Reverse(rank(id)), index))
            });
            let none = || OperateError::Precondition(texts::no_successor());
            return best.map(NodeId).ok_or_else(none);
        };
        if !voters.contains(&to.0) {
            return Err(OperateError::Precondition(texts::successor_not_a_voter(to.0)));
        }
        if let Some(why) = self.eligibility.unfit(to) {
            return Err(OperateError::Precondition(why));
        }
        if !answering.contains(&to.0) {
            return Err(OperateError::Precondition(texts::successor_silent(to.0)));
        }
        let last = metrics.last_log_index.unwrap_or_default();
        let lag = last.saturating_sub(matched(metrics, to.0).unwrap_or_default());
        if to != myself && lag > LAG_ENTRIES_MAX {
            return Err(OperateError::Precondition(texts::successor_behind(to.0, lag)));
        }
        Ok(to)
    }

    /// Waits until another node leads and has committed an entry of its term. Only then can that leader serve requests.
    async fn wait_other_leader(&self, timeout: Duration) -> Option<NodeId> {
        let myself = self.node.id();
        let mut metrics = self.node.watch_metrics();
        let wait = async {
            loop {
                let settled = settled_leader(&metrics.borrow_watched());
                if let Some(leader) = settled.filter(|leader| *leader != myself) {
                    return Some(leader);
                }
                metrics.changed().await.ok()?;
            }
        };
        runtime::timeout(timeout, wait).await.ok().flatten()
    }
}

/// Makes this node step down if the successor has not taken over within an election timeout. It becomes a follower by
/// voting for the successor in the next term.
///
/// This is needed because openraft abandons a transfer only when the old leader stands for election. A node that must
/// not lead cannot stand, so it would remain leader and refuse all proposals.
async fn step_down_after_transfer<E: Engine>(
    transfer: Weak<LeaderTransfer<E>>,
    led: store::Vote,
    successor: NodeId,
) {
    let Some(timeout_ms) = transfer.upgrade().map(|transfer| transfer.node.timers().election_max_ms) else {
        return;
    };
    runtime::sleep(Duration::from_millis(timeout_ms)).await;
    let Some(transfer) = transfer.upgrade() else { return };
    let vote = store::Vote { term: led.term.saturating_add(1), node: successor.0, committed: false };
    let last_log_id = transfer.node.log().state().last.map(raft_log_id);
    let request =
        VoteRequest { vote: raft_vote(vote), last_log_id, leadership_transfer_from: Some(raft_vote(led)) };
    // The vote is refused if this node has already voted in the next term or a later one. The call fails only when this
    // node stops.
    if transfer.raft.vote(request).await.is_ok_and(|response| response.vote_granted) {
        tracing::warn!(
            successor = successor.0,
            "leadership transfer timed out; this node does not lead any more"
        );
    }
}

/// Whether a peer's log is close enough to the leader's for a leadership transfer.
fn is_caught_up(metrics: &RaftMetrics, id: u64) -> bool {
    let last = metrics.last_log_index.unwrap_or_default();
    matched(metrics, id).is_some_and(|index| last.saturating_sub(index) <= LAG_ENTRIES_MAX)
}

/// The current leader, if it has committed an entry in its own term.
fn settled_leader(metrics: &RaftMetrics) -> Option<NodeId> {
    let committed = metrics.local_committed.map(|id| id.leader_id.term);
    if committed == Some(metrics.current_term) { metrics.current_leader.map(NodeId) } else { None }
}
