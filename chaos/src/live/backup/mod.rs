//! The `backup` scenario. A backup taken under write load must restore to exactly the state at its index. Then a
//! majority is destroyed, and the actual loss must equal the loss that `rakit recover` announces.
//!
//! Invariant: the expected state comes only from acknowledged writes and their indexes.

pub(super) mod disaster;
mod report;
mod restored;

use std::path::PathBuf;

use super::fleet::{Blueprint, Fleet, sign_in};
use super::record::Record;
use super::runner::{self, Load, Stage};
use super::window::progress;
use super::{Trouble, checks, country, log_checks, on_one_thread, violation};
pub use report::Report;

/// Distance between the first indexes of consecutive epochs.
const LEAP: u64 = 1_000_000_000;

#[derive(Clone, Debug)]
pub struct Plan {
    /// Writes acknowledged before each of the two disasters.
    pub writes: u64,
    /// The program under test.
    pub rakit: PathBuf,
    /// Parent directory for the run's files.
    pub below: Option<PathBuf>,
}

/// Runs the plan and reports each step to `say`.
///
/// # Errors
/// The first broken promise, or a harness failure.
pub fn run(plan: &Plan, say: &mut dyn FnMut(&str)) -> (Report, Result<(), Trouble>) {
    let blueprint = Blueprint::new(plan.rakit.clone(), plan.below.clone());
    let mut report = Report::default();
    let result =
        on_one_thread(runner::run(&blueprint, say, async |stage| play(stage, plan, &mut report).await));
    (report, result)
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Report) -> Result<(), Trouble> {
    let disasters = stage.under_load(Load::Abandoned, 0, async |stage| {
        progress(stage.record, plan.writes).await?;
        log_checks::signed(&stage.fleet, stage.record).await?;
        let backup = restored::take(&stage.fleet, report).await?;
        (stage.say)(&format!("a backup was taken at index {} while officers wrote", backup.index));
        progress(stage.record, plan.writes).await?;
        Ok((backup, disaster::strike(&mut stage.fleet, stage.record, plan.writes).await?))
    });
    let (backup, survivor) = disasters.await?;
    report.acknowledged = stage.record.writes();
    (stage.say)(&format!(
        "two of three nodes are destroyed; {} writes were acknowledged",
        report.acknowledged
    ));
    disaster::recover(&mut stage.fleet, survivor, stage.record, report, stage.say).await?;
    restored::restore(&stage.fleet, &backup, stage.record, report, stage.say).await?;
    checks::outcome(stage.record)
}

/// Checks that a cluster of a later epoch has exactly the writes up to `index`, and gives new writes much higher
/// indexes. Returns the number of those writes.
async fn judge(fleet: &Fleet, record: &Record, index: u64) -> Result<u64, Trouble> {
    let officers = fleet.officers(0);
    sign_in(&officers).await?;
    let kept = checks::exact_writes(fleet, record, 0, index).await?;
    // No officer has written to this station.
    let (station, body) = (country::station(0), country::body(record.next_form())?);
    let answer = officers.put_tally((country::CONTEST, &station), 0, uuid::Uuid::new_v4(), &body).await;
    let answer =
        answer.map_err(|error| violation(format!("the resulting cluster accepts no forms: {error}")))?;
    let at = answer.value.receipt.index;
    if at < LEAP {
        return Err(violation(format!("a new receipt has index {at}, which an old one may have")));
    }
    log_checks::succeeds(fleet, record, index).await?;
    checks::equal_states(fleet).await?;
    Ok(kept)
}
