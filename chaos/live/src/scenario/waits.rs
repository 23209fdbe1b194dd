//! Measures write gaps (periods without an acknowledged write) for each kind of fault.
//!
//! Invariant: a gap is attributed to the last fault that began before the gap ended.

use std::collections::BTreeMap;

use clap::ValueEnum as _;

use super::scenarios::Scenario;
use crate::record::Record;
use crate::report::{Gap, RunReport, Waits};
use crate::window::percentile;

/// Finds the longest gap in writes for each injected fault, and groups these gaps by fault name.
fn gaps_by_name(report: &RunReport) -> BTreeMap<String, Vec<Gap>> {
    let gaps = report.availability();
    let mut by_name: BTreeMap<String, Vec<Gap>> = BTreeMap::new();
    let next = report.faults.iter().skip(1).map(|fault| fault.from_us).chain([u64::MAX]);
    for (fault, next_us) in report.faults.iter().zip(next) {
        // A gap in writes counts for this fault only if the gap ends before the next fault starts.
        let longest = gaps.longest_within(fault.from_us, next_us);
        let longest = longest.unwrap_or(Gap { from_us: fault.from_us, to_us: fault.from_us });
        by_name.entry(fault.name.clone()).or_default().push(longest);
    }
    by_name
}

pub(super) fn of(report: &RunReport) -> Vec<Waits> {
    let limits = Scenario::value_variants().iter().copied().flat_map(Scenario::kinds);
    let limits: BTreeMap<&str, u64> =
        limits.filter_map(|kind| Some((kind.name(), kind.gap_max_ms()?))).collect();
    let mut all = Vec::new();
    for (fault, mut gaps) in gaps_by_name(report) {
        gaps.sort_unstable_by_key(Gap::length_us);
        let longest_ms: Vec<u64> = gaps.iter().map(|gap| gap.length_us() / 1_000).collect();
        let [median_ms, percentile_99_ms, worst_ms] =
            [50, 99, 100].map(|percent| percentile(&longest_ms, percent));
        // A fault has no limit on its write gap if a disturbance (such as a flood of readers) ran at the same time. All
        // nodes and clients share one machine, so the disturbance can slow them all.
        let must_ms = limits.get(fault.as_str()).copied();
        let (times, worst_from_us) = (gaps.len(), gaps.last().map_or(0, |gap| gap.from_us));
        all.push(Waits {
            fault,
            times,
            median_ms,
            percentile_99_ms,
            worst_ms,
            worst_from_us,
            longest_ms,
            must_ms,
        });
    }
    all
}

/// Reports a violation for each kind of fault that left all writes unanswered for longer than its limit allows.
pub(super) fn check(waits: &[Waits], record: &Record) {
    for Waits { fault, worst_ms, worst_from_us, must_ms, .. } in waits {
        let Some(must_ms) = must_ms else { continue };
        let second = worst_from_us / 1_000_000;
        let violation = format!(
            "{fault}: no write was answered for {worst_ms} ms in second {second}, must be at most {must_ms} ms"
        );
        record.checked("waits", (worst_ms > must_ms).then_some(violation));
    }
}
