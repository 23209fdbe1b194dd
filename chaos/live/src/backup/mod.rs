//! The `backup` scenario. A backup taken under write load must restore to exactly the state at its index. Then a
//! majority is destroyed, and the actual loss must equal the loss that `rakit recover` announces. A second
//! cluster loses all its nodes, and returns from its continuous backup.
//!
//! Invariant: the expected state comes only from acknowledged writes and their indexes.

pub(super) mod disaster;
mod epoch;
mod report;
mod restored;
mod stored;
mod total_loss;

use std::path::PathBuf;

use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::window::progress;
use super::{CommonArguments, RunError, checks, log_checks, on_one_thread};
pub use report::Report;

/// The arguments of `backup`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of writes to wait for before each step. The steps are the backup, the first kill, and the last two kills
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    pub writes: u64,
    /// Forms a second at which all nodes of the second cluster are destroyed
    #[arg(long, value_name = "N", default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..))]
    pub rate: u32,
    /// Duration of that load. The restore applies its log
    #[arg(long, value_name = "N", default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..))]
    pub seconds: u32,
    /// Forms that the second cluster stores before that load, each at a station of its own
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(..=stored::FORMS_MAX))]
    pub stored: u64,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs the plan and reports each step to `say`.
///
/// # Errors
/// Returns the first violation that a check finds, or a failure of the test harness.
pub fn run(plan: &Plan, rakit: PathBuf, say: &mut dyn FnMut(&str)) -> (Report, Result<(), RunError>) {
    let blueprint = Blueprint::new(rakit, &plan.common);
    let (mut report, result) =
        runner::run_with_report(&blueprint, say, async |stage, report| play(stage, plan, report).await);
    let second = runner::run(&blueprint, say, async |stage| total_loss::play(stage, plan, &mut report).await);
    let result = result.and_then(|()| on_one_thread(second));
    (report, result)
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
