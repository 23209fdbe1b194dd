//! A histogram of response times.
//!
//! Invariant: recording never blocks, and each duration falls into exactly one bucket.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_reads::exposition::{DurationHistogram, Family, Labels};
use tally::units;

/// Upper bound of each histogram bucket, in microseconds. The last bucket is unbounded. The bounds range from about the
/// duration of one write on an idle disk up to the request deadlines.
const BOUNDS_US: [u64; 12] =
    [1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000];
const CLASSES: usize = 13;
const _: () = assert!(CLASSES == BOUNDS_US.len() + 1, "one class more than bounds");

/// Bucket counts and the sum of recorded durations.
#[derive(Debug, Default)]
pub(super) struct Durations {
    counts: [AtomicU64; CLASSES],
    total_us: AtomicU64,
}

impl Durations {
    pub(super) fn note(&self, took: Duration) {
        let us = units::micros(took);
        let class = BOUNDS_US.partition_point(|bound| *bound < us);
        if let Some(count) = self.counts.get(class) {
            count.fetch_add(1, Ordering::Relaxed);
        }
        self.total_us.fetch_add(us, Ordering::Relaxed);
    }

    /// The number of durations, and their sum in microseconds.
    pub(super) fn totals(&self) -> (u64, u64) {
        (
            self.counts.iter().map(|count| count.load(Ordering::Relaxed)).sum(),
            self.total_us.load(Ordering::Relaxed),
        )
    }

    /// Writes the histogram as one labelled series of a metric family.
    pub(super) fn expose(&self, labels: &Labels<'_>, family: &mut Family<'_>) {
        let counts = self.counts.each_ref().map(|count| count.load(Ordering::Relaxed));
        let total_us = self.total_us.load(Ordering::Relaxed);
        family.histogram(labels, DurationHistogram { bounds_us: &BOUNDS_US, counts: &counts, total_us });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use api_reads::exposition::Exposition;

    #[test]
    fn duration_falls_into_first_matching_bucket() {
        let durations = Durations::default();
        for us in [0, 1_000, 1_001, 5_000_000, 5_000_001] {
            durations.note(Duration::from_micros(us));
        }
        let mut exposition = Exposition::default();
        durations.expose(&[], &mut exposition.histogram("x_seconds", "X"));
        let exposition = exposition.into_text();
        for line in ["le=\"0.001\"} 2", "le=\"0.0025\"} 3", "le=\"2.5\"} 3", "le=\"5\"} 4", "le=\"+Inf\"} 5"]
        {
            assert!(exposition.contains(line), "{line} in {exposition}");
        }
        assert!(exposition.contains("x_seconds_sum 10.002002\nx_seconds_count 5\n"), "{exposition}");
    }
}
