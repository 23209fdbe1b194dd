//! Defines each scenario's faults, and the minimum activity for a run to count.
//!
//! Invariant: a run with too little activity proves nothing and is reported as such.

use std::path::{Path, PathBuf};

use clap::ValueEnum;

use super::faults::{BucketFault, Kind};
use super::verdicts;

/// Number of forms in an election night's busiest hour, at 23 forms a second (docs/operating/capacity.md).
pub(super) const HOUR_FORMS: u64 = 23 * 3_600;
/// A `SideBySide` run must write the forms of the busiest hour (`HOUR_FORMS`) within this many seconds.
const HOUR_SECONDS: u64 = 600;

/// A scenario of `rakit-chaos live`.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Scenario {
    /// Repeatedly kills the leader. Sometimes it kills another node, all nodes, or all nodes but one.
    Kills,
    /// Kills all nodes but one, which must keep serving readers.
    Survivors,
    /// Pauses and resumes nodes.
    Pauses,
    /// Partitions the network: in both directions or in one, around the leader, into halves, into a ring, or with one
    /// bridge node.
    Partitions,
    /// Partitions and packet loss between network namespaces. The kernel drops packets silently.
    Hosts,
    /// Delays, throttles, flaps and resets links.
    BadLines,
    /// Repeatedly transfers leadership.
    HandOvers,
    /// Disks lose power, fill up or hang, if the host supports these faults.
    Disks,
    /// Operational events: leadership transfers, rollouts, clock skew, a new CA, backups, a flood of readers.
    Operators,
    /// Runs `rakit rollout` without injected failures: to apply settings, and to upgrade, downgrade and upgrade again.
    Upgrades,
    /// Injects a failure into `rakit rollout`, at any step and on any node.
    Interruptions,
    /// Runs two releases in one cluster at the maximum write rate.
    SideBySide,
    /// Photos are in an object store that dies, hangs, fills up or returns wrong bytes. Nodes die too, also while photos move.
    Bucket,
    /// Runs the faults of the other scenarios in turn, except those of `hosts` and `bucket`.
    Mixed,
}

impl Scenario {
    /// Its name on the command line.
    pub fn name(self) -> String {
        crate::name_of(&self)
    }

    /// The description that `--help` shows.
    pub fn description(self) -> String {
        self.to_possible_value().and_then(|value| Some(value.get_help()?.to_string())).unwrap_or_default()
    }

    /// The faults that this scenario injects. A fault listed twice occurs twice as often.
    pub(super) fn kinds(self) -> Vec<Kind> {
        match self {
            Self::Kills => {
                let mut kinds = vec![Kind::KillLeader; 7];
                kinds.extend([Kind::KillOne, Kind::KillOne, Kind::KillAll, Kind::KillMost]);
                kinds
            }
            Self::Survivors => vec![Kind::KillMost],
            Self::Pauses => vec![Kind::PauseLeader, Kind::PauseLeader, Kind::PauseOne],
            Self::Partitions => vec![
                Kind::CutLeader,
                Kind::CutMinority,
                Kind::CutOne,
                Kind::MuteLeader,
                Kind::DeafenLeader,
                Kind::Bridge,
                Kind::Ring,
            ],
            Self::Hosts => {
                let mut kinds = Self::Partitions.kinds();
                kinds.extend([Kind::Flap, Kind::Lossy]);
                kinds
            }
            Self::BadLines => vec![Kind::Slow, Kind::Thin, Kind::Flap, Kind::Reset],
            Self::HandOvers => vec![Kind::HandOver],
            Self::Disks => {
                let mut kinds = vec![Kind::PowerOne; 4];
                kinds.extend([Kind::PowerAll, Kind::PowerAll, Kind::FillOne, Kind::HangLeader]);
                kinds
            }
            Self::Operators => {
                vec![
                    Kind::HandOver,
                    Kind::HandOver,
                    Kind::RollOut,
                    Kind::SkewOne,
                    Kind::SkewLeader,
                    Kind::NewAuthority,
                ]
            }
            Self::Upgrades => vec![Kind::RollOut, Kind::Upgrade, Kind::Upgrade, Kind::Upgrade],
            Self::Interruptions => vec![
                Kind::CutRollOut,
                Kind::CutUpgrade,
                Kind::CutUpgrade,
                Kind::BadRollOut,
                Kind::KillInRollOut,
                Kind::FillInRollOut,
                Kind::FillStateFile,
            ],
            // Each release must take a turn as leader, and must apply entries that the other release proposed.
            Self::SideBySide => vec![Kind::HandOver, Kind::HandOver, Kind::KillOne],
            Self::Bucket => [Self::Kills.kinds(), BucketFault::ALL.map(Kind::Bucket).into()].concat(),
            Self::Mixed => {
                // A fleet uses either namespaces or proxies, not both. This one keeps its photos on the nodes.
                let others = [Self::Mixed, Self::Hosts, Self::Bucket];
                let parts =
                    Self::value_variants().iter().copied().filter(|scenario| !others.contains(scenario));
                let mut kinds: Vec<Kind> = parts.flat_map(Self::kinds).collect();
                kinds.sort_unstable();
                kinds.dedup();
                kinds
            }
        }
    }

    /// Percentage of faults that are overlapped by a disturbance: a flood of readers, a backup or slow links.
    pub(super) const fn disturbance_percent(self) -> u64 {
        match self {
            Self::Operators => 60,
            Self::Mixed => 30,
            Self::Kills
            | Self::Survivors
            | Self::Pauses
            | Self::Partitions
            | Self::Hosts
            | Self::BadLines
            | Self::HandOvers
            | Self::Upgrades
            | Self::Interruptions
            | Self::SideBySide
            | Self::Bucket
            | Self::Disks => 0,
        }
    }

    /// Names of the faults of all scenarios.
    pub fn faults() -> Vec<&'static str> {
        let mut names: Vec<&str> =
            Self::value_variants().iter().copied().flat_map(Self::kinds).map(Kind::name).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Whether the scenario's faults are rollouts, which visit all nodes one after the other.
    const fn rolls_through_nodes(self) -> bool {
        matches!(self, Self::Upgrades | Self::Interruptions)
    }

    /// The number of nodes that one fault affects, one after another: all `nodes` for a rollout, otherwise 1.
    pub(super) fn in_turn(self, nodes: usize) -> u64 {
        if self.rolls_through_nodes() { nodes as u64 } else { 1 }
    }

    /// The number of faults that a run must inject before it may end. `seconds` is the run's planned length.
    ///
    /// A rollout spends most of its time waiting on timers, and takes three times as long if a node hangs. So a rollout
    /// scenario may run up to 50 % longer than planned, to inject enough faults for a verdict. If there are still too
    /// few faults, the verdict is undecided.
    pub(super) fn faults_wanted(
        self,
        kinds: usize,
        nodes: usize,
        seconds: u64,
        elapsed_seconds: u64,
    ) -> usize {
        let extended = self.rolls_through_nodes() && elapsed_seconds < seconds.saturating_add(seconds / 2);
        let for_verdict = if extended { verdicts::faults_min(seconds, self.in_turn(nodes)) } else { 0 };
        let each_kind = if matches!(self, Self::Upgrades | Self::Bucket) { kinds } else { 0 };
        usize::try_from(for_verdict).unwrap_or(usize::MAX).max(each_kind)
    }

    /// The binaries that the nodes start with, assigned round-robin. Empty if all start with the program under test.
    pub(super) fn founders(self, rakit: &Path, other: Option<&PathBuf>) -> Vec<PathBuf> {
        match (self, other) {
            (Self::Upgrades | Self::Interruptions, Some(other)) => vec![other.clone()],
            (Self::SideBySide, Some(other)) => vec![other.clone(), rakit.to_owned()],
            _ => Vec::new(),
        }
    }

    /// Returns the minimum (faults, acknowledged writes) that a run of this duration needs to be valid.
    pub fn least(self, seconds: u64) -> (usize, u64) {
        // These scenarios have slow steps: hanging a disk, running a rollout, replacing the CA, checking the one node
        // that is left running, or restarting the object store.
        let slow = matches!(self, Self::Disks | Self::Operators | Self::Survivors | Self::Bucket);
        // A rollout is the slowest fault, because it waits for each node twice.
        let seconds_each = if self.rolls_through_nodes() {
            40
        } else if slow {
            16
        } else {
            8
        };
        let faults = usize::try_from(seconds / seconds_each).unwrap_or(usize::MAX);
        let writes_per_second = if self == Self::SideBySide { HOUR_FORMS / HOUR_SECONDS } else { 20 };
        (faults.max(1), seconds.saturating_mul(writes_per_second))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_rollout_scenarios_are_extended_until_enough_faults_are_injected() {
        assert_eq!(Scenario::Interruptions.faults_wanted(7, 5, 120, 120), 8);
        assert_eq!(Scenario::Interruptions.faults_wanted(7, 3, 10, 10), 1);
        assert_eq!(Scenario::Upgrades.faults_wanted(4, 3, 10, 10), 4);
        assert_eq!(Scenario::Kills.faults_wanted(4, 5, 120, 120), 0);
    }

    #[test]
    fn slow_rollouts_extend_run_by_at_most_half() {
        assert_eq!(Scenario::Interruptions.faults_wanted(7, 5, 120, 179), 8);
        assert_eq!(Scenario::Interruptions.faults_wanted(7, 5, 120, 180), 0);
        // `Upgrades` must inject each kind of fault once, even after the run has used up its 50 % extension.
        assert_eq!(Scenario::Upgrades.faults_wanted(4, 5, 120, 180), 4);
    }
}
