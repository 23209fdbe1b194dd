//! Rollouts that fail midway, and the operator's response: rerun the command or roll back.
//!
//! Invariant: the seed determines what fails, on which node, at which step, and how the operator responds.

use std::time::Duration;

use chaos_checkers::rng::Rng;
use chaos_checkers::rounds::Round;
use rustix::process::Signal;

use super::super::bugs::ScenarioBug;
use super::kind::{Kind, PlannedFault};
use super::mishaps::{Mishap, MishapAction, Moment, Start};
use super::releases::Releases;
use super::rollouts::{ROLL_OUT_MAX, RolloutDriver, SETTINGS};
use crate::fleet::Fleet;
use crate::{RunError, harness, require};

/// A version that no binary has.
const NO_RELEASE: &str = "9.9.9";
/// Exit codes of `rakit rollout`: `UNHEALTHY` if a health check failed, `PRECONDITION` if it cannot save its progress.
const UNHEALTHY: i32 = 3;
const PRECONDITION: i32 = 5;
/// Maximum reruns of the command after a failure.
const ATTEMPTS: usize = 5;
/// The two values for `--patience`, in seconds. The short value is used if the injected failure keeps a node from
/// starting, otherwise the long value is used.
const PATIENCE_S: [&str; 2] = ["8", "120"];
/// How long a disk stays full: enough for the node to check its disk, and to exit if it cannot continue.
const FULL: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum RolloutFailure {
    /// The rollout command is killed, or gets a Ctrl-C.
    Command,
    /// A node is killed. It need not be the node that the rollout is working on.
    Node,
    /// A node's disk is full for a while.
    Disk,
    /// The rollout command has no disk space to save its progress.
    StateFile,
    /// A restarted node does not come up.
    Start,
}

const FAULTS: [(Kind, RolloutFailure); 6] = [
    (Kind::CutRollOut, RolloutFailure::Command),
    (Kind::CutUpgrade, RolloutFailure::Command),
    (Kind::BadRollOut, RolloutFailure::Start),
    (Kind::KillInRollOut, RolloutFailure::Node),
    (Kind::FillInRollOut, RolloutFailure::Disk),
    (Kind::FillStateFile, RolloutFailure::StateFile),
];

impl RolloutFailure {
    /// Picks the failure's details at random. `fails` means that no node can start with the target release.
    fn drawn(self, fault: &PlannedFault, rng: &mut Rng, nodes: usize, fails: bool, last: bool) -> Mishap {
        let drawn = rng.index(nodes);
        let turn = if last { nodes - 1 } else { drawn };
        let moment = Moment::of(turn, rng);
        let hit = fault.nodes.first().copied().unwrap_or_default();
        match self {
            Self::Command => {
                let signal = if fault.first_variant { Signal::INT } else { Signal::KILL };
                Mishap::During(moment, MishapAction::Command(signal), ROLL_OUT_MAX)
            }
            Self::Node => Mishap::During(moment, MishapAction::Node(hit), fault.hold),
            Self::Disk => Mishap::During(moment, MishapAction::Disk(hit), FULL),
            Self::StateFile => Mishap::During(moment, MishapAction::StateFile, ROLL_OUT_MAX),
            Self::Start => {
                let start = if fault.first_variant { Start::Crashes } else { Start::Hangs };
                Mishap::Start(if fails { 0 } else { turn }, start)
            }
        }
    }
}

/// Runs a rollout with an injected failure. The rollout switches to a second release if one is available; otherwise it
/// applies new settings. `CutRollOut` always applies new settings.
pub(super) async fn interrupted(
    fault: &PlannedFault,
    fleet: &mut Fleet,
    releases: &Releases<'_>,
) -> Result<(), RunError> {
    let wrong = FAULTS.into_iter().find(|(kind, _)| *kind == fault.kind);
    let (_, wrong) = wrong.ok_or_else(|| harness("nothing that goes wrong in a roll-out"))?;
    let (mut rng, all) = (fault.details.clone(), fleet.members());
    let mut wanted = releases.running(fleet).await?;
    let other = if fault.kind == Kind::CutRollOut { None } else { releases.other(&wanted) };
    let fails = wrong == RolloutFailure::Start && other.is_none();
    let release = if fails { Some(NO_RELEASE) } else { other };
    let args = release.map_or(SETTINGS, |release| ["--apply", "--release", release]);
    // The `ForgottenRound` bug deletes the rollout's saved progress. If that bug is injected, make the rollout fail at
    // the last node, so that there is progress to delete.
    let forgets = releases.injected.has(ScenarioBug::ForgottenRound);
    let mishap = wrong.drawn(fault, &mut rng, all.len(), fails, forgets);
    let back = fails || (release.is_some() && rng.coin());

    let mut stage = RolloutDriver::new(fleet, releases, wrong == RolloutFailure::StateFile)?;
    let [short, long] = PATIENCE_S;
    let patience = ["--patience", if wrong == RolloutFailure::Start { short } else { long }];
    let first = stage.typed(fleet, &[&args[..], &patience].concat(), mishap).await?;
    let mut progress = Round::default();
    releases.checked(progress.check_resumed(&first.turns, &first.done, &first.started));
    let (code, stderr) = (first.ended.code, first.ended.reason());
    let stopped = match wrong {
        RolloutFailure::Start => code == UNHEALTHY,
        RolloutFailure::StateFile => code == PRECONDITION || !first.injected,
        RolloutFailure::Command | RolloutFailure::Node | RolloutFailure::Disk => true,
    };
    require(stopped, || format!("with {mishap:?} a roll-out ended with {code}: {stderr}"))?;
    if !first.ended.done() {
        if forgets {
            stage.forget()?;
        }
        finish(&mut stage, fleet, &args, back, progress).await?;
    }
    // Restart any node that has just exited because its disk was full.
    fleet.revive(&all).await?;
    if let Some(release) = release.filter(|_| !back || first.ended.done()) {
        for runs in wanted.values_mut() {
            release.clone_into(runs);
        }
    }
    releases.arrived(fleet, &wanted).await
}

/// Reruns the rollout command, or its rollback if `back` is set. Stops at success or after `ATTEMPTS` tries.
async fn finish(
    stage: &mut RolloutDriver<'_>,
    fleet: &mut Fleet,
    args: &[&str],
    back: bool,
    mut progress: Round,
) -> Result<(), RunError> {
    let mut result = Err(harness("nothing was typed"));
    for _ in 0..ATTEMPTS {
        let typed = stage.typed(fleet, if back { &["--back"] } else { args }, Mishap::Nothing).await?;
        stage.releases.checked(if back {
            progress.check_rollback(&typed.started)
        } else {
            progress.check_resumed(&typed.turns, &typed.done, &typed.started)
        });
        result = typed.must_be_done();
        if result.is_ok() {
            break;
        }
    }
    result
}
