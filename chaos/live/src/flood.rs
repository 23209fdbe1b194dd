//! The `flood` scenario: clients without an account flood the listeners. This must not delay writes (guarantee P8).
//!
//! Invariant: the run measures write latency during each flood and in two quiet periods, one before the floods and one
//! after. Each flood is compared with the slower quiet period. The harness also flushes a file of its own. If those
//! flushes stall, the machine's disk is the likely cause, so the measurement is repeated. The last attempt always
//! counts, so a flood that causes such stalls still fails the run.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use kit::flood::{Flood, Listener};
use tokio::time::{Instant, interval_at};

use super::fleet::{Blueprint, NODES};
use super::officers::{self, OFFICERS, OWN};
use super::runner::{self, Stage};
use super::window::{Window, WriteFigures};
use super::{CommonArguments, RunError, harness, say, violation};

/// Interval between two forms, across all officers.
const PACE: Duration = Duration::from_millis(20);
/// Largest factor by which a flood may increase the median and the 99th percentile of write latency.
const SLOWDOWN_MAX: u32 = 3;
/// Minimum rate of a flood, in requests per second. A slower flood proves nothing.
const REQUESTS_PER_S_MIN: u64 = 20;

/// The disk counts as stalled if a flush of the harness's own file takes longer than this. Virtual disks stall every
/// few minutes.
const STALL: Duration = Duration::from_millis(50);
/// Maximum number of attempts to measure a flood or a quiet period. The last attempt counts even if the disk stalled.
const ATTEMPTS_MAX: u32 = 3;

/// The arguments of `flood`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Length of each flood, and of the quiet periods
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..))]
    pub seconds: u64,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Floods each listener in turn.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let probe = Arc::new(tempfile::tempfile_in(plan.common.parent_dir()).map_err(harness)?);
    runner::run(&Blueprint::new(&plan.common)?, async |stage| play(stage, plan.seconds, &probe).await).await
}

async fn play(stage: &mut Stage<'_>, seconds: u64, probe: &Arc<File>) -> Result<(), RunError> {
    let nodes = (0..NODES).map(|place| stage.fleet.spec(place).cloned()).collect::<Result<Vec<_>, _>>()?;
    let authority = std::fs::read(stage.fleet.authority()).map_err(harness)?;
    let before = steady_period(stage, "quiet", seconds, probe).await?;
    let mut flooded = Vec::new();
    for listener in Listener::ALL {
        let (flood, began) = (Flood::start(listener, &nodes, &authority).map_err(harness)?, Instant::now());
        flooded
            .push((listener, steady_period(stage, &format!("{listener:?} flooded"), seconds, probe).await?));
        let rate = flood.requests() / began.elapsed().as_secs().max(1);
        say(&format!("    by {rate} requests a second"));
        if rate < REQUESTS_PER_S_MIN {
            return Err(RunError::TooLittle(format!("{listener:?} got {rate} requests a second")));
        }
    }
    let after = steady_period(stage, "quiet", seconds, probe).await?;
    stage.check().await?;
    let median_max = before.median.max(after.median) * SLOWDOWN_MAX;
    let percentile_max = before.percentile_99.max(after.percentile_99) * SLOWDOWN_MAX;
    let slow = flooded.iter().find(|(_, of)| of.median > median_max || of.percentile_99 > percentile_max);
    slow.map_or(Ok(()), |(listener, _)| {
        Err(violation(format!("a flood of {listener:?} slows forms more than {SLOWDOWN_MAX} times")))
    })
}

/// Flushes `file` repeatedly for `seconds`, and returns the duration of the slowest flush.
#[expect(clippy::disallowed_methods, reason = "the pause sets the rate of flushes, and waits for nothing")]
fn longest_flush(file: &File, seconds: u64) -> std::io::Result<Duration> {
    let (began, mut longest) = (std::time::Instant::now(), Duration::ZERO);
    while began.elapsed().as_secs() < seconds {
        let flush = std::time::Instant::now();
        file.write_all_at(&[1], 0).and_then(|()| file.sync_data())?;
        longest = longest.max(flush.elapsed());
        std::thread::sleep(PACE);
    }
    Ok(longest)
}

/// Measures write latency for `seconds`. Repeats the measurement if the disk stalled.
async fn steady_period(
    stage: &mut Stage<'_>,
    name: &str,
    seconds: u64,
    probe: &Arc<File>,
) -> Result<WriteFigures, RunError> {
    for _ in 1..ATTEMPTS_MAX {
        let probe = Arc::clone(probe);
        let probe = tokio::task::spawn_blocking(move || longest_flush(&probe, seconds));
        let figures = period(stage, name, seconds).await?;
        let longest = probe.await.map_err(harness)?.map_err(harness)?;
        if longest <= STALL {
            return Ok(figures);
        }
        say(&format!("    repeated: a flush outside the nodes took {longest:.0?}"));
    }
    period(stage, name, seconds).await
}

/// Sends forms to all nodes at a fixed rate.
async fn period(stage: &mut Stage<'_>, name: &str, seconds: u64) -> Result<WriteFigures, RunError> {
    let (record, clients) = (stage.record, stage.fleet.officer_clients(&stage.officers, OFFICERS, 0));
    let (window, began) = (Window::open(record), Instant::now());
    let writers = (0_u32..).zip(&clients).map(|(officer, client)| async move {
        let mut pace = interval_at(began + PACE * officer, PACE * u32::try_from(OFFICERS).map_err(harness)?);
        for station in (0..OWN).cycle().map(|own| officers::first_own(officer.into()) + own) {
            pace.tick().await;
            if began.elapsed().as_secs() >= seconds {
                break;
            }
            let seen = record.revision(station);
            let failure =
                officers::write(client, record, format!("officer {officer}"), station, seen, 1).await?;
            failure.map_or(Ok(()), |error| Err(violation(format!("a form failed while {name}: {error}"))))?;
        }
        Ok::<(), RunError>(())
    });
    try_join_all(writers).await?;
    let figures @ WriteFigures { writes, median, percentile_99, .. } = window.close();
    say(&format!("{name}: {writes} forms, median {median:.1?}, 99 % {percentile_99:.1?}"));
    Ok(figures)
}
