//! Measures the acknowledged writes in a time window of a run. Can also wait until more writes are acknowledged.
//!
//! Invariant: a gap is the time between two consecutive acknowledged writes, across all officers. The first gap of a
//! window starts at the last write before that window.

use std::time::Duration;

use kit::wait::{PATIENCE, poll_every};

use super::record::Record;
use super::{RunError, violation};

/// Interval for polling the number of acknowledged writes.
const PACE: Duration = Duration::from_millis(2);

/// A window in which writes are measured. It stores the baseline values from the window's start.
pub(super) struct Window<'r> {
    record: &'r Record,
    last_write_us: u64,
    retries: u64,
}

/// Statistics of the writes that were acknowledged during a window.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct WriteFigures {
    pub(super) writes: usize,
    /// Number of failed attempts, after which the write succeeded at another node.
    pub(super) retries: u64,
    /// Latency from the first attempt to the answer: the median, the 99th percentile and the maximum.
    pub(super) median: Duration,
    pub(super) percentile_99: Duration,
    pub(super) slowest: Duration,
    pub(super) gap: Duration,
}

impl<'r> Window<'r> {
    pub(super) fn open(record: &'r Record) -> Self {
        Self { record, last_write_us: record.last_write_us(), retries: record.retries() }
    }

    pub(super) fn close(self) -> WriteFigures {
        let between = |from_us: u64, to_us: u64| Duration::from_micros(to_us - from_us);
        let (mut latencies, mut gap, mut previous_us) = (Vec::new(), Duration::ZERO, self.last_write_us);
        for (called_us, ended_us) in self.record.writes_after(self.last_write_us) {
            latencies.push(between(called_us, ended_us));
            gap = gap.max(between(previous_us, ended_us));
            previous_us = ended_us;
        }
        WriteFigures {
            writes: latencies.len(),
            retries: self.record.retries() - self.retries,
            median: percentile(&latencies, 50),
            percentile_99: percentile(&latencies, 99),
            slowest: percentile(&latencies, 100),
            gap,
        }
    }
}

/// The nearest-rank percentile; the default value for an empty list.
pub fn percentile<T: Copy + Default + Ord>(values: &[T], percent: usize) -> T {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    let rank = (sorted.len() * percent).div_ceil(100).saturating_sub(1);
    sorted.get(rank).copied().unwrap_or_default()
}

/// Waits for `more` further acknowledged writes.
pub(super) async fn progress(record: &Record, more: u64) -> Result<(), RunError> {
    let wanted = record.writes().saturating_add(more);
    let reached = poll_every(PACE, PATIENCE, async || (record.writes() >= wanted).then_some(())).await;
    let seconds = PATIENCE.as_secs();
    reached.ok_or_else(|| violation(format!("a majority is up, but {more} writes take over {seconds} s")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{Call, WriteOutcome};

    #[test]
    fn percentile_uses_nearest_rank() {
        let values: Vec<u64> = (1..=100).rev().collect();
        assert_eq!([50, 99, 100].map(|percent| percentile(&values, percent)), [50, 99, 100]);
        assert_eq!(percentile::<u64>(&[], 99), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn write_gap_includes_time_before_measurement_window_opens() {
        let record = Record::new();
        let write = async |took_ms: u64, outcome: WriteOutcome| {
            let call = Call { client: String::new(), station: 7, called_us: record.now_us() };
            tokio::time::advance(Duration::from_millis(took_ms)).await;
            record.wrote(&call, 0, record.next_form(), outcome);
        };
        write(900, WriteOutcome::Accepted(1, 1)).await;
        record.retried(5);
        write(100, WriteOutcome::Unknown).await;
        let window = Window::open(&record);
        write(200, WriteOutcome::Stale(1)).await;
        write(30, WriteOutcome::Accepted(2, 2)).await;
        write(10, WriteOutcome::Accepted(3, 3)).await;
        record.retried(2);
        let figures = window.close();
        assert_eq!((figures.writes, figures.retries), (2, 2));
        assert_eq!((figures.gap.as_millis(), figures.slowest.as_millis()), (330, 30));
    }
}
