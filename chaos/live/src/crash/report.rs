//! The results of a `crash` run, as text.
//!
//! Invariant: if faults were skipped, the report gives the reason.

use std::fmt;
use std::time::Duration;

use clap::ValueEnum as _;

use crate::Fault;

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

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub(super) rounds: Vec<Round>,
    /// Total number of acknowledged writes. Each was found on every node.
    pub acknowledged: u64,
    /// Why power losses and full disks were skipped, if they were.
    pub skipped: Option<String>,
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

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for &fault in Fault::value_variants() {
            let rounds: Vec<&Round> = self.rounds.iter().filter(|round| round.fault == fault).collect();
            if rounds.is_empty() {
                continue;
            }
            let led = rounds.iter().filter(|round| round.led).count();
            let mut ready: Vec<u128> = rounds.iter().map(|round| round.ready.as_millis()).collect();
            ready.sort_unstable();
            let middle = ready.get(ready.len() / 2).copied().unwrap_or(0);
            let longest = ready.last().copied().unwrap_or(0);
            writeln!(
                formatter,
                "{:18} {:4} rounds, {led:4} with the leader; start to ready: median {middle} ms, longest {longest} ms",
                fault.name(),
                rounds.len(),
            )?;
            if let Some(slowest) = rounds.iter().filter_map(|round| round.takeover).max() {
                writeln!(formatter, "{:18} another node led after {} ms at most", "", slowest.as_millis())?;
            }
        }
        if let Some(why) = &self.skipped {
            writeln!(formatter, "SKIPPED power losses and full disks: {why}")?;
        }
        writeln!(formatter, "{} rounds, {} writes acknowledged", self.rounds.len(), self.acknowledged)
    }
}
