//! Fences peers that lost acknowledged entries.
//!
//! Invariant: a follower must keep every entry that it acknowledged to this leader in this term, and every committed
//! entry that it acknowledged in any term. If the same incarnation later lacks such an entry, the follower is fenced
//! and receives nothing more. The conflict is hidden from openraft, which would otherwise overwrite the log or panic.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tally::ids::NodeId;

use crate::member::Member;

#[derive(Clone, Copy, Debug, Default)]
struct Acknowledgements {
    /// The term in which the peer acknowledged the index in `acknowledged`.
    term: u64,
    /// Highest index that the peer acknowledged in `term`.
    acknowledged: u64,
    /// Highest index acknowledged and known to be committed, in any term.
    committed: u64,
    /// The index of an entry that the peer acknowledged and then lost, if any.
    lost: Option<u64>,
}

impl Acknowledgements {
    /// The index up to which the peer must have all entries.
    const fn floor(&self, term: u64) -> u64 {
        if self.term == term && self.acknowledged > self.committed {
            self.acknowledged
        } else {
            self.committed
        }
    }
}

/// Tracks which entries each peer has acknowledged, by node id and incarnation. A member that rejoins starts with no
/// acknowledgements.
#[derive(Debug, Default)]
pub(crate) struct Fence(Mutex<BTreeMap<(NodeId, [u8; 16]), Acknowledgements>>);

impl Fence {
    /// Records that a peer acknowledged all entries up to `index` in `term`, while the commit index was `committed`.
    pub(crate) fn acknowledged(&self, peer: &Member, term: u64, index: u64, committed: u64) {
        let mut marks = self.0.lock();
        let mark = marks.entry((peer.id, peer.incarnation)).or_default();
        if mark.term < term {
            mark.term = term;
            mark.acknowledged = 0;
        }
        if mark.term == term {
            mark.acknowledged = mark.acknowledged.max(index);
        }
        mark.committed = mark.committed.max(index.min(committed));
    }

    /// Records that a peer reported in `term` that it lacks the entry at `index`. Returns the lost index if this call
    /// fences the peer.
    pub(crate) fn denied(&self, peer: &Member, term: u64, index: u64) -> Option<u64> {
        let mut marks = self.0.lock();
        let mark = marks.get_mut(&(peer.id, peer.incarnation))?;
        if mark.lost.is_none() && index <= mark.floor(term) {
            mark.lost = Some(mark.floor(term));
            return mark.lost;
        }
        None
    }

    /// The index that a fenced peer lost, or `None` if the peer is not fenced.
    pub(crate) fn lost(&self, peer: &Member) -> Option<u64> {
        self.0.lock().get(&(peer.id, peer.incarnation))?.lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(incarnation: u8) -> Member {
        Member { id: NodeId(2), incarnation: [incarnation; 16], ..Member::default() }
    }

    #[test]
    fn peer_is_fenced_after_losing_an_acknowledged_entry() {
        let fence = Fence::default();
        assert_eq!(fence.denied(&peer(1), 3, 0), None);
        fence.acknowledged(&peer(1), 3, 10, 4);
        assert_eq!(fence.denied(&peer(1), 3, 11), None);
        assert_eq!(fence.lost(&peer(1)), None);
        assert_eq!(fence.denied(&peer(1), 3, 10), Some(10));
        assert_eq!(fence.lost(&peer(1)), Some(10));
        // The loss is reported only once.
        assert_eq!(fence.denied(&peer(1), 3, 9), None);
        // A new incarnation is not fenced.
        assert_eq!(fence.lost(&peer(2)), None);
        assert_eq!(fence.denied(&peer(2), 3, 1), None);
    }

    #[test]
    fn peer_is_not_fenced_for_losing_uncommitted_entry_of_earlier_term() {
        let fence = Fence::default();
        fence.acknowledged(&peer(1), 3, 10, 4);
        assert_eq!(fence.denied(&peer(1), 5, 7), None);
        fence.acknowledged(&peer(1), 5, 6, 6);
        assert_eq!(fence.denied(&peer(1), 5, 7), None);
        assert_eq!(fence.denied(&peer(1), 5, 6), Some(6));
    }
}
