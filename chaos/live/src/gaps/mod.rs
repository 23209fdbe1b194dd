//! The `gaps` scenario: measures how long writes stall during a leadership transfer or after the leader is killed.
//!
//! Invariant: a gap is the longest time in which no client gets a write acknowledged, from just before the transfer or
//! kill until writes resume. It is measured at the clients and checked against the limits below.

mod etcd;

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use kit::etcd::Timers;

use self::etcd::AROUND;
use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::window::{Window, percentile, progress};
use super::{CommonArguments, RunError, on_one_thread, violation};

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
#[derive(Clone, Debug, Default)]
pub struct Gaps {
    pub handovers: Vec<Duration>,
    pub kills: Vec<Duration>,
    /// The write gaps after etcd's leader was killed, for each etcd configuration. A configuration is (heartbeat
    /// interval, election timeout) in milliseconds.
    pub etcd: Vec<((u32, u32), Vec<Duration>)>,
    /// Why etcd was skipped.
    pub skipped: Option<String>,
}

/// Runs the plan and reports each event to `say`.
///
/// # Errors
/// The first violation of a guarantee, or a harness failure.
pub fn run(plan: &Plan, rakit: PathBuf, say: &mut dyn FnMut(&str)) -> (Gaps, Result<(), RunError>) {
    let mut gaps = Gaps::default();
    let result = on_one_thread(play(plan, &Blueprint::new(rakit, &plan.common), &mut gaps, say));
    let result = result.and_then(|()| if plan.no_latency_limits { Ok(()) } else { gaps.check() });
    (gaps, result)
}

async fn play(
    plan: &Plan,
    blueprint: &Blueprint,
    gaps: &mut Gaps,
    say: &mut dyn FnMut(&str),
) -> Result<(), RunError> {
    runner::run(blueprint, say, async |stage| {
        stage.under_load(Load::Steady, 0, async |stage| events(stage, plan, gaps).await).await?;
        stage.check().await
    })
    .await?;
    if plan.compare_etcd { compare_with_etcd(plan, gaps, say).await } else { Ok(()) }
}

/// Repeats the leader kills on etcd. Runs after Rakit's measurement, so that the two clusters do not interfere.
async fn compare_with_etcd(plan: &Plan, gaps: &mut Gaps, say: &mut dyn FnMut(&str)) -> Result<(), RunError> {
    if kit::etcd::version().await.is_none() {
        gaps.skipped = Some("etcd is not installed (make setup)".to_owned());
        return Ok(());
    }
    let parent = plan.common.parent_dir();
    for timers in [Timers::DEFAULT, Timers::QUICK] {
        let measured = etcd::kills(plan.kills, timers, &parent, say).await?;
        gaps.etcd.push(((timers.heartbeat_ms, timers.election_ms), measured));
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
        (stage.say)(&format!("hand-over {number}/{}: {} ms", plan.handovers, gap.as_millis()));
        gaps.handovers.push(gap);
    }
    for number in 1..=plan.kills {
        let leader = fleet.require_leader().await?;
        let window = Window::open(record);
        fleet.kill(leader);
        progress(record, AROUND).await?;
        let gap = window.close().gap;
        (stage.say)(&format!("kill {number}/{}: {} ms", plan.kills, gap.as_millis()));
        gaps.kills.push(gap);
        fleet.start(&[leader]).await?;
        progress(record, AROUND).await?;
    }
    Ok(())
}

impl Gaps {
    fn check(&self) -> Result<(), RunError> {
        let broken = |what: &str, gap: Duration, limit: Duration| {
            let (gap, limit) = (gap.as_millis(), limit.as_millis());
            violation(format!("{what}: {gap} ms, must be at most {limit} ms"))
        };
        let checks = [
            ("longest gap of a hand-over", percentile(&self.handovers, 100), HANDOVER_MUST),
            ("median gap of a leader's death", percentile(&self.kills, 50), KILL_MEDIAN_MUST),
            ("99 % of the gaps of a leader's death", percentile(&self.kills, 99), KILL_SLOWEST_MUST),
        ];
        checks
            .into_iter()
            .find(|(_, gap, limit)| gap > limit)
            .map_or(Ok(()), |(what, gap, limit)| Err(broken(what, gap, limit)))
    }
}

impl fmt::Display for Gaps {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let own = [("hand-over".to_owned(), &self.handovers), ("leader killed".to_owned(), &self.kills)];
        let etcd = self.etcd.iter().map(|((heartbeat_ms, election_ms), gaps)| {
            (format!("etcd {heartbeat_ms}/{election_ms} ms, leader killed"), gaps)
        });
        if let Some(why) = &self.skipped {
            writeln!(formatter, "SKIPPED the comparison: {why}")?;
        }
        for (what, gaps) in own.into_iter().chain(etcd).filter(|(_, gaps)| !gaps.is_empty()) {
            let [median, most, slowest] = [50, 95, 100].map(|percent| percentile(gaps, percent).as_millis());
            writeln!(
                formatter,
                "{what:31} {:3} times; longest gap between acknowledged writes: median {median} ms, 95 % {most} ms, worst {slowest} ms",
                gaps.len()
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_write_pause_during_leadership_transfer_is_a_violation() {
        let gaps: Vec<Duration> = (1..=100).map(Duration::from_millis).collect();
        let mut measured =
            Gaps { handovers: gaps, kills: vec![Duration::from_millis(700)], ..Gaps::default() };
        assert_eq!(measured.check(), Ok(()));
        measured.handovers.push(Duration::from_millis(251));
        assert!(matches!(measured.check(), Err(RunError::Violation(_))));
    }
}
