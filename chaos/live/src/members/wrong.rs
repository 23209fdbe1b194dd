//! Invalid membership commands. Each must be refused with a line that gives the reason.
//!
//! Invariant: none of them changes the members or the voters.

use futures_util::future::try_join_all;
use kit::node::Guest;
use kit::wait::{PATIENCE, poll};

use super::run::MembersRun;
use crate::{RunError, harness, violation};

/// A node ID that was never assigned.
const NEVER: &str = "999";

/// The members' IDs. The leader's ID comes last.
async fn numbers(stage: &MembersRun<'_>) -> Result<Vec<String>, RunError> {
    let leader = stage.fleet.require_leader().await?;
    let mut places = stage.fleet.members();
    places.sort_by_key(|place| *place == leader);
    Ok(places.into_iter().map(|place| stage.fleet.id(place).to_string()).collect())
}

/// Tries invalid commands on a cluster of five running nodes.
pub(super) async fn with_five(stage: &mut MembersRun<'_>, short: bool) -> Result<(), RunError> {
    let numbers = numbers(stage).await?;
    let [one, two, ..] = numbers.as_slice() else { return Err(harness("too few nodes")) };
    stage.refuses(&["node", "promote", NEVER], "not a member").await?;
    stage.refuses(&["node", "remove", NEVER], "never given out").await?;
    stage.refuses(&["node", "replace", one, NEVER], "not a member").await?;
    stage.refuses(&["node", "replace", NEVER, one], "never given out").await?;
    stage.refuses(&["node", "replace", one, two], "votes already").await?;
    stage.refuses(&["node", "replace", one, one], "itself").await?;
    stage.refuses(&["node", "move", NEVER, "--peer", "127.0.0.1:1"], "not a member").await?;
    stage.refuses(&["node", "transfer", NEVER], "not a voter").await?;
    stage
        .refuses(&["node", "remove", one, "--force", "--name", "another"], "the name of this cluster")
        .await?;
    never_started(stage, one, short).await
}

/// Checks that a node that joined but never started cannot become a voter, become the leader or replace a voter.
async fn never_started(stage: &mut MembersRun<'_>, voter: &str, short: bool) -> Result<(), RunError> {
    let place = stage.fleet.add_empty(&Guest::default())?;
    let id = stage.fleet.admit(place, &Guest::default(), false).await?.to_string();
    // The node is not running, so do not query it.
    stage.fleet.set_member(place, false);
    stage.refuses(&["node", "transfer", &id], "not a voter").await?;
    if !short {
        let before = stage.roster().await?;
        let orders = [vec!["node", "promote", &id], vec!["node", "replace", voter, &id]];
        let ended = try_join_all(orders.iter().map(|args| stage.fleet.run_command(args))).await?;
        for (args, ended) in orders.iter().zip(&ended) {
            stage.refused(&args.join(" "), ended, "does not answer at", &before).await?;
        }
    }
    stage.fleet.order(&["node", "remove", &id]).await
}

/// Kills two of five nodes. Two commands must then be refused: removing a running node, and transferring leadership to
/// a dead node.
pub(super) async fn with_dead(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let leader = stage.fleet.require_leader().await?;
    let others: Vec<usize> = stage.fleet.members().into_iter().filter(|place| *place != leader).collect();
    let [first, second, living, ..] = others.as_slice() else { return Err(harness("too few nodes")) };
    stage.fleet.kill(*first);
    stage.fleet.kill(*second);
    let [dead, living] = [first, living].map(|place| stage.fleet.id(*place).to_string());
    // Wait for the leader to notice the dead nodes. Until then it counts them as online and may accept a removal.
    unreachable(stage, [*first, *second]).await?;
    stage.refuses(&["node", "remove", &living], "majority").await?;
    let leads = stage.fleet.id(leader).to_string();
    stage.refuses(&["node", "remove", &leads], "majority").await?;
    stage.refuses(&["node", "transfer", &dead], "does not answer").await?;
    stage.fleet.start(&[*first, *second]).await.map(drop)
}

/// Waits until the leader has noticed that nodes are gone.
async fn unreachable(stage: &MembersRun<'_>, gone: [usize; 2]) -> Result<(), RunError> {
    let gone = gone.map(|place| stage.fleet.id(place));
    let noticed = poll(PATIENCE, async || {
        let nodes = stage.cluster().await?.nodes;
        gone.iter().all(|id| nodes.iter().any(|node| node.id == *id && !node.reachable)).then_some(())
    });
    noticed.await.ok_or_else(|| violation("dead nodes are shown as reachable"))
}

/// With three voters, removing one must be refused unless `--force` is given.
pub(super) async fn with_three(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let numbers = numbers(stage).await?;
    let [one, .., leader] = numbers.as_slice() else { return Err(harness("too few nodes")) };
    stage.refuses(&["node", "remove", one], "replace this one").await?;
    stage.refuses(&["node", "remove", leader], "replace this one").await
}
