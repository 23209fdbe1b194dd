//! The results of a `crash` run, as text.

use std::fmt;
use std::time::Duration;

use clap::ValueEnum as _;

use crate::{Fault, percentile, print};

/// One successful round.
#[derive(Clone, Debug)]
pub(super) struct Round {
    pub(super) fault: Fault,
    /// The nodes that the fault affected.
    pub(super) targets: Vec<usize>,
    /// Whether the fault hit the leader.
    pub(super) led: bool,
    /// Whether the disk failed before the process was killed.
    pub(super) disk_first: bool,
    /// Number of writes acknowledged in this round before the fault began. `after` counts the round's remaining writes.
    pub(super) before: u64,
    pub(super) after: u64,
    /// Time from starting the nodes until all were ready.
    pub(super) ready: Duration,
    /// Time from the fault until another node became leader. Measured only if the leader's disk hung.
    pub(super) takeover: Option<Duration>,
}

impl fmt::Display for Round {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let led = if self.led { ", the leader" } else { "" };
        let order = if self.fault.is_power_loss() && self.disk_first { ", disk first" } else { "" };
        write!(
            formatter,
            "{} {:?}{led}{order}: {} writes before, {} after, ready in {} ms",
            self.fault.name(),
            self.targets,
            self.before,
            self.after,
            self.ready.as_millis()
        )?;
        self.takeover
            .map_or(Ok(()), |takeover| write!(formatter, ", another led after {} ms", takeover.as_millis()))
    }
}

pub(super) fn print_by_fault(rounds: &[Round]) {
    for &fault in Fault::value_variants() {
        let rounds: Vec<&Round> = rounds.iter().filter(|round| round.fault == fault).collect();
        if rounds.is_empty() {
            continue;
        }
        let led = rounds.iter().filter(|round| round.led).count();
        let ready: Vec<u128> = rounds.iter().map(|round| round.ready.as_millis()).collect();
        let [median, longest] = [50, 100].map(|percent| percentile(&ready, percent));
        print(&format!(
            "{:18} {:4} rounds, {led:4} with the leader; start to ready: median {median} ms, longest {longest} ms",
            fault.name(),
            rounds.len(),
        ));
        if let Some(slowest) = rounds.iter().filter_map(|round| round.takeover).max() {
            print(&format!("{:18} another node led after {} ms at most", "", slowest.as_millis()));
        }
    }
}
