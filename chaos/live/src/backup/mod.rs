//! The `backup` scenario. A backup taken under write load must restore to exactly the state at its index. Then a
//! majority is destroyed, and the actual loss must equal the loss that `rakit recover` announces.
//!
//! Invariant: the expected state comes only from acknowledged writes and their indexes.

pub(super) mod disaster;
mod epoch;
mod report;
mod restored;

use std::path::PathBuf;

use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::window::progress;
use super::{CommonArguments, RunError, checks, log_checks};
pub use report::Report;

/// The arguments of `backup`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of writes to wait for before each step. The steps are the backup, the first kill, and the last two kills
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    pub writes: u64,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs the plan and reports each step to `say`.
///
/// # Errors
/// Returns the first violation that a check finds, or a failure of the test harness.
pub fn run(plan: &Plan, rakit: PathBuf, say: &mut dyn FnMut(&str)) -> (Report, Result<(), RunError>) {
    let blueprint = Blueprint::new(rakit, &plan.common);
    runner::run_with_report(&blueprint, say, async |stage, report| play(stage, plan, report).await)
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Report) -> Result<(), RunError> {
    let disasters = stage.under_load(Load::Abandoned, 0, async |stage| {
        progress(stage.record, plan.writes).await?;
        log_checks::signed(&stage.fleet, stage.record).await?;
        let backup = restored::take(&stage.fleet, report).await?;
        (stage.say)(&format!("a backup was taken at index {} while officers wrote", backup.index));
        progress(stage.record, plan.writes).await?;
        Ok((backup, disaster::inject(&mut stage.fleet, stage.record, plan.writes).await?))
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
