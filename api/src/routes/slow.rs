//! Logs slow requests with the ids needed to trace them.
//!
//! Invariant: only a few lines are logged per second, and the rest are suppressed. The next logged line reports how
//! many were suppressed.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A request that takes at least this long is logged as slow. Officers notice delays from about 500 ms.
pub(super) const SLOW: Duration = Duration::from_secs(1);
/// Limit on log lines per second.
const LINES_MAX: u32 = 10;
const WINDOW: Duration = Duration::from_secs(1);

/// Rate limiter for the slow request log.
#[derive(Debug, Default)]
pub(super) struct SlowRequests(Mutex<LogWindow>);

#[derive(Debug, Default)]
struct LogWindow {
    window: Option<Instant>,
    lines: u32,
    left_out: u64,
}

impl SlowRequests {
    /// Returns `None` to suppress this log line. Otherwise returns the number of lines suppressed since the last logged
    /// one.
    pub(super) fn admit(&self, now: Instant) -> Option<u64> {
        let mut counts = self.0.lock();
        if counts.window.is_none_or(|began| now.duration_since(began) >= WINDOW) {
            (counts.window, counts.lines) = (Some(now), 0);
        }
        if counts.lines >= LINES_MAX {
            counts.left_out += 1;
            return None;
        }
        counts.lines += 1;
        Some(std::mem::take(&mut counts.left_out))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_request_log_counts_suppressed_lines() {
        let (slow, began) = (SlowRequests::default(), Instant::now());
        let logged = (0..1_000).filter(|_| slow.admit(began).is_some()).count();
        assert_eq!(logged, 10);
        assert_eq!(slow.admit(began + WINDOW), Some(990));
        assert_eq!(slow.admit(began + WINDOW), Some(0));
    }
}
