//! The faults of the `crash` scenario. Other live scenarios also use the `pause` fault.
//!
//! Invariant: once a fault has been injected, the targeted nodes have exited and write nothing more. There are two
//! exceptions: a process may survive a pause or a full disk.

mod fill;
mod hang;
pub(super) mod pause;
mod power;

use std::time::Duration;

use super::fleet::Fleet;
use super::{RunError, require};

/// How long the leader is paused: far longer than any election.
const PAUSE: Duration = Duration::from_secs(10);

/// A fault of the `crash` scenario.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, clap::ValueEnum)]
pub enum Fault {
    /// One node is killed; the page cache keeps its writes.
    KillOne,
    /// All nodes are killed at once.
    KillAll,
    /// One node loses power, so its unflushed writes are lost.
    CutOne,
    /// All nodes lose power at once.
    CutAll,
    /// The leader's disk hangs: flushes never return.
    HangLeader,
    /// The leader is paused for ten seconds.
    PauseLeader,
    /// One node's disk is completely full for a while.
    FillOne,
    /// A follower's flush fails. The follower restarts on the same mount, restarts again after a remount, and then
    /// loses power.
    FailFlush,
}

impl Fault {
    /// The default faults; half of them are power losses.
    pub const CRASHES: [Self; 4] = [Self::KillOne, Self::KillAll, Self::CutOne, Self::CutAll];

    pub const fn name(self) -> &'static str {
        match self {
            Self::KillOne => "kill one",
            Self::KillAll => "kill all",
            Self::CutOne => "power loss of one",
            Self::CutAll => "power loss of all",
            Self::HangLeader => "hang of the leader",
            Self::PauseLeader => "pause of the leader",
            Self::FillOne => "full disk of one",
            Self::FailFlush => "failed flush of one",
        }
    }

    pub const fn is_power_loss(self) -> bool {
        matches!(self, Self::CutOne | Self::CutAll)
    }

    /// Whether this fault needs a separate disk for each node.
    pub const fn needs_disks(self) -> bool {
        self.is_power_loss() || matches!(self, Self::FillOne | Self::FailFlush)
    }

    pub const fn is_for_leader(self) -> bool {
        matches!(self, Self::HangLeader | Self::PauseLeader)
    }

    /// Whether this fault hits every node.
    pub const fn is_total(self) -> bool {
        matches!(self, Self::KillAll | Self::CutAll)
    }

    /// Injects the fault into the targets. If `disk_first` is set, the disk fails before the process dies. This tests
    /// that a node does not acknowledge writes that it cannot flush. Returns the failover time for `HangLeader`, and
    /// `None` for other faults.
    pub(super) async fn inject(
        self,
        fleet: &mut Fleet,
        targets: &[usize],
        disk_first: bool,
    ) -> Result<Option<Duration>, RunError> {
        match self {
            Self::KillOne | Self::KillAll => targets.iter().for_each(|target| fleet.kill(*target)),
            Self::CutOne | Self::CutAll | Self::FailFlush => {
                power::inject(fleet, targets, disk_first).await?;
            }
            Self::HangLeader => return hang::inject(fleet, targets).await.map(Some),
            Self::PauseLeader => pause::inject(fleet, targets, PAUSE).await?,
            Self::FillOne => fill::inject(fleet, targets).await?,
        }
        Ok(None)
    }
}

/// Checks that a node with a failed disk exited with code 5. The exact code matters: a service manager does not restart
/// a node after code 5, but would restart a node that died from a signal.
pub(super) fn require_exit_code(end: &str) -> Result<(), RunError> {
    require(end == "exit status: 5", || {
        format!("a node whose disk failed ended with {end}, not with exit code 5")
    })
}
