//! Raising the feature level needs a report from every member. Commands of a higher level stay out of the log.

use store::{MemoryEngine, Payload};
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;
use tally::outcome::{Outcome, Refusal};
use tally::query::StateQueries as _;

use super::harness::{World, assert_refused, settings, until};
use crate::Cluster;

/// Larger than any log in these tests.
const LOG_BYTES: usize = 16 * 1024 * 1024;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn feature_level_cannot_be_raised_while_a_member_is_offline() {
    let world = World::of(3).await;
    let leader = world.node(world.leader().await);
    let before = leader.view().ledger().unwrap().level;
    until("all have reported their levels", || leader.features().greetings.reports().len() == 2).await;
    let away = world.follower().await;
    world.kill(away).await;
    world.wait_disk_released(away).await;
    // The leader ignores the levels that the stopped node reported: they may be outdated when the node returns.
    assert_refused(leader.raise_level(before + 1).await, &format!("node {away}"));
    assert_eq!(leader.view().ledger().unwrap().level, before);
    world.start(settings(away)).await;
    assert_eq!(leader.raise_level(before + 1).await, Ok(before + 1));
}

/// Whether a node's log has a `NoteStart` entry, which feature level 1 does not support.
fn has_noted(node: &Cluster<MemoryEngine>) -> bool {
    let entries = node.log().read(0, u64::MAX, LOG_BYTES).unwrap();
    let commands = entries.into_iter().flat_map(|entry| match entry.payload {
        Payload::Proposal(frame) => store::codec::decode_proposal(&frame).unwrap().items,
        Payload::Blank | Payload::Membership(_) => Vec::new(),
    });
    commands.into_iter().any(|item| matches!(item.command, Command::NoteStart { .. }))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn command_above_active_feature_level_never_enters_log() {
    let world = World::of(3).await;
    let command = Command::NoteStart { node: NodeId(1), release: "later".into() };
    let started = Item { request: None, command };
    for node in world.all() {
        let items = vec![world.item(), started.clone(), world.item()];
        let results = node.propose(Principal::System, items).await;
        let outcomes: Vec<Outcome> = results.into_iter().map(|result| result.unwrap().outcome).collect();
        let refused = Outcome::Refused(Refusal::LevelTooLow { level: 1 });
        assert!(
            matches!(outcomes.as_slice(), [Outcome::NodeAllocated(_), found, Outcome::NodeAllocated(_)] if *found == refused),
            "{outcomes:?}"
        );
    }
    world.agree().await;
    assert!(!world.all().iter().any(has_noted));
    let leader = world.node(world.leader().await);
    leader.raise_level(2).await.unwrap();
    let result = leader.propose(Principal::System, vec![started]).await.remove(0).unwrap();
    assert!(!matches!(result.outcome, Outcome::Refused(_)) && has_noted(&leader), "{result:?}");
}
