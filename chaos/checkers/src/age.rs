//! P4: no node understates the age of its data. An answer that claims to be N ms old must include every write that was
//! acknowledged more than N ms before the request.

use super::Violation;

/// Checks that the reported `age_ms` is at least `silent_ms`, which is how long the node was cut off from all peers. An
/// age of -1 is accepted: it means that the node has never heard from a leader.
pub fn check(node: u64, age_ms: i64, silent_ms: u64) -> Option<Violation> {
    let silent_ms = i64::try_from(silent_ms).unwrap_or(i64::MAX);
    let too_young = age_ms >= 0 && age_ms < silent_ms;
    too_young.then(|| {
        format!("node {node} says that it is {age_ms} ms old; nothing reached it for {silent_ms} ms")
    })
}

/// The highest acknowledged log index over time.
#[derive(Clone, Debug, Default)]
pub struct AckTimeline {
    /// Pairs of (time in microseconds, highest index acknowledged by that time), sorted by time.
    highest: Vec<(u64, u64)>,
}

impl AckTimeline {
    /// Records an acknowledged write. Call in time order.
    pub fn wrote(&mut self, at_us: u64, index: u64) {
        let before = self.highest.last().map_or(0, |(_, index)| *index);
        if index > before {
            self.highest.push((at_us, index));
        }
    }

    fn until(&self, at_us: u64) -> u64 {
        let count = self.highest.partition_point(|(time, _)| *time < at_us);
        count.checked_sub(1).and_then(|last| self.highest.get(last)).map_or(0, |(_, index)| *index)
    }

    /// Checks that the answer's `index` covers all writes that were acknowledged at least `age_ms` before the request.
    /// `asked_us` is the time of the request. An age of -1 (never heard from a leader) passes.
    pub fn check(&self, node: u64, index: u64, age_ms: i64, asked_us: u64) -> Option<Violation> {
        let before = u64::try_from(age_ms).ok()?.saturating_mul(1_000);
        let must = self.until(asked_us.checked_sub(before)?);
        (must > index).then(|| {
            format!(
                "node {node} shows index {index} and says that it is {age_ms} ms old; {must} had been acknowledged \
                 before that"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn understated_data_age_is_detected() {
        assert_eq!(check(1, -1, 500), None);
        assert_eq!(check(1, 500, 500), None);
        assert!(check(1, 499, 500).is_some());
    }

    #[test]
    fn response_must_not_be_staler_than_stated_data_age() {
        let mut acknowledged = AckTimeline::default();
        acknowledged.wrote(100_000, 7);
        acknowledged.wrote(150_000, 6);
        acknowledged.wrote(200_000, 9);
        let check = |index, age_ms, asked_ms: u64| acknowledged.check(1, index, age_ms, asked_ms * 1_000);
        assert_eq!(check(6, 50, 150), None, "as old as the write itself");
        assert!(check(6, 49, 150).is_some());
        assert_eq!(check(7, 49, 150), None);
        assert_eq!(check(0, -1, 9_000), None, "it never heard from a leader");
        assert_eq!(check(0, 9_001, 9_000), None, "older than the run");
        assert!(check(8, 10, 300).is_some());
        assert_eq!(check(9, 0, 300), None);
    }
}
