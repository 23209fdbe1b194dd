//! Checks promise P9 (`docs/start/promises.md`): an interrupted rollout resumes where it stopped, or rolls back.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;

/// The progress of a rollout, as `rakit rollout` reported it.
#[derive(Clone, Debug, Default)]
pub struct Round {
    /// Nodes that the rollout has reached.
    turns: BTreeSet<u64>,
    done: BTreeSet<u64>,
}

impl Round {
    /// Checks that a run of `rakit rollout` restarts no node that an earlier run finished. The arguments list the nodes
    /// that this run reached (`turns`), finished (`done`) and restarted (`started`).
    pub fn check_resumed(&mut self, turns: &[u64], done: &[u64], started: &[u64]) -> Option<Violation> {
        let twice = started.iter().find(|node| self.done.contains(node));
        let violation = twice.map(|node| format!("node {node} was done, and is restarted again"));
        self.turns.extend(turns);
        self.done.extend(done);
        violation
    }

    /// Checks that a rollback restarted only nodes that the rollout had reached.
    pub fn check_rollback(&self, started: &[u64]) -> Option<Violation> {
        let untouched = started.iter().find(|node| !self.turns.contains(node));
        untouched.map(|node| format!("the rollback restarts node {node}, whose turn had not come"))
    }
}

/// Compares each node's release after a rollout with the expected one.
pub fn arrived(wanted: &BTreeMap<u64, String>, found: &BTreeMap<u64, String>) -> Option<Violation> {
    let other = wanted.iter().find(|(node, release)| found.get(node) != Some(release));
    other.map(|(node, release)| {
        let runs = found.get(node).map_or("nothing", String::as_str);
        format!("a round has ended and node {node} runs {runs}, not {release}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resumed_rollout_must_not_restart_finished_nodes() {
        let mut round = Round::default();
        assert_eq!(round.check_resumed(&[1, 2], &[1], &[1, 2]), None);
        // The node that the interrupted rollout was working on may be restarted again.
        assert_eq!(round.clone().check_resumed(&[2, 3], &[2, 3], &[2, 3]), None);
        assert!(round.check_resumed(&[1, 2, 3], &[1, 2, 3], &[1, 2, 3]).is_some());
    }

    #[test]
    fn rollback_of_untouched_node_is_detected() {
        let mut round = Round::default();
        assert_eq!(round.check_resumed(&[1, 2], &[1], &[1]), None);
        assert_eq!(round.check_rollback(&[2, 1]), None);
        assert!(round.check_rollback(&[1, 3]).is_some());
    }

    #[test]
    fn wrong_release_after_rollout_is_detected() {
        let all = |release: &str| BTreeMap::from([(1, "0.1.0".to_owned()), (2, release.to_owned())]);
        assert_eq!(arrived(&all("0.1.0"), &all("0.1.0")), None);
        assert!(arrived(&all("0.1.0"), &all("0.2.0")).is_some());
        assert!(arrived(&all("0.1.0"), &BTreeMap::new()).is_some());
    }
}
