//! This node's time: the wall clock, without its large steps.
//!
//! A bad time source moves all clocks alike, so comparing them finds nothing. Log time would follow, end every session
//! and never come back.
//!
//! Invariant: once this node's time has agreed with log time, it follows no large step unless log time has made that
//! step too. It runs on the monotonic clock meanwhile. A restart reads the wall clock afresh, so restarting a majority is
//! the operator's consent to a step.

use parking_lot::Mutex;
use tally::ids::LogTime;
use tally::units;

use crate::clock::SharedClock;
use crate::runtime::{self, Instant};

/// The largest step of the wall clock that a running node follows.
pub(crate) const STEP_MS_MAX: u64 = 10 * 60 * 1_000;

/// The last reading of the wall clock that this node followed.
struct Anchor {
    time: LogTime,
    at: Instant,
    /// Whether log time has agreed with this clock since its last large step. A node that starts with a wrong clock must
    /// follow the correction.
    is_confirmed: bool,
}

pub(crate) struct SteadyClock {
    wall: SharedClock,
    anchor: Mutex<Anchor>,
}

fn is_near(one: LogTime, other: LogTime) -> bool {
    one.0.abs_diff(other.0) <= STEP_MS_MAX
}

impl SteadyClock {
    pub(crate) fn new(wall: SharedClock) -> Self {
        let anchor = Anchor { time: wall.now(), at: runtime::now(), is_confirmed: false };
        Self { wall, anchor: Mutex::new(anchor) }
    }

    /// Returns this node's time, and the wall clock minus that time in milliseconds. `log_time` is called only while the
    /// clock is in doubt.
    pub(crate) fn read(&self, log_time: impl FnOnce() -> LogTime) -> (LogTime, i64) {
        let mut anchor = self.anchor.lock();
        let wall = self.wall.now();
        let steady = LogTime(anchor.time.0 + units::millis(runtime::since(anchor.at)));
        let is_confirmed = (anchor.is_confirmed && is_near(wall, steady)) || is_near(wall, log_time());
        if anchor.is_confirmed && !is_confirmed {
            return (steady, wall.0.checked_signed_diff(steady.0).unwrap_or(i64::MAX));
        }
        *anchor = Anchor { time: wall, at: runtime::now(), is_confirmed };
        (wall, 0)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::time::Duration;

    use super::*;
    use crate::Clock;

    const NOON: u64 = 1_707_886_800_000;
    const DAY: u64 = 86_400_000;

    struct SetClock(AtomicU64);

    impl Clock for SetClock {
        fn now(&self) -> LogTime {
            LogTime(self.0.load(Ordering::Relaxed))
        }
    }

    /// Starts a clock. The function sets the wall clock, and reads the time at the given log time.
    fn started_at(wall_ms: u64) -> impl Fn(u64, u64) -> (u64, i64) {
        let wall = Arc::new(SetClock(AtomicU64::new(wall_ms)));
        let clock = SteadyClock::new(wall.clone());
        move |wall_ms, log_ms| {
            wall.0.store(wall_ms, Ordering::Relaxed);
            let (time, step_ms) = clock.read(|| LogTime(log_ms));
            (time.0, step_ms)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn large_steps_in_both_directions_are_not_followed() {
        let read = started_at(NOON);
        assert_eq!(read(NOON, NOON), (NOON, 0));
        assert_eq!(read(NOON + DAY, NOON), (NOON, 86_400_000));
        runtime::sleep(Duration::from_hours(1)).await;
        let later = NOON + 3_600_000;
        assert_eq!(read(later - DAY, later), (later, -86_400_000));
        // The correction is followed even if there has been no leader since noon.
        assert_eq!(read(later + 5, NOON), (later + 5, 0));
        assert_eq!(read(later + 5 + STEP_MS_MAX, NOON), (later + 5 + STEP_MS_MAX, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn step_is_followed_once_log_time_has_made_it() {
        let read = started_at(NOON);
        read(NOON, NOON);
        // A suspended machine wakes up, and then catches up with the log.
        assert_eq!(read(NOON + DAY, NOON).0, NOON);
        assert_eq!(read(NOON + DAY, NOON + DAY), (NOON + DAY, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn node_that_starts_with_a_wrong_clock_follows_the_correction() {
        for wrong in [0, NOON + 30 * DAY] {
            let read = started_at(wrong);
            assert_eq!(read(wrong, NOON), (wrong, 0));
            assert_eq!(read(NOON + DAY, NOON), (NOON + DAY, 0));
        }
    }
}
