//! Raising the feature level needs a report from every member. Commands of a higher level stay out of the log.
//! A cluster below the floor raises itself.

use store::{MemoryDisk, MemoryEngine, Payload};
use tally::LEVEL_FLOOR;
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;
use tally::outcome::{Outcome, Refusal};
use tally::query::StateQueries as _;

use super::harness::{LEVEL_NEWEST, World, assert_refused, member, settings, until};
use crate::{Cluster, floor};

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

/// Three voters at feature level 1, whose releases support levels up to those given. Node 1 leads.
async fn at_level_1(releases: [u32; 3]) -> World<MemoryDisk> {
    let world = World::empty([1, 2, 3].map(|id| (id, MemoryDisk::new())).into());
    for (id, level_newest) in (1..).zip(releases) {
        world.start_release(settings(id), level_newest).await;
    }
    world.node(1).initialize([1, 2, 3].map(member).into(), "Uji".into(), Vec::new()).await.unwrap();
    world.all_applied().await;
    world
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_raises_itself_to_the_floor_once_the_previous_release_is_silent() {
    let world = at_level_1([LEVEL_NEWEST, LEVEL_NEWEST, LEVEL_FLOOR]).await;
    assert!(!world.all().iter().any(Cluster::has_reached_floor));
    world.kill(3).await;
    until("the floor", || world.all().iter().all(Cluster::has_reached_floor)).await;
    assert_eq!(world.node(1).view().ledger().unwrap().level, LEVEL_FLOOR);
    world.start_release(settings(3), LEVEL_FLOOR).await;
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_stops_beside_a_member_that_cannot_reach_the_floor() {
    let world = at_level_1([LEVEL_NEWEST, LEVEL_FLOOR, LEVEL_FLOOR]).await;
    world.kill(3).await;
    let old = world.start_release(settings(3), LEVEL_FLOOR - 1).await;
    let advice = "node 3 runs release release of 3; upgrade through 0.5.0, or stop all nodes first";
    assert_eq!(world.node(1).stopped().await, advice);
    assert_eq!((old.failure(), old.view().ledger().unwrap().level), (None, 1));

    // At its next start, the node finds that out before it opens its data.
    world.kill(1).await;
    world.wait_disk_released(1).await;
    let (identity, membership) = store::members_below_floor(&world.disk(1)).unwrap().unwrap();
    let checked = floor::check_members(identity, &membership, world.dialer(&settings(1))).await;
    assert_eq!(checked.unwrap_err().english(), advice);
    world.kill(3).await;
    assert!(floor::check_members(identity, &membership, world.dialer(&settings(1))).await.is_ok());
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
    let world = at_level_1([LEVEL_NEWEST, LEVEL_NEWEST, LEVEL_FLOOR]).await;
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
