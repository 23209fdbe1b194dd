//! Raft's safety properties: one leader per term, log matching, immutable committed entries, leader completeness.

use std::collections::BTreeMap;

use super::Violation;

/// An observed log entry: its term and a hash of its bytes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct EntryDigest {
    pub term: u64,
    /// A hash of the payload.
    pub hash: u64,
}

/// All observed elections and log entries.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    leaders: BTreeMap<u64, u64>,
    entries: BTreeMap<(u64, u64), u64>,
    committed: BTreeMap<u64, EntryDigest>,
}

impl Agreement {
    /// Records that `node` regards `leader`, possibly itself, as the elected leader of `term`.
    pub fn elected(&mut self, node: u64, term: u64, leader: u64) -> Option<Violation> {
        let first = *self.leaders.entry(term).or_insert(leader);
        (first != leader)
            .then(|| format!("term {term} has two leaders: {first}, and, as node {node} has it, {leader}"))
    }

    /// Records an entry in a node's log.
    pub fn entry(&mut self, node: u64, index: u64, seen: EntryDigest) -> Option<Violation> {
        let first = *self.entries.entry((index, seen.term)).or_insert(seen.hash);
        (first != seen.hash).then(|| {
            format!("entry {index} of term {} is another one on node {node} than elsewhere", seen.term)
        })
    }

    /// Records that a node has applied an entry.
    pub fn committed(&mut self, node: u64, index: u64, seen: EntryDigest) -> Option<Violation> {
        let first = *self.committed.entry(index).or_insert(seen);
        (first != seen)
            .then(|| format!("entry {index} was committed as {first:?} and is {seen:?} on node {node}"))
    }

    pub fn last_committed(&self) -> Option<(u64, EntryDigest)> {
        self.committed.last_key_value().map(|(index, seen)| (*index, *seen))
    }

    /// Checks that a new leader has the last entry committed before its term. `has` returns the term of the leader's
    /// entry at a given index.
    pub fn leads(&self, node: u64, term: u64, has: impl Fn(u64) -> Option<u64>) -> Option<Violation> {
        let (index, seen) = self.last_committed()?;
        // Skip an entry of the leader's own term or a later one. Raft's guarantee covers only earlier terms.
        if seen.term >= term {
            return None;
        }
        let found = has(index);
        (found != Some(seen.term)).then(|| {
            format!(
                "node {node} leads term {term} without entry {index} of term {}, which was committed; it has {found:?}",
                seen.term
            )
        })
    }

    /// The number of observed terms that had a leader, and the number of observed committed entries.
    pub fn seen(&self) -> (usize, usize) {
        (self.leaders.len(), self.committed.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_raft_safety_violation_is_detected() {
        let seen = |term, hash| EntryDigest { term, hash };
        let mut agreement = Agreement::default();
        assert_eq!(agreement.elected(1, 3, 1), None);
        assert_eq!(agreement.elected(2, 3, 1), None);
        assert!(agreement.elected(2, 3, 2).is_some());
        assert_eq!(agreement.entry(1, 10, seen(3, 77)), None);
        assert_eq!(agreement.entry(2, 10, seen(4, 78)), None);
        assert!(agreement.entry(2, 10, seen(3, 79)).is_some());
        assert_eq!(agreement.committed(1, 10, seen(3, 77)), None);
        assert!(agreement.committed(2, 10, seen(4, 78)).is_some());
        assert_eq!(agreement.leads(1, 4, |_| Some(3)), None);
        assert_eq!(agreement.leads(1, 3, |_| None), None);
        assert!(agreement.leads(1, 4, |_| Some(2)).is_some());
        assert!(agreement.leads(1, 4, |_| None).is_some());
    }
}
