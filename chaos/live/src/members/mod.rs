//! The `members` scenario: nodes are added, promoted, replaced and removed under write load. Invalid commands must be
//! refused, and repeating an interrupted change must complete it.
//!
//! Invariant: no officer request fails during the run. A refused command leaves the membership unchanged. All changes
//! go through the `rakit` command.

mod interrupted;
mod run;
mod sequence;
mod strangers;
mod wrong;

pub use self::run::Plan;
use self::run::{Counts, MembersRun};
use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::{RunError, print};

/// Number of future nodes (guests) whose addresses are given to the officer clients at the start, before those nodes
/// join.
const GUESTS: usize = 8;

/// Runs the plan.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let blueprint = Blueprint { guests: GUESTS, ..Blueprint::new(&plan.common)? };
    runner::run(&blueprint, async |stage| play(stage, plan).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    let changes = stage.under_load(Load::Strict, 0, async |stage| {
        let mut run = MembersRun { fleet: &mut stage.fleet, record: stage.record, counts: Counts::default() };
        sequence::play(&mut run, plan).await.map(|()| run.counts)
    });
    let Counts { refused, interrupted, repeated } = changes.await?;
    print(&format!(
        "{refused} wrong orders refused; {interrupted} changes interrupted, {repeated} of them repeated; \
         {} writes acknowledged",
        stage.record.writes()
    ));
    stage.check().await
}
