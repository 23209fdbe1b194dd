//! Tracks leader changes and, on the leader, the acknowledgements of a majority.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use store::Engine;
use tally::ids::{LogTime, NodeId};

use crate::followers::Followers;
use crate::freshness::Freshness;
use crate::local::LocalNode;
use crate::types::store_log_id;

const HISTORY_MAX: usize = 8;

/// The start of a leadership, as this node observed it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Leadership {
    pub term: u64,
    pub leader: NodeId,
    /// When this node first heard of this term's leader, by this node's clock.
    pub at: LogTime,
}

/// The history of leaderships that this node has observed, at most one per term.
#[derive(Debug, Default)]
struct Leaderships {
    term: AtomicU64,
    changes: AtomicU64,
    last: Mutex<VecDeque<Leadership>>,
}

impl Leaderships {
    /// Records the leader of `term`. The first leader seen after a start does not count as a change.
    fn note(&self, term: u64, leader: NodeId, at: impl FnOnce() -> LogTime) {
        let before = self.term.fetch_max(term, Ordering::Relaxed);
        if term <= before {
            return;
        }
        if before != 0 {
            self.changes.fetch_add(1, Ordering::Relaxed);
        }
        let mut last = self.last.lock();
        if last.len() >= HISTORY_MAX {
            last.pop_front();
        }
        last.push_back(Leadership { term, leader, at: at() });
    }

    /// Number of leader changes since this node first saw a leader.
    fn changes(&self) -> u64 {
        self.changes.load(Ordering::Relaxed)
    }

    /// The latest leaderships, oldest first.
    fn last(&self) -> Vec<Leadership> {
        self.last.lock().iter().copied().collect()
    }
}

/// Keeps the history of leaders. On the leader, also passes [`Freshness`] the time of the last acknowledgement by a
/// majority.
pub(crate) struct LeaderTracker<E: Engine> {
    node: Arc<LocalNode<E>>,
    followers: Arc<Followers>,
    freshness: Arc<Freshness>,
    leaderships: Leaderships,
}

impl<E: Engine> LeaderTracker<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, followers: Arc<Followers>, freshness: Arc<Freshness>) -> Self {
        Self { node, followers, freshness, leaderships: Leaderships::default() }
    }

    /// Records the current leader. If this node leads, also records when a majority last acknowledged it, but only once
    /// it has applied an entry of its own term. Until then, its state may lack writes that an earlier leader
    /// acknowledged.
    pub(crate) fn note_own_quorum(&self) {
        let metrics = self.node.metrics();
        let myself = self.node.id().0;
        let term = metrics.current_term;
        if let Some(leader) = metrics.current_leader {
            self.leaderships.note(term, NodeId(leader), || self.node.now());
        }
        let configurations = metrics.membership_config.membership().get_joint_config();
        self.followers.set_configurations(configurations);
        let applied_term = metrics.last_applied.map(|id| store_log_id(id).term);
        if metrics.current_leader != Some(myself) || applied_term != Some(term) {
            return;
        }
        if let Some(at) = self.followers.majority_at(myself, term, configurations) {
            self.freshness.acknowledged(at);
        }
    }

    /// Resolves when a peer has acknowledged a heartbeat since the last call.
    pub(crate) async fn acknowledged(&self) {
        self.followers.changed().await;
    }

    /// Number of leader changes since this node first saw a leader.
    pub(crate) fn changes(&self) -> u64 {
        self.leaderships.changes()
    }

    /// The latest leaderships, oldest first.
    pub(crate) fn history(&self) -> Vec<Leadership> {
        self.leaderships.last()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_new_term_counts_as_one_leader_change() {
        let leaderships = Leaderships::default();
        for (term, changes) in [(7, 0), (7, 0), (8, 1), (8, 1), (12, 2), (12, 2)] {
            leaderships.note(term, NodeId(term % 3), || LogTime(100));
            assert_eq!(leaderships.changes(), changes, "term {term}");
        }
        let last = leaderships.last().into_iter().map(|leadership| (leadership.term, leadership.leader.0));
        assert_eq!(last.collect::<Vec<_>>(), [(7, 1), (8, 2), (12, 0)]);
        for term in 13..40 {
            leaderships.note(term, NodeId(1), || LogTime(100));
        }
        assert_eq!(leaderships.last().len(), HISTORY_MAX);
    }
}
