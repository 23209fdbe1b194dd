//! The state of a `members` run, and the commands and checks that its steps share.

use std::collections::BTreeMap;

use api_contract::dto::cluster::Cluster;
use kit::command::CommandOutput;
use kit::wait::{PATIENCE, poll};
use tokio::time::Instant;

use crate::fleet::Fleet;
use crate::record::Record;
use crate::window::{Window, WriteFigures, progress};
use crate::{CommonArguments, RunError, print, require, say, violation};

/// Number of acknowledged writes to wait for before and after each change.
const AROUND: u64 = 20;

/// The arguments of `members`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of rounds that kill the leader during a membership change; each round has a promotion and a removal
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u32).range(..=11))]
    pub interruptions: u32,
    /// Skip the slow cases: commands that are refused only after a deadline, restarting a removed node, and concurrent
    /// changes
    #[arg(long)]
    pub short: bool,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Each member's role, by node ID.
pub(super) type Roster = BTreeMap<u64, String>;

/// The shared state of a run.
pub(super) struct MembersRun<'a> {
    pub(super) fleet: &'a mut Fleet,
    pub(super) record: &'a Record,
    pub(super) counts: Counts,
}

#[derive(Default)]
pub(super) struct Counts {
    /// Invalid commands that were refused.
    pub(super) refused: u32,
    /// Membership changes during which the leader was killed.
    pub(super) interrupted: u32,
    /// Interrupted changes that had to be repeated.
    pub(super) repeated: u32,
}

impl MembersRun<'_> {
    /// Runs one step and reports its effect on writes: retries, latency and the longest gap.
    pub(super) async fn measured<T>(
        &mut self,
        what: &str,
        step: impl AsyncFnOnce(&mut Self) -> Result<T, RunError>,
    ) -> Result<T, RunError> {
        progress(self.record, AROUND).await?;
        let window = Window::open(self.record);
        let done = step(self).await?;
        progress(self.record, AROUND).await?;
        let WriteFigures { writes, retries, slowest, gap, .. } = window.close();
        print(&format!(
            "{what:44} {writes:6} writes, none failed; {retries:3} first attempts went to another node; slowest {:5} ms, \
             longest gap {:5} ms",
            slowest.as_millis(),
            gap.as_millis()
        ));
        Ok(done)
    }

    /// The cluster as the leader describes it, if a leader answers.
    pub(super) async fn cluster(&self) -> Option<Cluster> {
        let leader = self.fleet.leader().await?;
        let cluster = self.fleet.operator(leader).ok()?.cluster().await.ok()?.value;
        (cluster.leader == Some(self.fleet.id(leader))).then_some(cluster)
    }

    /// Like `cluster`, but waits until a leader answers.
    pub(super) async fn led_cluster(&self) -> Result<Cluster, RunError> {
        poll(PATIENCE, async || self.cluster().await).await.ok_or_else(|| violation("there is no leader"))
    }

    /// The members as the leader knows them.
    pub(super) async fn roster(&self) -> Result<Roster, RunError> {
        let nodes = self.led_cluster().await?.nodes;
        Ok(nodes.into_iter().map(|node| (node.id, node.role.name().to_owned())).collect())
    }

    /// Runs a command that must succeed, and repeats it. The repetition must change nothing.
    pub(super) async fn order_twice(&self, args: &[&str]) -> Result<(), RunError> {
        self.fleet.order(args).await?;
        let before = self.roster().await?;
        self.fleet.order(args).await?;
        unchanged(&format!("`rakit {}` repeated", args.join(" ")), self, &before).await
    }

    /// Repeats a command until it succeeds, as an operator does after an interruption.
    pub(super) async fn retry(&self, args: &[&str]) -> Result<(), RunError> {
        let began = Instant::now();
        let mut times: u32 = 0;
        loop {
            let ended = self.fleet.run_command(args).await?;
            times += 1;
            if ended.done() {
                return Ok(());
            }
            // Retry only on exit code 4 (try again later).
            if ended.code != 4 || began.elapsed() > PATIENCE {
                return Err(violation(format!(
                    "`rakit {}`, interrupted and repeated {times} times: exit {}: {}",
                    args.join(" "),
                    ended.code,
                    ended.reason()
                )));
            }
        }
    }

    /// Checks that a command was refused: it failed, its last line gives the reason `why`, and the membership is
    /// unchanged.
    pub(super) async fn refused(
        &mut self,
        what: &str,
        ended: &CommandOutput,
        why: &str,
        before: &Roster,
    ) -> Result<(), RunError> {
        let line = ended.reason().lines().last().unwrap_or_default().to_owned();
        require(!ended.done(), || format!("{what}: it was carried out"))?;
        require(line.contains(why), || format!("{what}: refused without \"{why}\": {}", ended.reason()))?;
        unchanged(&format!("{what}: refused"), self, before).await?;
        say(&format!("refused, {what}: {line}"));
        self.counts.refused += 1;
        Ok(())
    }

    /// Runs a command that must be refused.
    pub(super) async fn refuses(&mut self, args: &[&str], why: &str) -> Result<(), RunError> {
        let before = self.roster().await?;
        let ended = self.fleet.run_command(args).await?;
        self.refused(&args.join(" "), &ended, why, &before).await
    }
}

pub(super) async fn unchanged(what: &str, stage: &MembersRun<'_>, before: &Roster) -> Result<(), RunError> {
    let after = stage.roster().await?;
    require(after == *before, || format!("{what}: the members were {before:?}, are {after:?}"))
}

pub(super) async fn voter(stage: &MembersRun<'_>, id: u64) -> Result<(), RunError> {
    let roster = stage.roster().await?;
    match roster.get(&id).map(String::as_str) {
        Some("voter") => Ok(()),
        role => Err(violation(format!("node {id} was promoted and is {role:?}: {roster:?}"))),
    }
}

/// Removes a node from the cluster and leaves its process running.
pub(super) async fn remove(stage: &mut MembersRun<'_>, place: usize) -> Result<(), RunError> {
    let id = stage.fleet.id(place);
    stage.fleet.order(&["node", "remove", &id.to_string()]).await?;
    stage.fleet.set_member(place, false);
    // Repeating the command changes nothing.
    let before = stage.roster().await?;
    stage.fleet.order(&["node", "remove", &id.to_string()]).await?;
    require(!before.contains_key(&id), || format!("node {id} was removed and is a member: {before:?}"))?;
    unchanged("a removal repeated", stage, &before).await
}
