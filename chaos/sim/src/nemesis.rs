//! Draws a run's faults and their times.
//!
//! Invariant: the seed determines the whole plan before the run starts. Each fault ends by itself. A fault without a
//! target does nothing.

use std::collections::BTreeSet;
use std::fmt;

use chaos_checkers::rng::Rng;

use super::layout::{CALM_MS, Layout};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FaultTarget {
    /// The leader at the time of the fault.
    Leader,
    /// A follower, by its position among the followers.
    Follower(u64),
}

/// A simulated fault. Durations are in milliseconds.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Fault {
    /// A process is killed and started again.
    Kill(FaultTarget, u64),
    /// A machine loses its power and gets it back.
    Power(FaultTarget, u64),
    /// All machines lose power. They then get it back one at a time.
    PowerAll(u64),
    /// The leader's flushes hang, then the leader loses power and restarts before an election. Fields: duration of the
    /// hang, downtime.
    PowerDip(u64, u64),
    Pause(FaultTarget, u64),
    /// A node is partitioned from all others.
    Isolate(FaultTarget, u64),
    /// A node's outgoing traffic is dropped.
    Mute(FaultTarget, u64),
    /// A node's incoming traffic is dropped.
    Deafen(FaultTarget, u64),
    /// The cluster is partitioned into two halves, and only one node reaches both.
    Bridge(u64),
    /// The nodes form a ring, and each reaches only its two neighbours.
    Ring(u64),
    Flap(FaultTarget, u64),
    /// All links have high latency and loss. Fields: latency, loss in percent, duration.
    Weather(u64, u64, u64),
    /// All connections break.
    Reset,
    /// A disk is slow. Fields: target, maximum flush time, duration.
    SlowDisk(FaultTarget, u64, u64),
    /// A disk's flushes hang.
    Hang(FaultTarget, u64),
    FailedFlush(FaultTarget),
    /// A disk is almost full. Fields: target, free space in percent, duration.
    Full(FaultTarget, u64, u64),
    /// A wall clock jumps and is corrected later. Fields: target, offset, duration.
    Clock(FaultTarget, i64, u64),
    HandOver,
    Snapshot(FaultTarget),
    /// A new node joins as a voter.
    Join,
    Leave(FaultTarget),
    /// An operator requests the next feature level.
    RaiseLevel,
    /// All nodes restart with the new release in turn, then an operator requests the new feature level.
    RollOut,
    /// A node is downgraded to the old release for a while. It must refuse to start if the new feature level is active.
    GoBack(FaultTarget, u64),
    /// Disks are copied, and the copies are put back later. Fields: whether it hits a majority or one node, age of the
    /// copies, downtime of the other nodes.
    RollBack(bool, u64, u64),
}

impl Fault {
    /// The name under which faults of this kind are counted.
    pub const fn kind(self) -> &'static str {
        match self {
            Self::Kill(..) => "kill",
            Self::Power(..) => "power",
            Self::PowerAll(_) => "power-all",
            Self::PowerDip(..) => "power-dip",
            Self::Pause(..) => "pause",
            Self::Isolate(..) => "isolate",
            Self::Mute(..) => "mute",
            Self::Deafen(..) => "deafen",
            Self::Bridge(_) => "bridge",
            Self::Ring(_) => "ring",
            Self::Flap(..) => "flap",
            Self::Weather(..) => "weather",
            Self::Reset => "reset",
            Self::SlowDisk(..) => "slow-disk",
            Self::Hang(..) => "hang",
            Self::FailedFlush(_) => "failed-flush",
            Self::Full(..) => "full",
            Self::Clock(..) => "clock",
            Self::HandOver => "hand-over",
            Self::Snapshot(_) => "snapshot",
            Self::Join => "join",
            Self::Leave(_) => "leave",
            Self::RaiseLevel => "raise-level",
            Self::RollOut => "roll-out",
            Self::GoBack(..) => "go-back",
            Self::RollBack(true, ..) => "roll-back-majority",
            Self::RollBack(false, ..) => "roll-back-one",
        }
    }
}

/// A fault and its start time.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Step {
    /// Milliseconds since the start of the run.
    pub at_ms: u64,
    pub fault: Fault,
}

impl fmt::Display for Step {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:>6} ms {:?}", self.at_ms, self.fault)
    }
}

/// The cluster and faults that a seed determines.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Plan {
    pub seed: u64,
    /// Number of initial nodes.
    pub nodes: u64,
    /// The time by which all faults have ended.
    pub end_ms: u64,
    /// Maximum network latency in milliseconds, not counting faults and retransmissions.
    pub latency_ms: u64,
    /// Percentage of TCP segments that the network loses.
    pub loss_percent: u64,
    /// The sites of the nodes. `None` if they share a room.
    pub layout: Option<Layout>,
    /// Nodes that start with the old release.
    pub outdated: BTreeSet<u64>,
    /// The faults, in order.
    pub steps: Vec<Step>,
}

/// No fault starts before this time, so that the master data can be loaded.
const BEGIN_MS: u64 = 4_000;
/// Number of plans to generate, so that every kind of fault appears in at least one of them.
const PLANS_WITH_EVERY_KIND: u64 = 200;
/// Maximum duration of a fault.
const LAST_MS: u64 = 6_000;

impl Plan {
    /// Generates the plan from `seed`. `seconds` is the length of the fault phase.
    pub fn of(seed: u64, seconds: u64) -> Self {
        let mut rng = Rng::of(seed, 77);
        let nodes = if rng.percent(70) { 3 } else { 5 };
        let latency_ms = *[1, 2, 2, 5, 10].get(rng.index(5)).unwrap_or(&2);
        let loss_percent = *[0, 0, 0, 1].get(rng.index(4)).unwrap_or(&0);
        let end_ms = seconds.saturating_mul(1_000).max(BEGIN_MS + LAST_MS);
        let mut steps = Vec::new();
        let mut at_ms = BEGIN_MS;
        loop {
            // Leave some long pauses between faults, so that the cluster makes progress.
            let pause_ms = if rng.percent(25) { rng.between(2_500, 5_000) } else { rng.between(200, 2_200) };
            at_ms += pause_ms;
            if at_ms > end_ms - LAST_MS {
                break;
            }
            steps.push(Step { at_ms, fault: draw(&mut rng) });
        }
        steps.push(power_dip(seed, end_ms));
        steps.sort_by_key(|step| step.at_ms);
        let outdated = releases(seed, nodes, end_ms, &mut steps);
        Self { seed, nodes, end_ms, latency_ms, loss_percent, layout: None, outdated, steps }
    }

    /// Adds a [`Fault::RollBack`]. The members stay the same, and run the new release at its feature level.
    #[must_use]
    pub fn with_rollback(mut self) -> Self {
        let mut rng = Rng::of(self.seed, 80);
        self.outdated.clear();
        self.steps.retain(|step| {
            !matches!(step.fault, Fault::Join | Fault::Leave(_) | Fault::RollOut | Fault::GoBack(..))
        });
        // The longest downtime lets the other nodes purge their logs, so that they send a snapshot.
        let others_down_ms = rng.pick(&[0, 0, 1_500, 4_000, 14_000]).copied().unwrap_or_default();
        let fault = Fault::RollBack(rng.percent(70), rng.between(200, 4_000), others_down_ms);
        self.steps.push(Step { at_ms: BEGIN_MS / 2, fault: Fault::RaiseLevel });
        self.steps.push(Step { at_ms: rng.between(BEGIN_MS, 2 * BEGIN_MS), fault });
        self.steps.sort_by_key(|step| step.at_ms);
        self
    }

    /// Puts the nodes at three sites, and moves all faults behind a calm period.
    #[must_use]
    pub fn with_distances(mut self) -> Self {
        self.layout = Some(Layout::of(self.seed, self.nodes));
        self.steps.iter_mut().for_each(|step| step.at_ms += CALM_MS);
        self.end_ms += CALM_MS;
        self
    }

    pub fn rolls_back(&self) -> bool {
        self.steps.iter().any(|step| matches!(step.fault, Fault::RollBack(..)))
    }
}

/// Creates a `PowerDip` fault at a random time. It can make a leader lose entries that are already committed and stored
/// on its followers. Other faults seldom do that, so every plan gets one `PowerDip`.
fn power_dip(seed: u64, end_ms: u64) -> Step {
    let mut rng = Rng::of(seed, 79);
    let at_ms = rng.between(BEGIN_MS, (end_ms - LAST_MS).max(BEGIN_MS + 1));
    Step { at_ms, fault: Fault::PowerDip(rng.between(30, 150), rng.between(5, 80)) }
}

/// Adds a rollout and up to two downgrades at random times. Some plans get neither. Returns the nodes that start with
/// the old release.
fn releases(seed: u64, nodes: u64, end_ms: u64, steps: &mut Vec<Step>) -> BTreeSet<u64> {
    let mut rng = Rng::of(seed, 78);
    // In every third run, all nodes start with the new release, and the feature level is raised before any other fault.
    if seed.is_multiple_of(3) {
        steps.insert(0, Step { at_ms: BEGIN_MS, fault: Fault::RaiseLevel });
        return BTreeSet::new();
    }
    let latest_ms = end_ms - LAST_MS;
    let mut add = |rng: &mut Rng, fault: Fault| {
        let at_ms = rng.between(BEGIN_MS, latest_ms.max(BEGIN_MS + 1));
        steps.push(Step { at_ms, fault });
    };
    if rng.percent(80) {
        add(&mut rng, Fault::RollOut);
    }
    for _ in 0..rng.below(3) {
        let (who, during_ms) = (who(&mut rng), rng.between(300, 4_000));
        add(&mut rng, Fault::GoBack(who, during_ms));
    }
    steps.sort_by_key(|step| step.at_ms);
    (1..=nodes).filter(|_| rng.percent(70)).collect()
}

/// All kinds of fault that a generated plan can contain.
pub fn kinds() -> BTreeSet<&'static str> {
    (0..PLANS_WITH_EVERY_KIND)
        .flat_map(|seed| Plan::of(seed, 60).steps)
        .map(|step| step.fault.kind())
        .collect()
}

fn who(rng: &mut Rng) -> FaultTarget {
    if rng.percent(55) { FaultTarget::Leader } else { FaultTarget::Follower(rng.below(4)) }
}

fn draw(rng: &mut Rng) -> Fault {
    let who = who(rng);
    let short_ms = rng.between(20, 900);
    let long_ms = rng.between(300, 4_000);
    match rng.below(100) {
        0..14 => Fault::Kill(who, if rng.coin() { short_ms } else { long_ms }),
        14..28 => Fault::Power(who, if rng.coin() { short_ms } else { long_ms }),
        28..32 => Fault::PowerAll(short_ms),
        32..40 => Fault::Pause(who, long_ms),
        40..47 => Fault::Isolate(who, long_ms),
        47..51 => Fault::Mute(who, long_ms),
        51..55 => Fault::Deafen(who, long_ms),
        55..58 => Fault::Bridge(long_ms),
        58..61 => Fault::Ring(long_ms),
        61..63 => Fault::Flap(who, long_ms),
        63..66 => Fault::Weather(rng.between(5, 60), rng.between(0, 12), long_ms),
        66..68 => Fault::Reset,
        68..71 => Fault::SlowDisk(who, rng.between(10, 120), long_ms),
        71..74 => Fault::Hang(who, long_ms),
        74..76 => Fault::FailedFlush(who),
        76..78 => Fault::Full(who, rng.between(1, 9), long_ms),
        78..82 => Fault::Clock(who, jump_ms(rng), long_ms),
        82..88 => Fault::HandOver,
        88..91 => Fault::Snapshot(who),
        91..96 => Fault::Join,
        96..99 => Fault::Leave(who),
        _ => Fault::RaiseLevel,
    }
}

fn jump_ms(rng: &mut Rng) -> i64 {
    const JUMPS_MS: [i64; 6] = [-86_400_000, -300_000, -5_000, 5_000, 300_000, 86_400_000];
    rng.pick(&JUMPS_MS).copied().unwrap_or(5_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn same_seed_gives_same_plan() {
        assert_eq!(Plan::of(7, 60), Plan::of(7, 60));
        assert_ne!(Plan::of(7, 60).steps, Plan::of(8, 60).steps);
        let plan = Plan::of(7, 60);
        assert!(plan.steps.len() > 10 && plan.steps.is_sorted_by_key(|step| step.at_ms), "{plan:?}");
    }

    #[test]
    fn plans_cover_every_fault_kind() {
        assert_eq!(kinds().len(), 25, "{:?}", kinds());
    }
}
