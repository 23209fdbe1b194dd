//! The `members` scenario: nodes are added, promoted, replaced and removed under write load. Invalid commands must be
//! refused, and repeating an interrupted change must complete it.
//!
//! Invariant: no officer request fails during the run. A refused command leaves the membership unchanged. All changes
//! go through the `rakit` command.

mod interrupted;
mod report;
mod sequence;
mod strangers;
mod wrong;

use std::collections::BTreeMap;
use std::path::PathBuf;

use api_contract::dto::cluster::Cluster;
use kit::command::CommandOutput;
use kit::wait::{PATIENCE, poll};
use tokio::time::Instant;

use super::fleet::{Blueprint, Fleet};
use super::record::Record;
use super::runner::{self, Load, Stage};
use super::window::{Window, progress};
use super::{Trouble, on_one_thread, operator, violation};
pub use report::Report;

/// Writes acknowledged before and after each change.
const AROUND: u64 = 20;
/// Maximum number of guests in a run.
const GUESTS: usize = 8;

#[derive(Clone, Debug)]
pub struct Plan {
    /// Changes during which the leader is killed.
    pub interruptions: u32,
    /// Whether to skip the slow parts: commands refused only after a deadline, and cases that other tests cover.
    pub short: bool,
    /// The program under test.
    pub rakit: PathBuf,
    /// Parent directory for the run's files.
    pub below: Option<PathBuf>,
}

/// Runs the plan and reports each step to `say`.
///
/// # Errors
/// The first broken promise, or a harness failure.
pub fn run(plan: &Plan, say: &mut dyn FnMut(&str)) -> (Report, Result<(), Trouble>) {
    let blueprint = Blueprint { guests: GUESTS, ..Blueprint::new(plan.rakit.clone(), plan.below.clone()) };
    let mut report = Report::default();
    let result =
        on_one_thread(runner::run(&blueprint, say, async |stage| play(stage, plan, &mut report).await));
    (report, result)
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Report) -> Result<(), Trouble> {
    let changes = stage.under_load(Load::Strict, 0, async |stage| {
        let mut run = MembersRun { fleet: &mut stage.fleet, record: stage.record, report, say: stage.say };
        sequence::play(&mut run, plan).await
    });
    let result = changes.await;
    report.acknowledged = stage.record.writes();
    result?;
    stage.judge().await
}

/// Each member's role, by node ID.
type Roster = BTreeMap<u64, String>;

/// The shared state of a run.
struct MembersRun<'a> {
    fleet: &'a mut Fleet,
    record: &'a Record,
    report: &'a mut Report,
    say: &'a mut dyn FnMut(&str),
}

impl MembersRun<'_> {
    /// Runs one step and measures the writes from before it until after it.
    async fn measured<T>(
        &mut self,
        what: &str,
        step: impl AsyncFnOnce(&mut Self) -> Result<T, Trouble>,
    ) -> Result<T, Trouble> {
        progress(self.record, AROUND).await?;
        let window = Window::open(self.record);
        let done = step(self).await?;
        progress(self.record, AROUND).await?;
        let line = self.report.step(what, window.close());
        (self.say)(&line);
        Ok(done)
    }

    /// The cluster as the leader describes it, if a leader answers.
    async fn cluster(&self) -> Option<Cluster> {
        let leader = self.fleet.leader().await?;
        let cluster = self.fleet.operator(leader).ok()?.cluster().await.ok()?.value;
        (cluster.leader == Some(self.fleet.id(leader))).then_some(cluster)
    }

    /// Like `cluster`, waiting for a leader.
    async fn led_cluster(&self) -> Result<Cluster, Trouble> {
        poll(PATIENCE, async || self.cluster().await).await.ok_or_else(|| violation("there is no leader"))
    }

    /// The members as the leader knows them.
    async fn roster(&self) -> Result<Roster, Trouble> {
        let nodes = self.led_cluster().await?.nodes;
        Ok(nodes.into_iter().map(|node| (node.id, node.role.name().to_owned())).collect())
    }

    /// Runs a command that must succeed.
    async fn order(&self, words: &[&str]) -> Result<(), Trouble> {
        operator::succeed(&mut self.fleet.order(words), &format!("`rakit {}`", words.join(" ")))
            .await
            .map(drop)
    }

    /// Repeats a command until it succeeds, as an operator does after an interruption. Returns the number of tries.
    async fn insist(&self, words: &[&str]) -> Result<u32, Trouble> {
        let began = Instant::now();
        let mut times: u32 = 0;
        loop {
            let ended = self.fleet.ordered(words).await?;
            times += 1;
            if ended.done() {
                return Ok(times);
            }
            // Retry only on exit code 4 (try again later).
            if ended.code != 4 || began.elapsed() > PATIENCE {
                return Err(violation(format!(
                    "`rakit {}`, interrupted and repeated {times} times: exit {}: {}",
                    words.join(" "),
                    ended.code,
                    ended.reason()
                )));
            }
        }
    }

    /// Checks that a command was refused: an exit code, a line with the reason, and unchanged membership.
    async fn refused(
        &mut self,
        what: &str,
        ended: &CommandOutput,
        why: &str,
        before: &Roster,
    ) -> Result<(), Trouble> {
        let line = ended.reason().lines().last().unwrap_or_default().to_owned();
        if ended.done() {
            return Err(violation(format!("{what}: it was carried out")));
        }
        if !line.contains(why) {
            return Err(violation(format!("{what}: refused without \"{why}\": {}", ended.reason())));
        }
        let after = self.roster().await?;
        if after != *before {
            return Err(violation(format!(
                "{what}: refused, but the members were {before:?}, are {after:?}"
            )));
        }
        (self.say)(&format!("refused, {what}: {line}"));
        self.report.refused += 1;
        Ok(())
    }

    /// Runs a command that must be refused.
    async fn refuses(&mut self, words: &[&str], why: &str) -> Result<(), Trouble> {
        let before = self.roster().await?;
        let ended = self.fleet.ordered(words).await?;
        self.refused(&words.join(" "), &ended, why, &before).await
    }
}
