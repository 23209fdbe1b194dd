//! The `gaps` scenario: measures how long writes stall during a leadership transfer or after the leader is killed.
//!
//! Invariant: a gap is the longest time in which no client gets a write acknowledged, from just before the transfer or
//! kill until writes resume. It is measured at the clients and checked against the limits below.

mod etcd;

use std::time::Duration;

use kit::etcd::Timers;

use self::etcd::AROUND;
use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::window::{Window, percentile, progress};
use super::{CommonArguments, RunError, print, require, say};

/// Longest time that writes may stall during a leadership transfer.
const HANDOVER_MUST: Duration = Duration::from_millis(250);
/// Limits on how long writes stall after the leader is killed: median and 99th percentile. They apply to profile `lan`.
const KILL_MEDIAN_MUST: Duration = Duration::from_millis(800);
const KILL_SLOWEST_MUST: Duration = Duration::from_millis(1_500);

/// The arguments of `gaps`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of leadership transfers
    #[arg(long, value_name = "N", default_value_t = 50)]
    pub handovers: u32,
    /// Number of leader kills
    #[arg(long, value_name = "N", default_value_t = 50)]
    pub kills: u32,
    /// Run the same kills on etcd for comparison, with its default timers and with shorter ones
    #[arg(long)]
    pub compare_etcd: bool,
    /// Report write gaps that exceed their limit, but do not fail the run
    #[arg(long)]
    pub no_latency_limits: bool,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Gaps in the order they were measured.
#[derive(Default)]
struct Gaps {
    handovers: Vec<Duration>,
    kills: Vec<Duration>,
}

/// Runs the plan.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let mut gaps = Gaps::default();
    let blueprint = Blueprint::new(&plan.common)?;
    let measured = runner::run(&blueprint, async |stage| {
        stage.under_load(Load::Steady, 0, async |stage| events(stage, plan, &mut gaps).await).await?;
        stage.check().await
    });
    measured.await?;
    print_summary("hand-over", &gaps.handovers);
    print_summary("leader killed", &gaps.kills);
    let compared = if plan.compare_etcd { compare_with_etcd(plan).await } else { Ok(()) };
    if plan.no_latency_limits { compared } else { gaps.check().and(compared) }
}

/// Repeats the leader kills on etcd. Runs after Rakit's measurement, so that the two clusters do not interfere.
async fn compare_with_etcd(plan: &Plan) -> Result<(), RunError> {
    if kit::etcd::version().await.is_none() {
        return Err(RunError::Skipped("the comparison: etcd is not installed (make setup)".to_owned()));
    }
    let parent = plan.common.parent_dir();
    for timers in [Timers::DEFAULT, Timers::QUICK] {
        let measured = etcd::kills(plan.kills, timers, &parent).await?;
        print_summary(
            &format!("etcd {}/{} ms, leader killed", timers.heartbeat_ms, timers.election_ms),
            &measured,
        );
    }
    Ok(())
}

async fn events(stage: &mut Stage<'_>, plan: &Plan, gaps: &mut Gaps) -> Result<(), RunError> {
    let (fleet, record) = (&mut stage.fleet, stage.record);
    progress(record, AROUND).await?;
    for number in 1..=plan.handovers {
        let window = Window::open(record);
        fleet.transfer_leadership().await?;
        progress(record, AROUND).await?;
        let gap = window.close().gap;
        say(&format!("hand-over {number}/{}: {} ms", plan.handovers, gap.as_millis()));
        gaps.handovers.push(gap);
    }
    for number in 1..=plan.kills {
        let leader = fleet.require_leader().await?;
        let window = Window::open(record);
        fleet.kill(leader);
        progress(record, AROUND).await?;
        let gap = window.close().gap;
        say(&format!("kill {number}/{}: {} ms", plan.kills, gap.as_millis()));
        gaps.kills.push(gap);
        fleet.start(&[leader]).await?;
        progress(record, AROUND).await?;
    }
    Ok(())
}

impl Gaps {
    fn check(&self) -> Result<(), RunError> {
        let checks = [
            ("longest gap of a hand-over", percentile(&self.handovers, 100), HANDOVER_MUST),
            ("median gap of a leader's death", percentile(&self.kills, 50), KILL_MEDIAN_MUST),
            ("99 % of the gaps of a leader's death", percentile(&self.kills, 99), KILL_SLOWEST_MUST),
        ];
        for (what, gap, limit) in checks {
            require(gap <= limit, || {
                format!("{what}: {} ms, must be at most {} ms", gap.as_millis(), limit.as_millis())
            })?;
        }
        Ok(())
    }
}

fn print_summary(what: &str, gaps: &[Duration]) {
    let [median, most, slowest] = [50, 95, 100].map(|percent| percentile(gaps, percent).as_millis());
    if !gaps.is_empty() {
        print(&format!(
            "{what:31} {:3} times; longest gap between acknowledged writes: median {median} ms, 95 % {most} ms, worst {slowest} ms",
            gaps.len()
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_write_pause_during_leadership_transfer_is_a_violation() {
        let gaps: Vec<Duration> = (1..=100).map(Duration::from_millis).collect();
        let mut measured = Gaps { handovers: gaps, kills: vec![Duration::from_millis(700)] };
        assert_eq!(measured.check(), Ok(()));
        measured.handovers.push(Duration::from_millis(251));
        assert!(matches!(measured.check(), Err(RunError::Violation(_))));
    }
}
