//! Decides how much log to keep behind a snapshot, so that a briefly absent follower can catch up from the log alone.
//!
//! Invariant: the log keeps at most `entries_kept` entries and about `bytes_kept` bytes. Entries written before the
//! last restart count too, with an estimated size, so that restarts do not let the log grow.

use std::collections::VecDeque;

use store::{Engine, Log};
use tally::units;

/// Sets the sampling rate: `Marks` records at most one sample per `bytes_kept / MARKS` bytes of log.
const MARKS: u64 = 64;

/// Number of entries that `estimate` reads.
const SAMPLES: u64 = 128;

/// Estimates the log size up to `applied` from evenly spaced entries. Returns pairs of index and cumulative bytes.
/// Reads the disk.
pub(super) fn estimate<E: Engine>(log: &Log<E>, applied: u64) -> Vec<(u64, u64)> {
    let purged = log.state().purged.map_or(0, |id| id.index);
    // An entry that cannot be read counts as empty; the scrubber reports it.
    let read = |index: u64| {
        log.read(index, index.saturating_add(1), 1).ok()?.first().map(|entry| entry.payload.size())
    };
    sampled(purged, applied, |index| read(index).map_or(0, units::to_u64))
}

fn sampled(purged: u64, applied: u64, bytes_of: impl Fn(u64) -> u64) -> Vec<(u64, u64)> {
    let step = applied.saturating_sub(purged).div_ceil(SAMPLES).max(1);
    let mut marks = vec![(purged, 0_u64)];
    while let Some(&(before, bytes)) = marks.last().filter(|(index, _)| *index < applied) {
        let index = before + step.min(applied - before);
        marks.push((index, bytes.saturating_add(bytes_of(index).saturating_mul(index - before))));
    }
    marks
}

/// Samples that map log indexes to cumulative applied bytes.
#[derive(Debug)]
pub(super) struct Marks {
    bytes_kept: u64,
    /// Pairs of a log index and the total bytes applied up to that index, oldest first.
    marks: VecDeque<(u64, u64)>,
}

impl Marks {
    pub(super) const fn new(bytes_kept: u64) -> Self {
        Self { bytes_kept, marks: VecDeque::new() }
    }

    /// Records the cumulative `bytes` applied up to `index`.
    pub(super) fn note(&mut self, index: u64, bytes: u64) {
        let step = (self.bytes_kept / MARKS).max(1);
        if self.marks.back().is_none_or(|(_, last)| bytes.saturating_sub(*last) >= step) {
            self.marks.push_back((index, bytes));
        }
        let beyond = |mark: Option<&(u64, u64)>| {
            mark.is_some_and(|(_, at)| bytes.saturating_sub(*at) >= self.bytes_kept)
        };
        while beyond(self.marks.get(1)) {
            self.marks.pop_front();
        }
    }

    /// Returns the index up to which the log must be purged to fit in `bytes_kept`, or 0 if the log already fits.
    pub(super) fn surplus_through(&self, bytes: u64) -> u64 {
        let oldest = self.marks.front().filter(|(_, at)| bytes.saturating_sub(*at) >= self.bytes_kept);
        oldest.map_or(0, |(index, _)| *index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retention_counts_entries_from_before_restart() {
        assert_eq!(sampled(7, 7, |_| 1), [(7, 0)]);
        let earlier = sampled(1_000, 11_000, |_| 100);
        assert_eq!((earlier.len(), earlier.last()), (128, Some(&(11_000, 1_000_000))));
        let mut marks = Marks::new(200_000);
        for (index, bytes) in earlier {
            marks.note(index, bytes);
        }
        assert!((8_900..=9_000).contains(&marks.surplus_through(1_000_000)));
    }

    #[test]
    fn oldest_entries_beyond_byte_limit_are_due_for_purge() {
        let mut marks = Marks::new(6_400);
        for entry in 0..1_000_u64 {
            marks.note(100 + entry, entry * 10);
        }
        let total = 9_990;
        let through = marks.surplus_through(total);
        let kept = total - (through - 100) * 10;
        assert!((6_400..=6_500).contains(&kept), "{kept} bytes are kept");
        assert!(marks.marks.len() <= 70, "{}", marks.marks.len());
        assert_eq!(Marks::new(10).surplus_through(1_000), 0);
    }
}
