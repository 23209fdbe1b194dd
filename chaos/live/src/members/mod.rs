//! The `members` scenario: nodes are added, promoted, replaced and removed under write load. Invalid commands must be
//! refused, and repeating an interrupted change must complete it.
//!
//! Invariant: no officer request fails during the run. A refused command leaves the membership unchanged. All changes
//! go through the `rakit` command.

mod interrupted;
mod report;
mod run;
mod sequence;
mod strangers;
mod wrong;

use std::path::PathBuf;

use self::run::MembersRun;
pub use self::run::Plan;
use super::RunError;
use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
pub use report::Report;

/// Number of future nodes (guests) whose addresses are given to the officer clients at the start, before those nodes
/// join.
const GUESTS: usize = 8;

/// Runs the plan and reports each step to `say`.
///
/// # Errors
/// The first violation of a guarantee, or a harness failure.
pub fn run(plan: &Plan, rakit: PathBuf, say: &mut dyn FnMut(&str)) -> (Report, Result<(), RunError>) {
    let blueprint = Blueprint { guests: GUESTS, ..Blueprint::new(rakit, &plan.common) };
    runner::run_with_report(&blueprint, say, async |stage, report| play(stage, plan, report).await)
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Report) -> Result<(), RunError> {
    let changes = stage.under_load(Load::Strict, 0, async |stage| {
        let mut run = MembersRun { fleet: &mut stage.fleet, record: stage.record, report, say: stage.say };
        sequence::play(&mut run, plan).await
    });
    let result = changes.await;
    report.acknowledged = stage.record.writes();
    result?;
    stage.check().await
}
