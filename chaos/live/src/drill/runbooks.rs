//! Runs the commands of the runbooks in `docs/operating`, without ssh and systemd.
//!
//! Invariant: a runbook that loses forms reports the last log index that it keeps. Exactly the forms after that index
//! are then dropped from the run's `Record`.

use kit::node::Guest;
use kit::wait::{PATIENCE, poll};
use serde_json::Value;

use super::plan::Plan;
use super::sites;
use super::users::Users;
use crate::backup::disaster;
use crate::fleet::{Fleet, sign_in};
use crate::runner::{Load, Stage};
use crate::window::progress;
use crate::{RunError, checks, harness, log_checks, require, scenario, violation};

#[derive(Clone, Copy, Debug)]
pub(super) enum Runbook {
    LostNode,
    LostSite,
    Rollout,
    NewAuthority,
    LostMajority,
    Restore,
}

impl Runbook {
    pub(super) const IN_ONE_ROOM: &[Self] =
        &[Self::LostNode, Self::Rollout, Self::NewAuthority, Self::LostMajority, Self::Restore];
    pub(super) const AT_SITES: &[Self] = &[Self::LostSite, Self::Rollout, Self::NewAuthority];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::LostNode => "lost node",
            Self::LostSite => "lost site",
            Self::Rollout => "rollout",
            Self::NewAuthority => "new authority",
            Self::LostMajority => "lost majority",
            Self::Restore => "restore",
        }
    }

    /// Follows the runbook until the cluster accepts forms again.
    pub(super) async fn follow(
        self,
        stage: &mut Stage<'_>,
        users: &mut Users,
        plan: &Plan,
    ) -> Result<(), RunError> {
        let writes = plan.writes;
        match self {
            Self::LostNode => {
                loaded(stage, writes, async |stage| replace_leader(&mut stage.fleet).await).await
            }
            Self::LostSite => Box::pin(sites::lose_each(stage, writes)).await,
            Self::Rollout => {
                loaded(stage, writes, async |stage| {
                    scenario::roll_out_settings(&mut stage.fleet, stage.record).await
                })
                .await
            }
            Self::NewAuthority => {
                loaded(stage, writes, async |stage| scenario::replace_authority(&stage.fleet).await).await
            }
            Self::LostMajority => recover(stage, users, plan).await,
            Self::Restore => restore(stage, users, plan).await,
        }
    }
}

/// Runs a step while officers write. Every form must be accepted.
async fn loaded(
    stage: &mut Stage<'_>,
    writes: u64,
    step: impl AsyncFnOnce(&mut Stage<'_>) -> Result<(), RunError>,
) -> Result<(), RunError> {
    let script = async |stage: &mut Stage<'_>| {
        progress(stage.record, writes).await?;
        step(stage).await?;
        progress(stage.record, writes).await
    };
    stage.under_load(Load::Paced, 0, script).await
}

/// Follows `docs/operating/lost-node.md`: destroys the leader and replaces it by a new node.
async fn replace_leader(fleet: &mut Fleet) -> Result<(), RunError> {
    let lost = fleet.require_leader().await?;
    fleet.destroy(lost)?;
    let (_, new) = fleet.join_and_start(&Guest::default()).await?;
    fleet.run_until_done(&["node", "replace", &fleet.id(lost).to_string(), &new.to_string()]).await
}

/// Follows `docs/operating/lost-majority.md`. Without a bucket, one photo is deleted from the surviving node, as if
/// it had not been replicated yet.
async fn recover(stage: &mut Stage<'_>, users: &mut Users, plan: &Plan) -> Result<(), RunError> {
    let script =
        async |stage: &mut Stage<'_>| disaster::inject(&mut stage.fleet, stage.record, plan.writes).await;
    let survivor = stage.under_load(Load::Abandoned, 0, script).await?;
    if !plan.bucket {
        users.lose_newest_photo(&stage.fleet.data_of(survivor)?)?;
    }
    let (kept, printed) = disaster::plan_and_apply(&mut stage.fleet, survivor).await?;
    begin_epoch(stage, users, plan, kept, &printed).await
}

/// Follows `backup.md` and `restore.md` in `docs/operating`. The backup has no photos.
async fn restore(stage: &mut Stage<'_>, users: &mut Users, plan: &Plan) -> Result<(), RunError> {
    let script = async |stage: &mut Stage<'_>| {
        progress(stage.record, plan.writes).await?;
        let backup = stage.fleet.back_up().await?;
        progress(stage.record, plan.writes).await?;
        stage.fleet.members().into_iter().try_for_each(|place| stage.fleet.destroy(place))?;
        Ok(backup)
    };
    let (backups, kept) = stage.under_load(Load::Abandoned, 0, script).await?;
    if !plan.bucket {
        users.lose_all_photos();
    }
    let restored = stage.fleet.restore(&backups, plan.nodes).await?;
    begin_epoch(stage, users, plan, kept, &restored).await
}

/// `kept` is the log index that the runbook reported. Checks that the cluster has all writes up to that index and no
/// later ones. Then drops the later writes from the run's `Record`.
async fn begin_epoch(
    stage: &mut Stage<'_>,
    users: &mut Users,
    plan: &Plan,
    kept: u64,
    printed: &Value,
) -> Result<(), RunError> {
    checks::exact_writes(&stage.fleet, stage.record, 0, kept).await?;
    log_checks::succeeds(&stage.fleet, stage.record, kept).await?;
    stage.record.keep_through(kept);
    // Give the background writers a new session, so that they continue even if the old sessions were lost. The phones
    // in `users` keep their old tokens, so they detect a lost session.
    let operator = stage.fleet.officers(0);
    sign_in(&operator).await?;
    stage.officers.set_token(operator.token());
    if plan.bucket {
        stage.fleet.run_until_done(&["attachments", "move", "--to", "bucket", "--take-over"]).await?;
    }
    // The commands do not count the photos in a bucket, and none of those may be lost.
    users.begin_epoch(printed.get("photos_lost").and_then(Value::as_u64).or(plan.bucket.then_some(0)));
    Ok(())
}

/// Adds voters, an edge and an upload node under load, until the cluster has its planned size again.
pub(super) async fn fill_up(stage: &mut Stage<'_>, users: &mut Users, plan: &Plan) -> Result<(), RunError> {
    loaded(stage, plan.writes, async |stage| {
        let fleet = &mut stage.fleet;
        for _ in voters(fleet).await?..plan.nodes {
            let (_, new) = fleet.join_and_start(&Guest::default()).await?;
            fleet.run_until_done(&["node", "promote", &new.to_string()]).await?;
        }
        users.keep_non_voters(fleet).await
    })
    .await?;
    let voters = voters(&stage.fleet).await?;
    require(voters == plan.nodes, || format!("{voters} of {} nodes vote", plan.nodes))
}

/// The number of voters, according to the leader.
async fn voters(fleet: &Fleet) -> Result<usize, RunError> {
    let leader =
        poll(PATIENCE, async || fleet.leader().await).await.ok_or_else(|| violation("no node leads"))?;
    let cluster = fleet.operator(leader)?.cluster().await.map_err(harness)?.value;
    Ok(cluster.nodes.iter().filter(|node| node.role == api_contract::dto::roles::NodeRole::Voter).count())
}
