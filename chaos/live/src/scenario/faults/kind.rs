//! The kinds of faults, their properties, and the parameters of a single injection.

use std::time::Duration;

use chaos_checkers::rng::Rng;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(in crate::scenario) enum Kind {
    /// The leader is killed and starts again.
    KillLeader,
    /// An arbitrary node is killed and starts again.
    KillOne,
    /// All nodes are killed at once and start again.
    KillAll,
    /// All nodes but one are killed, and stay down until the survivor has been checked.
    KillMost,
    PauseLeader,
    /// Any node is paused and resumed.
    PauseOne,
    /// The leader is partitioned from the others.
    CutLeader,
    /// One arbitrary node is partitioned from the others.
    CutOne,
    /// The leader and as many other nodes as still form a minority are partitioned from the rest.
    CutMinority,
    /// The leader's outgoing traffic is dropped.
    MuteLeader,
    /// The leader's incoming traffic is dropped.
    DeafenLeader,
    /// The nodes are split into two halves that cannot reach each other. One bridge node still reaches both halves.
    Bridge,
    /// Each node reaches only its two neighbours in a ring. In a three-node cluster, the nodes form a chain instead.
    Ring,
    Flap,
    /// A node's links have high latency.
    Slow,
    /// A node's links have low bandwidth.
    Thin,
    /// A node's links lose one packet in five.
    Lossy,
    /// A node's connections are reset, as when a router loses its state.
    Reset,
    HandOver,
    /// One node loses power, which discards its unflushed writes.
    PowerOne,
    /// All nodes lose power at once.
    PowerAll,
    /// The disk of one node is full for a while.
    FillOne,
    /// The leader's flushes hang. It exits by itself and is restarted.
    HangLeader,
    /// The clock of one node is ten minutes fast or slow for a while.
    SkewOne,
    /// The leader's clock is ten minutes fast or slow for a while.
    SkewLeader,
    /// `rakit rollout` restarts all nodes, one at a time.
    RollOut,
    /// A rollout switches all nodes between two releases, in either direction.
    Upgrade,
    /// The rollout command is killed at a random step and run again.
    CutRollOut,
    /// The rollout command is killed during an upgrade. The upgrade is then resumed or rolled back.
    CutUpgrade,
    /// A node does not come up during a rollout.
    BadRollOut,
    KillInRollOut,
    /// The disk of a node is full for a while in the middle of a roll-out.
    FillInRollOut,
    /// The rollout command has no disk space to save its progress.
    FillStateFile,
    /// The certificate authority and all certificates are replaced without a restart.
    NewAuthority,
    Bucket(BucketFault),
}

/// A fault of the object store, or a node's death while photos move.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(in crate::scenario) enum BucketFault {
    Kill,
    Pause,
    Fill,
    Damage,
    KillInMove,
}

impl BucketFault {
    pub(in crate::scenario) const ALL: [Self; 5] =
        [Self::Kill, Self::Pause, Self::Fill, Self::Damage, Self::KillInMove];
}

/// The capability that a fault needs from the machine or the fleet.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(in crate::scenario) enum Needs {
    Nothing,
    /// Network links between the nodes that the test can cut.
    Links,
    /// A network namespace for each node.
    Hosts,
    /// A separate disk for each node.
    Disks,
    /// Listening ports that stay open while their node restarts.
    Ports,
    /// A second release, and also ports that stay open while their node restarts.
    Releases,
    /// The preloaded library that hangs disks and skews clocks.
    Library,
}

pub(super) struct Traits {
    pub(super) name: &'static str,
    pub(super) needs: Needs,
    /// Longest allowed time without an acknowledged write, for faults that leave a connected majority (P10 in
    /// `docs/start/promises.md`).
    pub(super) gap_max_ms: Option<u64>,
    pub(super) targets: Targets,
}

#[derive(Clone, Copy)]
pub(super) enum Targets {
    Leader,
    One,
    All,
    /// All nodes except one, which is chosen at random.
    Most,
    /// All nodes, one after the other, starting at a random node.
    Around,
    /// The leader and as many other nodes as possible, while the group stays a minority.
    Minority,
}

impl Kind {
    pub(super) const fn traits(self) -> Traits {
        use Needs::{Disks, Hosts, Library, Links, Nothing, Ports, Releases};
        use Targets::{All, Around, Leader, Minority, Most, One};
        let (name, needs, gap_max_ms, targets) = match self {
            Self::KillLeader => ("kill of the leader", Nothing, Some(1_500), Leader),
            Self::KillOne => ("kill of one", Nothing, Some(1_500), One),
            Self::KillAll => ("kill of all", Nothing, None, All),
            Self::KillMost => ("kill of all but one", Nothing, None, Most),
            Self::PauseLeader => ("pause of the leader", Nothing, Some(1_500), Leader),
            Self::PauseOne => ("pause of one", Nothing, Some(1_500), One),
            Self::CutLeader => ("leader cut off", Links, Some(1_500), Leader),
            Self::CutOne => ("one cut off", Links, Some(1_500), One),
            Self::CutMinority => ("minority with the leader cut off", Links, Some(1_500), Minority),
            Self::MuteLeader => ("leader mute", Links, Some(2_000), Leader),
            Self::DeafenLeader => ("leader deaf", Links, Some(2_000), Leader),
            Self::Bridge => ("bridge", Links, None, One),
            Self::Ring => ("ring", Links, None, All),
            Self::Flap => ("flapping lines of one", Links, None, One),
            Self::Slow => ("slow lines of one", Links, Some(2_000), One),
            Self::Thin => ("thin lines of one", Links, Some(2_000), One),
            Self::Lossy => ("lossy lines of one", Hosts, Some(2_000), One),
            Self::Reset => ("connections of one reset", Links, Some(2_000), One),
            Self::HandOver => ("hand-over", Nothing, Some(250), One),
            Self::PowerOne => ("power loss of one", Disks, Some(1_500), One),
            Self::PowerAll => ("power loss of all", Disks, None, All),
            Self::FillOne => ("full disk of one", Disks, Some(3_000), One),
            Self::HangLeader => ("disk of the leader hangs", Library, Some(3_000), Leader),
            Self::SkewOne => ("clock of one wrong", Library, Some(1_500), One),
            Self::SkewLeader => ("clock of the leader wrong", Library, Some(1_500), Leader),
            Self::RollOut => ("roll-out", Ports, Some(1_500), Around),
            Self::Upgrade => ("upgrade", Releases, Some(1_500), Around),
            Self::CutRollOut => ("roll-out interrupted", Ports, Some(1_500), Around),
            Self::CutUpgrade => ("upgrade interrupted", Releases, Some(1_500), Around),
            Self::BadRollOut => ("roll-out of what does not start", Ports, Some(1_500), Around),
            // The next two faults may stall writes without limit: with two of three nodes down, no majority is left.
            Self::KillInRollOut => ("kill of one during a roll-out", Ports, None, One),
            Self::FillInRollOut => ("full disk of one during a roll-out", Disks, None, One),
            Self::FillStateFile => ("roll-out without room for its state", Disks, Some(1_500), Around),
            Self::NewAuthority => ("new authority", Nothing, Some(1_500), All),
            Self::Bucket(BucketFault::Kill) => ("kill of the store", Nothing, Some(1_500), All),
            Self::Bucket(BucketFault::Pause) => ("pause of the store", Nothing, Some(1_500), All),
            Self::Bucket(BucketFault::Fill) => ("full store", Nothing, Some(1_500), All),
            Self::Bucket(BucketFault::Damage) => ("wrong bytes from the store", Nothing, Some(1_500), All),
            Self::Bucket(BucketFault::KillInMove) => ("kill of one during a move", Nothing, Some(1_500), One),
        };
        Traits { name, needs, gap_max_ms, targets }
    }

    pub(in crate::scenario) const fn name(self) -> &'static str {
        self.traits().name
    }

    /// Whether it is planned maintenance, which clients must not notice.
    pub(in crate::scenario) const fn is_planned(self) -> bool {
        matches!(self, Self::HandOver | Self::RollOut | Self::Upgrade)
    }

    pub(in crate::scenario) const fn needs(self) -> Needs {
        self.traits().needs
    }

    /// The longest allowed time without an acknowledged write during this fault, if a limit is promised.
    pub(in crate::scenario) const fn gap_max_ms(self) -> Option<u64> {
        self.traits().gap_max_ms
    }
}

pub(in crate::scenario) struct PlannedFault {
    pub(in crate::scenario) kind: Kind,
    /// Positions of the nodes that the fault targets.
    pub(in crate::scenario) nodes: Vec<usize>,
    pub(super) hold: Duration,
    /// A coin flip for faults with two variants, such as a fast or a slow clock.
    pub(super) first_variant: bool,
    /// Random generator for the fault's remaining choices.
    pub(super) details: Rng,
}
