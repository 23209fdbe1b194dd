//! The `log` scenario: plants faults into what the transparency log shows, and checks that outsiders notice each.
//!
//! Invariant: witnesses and verifier first accept the honest log, so that a rejection is due to the planted fault.

mod events;
mod forgery;
mod lies;
mod mirror;
mod outsiders;

use std::path::PathBuf;

use clap::ValueEnum;
use tokio::time::Instant;

use self::forgery::LogCopy;
use self::outsiders::Witness;
use super::fleet::{Blueprint, Fleet};
use super::log_files::{self, CHECKPOINT, TOTALS};
use super::plant::Plant;
use super::record::Record;
use super::runner::{self, Load, Stage};
use super::visitor::Visitor;
use super::window::progress;
use super::{Trouble, harness, on_one_thread, operator, violation};

/// A planted fault. They are planted in this order.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum LogPlant {
    /// A node serves the tiles of another tree under the true checkpoint.
    OtherTree,
    /// A number of a logged form is changed in place.
    ReplacedForm,
    /// A published total is not the sum of the forms, or a majority signs wrong totals.
    WrongTotal,
    /// A site serves an older checkpoint than before.
    OldCheckpoint,
    /// A majority signs a second tree and shows it to one witness.
    SplitView,
    /// A node's key signs a second tree, before and after the key is replaced.
    StolenKey,
    /// A backup is restored and loses entries that a witness has cosigned.
    RestoredBackup,
    /// A witness is offline for a day.
    OfflineWitness,
}

#[derive(Clone, Debug)]
pub struct Plan {
    /// The faults to plant. Empty means all.
    pub plants: Vec<LogPlant>,
    /// How long the offline witness stays away.
    pub hours_offline: u8,
    /// The program under test.
    pub rakit: PathBuf,
    /// Parent directory for the run's files.
    pub below: Option<PathBuf>,
}

/// Writes before the first cosignature: more than one tile.
const WRITES_EARLY: u64 = 260;
/// Writes between two cosignatures.
const WRITES_LATER: u64 = 20;

/// A log at two sizes, and a witness of each.
struct History {
    early: LogCopy,
    late: LogCopy,
    /// A witness that has cosigned `early`.
    behind: Witness,
    /// A witness that has cosigned `late`.
    current: Witness,
    /// A backup with the entries of `early`, and its log index.
    backup: (String, u64),
}

/// Runs the plan. Reports each step to `say`, and returns one line for each verdict of an outsider.
///
/// # Errors
/// A fault that was not noticed, another broken promise, or a harness failure.
pub fn run(plan: &Plan, say: &mut dyn FnMut(&str)) -> (String, Result<(), Trouble>) {
    let blueprint =
        Blueprint { plant: Some(Plant::Machine), ..Blueprint::new(plan.rakit.clone(), plan.below.clone()) };
    let mut report = Vec::new();
    let result = on_one_thread(runner::run(&blueprint, say, async |stage| {
        Box::pin(play(stage, plan, &mut report)).await
    }));
    (report.concat(), result)
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Vec<String>) -> Result<(), Trouble> {
    let history = prepare(stage).await?;
    let is_planned = |plant: &&LogPlant| plan.plants.is_empty() || plan.plants.contains(plant);
    for plant in LogPlant::value_variants().iter().filter(is_planned) {
        let name = plant.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default();
        let (fleet, began) = (&stage.fleet, Instant::now());
        let verdicts = match plant {
            LogPlant::OtherTree => lies::other_tree(fleet, &history).await,
            LogPlant::ReplacedForm => lies::replaced_form(fleet, &history).await,
            LogPlant::WrongTotal => lies::wrong_total(fleet, &history).await,
            LogPlant::OldCheckpoint => lies::old_checkpoint(fleet, &history).await,
            LogPlant::SplitView => lies::split_view(fleet, &history).await,
            LogPlant::StolenKey => events::stolen_key(stage, &history).await,
            LogPlant::RestoredBackup => events::restored_backup(stage, &history).await,
            LogPlant::OfflineWitness => events::offline_witness(stage, &history, plan.hours_offline).await,
        };
        (stage.say)(&format!("{name}: {} ms", began.elapsed().as_millis()));
        report.extend(verdicts?.iter().map(|verdict| format!("noticed {name}: {verdict}\n")));
    }
    stage.judge().await
}

async fn prepare(stage: &mut Stage<'_>) -> Result<History, Trouble> {
    let behind = Witness::register(&stage.fleet, "redaksi.example").await?;
    let current = Witness::register(&stage.fleet, "kampus.example").await?;
    let early = grow(stage, WRITES_EARLY).await?;
    behind.cosigns(&stage.fleet).await?;
    let folder = stage.fleet.folder().join("backups").display().to_string();
    operator::json(&mut stage.fleet.order(&["--json", "backup", &folder]), "a backup").await?;
    let backup = (folder, stage.record.index());
    let late = grow(stage, WRITES_LATER).await?;
    current.cosigns(&stage.fleet).await?;
    outsiders::verified(&stage.fleet, &stage.fleet.spec(0)?.public).await?;
    // An honest mirror, to show that outsiders do not reject a mirror as such.
    let mirror = lies::serve(&stage.fleet, late.signed(&lies::majority(&stage.fleet, &late)?)?).await?;
    outsiders::verified(&stage.fleet, &mirror.url).await?;
    (stage.say)(&format!("witnesses cosigned {} and {} entries", early.entries.len(), late.entries.len()));
    Ok(History { early, late, behind, current, backup })
}

/// Lets the officers write, and copies the log once its totals are signed.
async fn grow(stage: &mut Stage<'_>, writes: u64) -> Result<LogCopy, Trouble> {
    stage.under_load(Load::Steady, writes, async |stage| progress(stage.record, writes).await).await?;
    copy(&stage.fleet, stage.record).await
}

/// Copies the first node's log once both checkpoints cover all writes and name the current key list.
async fn copy(fleet: &Fleet, record: &Record) -> Result<LogCopy, Trouble> {
    let node = first(fleet)?;
    log_files::covering(&node, CHECKPOINT, record, record.index()).await.map_err(violation)?;
    let signed = log_files::covering(&node, TOTALS, record, record.index()).await.map_err(violation)?;
    let entries = log_files::entries(&node, signed.statement.head.size).await.map_err(violation)?;
    Ok(LogCopy { statement: signed.statement, entries })
}

fn first(fleet: &Fleet) -> Result<Visitor, Trouble> {
    fleet.visitors().into_iter().next().ok_or_else(|| harness("no nodes"))
}
