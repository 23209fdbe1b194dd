//! Failures injected into a running rollout.
//!
//! Invariant: a failure starts when the command reports the chosen step, and is undone by the time the command has
//! exited.

use std::time::Duration;

use chaos_checkers::rng::Rng;
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Child;
use tokio::time::Instant;

use crate::disk::PowerDisk;
use crate::fleet::Fleet;
use crate::{RunError, harness};

/// The steps that a rollout takes for each node, in order, as prefixes of the command's output lines.
const STEPS: [&str; 5] = ["checking", "draining", "drained", "restarting", "waiting until"];

/// A point in a rollout: the node's position in the rollout order (`turn`, from 0), and a step for that node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Moment {
    turn: usize,
    step: &'static str,
}

/// Parses the rollout command's output into pairs of node ID and message.
pub(super) fn announced(output: &str) -> impl Iterator<Item = (u64, &str)> {
    output.lines().filter_map(|line| {
        let (id, what) = line.strip_prefix("node ")?.split_once(": ")?;
        Some((id.parse().ok()?, what))
    })
}

impl Moment {
    /// A random step for the node at position `turn` in the rollout order.
    pub(super) fn of(turn: usize, rng: &mut Rng) -> Self {
        let step = rng.pick(&STEPS).copied().unwrap_or_default();
        Self { turn, step }
    }

    /// Whether the rollout command's output shows that it has reached this `Moment`.
    fn is_reached(self, output: &str) -> bool {
        let [first, ..] = STEPS;
        let mut turns: usize = 0;
        announced(output).any(|(_, what)| {
            turns += usize::from(what.starts_with(first));
            turns > self.turn && what.starts_with(self.step)
        })
    }
}

/// The failure to inject at a `Moment`.
#[derive(Clone, Copy, Debug)]
pub(super) enum MishapAction {
    /// The process of the rollout command receives this signal.
    Command(Signal),
    /// The node at this position is killed. It is restarted after a while, as a service manager would do.
    Node(usize),
    /// The disk of the node at this position is full for a while. The node is restarted if it exits.
    Disk(usize),
    /// The disk with the command's state file is full until the command exits.
    StateFile,
}

/// How a node behaves when it is restarted.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Start {
    Works,
    /// The node's process exits at once.
    Crashes,
    Hangs,
}

/// The failure planned for one rollout.
#[derive(Clone, Copy, Debug)]
pub(super) enum Mishap {
    Nothing,
    /// The action starts at the given moment and lasts at most the given duration.
    During(Moment, MishapAction, Duration),
    /// A node fails to start. The `usize` is the number of nodes that are restarted before the failing node.
    Start(usize, Start),
}

impl Mishap {
    /// How the next node behaves when it is restarted. `started` is the number of restarts so far.
    pub(super) fn start(self, started: usize) -> Start {
        match self {
            Self::Start(turn, start) if turn == started => start,
            Self::Nothing | Self::During(..) | Self::Start(..) => Start::Works,
        }
    }

    /// The position of the node whose disk is filled, if this is a full-disk failure.
    pub(super) const fn filled(self) -> Option<usize> {
        match self {
            Self::During(_, MishapAction::Disk(place), _) => Some(place),
            Self::Nothing | Self::During(..) | Self::Start(..) => None,
        }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Phase {
    Before,
    Since(Instant),
    Over,
}

pub(super) struct MishapProgress<'r> {
    mishap: Mishap,
    phase: Phase,
    state: Option<&'r PowerDisk>,
}

impl<'r> MishapProgress<'r> {
    /// Starts tracking a planned failure that has not been injected yet. If the rollout command keeps its state file on
    /// a separate disk, `state` is that disk.
    pub(super) const fn new(mishap: Mishap, state: Option<&'r PowerDisk>) -> Self {
        Self { mishap, phase: Phase::Before, state }
    }

    pub(super) fn was_injected(&self) -> bool {
        self.phase != Phase::Before
    }

    /// Injects the fault once the command's `output` reaches the planned point. Ends it after the planned duration.
    pub(super) fn advance(
        &mut self,
        fleet: &mut Fleet,
        output: &str,
        command: &Child,
    ) -> Result<(), RunError> {
        let Mishap::During(moment, action, hold) = self.mishap else { return Ok(()) };
        match self.phase {
            Phase::Before if moment.is_reached(output) => {
                self.begin(action, fleet, command)?;
                self.phase = Phase::Since(Instant::now());
            }
            Phase::Since(since) if since.elapsed() > hold => self.end(fleet)?,
            // Restart the node if it has exited. It may exit even just after its disk has space again.
            Phase::Over => keep_running(action, fleet)?,
            Phase::Before | Phase::Since(_) => {}
        }
        Ok(())
    }

    fn begin(&self, action: MishapAction, fleet: &mut Fleet, command: &Child) -> Result<(), RunError> {
        match action {
            MishapAction::Command(signal) => {
                let id = command.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
                // `id` is `None` if the process has already exited. There is then nothing to signal.
                id.map_or(Ok(()), |id| kill_process(id, signal)).map_err(harness)
            }
            MishapAction::Node(place) => {
                fleet.kill(place);
                Ok(())
            }
            MishapAction::Disk(place) => fleet.disk(place)?.fill().map_err(harness),
            MishapAction::StateFile => self.state()?.fill().map_err(harness),
        }
    }

    fn state(&self) -> Result<&PowerDisk, RunError> {
        self.state.ok_or_else(|| harness("the state file has no disk of its own"))
    }

    /// Undoes the failure.
    pub(super) fn end(&mut self, fleet: &mut Fleet) -> Result<(), RunError> {
        let (Mishap::During(_, action, _), Phase::Since(_)) = (self.mishap, self.phase) else {
            return Ok(());
        };
        self.phase = Phase::Over;
        match action {
            MishapAction::Command(_) | MishapAction::Node(_) => {}
            MishapAction::Disk(place) => fleet.disk(place)?.empty().map_err(harness)?,
            MishapAction::StateFile => self.state()?.empty().map_err(harness)?,
        }
        keep_running(action, fleet)
    }
}

/// Restarts the target if it has exited, as a service manager does.
fn keep_running(action: MishapAction, fleet: &mut Fleet) -> Result<(), RunError> {
    let (MishapAction::Node(place) | MishapAction::Disk(place)) = action else { return Ok(()) };
    if fleet.ended(place) { fleet.launch_only(place) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_injection_point_is_detected_in_rollout_output() {
        const OUTPUT: &str = "node 2: checking (new settings)
node 2: draining
node 2: drained, load balancers notice
node 2: restarting
node 2: waiting until it is ready
node 2: done (1 so far)
node 3: checking (new settings)
node 3: draining
";
        let reached = |turn, step| Moment { turn, step }.is_reached(OUTPUT);
        assert!(STEPS.into_iter().all(|step| reached(0, step)));
        assert_eq!(STEPS.map(|step| reached(1, step)), [true, true, false, false, false]);
        assert!(!reached(2, "checking"));
        assert_eq!(announced(OUTPUT).filter(|(id, _)| *id == 3).count(), 2);
    }

    #[test]
    fn injected_start_failure_hits_only_the_chosen_restart() {
        let mishap = Mishap::Start(1, Start::Hangs);
        assert_eq!(
            [0, 1, 2].map(|started| mishap.start(started)),
            [Start::Works, Start::Hangs, Start::Works]
        );
    }
}
