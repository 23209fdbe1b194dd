//! Compares the nodes' state hashes to decide which state is correct when they differ.
//!
//! Invariant: a node counts as differing only if more than half of the voters agree on a hash at some index, and the
//! node has a different hash at that index. Without such a majority, no node is blamed.

use std::collections::{BTreeMap, BTreeSet};

/// One node's state hashes by log index.
pub(crate) type HashHistory = BTreeMap<u64, u128>;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(crate) struct Comparison {
    /// Newest index at which a majority of the voters have the same hash.
    pub(crate) agreed: Option<u64>,
    /// The nodes whose hash differed from the majority's in their latest comparison. The value is the log index of that
    /// comparison.
    pub(crate) differing: BTreeMap<u64, u64>,
    /// The newest log index at which no hash has a majority of the voters, because their hashes differ. Reset to `None`
    /// when a majority agrees at a later index.
    pub(crate) split: Option<u64>,
}

/// The hash that more than half of the voters have at `index`.
pub(crate) fn majority(
    voters: &BTreeSet<u64>,
    tables: &BTreeMap<u64, HashHistory>,
    index: u64,
) -> Result<Option<u128>, Split> {
    let mut counts: BTreeMap<u128, usize> = BTreeMap::new();
    for (node, table) in tables {
        if voters.contains(node)
            && let Some(hash) = table.get(&index)
        {
            *counts.entry(*hash).or_default() += 1;
        }
    }
    let quorum = voters.len() / 2 + 1;
    let winner = counts.iter().find(|(_, count)| **count >= quorum).map(|(hash, _)| *hash);
    if winner.is_none() && counts.len() > 1 { Err(Split) } else { Ok(winner) }
}

/// Voters differ and no hash has a majority.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Split;

/// Compares the reported hashes at every index.
pub(crate) fn compare(voters: &BTreeSet<u64>, tables: &BTreeMap<u64, HashHistory>) -> Comparison {
    let indexes: BTreeSet<u64> = tables.values().flat_map(|table| table.keys().copied()).collect();
    let mut comparison = Comparison::default();
    for index in indexes {
        match majority(voters, tables, index) {
            Ok(None) => {}
            Err(Split) => comparison.split = Some(index),
            Ok(Some(right)) => {
                comparison.agreed = Some(index);
                comparison.split = None;
                for (node, table) in tables {
                    match table.get(&index) {
                        Some(hash) if *hash == right => drop(comparison.differing.remove(node)),
                        Some(_) => drop(comparison.differing.insert(*node, index)),
                        None => {}
                    }
                }
            }
        }
    }
    comparison
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn tables(reported: &[(u64, &[(u64, u128)])]) -> BTreeMap<u64, HashHistory> {
        reported.iter().map(|(node, table)| (*node, table.iter().copied().collect())).collect()
    }

    #[test]
    fn comparison_blames_only_the_node_with_the_minority_hash() {
        let voters = BTreeSet::from([1, 2, 3]);
        let comparison = compare(&voters, &tables(&[(1, &[(10, 5)]), (2, &[(10, 5)]), (3, &[(10, 6)])]));
        assert_eq!((comparison.agreed, comparison.split), (Some(10), None));
        assert_eq!(comparison.differing, BTreeMap::from([(3, 10)]));
    }

    #[test]
    fn comparison_is_undecided_until_a_majority_agrees() {
        let voters = BTreeSet::from([1, 2, 3]);
        let reported = [(1, &[(10, 5), (20, 7)][..]), (2, &[(10, 6), (20, 7)][..])];
        let comparison = compare(&voters, &tables(&reported[..]));
        assert_eq!((comparison.agreed, comparison.split), (Some(20), None), "a later index settles it");
        let comparison = compare(&voters, &tables(&[(1, &[(10, 5)]), (2, &[(10, 6)])]));
        assert_eq!((comparison.agreed, comparison.split, comparison.differing.len()), (None, Some(10), 0));
        let all = [(1, &[(10, 5)][..]), (2, &[(10, 6)][..]), (3, &[(10, 6)][..])];
        assert_eq!(compare(&voters, &tables(&all)).differing, BTreeMap::from([(1, 10)]));
    }

    #[test]
    fn non_voters_do_not_count_towards_the_majority_hash() {
        let voters = BTreeSet::from([1, 2, 3]);
        let reported = [(1, &[(10, 5)][..]), (7, &[(10, 6)][..]), (8, &[(10, 6)][..])];
        assert_eq!(compare(&voters, &tables(&reported)), Comparison::default());
        let reported = [(1, &[(10, 5)][..]), (2, &[(10, 5)][..]), (7, &[(10, 6)][..])];
        assert_eq!(compare(&voters, &tables(&reported)).differing, BTreeMap::from([(7, 10)]));
    }

    #[test]
    fn hash_mismatch_is_cleared_by_later_match() {
        let voters = BTreeSet::from([1, 2, 3]);
        let reported =
            [(1, &[(10, 5), (20, 9)][..]), (2, &[(10, 5), (20, 9)][..]), (3, &[(10, 6), (20, 9)][..])];
        assert!(compare(&voters, &tables(&reported)).differing.is_empty());
    }

    proptest! {
        #[test]
        fn node_diverges_only_if_outvoted_on_hash(values in proptest::collection::vec(0_u128..3, 1..8)) {
            let voters: BTreeSet<u64> = (0..).take(values.len()).collect();
            let all: BTreeMap<u64, HashHistory> =
                (0..).zip(&values).map(|(node, value)| (node, HashHistory::from([(1, *value)]))).collect();
            let comparison = compare(&voters, &all);
            for (node, value) in (0_u64..).zip(&values) {
                let equal = values.iter().filter(|other| *other == value).count();
                let differs = comparison.differing.contains_key(&node);
                prop_assert!(!(differs && equal * 2 > values.len()));
                let other_majority = (0..3_u128).any(|other| {
                    other != *value && values.iter().filter(|one| **one == other).count() * 2 > values.len()
                });
                prop_assert_eq!(differs, other_majority);
            }
        }
    }
}
