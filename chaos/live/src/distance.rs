//! The `distance` scenario: three nodes at three sites keep their leader, both idle and under load.
//!
//! Invariant: the nodes run with default settings. Their links have delay, jitter and loss as `kit::links` models them.

use std::time::Duration;

use clap::value_parser;
use kit::links::Distance;
use tokio::time::sleep;

use super::fleet::{Blueprint, Fleet};
use super::runner::{self, Load, Stage};
use super::window::{Window, progress};
use super::{CommonArguments, RunError, harness, say, violation};

/// Time for the timers to adapt after the links have become long. Elections in this time are only reported.
const SETTLE: Duration = Duration::from_secs(10);
/// Each direction adds a random delay of up to the round trip divided by this.
const JITTER_DIVISOR: u32 = 10;

/// The arguments of `distance`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Round trips between the nodes, in milliseconds; each gets a new cluster
    #[arg(long, value_name = "MS", value_delimiter = ',', default_value = "15,60,150")]
    #[arg(value_parser = value_parser!(u64).range(..=1_000))]
    pub round_trip_ms: Vec<u64>,
    /// Share of TCP segments that are lost in each direction. A proxy delays them as TCP's retransmission would
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u32).range(..=50))]
    pub loss_percent: u32,
    /// Length of the idle period, and of the loaded one
    #[arg(long, value_name = "N", default_value_t = 600, value_parser = value_parser!(u64).range(1..=86_400))]
    pub seconds: u64,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs every distance, even after an election.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let blueprint = Blueprint { links: true, ..Blueprint::new(&plan.common)? };
    say(
        "loss is modelled by a proxy: it delays data as TCP's retransmission would, and keeps the congestion window",
    );
    let mut result = Ok(());
    for &round_trip_ms in &plan.round_trip_ms {
        result =
            result.and(runner::run(&blueprint, async |stage| play(stage, plan, round_trip_ms).await).await);
    }
    result
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, round_trip_ms: u64) -> Result<(), RunError> {
    let round_trip = Duration::from_millis(round_trip_ms);
    let distance =
        Distance { round_trip, jitter: round_trip / JITTER_DIVISOR, loss_per_mille: plan.loss_percent * 10 };
    let links = stage.fleet.links()?;
    for pair in [(0, 1), (0, 2), (1, 2)] {
        links.set_distance(pair, distance);
    }
    let period = Duration::from_secs(plan.seconds);
    let settling = elections(&stage.fleet, SETTLE).await?;
    let idle = elections(&stage.fleet, period).await?;
    let script = async |stage: &mut Stage<'_>| {
        progress(stage.record, 1).await?;
        let window = Window::open(stage.record);
        sleep(period).await;
        Ok(window.close())
    };
    let before = term(&stage.fleet).await?;
    let writes = stage.under_load(Load::Steady, 0, script).await?;
    let loaded = term(&stage.fleet).await?.abs_diff(before);
    say(&format!(
        "{round_trip_ms} ms, {} % loss, {} s each: {idle} elections idle, {loaded} loaded, {settling} while the timers \
         adapted; {} writes, median {} ms, 99 % {} ms, longest gap {} ms",
        plan.loss_percent,
        plan.seconds,
        writes.writes,
        writes.median.as_millis(),
        writes.percentile_99.as_millis(),
        writes.gap.as_millis()
    ));
    stage.check().await?;
    match idle + loaded {
        0 => Ok(()),
        count => Err(violation(format!("a healthy cluster held {count} elections at {round_trip_ms} ms"))),
    }
}

/// Waits for `period`, and returns the number of terms that began in it.
async fn elections(fleet: &Fleet, period: Duration) -> Result<u64, RunError> {
    let before = term(fleet).await?;
    sleep(period).await;
    Ok(term(fleet).await?.abs_diff(before))
}

/// The newest term that any node knows.
async fn term(fleet: &Fleet) -> Result<u64, RunError> {
    let mut newest = 0;
    for operator in fleet.operators() {
        newest = newest.max(operator.cluster().await.map_err(harness)?.value.term);
    }
    Ok(newest)
}
