//! Returns leadership to the sites that the operator prefers.
//!
//! Invariant: leadership moves only to a strictly better site, and only to a voter that has been fit without a break.
//! It stays during a drain, a rollout and a change of members.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use store::Engine;
use tally::ids::NodeId;

use super::tracker::LeaderTracker;
use super::{LAG_ENTRIES_MAX, LeaderTransfer, is_caught_up};
use crate::fitness::Obstacle;
use crate::greeting::Greetings;
use crate::local::LocalNode;
use crate::runtime::{self, Instant};

const INTERVAL: Duration = Duration::from_millis(500);
/// How long a voter must have been fit. It spans several reports of that voter.
const FIT_MIN: Duration = Duration::from_secs(10);
/// Terms that began within this time lengthen the wait.
const RECENT_MS: u64 = 60 * 60 * 1_000;
/// Terms that one ordinary outage explains: the first leader, the preferred one, and its successor.
const ORDINARY_TERMS: usize = 3;
/// The wait grows to 320 s.
const DOUBLINGS_MAX: usize = 5;
/// A rollout counts as running for this long after its last report, because a killed command never reports its end.
const ROLLOUT_SILENCE_MAX: Duration = Duration::from_mins(30);

pub(crate) struct Preference<E: Engine> {
    node: Arc<LocalNode<E>>,
    greetings: Arc<Greetings<E>>,
    tracker: Arc<LeaderTracker<E>>,
    transfer: Arc<LeaderTransfer<E>>,
    rollout_reported_at: Mutex<Option<Instant>>,
}

impl<E: Engine> Preference<E> {
    pub(crate) fn new(
        node: Arc<LocalNode<E>>,
        greetings: Arc<Greetings<E>>,
        tracker: Arc<LeaderTracker<E>>,
        transfer: Arc<LeaderTransfer<E>>,
    ) -> Self {
        Self { node, greetings, tracker, transfer, rollout_reported_at: Mutex::default() }
    }

    pub(crate) fn note_rollout(&self, is_running: bool) {
        *self.rollout_reported_at.lock() = is_running.then(runtime::now);
    }

    /// Runs until the node stops.
    pub(crate) async fn run(&self) {
        let mut streaks = Streaks::default();
        while self.node.pause(INTERVAL).await {
            let candidates = self.candidates();
            let Some((to, fit_for)) = streaks.longest(&candidates, runtime::now()) else { continue };
            if fit_for < wait(self.recent_terms()) {
                continue;
            }
            streaks = Streaks::default();
            if !self.confirm(to).await {
                continue;
            }
            match self.transfer.transfer_here(Some(to)).await {
                Ok(leader) => tracing::info!(leader = leader.0, "transferred leadership to a preferred site"),
                Err(error) => {
                    tracing::warn!(%error, peer = to.0, "the leadership transfer to a preferred site failed");
                }
            }
        }
    }

    /// The fit voters at the best site that has any, if that site is better than this leader's. Empty on a follower,
    /// and while leadership must stay.
    pub(crate) fn candidates(&self) -> Vec<NodeId> {
        if !self.node.is_leader() {
            return Vec::new();
        }
        let sites = self.node.sites();
        let own_rank = sites.rank(self.node.id());
        if own_rank == 0 {
            return Vec::new();
        }
        let configurations = self.node.configurations();
        let [voters] = configurations.as_slice() else { return Vec::new() };
        let metrics = self.node.metrics();
        let answering = self.transfer.answering(&metrics);
        let mut fit: Vec<NodeId> = voters.intersection(&answering).copied().map(NodeId).collect();
        let reports = self.greetings.reports();
        let is_drained =
            |id| reports.get(id).is_some_and(|report| Obstacle::Draining.is_in(report.obstacles));
        if fit.iter().any(is_drained) || self.is_rollout_running() || self.transfer.is_changing() {
            return Vec::new();
        }
        fit.retain(|id| {
            sites.rank(*id) < own_rank
                && is_caught_up(&metrics, id.0)
                && self.transfer.eligibility.unfit(*id).is_none()
        });
        let best = fit.iter().map(|id| sites.rank(*id)).min();
        fit.retain(|id| Some(sites.rank(*id)) == best);
        fit
    }

    fn is_rollout_running(&self) -> bool {
        self.rollout_reported_at.lock().is_some_and(|at| runtime::since(at) < ROLLOUT_SILENCE_MAX)
    }

    fn recent_terms(&self) -> usize {
        let since = self.node.now().0.saturating_sub(RECENT_MS);
        self.tracker.history().iter().filter(|leadership| leadership.at.0 >= since).count()
    }

    /// Checks `to` again with fresh reports, because a drain may have begun since the last ones. It must also have
    /// applied its log, or it could not answer writes.
    async fn confirm(&self, to: NodeId) -> bool {
        let applied = self.node.applied_index();
        let answering = self.transfer.answering(&self.node.metrics());
        let mut peers = self.node.members();
        peers.retain(|peer| peer.id != self.node.id() && answering.contains(&peer.id.0));
        let reports = join_all(peers.iter().map(|peer| self.greetings.greet(peer))).await;
        let report = peers.iter().zip(reports).find(|(peer, _)| peer.id == to).and_then(|(_, report)| report);
        report.is_some_and(|report| applied.saturating_sub(report.applied) <= LAG_ENTRIES_MAX)
            && self.candidates().contains(&to)
    }
}

/// How long a voter must have been fit. All terms count, because a failed transfer ends in an election too.
fn wait(recent_terms: usize) -> Duration {
    FIT_MIN * (1 << recent_terms.saturating_sub(ORDINARY_TERMS).min(DOUBLINGS_MAX))
}

/// Since when each candidate has been one without a break.
#[derive(Default)]
struct Streaks(BTreeMap<NodeId, Instant>);

impl Streaks {
    /// Records the current `candidates`, and returns the one with the longest streak.
    fn longest(&mut self, candidates: &[NodeId], now: Instant) -> Option<(NodeId, Duration)> {
        self.0 = candidates.iter().map(|id| (*id, self.0.get(id).copied().unwrap_or(now))).collect();
        self.0.iter().min_by_key(|(_, since)| **since).map(|(id, since)| (*id, now - *since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_doubles_with_each_term_beyond_one_outage() {
        assert_eq!([0, 3, 4, 5, 8, 100].map(|terms| wait(terms).as_secs()), [10, 10, 20, 40, 320, 320]);
    }

    #[tokio::test]
    async fn one_failed_check_restarts_a_streak() {
        let began = runtime::now();
        let mut streaks = Streaks::default();
        let mut check = |ids: &[u64], seconds| {
            let candidates: Vec<NodeId> = ids.iter().copied().map(NodeId).collect();
            let longest = streaks.longest(&candidates, began + Duration::from_secs(seconds));
            longest.map(|(id, fit_for)| (id.0, fit_for.as_secs()))
        };
        assert_eq!(check(&[1], 0), Some((1, 0)));
        assert_eq!(check(&[1, 2], 4), Some((1, 4)));
        assert_eq!(check(&[2], 5), Some((2, 1)));
        assert_eq!(check(&[1, 2], 9), Some((2, 5)));
        assert_eq!(check(&[], 10), None);
        assert_eq!(check(&[2], 11), Some((2, 0)));
    }
}
