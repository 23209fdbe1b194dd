//! The sequence of membership changes, run concurrently with the writers.
//!
//! Invariant: each step begins and ends with all members running.

use kit::node::Guest;

use super::run::{MembersRun, Plan, remove, voter};
use super::{interrupted, strangers, wrong};
use crate::doctor::run as run_tool;
use crate::{RunError, harness, operator};

pub(super) async fn play(stage: &mut MembersRun<'_>, plan: &Plan) -> Result<(), RunError> {
    grow(stage).await?;
    stage.measured("wrong orders with five", async |stage| wrong::with_five(stage, plan.short).await).await?;
    stage.measured("wrong orders, two of five dead", async |stage| wrong::with_dead(stage).await).await?;
    shrink(stage).await?;
    stage.measured("wrong orders with three", async |stage| wrong::with_three(stage).await).await?;
    replace_dead(stage).await?;
    promote_edge(stage).await?;
    stage.measured("strangers", async |stage| strangers::try_invalid_joins(stage, plan.short).await).await?;
    if !plan.short {
        stage.measured("a node without its data", async |stage| strangers::wiped(stage).await).await?;
        stage.measured("two changes at once", async |stage| interrupted::two_at_once(stage).await).await?;
    }
    interrupted::play(stage, plan).await
}

/// Grows the cluster from three nodes to five.
async fn grow(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    for what in ["three to four", "four to five"] {
        let step = stage.measured(what, async |stage| {
            let (_, id) = stage.fleet.join_and_start(&Guest::default()).await?;
            stage.order_twice(&["node", "promote", &id.to_string()]).await?;
            voter(stage, id).await
        });
        step.await?;
    }
    Ok(())
}

/// Shrinks the cluster from five nodes to three, removing the leader first. Both removed nodes are restarted and must
/// not disturb the cluster.
async fn shrink(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    for (what, leads) in [("five to four, the leader goes", true), ("four to three", false)] {
        let removed = stage.measured(what, async |stage| {
            let place = if leads {
                stage.fleet.require_leader().await?
            } else {
                stage.fleet.require_follower().await?
            };
            remove(stage, place).await?;
            Ok(place)
        });
        let removed = removed.await?;
        stage.fleet.kill(removed);
        stage
            .measured("a removed node comes back", async |stage| {
                strangers::restart_removed(stage, removed).await
            })
            .await?;
    }
    Ok(())
}

/// Replaces a dead voter by a new node in one change, then restarts the dead node.
async fn replace_dead(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let dead = stage.measured("a dead voter is replaced", async |stage| {
        let dead = stage.fleet.require_follower().await?;
        stage.fleet.kill(dead);
        let (_, id) = stage.fleet.join_and_start(&Guest::default()).await?;
        let old = stage.fleet.id(dead);
        stage.order_twice(&["node", "replace", &old.to_string(), &id.to_string()]).await?;
        stage.fleet.set_member(dead, false);
        voter(stage, id).await?;
        Ok(dead)
    });
    let dead = dead.await?;
    stage
        .measured("the replaced node wakes", async |stage| strangers::restart_removed(stage, dead).await)
        .await
}

/// Gives an edge node a voter's certificate and promotes it. Then removes a running voter, so that the former edge
/// takes its place.
async fn promote_edge(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let step = stage.measured("an edge comes to vote in a living one's place", async |stage| {
        let (place, id) = stage.fleet.join_and_start(&Guest { edge: true, ..Guest::default() }).await?;
        let number = id.to_string();
        stage.refuses(&["node", "promote", &number], "certificate of an edge").await?;
        let leader = stage.fleet.require_leader().await?;
        let other = stage.fleet.members().into_iter().find(|other| ![leader, place].contains(other));
        let other = other.ok_or_else(|| harness("two nodes"))?;
        let old = stage.fleet.id(other).to_string();
        stage.refuses(&["node", "replace", &old, &number], "certificate of an edge").await?;
        let made = stage.fleet.folder().join("issued");
        let args = ["ca", "issue", "--host", "127.0.0.1", "--node", &number];
        let mut command = kit::command::rakit(stage.fleet.rakit(), args);
        command.arg("--dir").arg(stage.fleet.folder().join("made/ca")).arg("--out").arg(&made);
        operator::succeed(&mut command, "certificates for an edge").await?;
        stage.fleet.kill(place);
        let tls = stage.fleet.directory(place)?.join("tls");
        run_tool("cp", &["-a", &format!("{}/.", made.display()), &tls.display().to_string()])
            .map_err(harness)?;
        stage.fleet.start(&[place]).await?;
        stage.fleet.order(&["node", "promote", &number]).await?;
        voter(stage, id).await?;
        remove(stage, other).await?;
        stage.fleet.kill(other);
        Ok(())
    });
    step.await
}
