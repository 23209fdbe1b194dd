//! The `log` scenario: falsifies the transparency log, and checks that a witness or `rakit verify` detects each case.
//!
//! Invariant: witnesses and verifier first accept the honest log, so that a rejection is due to the injected bug.

mod events;
mod forgery;
mod history;
mod lies;
mod mirror;
pub(super) mod outsiders;

use clap::ValueEnum;
use tokio::time::Instant;

use self::history::{History, WRITES_LATER, grow};
use self::outsiders::Witness;
use super::bugs::InjectedBug;
use super::fleet::Blueprint;
use super::runner::{self, Stage};
use super::{CommonArguments, RunError, print, say};

/// A bug to inject. A run injects the bugs in the order listed here.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum LogBug {
    /// A node serves the correct checkpoint, but the tiles of a different Merkle tree.
    OtherTree,
    /// One figure in a logged form is changed in place.
    ReplacedForm,
    /// A published total is not the sum of the forms, or a majority signs wrong totals.
    WrongTotal,
    /// A site serves an older checkpoint than before.
    OldCheckpoint,
    /// A majority of the nodes signs a forked log and shows it to one witness.
    SplitView,
    /// A stolen node key signs a forked log, both before and after that key is replaced.
    StolenKey,
    /// The cluster is restored from a backup, and so loses log entries that a witness has cosigned.
    RestoredBackup,
    /// A witness is offline for a day.
    OfflineWitness,
}

/// The arguments of `log`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Inject only this bug; repeatable. Default: all
    #[arg(long = "inject", value_name = "BUG", value_enum)]
    pub bugs: Vec<LogBug>,
    /// Hours that the witness stays offline, as measured by the nodes' clocks
    #[arg(long, value_name = "N", default_value_t = 24, value_parser = clap::value_parser!(u8).range(1..))]
    pub hours_offline: u8,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Number of writes before the first cosignature. It is enough to fill more than one tile of the log.
const WRITES_EARLY: u64 = 260;

/// Prints one line for each detection. An injected bug that goes undetected is a violation.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let blueprint = Blueprint { bug: Some(InjectedBug::Machine), ..Blueprint::new(&plan.common)? };
    runner::run(&blueprint, async |stage| Box::pin(play(stage, plan)).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    let history = prepare(stage).await?;
    let is_planned = |bug: &&LogBug| plan.bugs.is_empty() || plan.bugs.contains(bug);
    for bug in LogBug::value_variants().iter().filter(is_planned) {
        let name = crate::name_of(bug);
        let (fleet, began) = (&stage.fleet, Instant::now());
        let verdicts = match bug {
            LogBug::OtherTree => lies::other_tree(fleet, &history).await,
            LogBug::ReplacedForm => lies::replaced_form(fleet, &history).await,
            LogBug::WrongTotal => lies::wrong_total(fleet, &history).await,
            LogBug::OldCheckpoint => lies::old_checkpoint(fleet, &history).await,
            LogBug::SplitView => lies::split_view(fleet, &history).await,
            LogBug::StolenKey => events::stolen_key(stage, &history).await,
            LogBug::RestoredBackup => events::restored_backup(stage, &history).await,
            LogBug::OfflineWitness => events::offline_witness(stage, &history, plan.hours_offline).await,
        };
        say(&format!("{name}: {} ms", began.elapsed().as_millis()));
        for verdict in verdicts? {
            print(&format!("noticed {name}: {verdict}"));
        }
    }
    stage.check().await
}

async fn prepare(stage: &mut Stage<'_>) -> Result<History, RunError> {
    let behind = Witness::register(&stage.fleet, "redaksi.example").await?;
    let current = Witness::register(&stage.fleet, "kampus.example").await?;
    let early = grow(stage, WRITES_EARLY).await?;
    behind.cosigns(&stage.fleet).await?;
    let backup = (stage.fleet.back_up().await?.0, stage.record.index());
    let late = grow(stage, WRITES_LATER).await?;
    current.cosigns(&stage.fleet).await?;
    outsiders::verified(&stage.fleet, &stage.fleet.spec(0)?.public).await?;
    // Control case: the verifier must accept a mirror that serves the true log.
    let mirror = lies::serve(&stage.fleet, late.signed(&lies::majority(&stage.fleet, &late)?)?).await?;
    outsiders::verified(&stage.fleet, &mirror.url).await?;
    say(&format!("witnesses cosigned {} and {} entries", early.entries.len(), late.entries.len()));
    Ok(History { early, late, behind, current, backup })
}
