//! The feature level and log time never decrease along the log, on any node.

use std::collections::BTreeMap;

use super::Violation;

/// The feature level and the leader's timestamp that were observed at each log index.
#[derive(Clone, Debug, Default)]
pub struct Levels(BTreeMap<u64, (u32, u64)>);

impl Levels {
    /// Checks a node's feature level and log time at an index.
    pub fn saw(&mut self, node: u64, index: u64, level: u32, log_time_ms: u64) -> Option<Violation> {
        let now = (level, log_time_ms);
        let first = *self.0.entry(index).or_insert(now);
        let before = self.0.range(..index).next_back().map(|(_, seen)| *seen).unwrap_or_default();
        let after = self.0.range(index..).nth(1).map_or((u32::MAX, u64::MAX), |(_, seen)| *seen);
        let ordered =
            before.0 <= level && before.1 <= log_time_ms && level <= after.0 && log_time_ms <= after.1;
        (first != now || !ordered).then(|| {
            format!("at index {index} node {node} is at level and log time {now:?}; {before:?} came before, {after:?} after")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Levels;

    #[test]
    fn decreasing_feature_level_or_log_time_is_detected() {
        let mut levels = Levels::default();
        assert_eq!(levels.saw(1, 5, 11, 100), None);
        assert_eq!(levels.saw(2, 9, 12, 100), None);
        assert_eq!(levels.saw(3, 7, 11, 100), None);
        assert!(levels.saw(3, 10, 11, 100).is_some());
        let mut levels = Levels::default();
        assert_eq!(levels.saw(1, 5, 11, 100), None);
        assert!(levels.saw(1, 6, 11, 99).is_some());
        assert!(levels.saw(2, 5, 11, 101).is_some());
    }
}
