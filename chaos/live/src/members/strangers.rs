//! Tests nodes that the cluster must reject: removed nodes, and nodes with lost data, another cluster's data or an
//! invalid invitation.
//!
//! Invariant: none of these nodes becomes a member or disturbs the members.

use std::fs;
use std::time::Duration;

use kit::node::Guest;
use kit::wait::poll;
use kit::write_file;
use serde_json::Value;

use super::run::{MembersRun, unchanged, voter};
use crate::doctor::run as run_tool;
use crate::operator;
use crate::window::progress;
use crate::{RunError, harness, require, say, violation};

/// Deadline for a rejected node to exit.
const END_MAX: Duration = Duration::from_secs(30);
/// Number of writes to wait for while a removed node tries to reconnect.
const REJOIN_WRITES: u64 = 300;
/// Exit code of a node with the wrong data or certificates.
const PRECONDITION: &str = "exit status: 5";

/// Restarts a removed node. It must not become ready, change the term or affect officers.
pub(super) async fn restart_removed(stage: &mut MembersRun<'_>, place: usize) -> Result<(), RunError> {
    let term = stage.led_cluster().await?.term;
    let before = stage.roster().await?;
    stage.fleet.launch_only(place)?;
    progress(stage.record, REJOIN_WRITES).await?;
    let ready = !stage.fleet.ended(place) && stage.fleet.is_ready(place).await;
    let last_line = stage.fleet.last_lines(place, 1);
    stage.fleet.kill(place);
    require(!ready, || "a removed node says that it is ready")?;
    require(stage.led_cluster().await?.term == term, || "a removed node that came back caused an election")?;
    say(&format!("a removed node came back and said: {last_line}"));
    unchanged("a removed node came back", stage, &before).await
}

/// Starts a node that must exit by itself.
async fn ends(stage: &mut MembersRun<'_>, place: usize, what: &str) -> Result<(), RunError> {
    stage.fleet.launch_only(place)?;
    let status = poll(END_MAX, async || stage.fleet.how_ended(place)).await;
    let status = status.ok_or_else(|| violation(format!("{what}: it runs")))?;
    let last_line = stage.fleet.last_lines(place, 1);
    if status != PRECONDITION || last_line.is_empty() {
        return Err(violation(format!("{what}: it ended with {status}, saying: {last_line}")));
    }
    say(&format!("refused, {what}: {last_line}"));
    stage.counts.refused += 1;
    Ok(())
}

/// Tries to join with a reused invitation, a forged invitation, another cluster's invitation and another cluster's
/// data.
pub(super) async fn try_invalid_joins(stage: &mut MembersRun<'_>, short: bool) -> Result<(), RunError> {
    let place = stage.fleet.add_empty(&Guest::default())?;
    let host = stage.fleet.host("knock", false).await?;
    let file = host.file.clone();
    let foreign = stage.fleet.foreign("foreign").await?;
    let roster = stage.roster().await?;

    // Forge two invitations: one with another cluster's CA, and one with an invalid secret.
    let text = fs::read_to_string(&file).map_err(harness)?;
    let authority = fs::read_to_string(foreign.join("made/ca/ca.pem")).map_err(harness)?;
    let mut doctored: Value = serde_json::from_str(&text).map_err(harness)?;
    let mut forged = doctored.clone();
    set(&mut doctored, "authority", &authority)?;
    set(&mut forged, "secret", "never-invited-never-invited-never-invited-")?;
    let mut forgeries = vec![("a forged invitation", forged, "unauthenticated")];
    if !short {
        // The joining node itself rejects an invitation with the wrong CA, but only after a timeout. A `short` run
        // therefore skips this case.
        forgeries.push(("an invitation of another cluster", doctored, "is not of the authority"));
    }
    for (name, invitation, why) in forgeries {
        let path = stage.fleet.folder().join("doctored.json");
        write_file(&path, &invitation.to_string()).map_err(harness)?;
        let ended = stage.fleet.joined(place, &path, false).await?;
        stage.refused(name, &ended, why, &roster).await?;
        require(!stage.fleet.data_of(place)?.exists(), || format!("{name}: data was made"))?;
    }
    let mut command = stage.fleet.command(&["node", "invite", "--minutes", "1"]);
    command
        .arg("--ca-dir")
        .arg(foreign.join("made/ca"))
        .arg("--out")
        .arg(stage.fleet.folder().join("no.json"));
    let ended = operator::run(&mut command).await?;
    stage.refused("an invitation by another cluster's authority", &ended, "is of cluster", &roster).await?;

    // Use the invitation once, then again for another node.
    let joined = stage.fleet.joined(place, &file, false).await?;
    require(joined.done(), || format!("an invited node cannot join: {}", joined.reason()))?;
    let id = host.guest().await.map_err(violation)?;
    let second = stage.fleet.add_empty(&Guest::default())?;
    let roster = stage.roster().await?;
    let ended = stage.fleet.joined(second, &file, false).await?;
    stage.refused("an invitation used twice", &ended, "invalid-state", &roster).await?;
    let ended = stage.fleet.joined(place, &file, false).await?;
    if !ended.done() || stage.roster().await? != roster {
        return Err(violation(format!("a repeated join did not end as the first: {}", ended.reason())));
    }

    // Start a node that has this cluster's certificates but another cluster's data.
    let data = stage.fleet.data_of(place)?;
    fs::remove_dir_all(&data).map_err(harness)?;
    let other = foreign.join("made/node-1/data");
    run_tool("cp", &["-a", &other.display().to_string(), &data.display().to_string()]).map_err(harness)?;
    ends(stage, place, "another cluster's data").await?;
    stage.fleet.order(&["node", "remove", &id.to_string()]).await
}

fn set(invitation: &mut Value, key: &str, text: &str) -> Result<(), RunError> {
    let place = invitation.get_mut(key).ok_or_else(|| harness(format!("no {key} in an invitation")))?;
    *place = Value::String(text.to_owned());
    Ok(())
}

/// Deletes a voter's data. The node cannot return under its old ID, so it joins under a new ID that replaces the old
/// one.
pub(super) async fn wiped(stage: &mut MembersRun<'_>) -> Result<(), RunError> {
    let leader = stage.fleet.require_leader().await?;
    // Pick a follower that joined after the cluster started. The initial nodes do not suit this test, because they keep
    // their certificates in another directory.
    let guests = stage.fleet.members().into_iter().filter(|place| *place >= super::super::fleet::NODES);
    let place =
        guests.into_iter().find(|place| *place != leader).ok_or_else(|| harness("no guest follows"))?;
    let old = stage.fleet.id(place).to_string();
    stage.fleet.kill(place);
    let host = stage.fleet.host("wiped", false).await?;
    let roster = stage.roster().await?;
    let ended = stage.fleet.joined(place, &host.file, false).await?;
    stage.refused("a join over data that is there", &ended, "--again", &roster).await?;
    fs::remove_dir_all(stage.fleet.data_of(place)?).map_err(harness)?;
    ends(stage, place, "a node whose data is gone").await?;
    let joined = stage.fleet.joined(place, &host.file, true).await?;
    require(joined.done(), || format!("a node without data cannot come back: {}", joined.reason()))?;
    let id = host.guest().await.map_err(violation)?;
    stage.fleet.set_id(place, id);
    stage.fleet.start(&[place]).await?;
    stage.fleet.order(&["node", "replace", &old, &id.to_string()]).await?;
    voter(stage, id).await
}
