//! A histogram of flush durations.
//!
//! Invariant: each flush is counted in exactly one bucket.

use std::sync::atomic::{AtomicU64, Ordering};

/// Upper bounds of all buckets but the last, in microseconds. The lowest bound suits a disk with a protected write
/// cache. A flush as slow as the highest bound indicates a failed disk.
pub const FSYNC_BOUNDS_US: [u64; 14] = [
    250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000,
    10_000_000,
];
pub(super) const FSYNC_BUCKETS: usize = FSYNC_BOUNDS_US.len() + 1;

#[derive(Debug, Default)]
pub(super) struct Durations([AtomicU64; FSYNC_BUCKETS]);

impl Durations {
    pub(super) fn record(&self, us: u64) {
        let bucket = FSYNC_BOUNDS_US.partition_point(|bound| *bound < us);
        self.0[bucket].fetch_add(1, Ordering::AcqRel);
    }

    pub(super) fn counts(&self) -> [u64; FSYNC_BUCKETS] {
        self.0.each_ref().map(|count| count.load(Ordering::Acquire))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duration_is_counted_in_lowest_matching_bucket() {
        let durations = Durations::default();
        for us in [0, 250, 251, 10_000_000, 10_000_001] {
            durations.record(us);
        }
        let counts = durations.counts();
        assert_eq!((counts[0], counts[1], counts[13], counts[14]), (2, 1, 1, 1));
        assert_eq!(counts.iter().sum::<u64>(), 5);
    }
}
