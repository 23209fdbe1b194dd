//! Latency samples and their percentiles.

use std::time::Duration;

use serde_json::{Value, json};
use tally::units;

/// Latency samples in microseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct Times(Vec<u64>);

impl Times {
    pub(super) fn add(&mut self, took: Duration) {
        self.0.push(units::micros(took));
    }

    pub(super) fn append(&mut self, mut other: Self) {
        self.0.append(&mut other.0);
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// A latency quantile, in microseconds. `of_thousand` is in thousandths: 990 gives the p99.
    pub(super) fn at(&self, of_thousand: usize) -> u64 {
        let mut sorted = self.0.clone();
        sorted.sort_unstable();
        let place = (sorted.len() * of_thousand).div_ceil(1_000).saturating_sub(1);
        sorted.get(place).copied().unwrap_or_default()
    }

    /// The p50, p99, p99.9 and maximum latency, in microseconds.
    pub(super) fn json(&self) -> Value {
        json!({"p50_us": self.at(500), "p99_us": self.at(990), "p999_us": self.at(999), "worst_us": self.at(1_000)})
    }

    /// The p50, p99, p99.9 and maximum latency as text, in milliseconds.
    pub(super) fn text(&self) -> String {
        let [median, most, nearly, worst] = [500, 990, 999, 1_000].map(|share| milliseconds(self.at(share)));
        format!("p50 {median} ms, p99 {most} ms, p99.9 {nearly} ms, max {worst} ms")
    }
}

fn milliseconds(microseconds: u64) -> String {
    let hundredths = microseconds.div_ceil(10);
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_match_the_samples() {
        let mut times = Times::default();
        (1..=1_000).rev().for_each(|micros| times.add(Duration::from_micros(micros)));
        assert_eq!([500, 990, 999, 1_000].map(|share| times.at(share)), [500, 990, 999, 1_000]);
        assert_eq!(times.text(), "p50 0.50 ms, p99 0.99 ms, p99.9 1.00 ms, max 1.00 ms");
        assert_eq!(Times::default().at(500), 0);
    }
}
