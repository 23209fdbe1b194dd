//! P6: all nodes have the same state at the same index, at any time.

use std::collections::BTreeMap;

use super::Violation;

/// The observed state hashes by index, each with the first node that showed it.
#[derive(Clone, Debug, Default)]
pub struct States(BTreeMap<u64, (u128, u64)>);

impl States {
    /// Checks a node's state hash at its applied index.
    pub fn saw(&mut self, node: u64, index: u64, hash: u128) -> Option<Violation> {
        let (first, other) = *self.0.entry(index).or_insert((hash, node));
        let differs = first != hash;
        differs.then(|| {
            format!("at index {index} the state of node {node} is {hash:032x}, that of node {other} is {first:032x}")
        })
    }

    /// Number of log indexes for which a state hash was recorded.
    pub fn index_count(&self) -> usize {
        self.0.len()
    }
}

#[cfg(test)]
mod tests {
    use super::States;

    #[test]
    fn different_hashes_at_one_index_are_detected() {
        let mut states = States::default();
        assert_eq!(states.saw(1, 5, 9), None);
        assert_eq!(states.saw(2, 5, 9), None);
        assert_eq!(states.saw(2, 6, 8), None);
        assert!(states.saw(3, 6, 9).is_some());
    }
}
