//! The `backup` scenario. A backup taken under write load must restore to exactly the state at its index. Then a
//! majority is destroyed, and the actual loss must equal the loss that `rakit recover` announces. A second
//! cluster loses all its nodes, and returns from its continuous backup.
//!
//! Invariant: the expected state comes only from acknowledged writes and their indexes.

pub(super) mod disaster;
mod epoch;
mod restored;
mod stored;
mod total_loss;

use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::window::progress;
use super::{CommonArguments, RunError, checks, log_checks};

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

/// Runs the plan.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let blueprint = Blueprint::new(&plan.common)?;
    runner::run(&blueprint, async |stage| play(stage, plan).await).await?;
    runner::run(&blueprint, async |stage| total_loss::play(stage, plan).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    let disasters = stage.under_load(Load::Abandoned, 0, async |stage| {
        progress(stage.record, plan.writes).await?;
        log_checks::signed(&stage.fleet, stage.record).await?;
        let backup = restored::take(&stage.fleet).await?;
        progress(stage.record, plan.writes).await?;
        Ok((backup, disaster::inject(&mut stage.fleet, stage.record, plan.writes).await?))
    });
    let (backup, survivor) = disasters.await?;
    disaster::recover(&mut stage.fleet, survivor, stage.record).await?;
    restored::restore(&stage.fleet, &backup, stage.record).await?;
    checks::outcome(stage.record)
}
