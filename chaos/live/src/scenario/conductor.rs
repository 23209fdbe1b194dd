//! Injects faults in sequence and waits for recovery after each.
//!
//! Invariant: the seed determines the order, targets and durations of faults. Requests that fail during planned
//! maintenance are reported with the rollout step in which they failed.

use std::collections::BTreeMap;
use std::time::Duration;

use chaos_checkers::liveness;
use chaos_checkers::maintenance::{self, RequestFailure};
use chaos_checkers::rng::Rng;
use kit::wait::poll;
use tally::units::millis;
use tokio::time::{Instant, sleep};

use super::disturbances::{Backup, Disturbance, Flood};
use super::faults::{self, Kind, PlannedFault, Releases};
use super::plan::Plan;
use super::scenarios::{HOUR_FORMS, Scenario};
use super::verdicts;
use super::watch::Silence;
use crate::fleet::Fleet;
use crate::record::Record;
use crate::report::{self, RunReport};
use crate::{RunError, say};

/// Range of the pause between two faults.
const CALM_MS: (u64, u64) = (100, 700);
/// A run that lacks writes or faults lasts at most this many times as long as planned.
const SLOWDOWN_MAX: u32 = 4;
/// Longest wait for the nodes to settle at the end.
const REST_MAX: Duration = Duration::from_mins(1);

/// Drives the faults of one run.
pub(super) struct Conductor<'r> {
    pub(super) plan: &'r Plan,
    pub(super) kinds: &'r [Kind],
    pub(super) record: &'r Record,
    pub(super) silence: &'r Silence,
    pub(super) releases: Releases<'r>,
}

impl Conductor<'_> {
    /// Injects faults until the planned time is over and the scenario's minimum number of faults is reached.
    pub(super) async fn conduct(
        &self,
        fleet: &mut Fleet,
        run_report: &mut RunReport,
    ) -> Result<(), RunError> {
        let mut rng = Rng::of(self.plan.seed, 0);
        let end = Duration::from_secs(self.plan.seconds);
        let began = Instant::now();
        let mut bag: Vec<Kind> = Vec::new();
        let Plan { scenario, nodes, seconds, .. } = *self.plan;
        let wanted = || scenario.faults_wanted(self.kinds.len(), nodes, seconds, began.elapsed().as_secs());
        // The rates of writes and faults depend on the machine, like latency. Without its limits, a run takes the time
        // that it needs.
        let faults_min = verdicts::faults_min(seconds, scenario.in_turn(nodes));
        let is_too_short = |faults: usize| {
            self.plan.no_latency_limits
                && (self.record.writes() < scenario.least(seconds).1 || (faults as u64) < faults_min)
                && began.elapsed() < end.saturating_mul(SLOWDOWN_MAX)
        };
        while began.elapsed() < end
            || run_report.faults.len() < wanted()
            || is_too_short(run_report.faults.len())
        {
            sleep(Duration::from_millis(rng.between(CALM_MS.0, CALM_MS.1))).await;
            if bag.is_empty() {
                bag = self.kinds.to_vec();
                rng.shuffle(&mut bag);
            }
            let Some(kind) = bag.pop() else { continue };
            let fault = PlannedFault::plan(kind, fleet, &mut rng).await?;
            let disturbance = Disturbance::draw(self.plan.scenario.disturbance_percent(), fleet, &mut rng);
            let from_us = self.record.now_us();
            fleet.take_failures();
            let wrong = matches!(kind, Kind::SkewOne | Kind::SkewLeader);
            if wrong {
                self.record.clocks(true);
            }
            self.inject(&fault, disturbance, run_report.faults.len(), fleet).await?;
            if wrong {
                self.record.clocks(false);
            }
            let to_us = self.record.now_us();
            let suffix =
                disturbance.map(|disturbance| format!(", {}", disturbance.name())).unwrap_or_default();
            let (name, nodes) = (format!("{}{suffix}", kind.name()), fault.nodes.clone());
            let second = from_us / 1_000_000;
            say(&format!("{second:4} s  {name} {nodes:?}"));
            let steps = self.releases.take_steps();
            if kind.is_planned() && disturbance.is_none() {
                let missed = fleet.take_failures();
                let summary = self.check_maintenance(&missed, &steps, from_us);
                if !missed.is_empty() {
                    say(&format!("        attempts that were sent once more: {summary}"));
                }
                if !steps.is_empty() {
                    run_report.numbers.push((format!("sent once more during {name} at {second} s"), summary));
                }
            }
            run_report.faults.push(report::FaultSpan { name, nodes, from_us, to_us });
            self.check_recovery(fleet).await;
        }
        let ran = self.releases.ran();
        if !ran.is_empty() {
            run_report.numbers.push(("releases that all nodes ran".to_owned(), ran.join(", ")));
        }
        if self.plan.scenario == Scenario::SideBySide {
            let summary = format!("{} of {HOUR_FORMS}", self.record.writes());
            run_report.numbers.push(("forms of an election night's busiest hour".to_owned(), summary));
        }
        Ok(())
    }

    /// Checks the requests that failed during planned maintenance, and summarises them by rollout step.
    fn check_maintenance(
        &self,
        missed: &[(Instant, RequestFailure)],
        steps: &[(Instant, String)],
        from_us: u64,
    ) -> String {
        // A shared machine can cause timeouts and load shedding. So with `no_latency_limits`, a failed request is a
        // violation only if its connection was refused.
        let counts =
            |missed: &&RequestFailure| !self.plan.no_latency_limits || **missed == RequestFailure::Refused;
        let blamed: Vec<RequestFailure> =
            missed.iter().map(|(_, missed)| missed).filter(counts).cloned().collect();
        let unknown = self.record.unknown_since(from_us);
        self.record.checked("maintenance", maintenance::check(&blamed, unknown));
        by_step(missed, steps)
    }

    async fn inject(
        &self,
        fault: &PlannedFault,
        disturbance: Option<Disturbance>,
        number: usize,
        fleet: &mut Fleet,
    ) -> Result<(), RunError> {
        match disturbance {
            None => fault.run(fleet, self.silence, &self.releases).await,
            Some(Disturbance::Flood) => {
                let flood = Flood::begin(fleet.readers())?;
                fault.run(fleet, self.silence, &self.releases).await?;
                let dry = (!flood.is_answered().await).then(|| "no public request was answered".to_owned());
                self.record.checked("flood", dry);
                Ok(())
            }
            Some(Disturbance::SlowLines(place)) => {
                faults::slow_down(fleet, place)?;
                fault.run(fleet, self.silence, &self.releases).await?;
                faults::heal(fleet)
            }
            Some(Disturbance::Backup) => {
                let backup = Backup::of(fleet, number);
                let injection = fault.run(fleet, self.silence, &self.releases);
                tokio::try_join!(injection, backup.take(self.record)).map(drop)
            }
        }
    }

    /// After a fault, a write must succeed soon and all nodes must come back.
    async fn check_recovery(&self, fleet: &Fleet) {
        let (began, before) = (Instant::now(), self.record.writes());
        let written = elapsed_when(began, async || self.record.writes() > before).await;
        let caught_up = elapsed_when(began, async || fleet.all_ready().await).await;
        self.record.checked("liveness", liveness::check(written, caught_up));
    }
}

/// Milliseconds from `began` until the condition holds; `None` after [`REST_MAX`].
async fn elapsed_when(began: Instant, holds: impl AsyncFn() -> bool) -> Option<u64> {
    let patience = REST_MAX.saturating_sub(began.elapsed());
    poll(patience, async || holds().await.then(|| millis(began.elapsed()))).await
}

/// Summarises failed requests by the rollout step in which each failed. Returns "none" if no request failed.
fn by_step(missed: &[(Instant, RequestFailure)], steps: &[(Instant, String)]) -> String {
    let mut all: BTreeMap<usize, Vec<RequestFailure>> = BTreeMap::new();
    for (at, missed) in missed {
        let step = steps.partition_point(|(since, _)| since <= at);
        all.entry(step).or_default().push(missed.clone());
    }
    let summary = all.iter().map(|(step, missed)| {
        let label =
            step.checked_sub(1).and_then(|step| steps.get(step)).map(|(_, label)| format!("{label}: "));
        format!("{}{:?}", label.unwrap_or_default(), maintenance::tally(missed))
    });
    let summary: Vec<String> = summary.collect();
    if summary.is_empty() { "none".to_owned() } else { summary.join("; ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_requests_are_grouped_by_rollout_step() {
        let began = Instant::now();
        let at = |seconds| began + Duration::from_secs(seconds);
        let steps = [(at(2), "node 1: draining".to_owned()), (at(4), "node 1: restarting".to_owned())];
        let missed =
            [(at(1), RequestFailure::Closed), (at(3), RequestFailure::Late), (at(3), RequestFailure::Late)];
        assert_eq!(by_step(&missed, &steps), "{Closed: 1}; node 1: draining: {Late: 2}");
        assert_eq!(by_step(&[], &steps), "none");
    }
}
