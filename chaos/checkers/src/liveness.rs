//! P10: soon after all faults end, the cluster has a leader and all nodes catch up.

use super::Violation;

/// Time limit from the end of all faults to the first successful write, in milliseconds.
pub const WRITE_MS_MAX: u64 = 3_000;
/// Time limit for all nodes to reach the same applied index, in milliseconds.
pub const CATCH_UP_MS_MAX: u64 = 20_000;

/// Checks how long the first write and the catch-up took after all faults ended. `None` means that the event was not
/// observed.
pub fn check(written_ms: Option<u64>, caught_up_ms: Option<u64>) -> Option<Violation> {
    if written_ms.is_none_or(|took_ms| took_ms > WRITE_MS_MAX) {
        return Some(format!(
            "nothing was written within {WRITE_MS_MAX} ms of the end of all faults: {written_ms:?}"
        ));
    }
    let late = caught_up_ms.is_none_or(|took_ms| took_ms > CATCH_UP_MS_MAX);
    late.then(|| {
        format!(
            "not all nodes had caught up {CATCH_UP_MS_MAX} ms after the end of all faults: {caught_up_ms:?}"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::check;

    #[test]
    fn slow_or_failed_recovery_is_detected() {
        assert_eq!(check(Some(2_000), Some(9_000)), None);
        assert!(check(Some(3_001), Some(9_000)).is_some());
        assert!(check(None, Some(9_000)).is_some());
        assert!(check(Some(1), None).is_some());
    }
}
