//! Chooses the poll interval suggested to clients: the higher the load, the longer the interval.
//!
//! The interval is rendered into the pages, so it has only a few possible values and changes rarely. It rises
//! immediately and falls only after a period of lower load.

use std::time::Duration;

use api_contract::limits::NEXT_POLL_MS;
use tally::units;

/// Pairs of a load threshold (responses per second per core) and its poll interval.
const STEPS: [(u64, u32); 3] = [(0, NEXT_POLL_MS), (8_000, NEXT_POLL_MS * 2), (30_000, NEXT_POLL_MS * 4)];
/// Number of consecutive publisher rounds with lower load before the poll interval drops to the next shorter value.
const QUIET_ROUNDS: u32 = 60;

/// Tracks the load, and which entry of `STEPS` sets the current poll interval.
#[derive(Debug, Default)]
pub(super) struct PollInterval {
    answered: u64,
    step: usize,
    quiet_checks: u32,
}

impl PollInterval {
    /// Adjusts the poll interval to the response rate. `answered` is the running total of responses, which only grows.
    /// `since` is the time since the last call.
    pub(super) fn adjust(&mut self, answered: u64, since: Duration, cores: u64) {
        let fresh = answered - self.answered;
        self.answered = answered;
        let elapsed_ms = units::millis(since).max(1);
        let rate = fresh * 1_000 / elapsed_ms / cores.max(1);
        let due = STEPS.iter().rposition(|(least, _)| rate >= *least).unwrap_or(0);
        if due >= self.step {
            self.step = due;
            self.quiet_checks = 0;
            return;
        }
        self.quiet_checks += 1;
        if self.quiet_checks >= QUIET_ROUNDS {
            self.step -= 1;
            self.quiet_checks = 0;
        }
    }

    pub(super) fn next_poll_ms(&self) -> u32 {
        STEPS.get(self.step).map_or(NEXT_POLL_MS, |(_, poll_ms)| *poll_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn poll_interval_rises_immediately_and_falls_gradually() {
        let mut poll_interval = PollInterval::default();
        let second = Duration::from_secs(1);
        assert_eq!(poll_interval.next_poll_ms(), 15_000);
        let mut answered = 20_000;
        poll_interval.adjust(answered, second, 2);
        assert_eq!(poll_interval.next_poll_ms(), 30_000);
        answered += 70_000;
        poll_interval.adjust(answered, second, 2);
        assert_eq!(poll_interval.next_poll_ms(), 60_000);
        for _ in 1..QUIET_ROUNDS {
            poll_interval.adjust(answered, second, 2);
        }
        assert_eq!(poll_interval.next_poll_ms(), 60_000, "not yet");
        poll_interval.adjust(answered, second, 2);
        assert_eq!(poll_interval.next_poll_ms(), 30_000, "one step at a time");
        for _ in 0..QUIET_ROUNDS {
            poll_interval.adjust(answered, second, 2);
        }
        assert_eq!(poll_interval.next_poll_ms(), 15_000);
    }
}
