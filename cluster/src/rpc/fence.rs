//! Fences peers that lost acknowledged entries.
//!
//! Invariant: a follower must keep every entry that it acknowledged in this leader's current term. It must also keep
//! every committed entry that it acknowledged in any term. If the follower loses such an entry without changing its
//! incarnation, the leader fences it and sends it nothing more. The leader hides the log conflict from openraft, which
//! would otherwise overwrite the log or panic.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tally::ids::NodeId;

use crate::member::Member;

#[derive(Clone, Copy, Debug, Default)]
struct Acknowledgements {
    /// The term to which `acknowledged` belongs.
    term: u64,
    /// Highest index that the peer acknowledged in `term`.
    acknowledged: u64,
    /// Highest index that the peer acknowledged in any term and that is known to be committed.
    committed: u64,
    /// The index of an entry that the peer acknowledged and then lost, if any.
    lost: Option<u64>,
}

impl Acknowledgements {
    /// The peer has acknowledged all entries up to this index, and is fenced if it loses one of them.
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

    /// Records a peer's report, in `term`, that it lacks the entry at `index`. If this call fences the peer, returns
    /// the index up to which the peer should have had all entries.
    pub(crate) fn denied(&self, peer: &Member, term: u64, index: u64) -> Option<u64> {
        let mut marks = self.0.lock();
        let mark = marks.get_mut(&(peer.id, peer.incarnation))?;
        if mark.lost.is_none() && index <= mark.floor(term) {
            mark.lost = Some(mark.floor(term));
            return mark.lost;
        }
        None
    }

    /// The index of the entry that a fenced peer acknowledged and then lost. `None` if the peer is not fenced.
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
