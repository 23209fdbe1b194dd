//! The `crash` scenario: kills and power losses under load must not lose any acknowledged write.
//!
//! Invariant: each round ends with all nodes up, writes stopped and every changed station checked on every node. If
//! faults were skipped, the report gives the reason.

mod failed_flush;
mod report;

use std::time::Duration;

use chaos_checkers::rng::Rng;
use futures_util::future::try_join_all;
use tokio::time::sleep;

use self::report::Round;
use super::bugs::InjectedBug;
use super::fleet::{Blueprint, NODES};
use super::runner::{self, Load, Stage};
use super::window::progress;
use super::{CommonArguments, Fault, RunError, checks, officers, print, require, say};

/// Each round waits for a number of acknowledged writes before it injects its fault. That number is `BEFORE_MIN` plus a
/// random value below `BEFORE_MORE`.
const BEFORE_MIN: u64 = 20;
const BEFORE_MORE: u64 = 60;
/// Maximum random delay before a round's fault. It lets the fault hit any phase of a write.
const JITTER_MS: u64 = 40;
/// Number of acknowledged writes to wait for while a minority is down, and again once all nodes are up.
const BETWEEN: u64 = 10;
/// The harness stops reading from a resumed node after more than this many unanswered reads. Each such read costs a
/// full timeout.
const UNANSWERED_MAX: u64 = 3;

/// Number of rounds between two snapshots. Each snapshot purges the log. The log then reuses its segment files, so
/// faults also hit reused files.
const SNAPSHOT_ROUNDS: u32 = 20;
/// Number of Raft log entries that remain after a purge.
const ENTRIES_KEPT: u64 = 2_000;

/// The arguments of `crash`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of rounds; each round injects one fault
    #[arg(long, value_name = "N", default_value_t = 8)]
    pub rounds: u32,
    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Inject only this fault; repeatable. Default: kills and power losses, each hitting either one node or all nodes
    #[arg(long, value_enum)]
    pub fault: Vec<Fault>,
    /// Inject a bug into the nodes: the run must then fail
    #[arg(long = "inject", value_name = "BUG", value_enum)]
    pub bug: Option<InjectedBug>,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs the plan, with each fault equally often. Stops at the first error.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let Plan { rounds, seed, bug, .. } = *plan;
    let faults = if plan.fault.is_empty() { Fault::CRASHES.as_slice() } else { &plan.fault };
    say(&format!("crash: {rounds} rounds, seed {seed}, faults {faults:?}, injected bug {bug:?}"));
    let power = faults.iter().any(|fault| fault.needs_disks());
    let bug = bug.or_else(|| faults.contains(&Fault::HangLeader).then_some(InjectedBug::Machine));
    let overrides = vec![("RAKIT_LOG_ENTRIES_KEPT".to_owned(), ENTRIES_KEPT.to_string())];
    let blueprint = Blueprint { bug, power, overrides, ..Blueprint::new(&plan.common)? };
    runner::run(&blueprint, async |stage| play(stage, plan, faults).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, faults: &[Fault]) -> Result<(), RunError> {
    let is_possible = |fault: &Fault| stage.skipped.is_none() || !fault.needs_disks();
    let faults: Vec<Fault> = faults.iter().copied().filter(is_possible).collect();
    let mut rng = Rng::new(plan.seed);
    let mut rounds = Vec::new();
    let mut deck: Vec<Fault> = Vec::new();
    for number in 1..=plan.rounds {
        if deck.is_empty() {
            deck.clone_from(&faults);
            rng.shuffle(&mut deck);
        }
        let Some(fault) = deck.pop() else { break };
        if number.is_multiple_of(SNAPSHOT_ROUNDS) {
            try_join_all((0..NODES).map(|place| stage.fleet.build_snapshot(place))).await?;
        }
        let result = round(stage, fault, &Choices::draw(&mut rng)).await;
        let line = result.as_ref().map_or_else(|_| format!("{}: failed", fault.name()), Round::to_string);
        say(&format!("round {number}/{}: {line}", plan.rounds));
        rounds.push(result?);
    }
    // Check all writes again: a later fault may have damaged an earlier write.
    stage.check().await?;
    report::print_by_fault(&rounds);
    print(&format!("{} rounds, {} writes acknowledged", rounds.len(), stage.record.writes()));
    Ok(())
}

/// The random choices for a round, drawn before it starts.
struct Choices {
    before: u64,
    jitter: Duration,
    disk_first: bool,
    leader: bool,
    other: usize,
    load_seed: u64,
}

impl Choices {
    fn draw(rng: &mut Rng) -> Self {
        Self {
            before: rng.below(BEFORE_MORE) + BEFORE_MIN,
            jitter: Duration::from_millis(rng.below(JITTER_MS)),
            disk_first: rng.coin(),
            leader: rng.coin(),
            other: rng.index(NODES),
            load_seed: rng.below(u64::MAX),
        }
    }
}

/// Injects one fault under load, then checks the stations that changed.
async fn round(stage: &mut Stage<'_>, fault: Fault, choices: &Choices) -> Result<Round, RunError> {
    let first_index = stage.record.index();
    let failed = if fault == Fault::FailFlush { Some(failed_flush::inject(stage).await?) } else { None };
    let script = async |stage: &mut Stage<'_>| conduct(stage, fault, failed, choices).await;
    let round = stage.under_load(Load::Narrow, choices.load_seed, script).await?;
    checks::exact_writes(&stage.fleet, stage.record, first_index, stage.record.index()).await?;
    checks::equal_states(&stage.fleet).await?;
    Ok(round)
}

async fn conduct(
    stage: &mut Stage<'_>,
    fault: Fault,
    target: Option<usize>,
    choices: &Choices,
) -> Result<Round, RunError> {
    let (record, begin) = (stage.record, stage.record.writes());
    progress(record, choices.before).await?;
    let leader = stage.fleet.leader().await;
    let targets: Vec<usize> = if fault.is_total() {
        (0..NODES).collect()
    } else {
        let leader = leader.filter(|_| choices.leader || fault.is_for_leader());
        vec![target.or(leader).unwrap_or(choices.other)]
    };
    let led = leader.is_some_and(|leader| targets.contains(&leader));
    sleep(choices.jitter).await;
    let before = record.writes() - begin;
    let takeover = fault.inject(&mut stage.fleet, &targets, choices.disk_first).await?;
    if fault == Fault::PauseLeader {
        for target in &targets {
            read_after_pause(stage, *target).await?;
        }
    }
    if !fault.is_total() {
        progress(record, BETWEEN).await?;
    }
    let ready = stage.fleet.revive(&targets).await?;
    progress(record, BETWEEN).await?;
    let after = record.writes() - begin - before;
    Ok(Round { fault, targets, led, disk_first: choices.disk_first, before, after, ready, takeover })
}

/// Sends linearizable reads to a former leader that has just resumed. The node may refuse the reads, but must not exit.
/// The linearizability checker detects any stale answers at the end of the run.
async fn read_after_pause(stage: &mut Stage<'_>, place: usize) -> Result<(), RunError> {
    let mut unanswered = 0_u64;
    for station in officers::first_own(0)..officers::first_own(officers::OFFICERS) {
        let answered =
            checks::read_linearizably(place, stage.fleet.public(place)?, stage.record, station).await;
        unanswered += u64::from(!answered);
        if unanswered > UNANSWERED_MAX {
            break;
        }
    }
    require(!stage.fleet.ended(place), || "a node that was stopped for a while has ended")
}
