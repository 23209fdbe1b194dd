//! Notices large steps of the wall clock.
//!
//! The journal's times are wall time, because they must outlast a restart. A minute of wrong time would otherwise
//! expire every incomplete form, unsent answer and record of a duplicate.

use super::state::{HOUR_MS, is_within};

/// A smaller step shortens no period by much.
const STEP_MS: u64 = 10 * 60 * 1_000;

#[derive(Default)]
pub(super) struct Steps {
    /// The wall time and the uptime of the last reading.
    last: Option<(u64, u64)>,
    /// The uptime from which the clock is trusted again.
    settled_at: u64,
}

impl Steps {
    /// Records a reading. Returns whether the wall clock has made no large step for an hour.
    pub(super) fn is_settled(&mut self, now: u64, uptime: u64) -> bool {
        let expected = self.last.replace((now, uptime)).map_or(now, |(then, at)| then + (uptime - at));
        if !is_within(expected, now, STEP_MS) {
            self.settled_at = uptime + HOUR_MS;
        }
        uptime >= self.settled_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_is_trusted_again_an_hour_after_its_last_step() {
        const NOON: u64 = 1_707_886_800_000;
        const AHEAD: u64 = 720 * HOUR_MS;
        let mut steps = Steps::default();
        for (error, uptime, is_settled) in [
            (0, 0, true),
            (5_000, 3 * HOUR_MS, true),
            (AHEAD, 4 * HOUR_MS, false),
            (AHEAD, 5 * HOUR_MS - 1, false),
            (0, 5 * HOUR_MS, false),
            (0, 6 * HOUR_MS - 1, false),
            (0, 6 * HOUR_MS, true),
        ] {
            assert_eq!(steps.is_settled(NOON + uptime + error, uptime), is_settled, "at {uptime}");
        }
    }
}
