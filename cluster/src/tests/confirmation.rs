//! Tests that a deposed leader cannot use old responses from its followers to confirm a read (see `confirmation`).

use store::MemoryEngine;
use tally::ids::NodeId;

use super::harness::{World, until};
use crate::handle::Cluster;

type Node = Cluster<MemoryEngine>;

fn term(node: &Node) -> u64 {
    node.log().vote().unwrap().unwrap().term
}

/// A leader that is deposed while paused must not use responses from before the pause to confirm its leadership. Chaos
/// scenario: `rakit-chaos live pauses --seed 12`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deposed_leader_cannot_confirm_leadership() {
    let world = World::of(3).await;
    let before = world.leader().await;
    let leader = world.node(before);
    let led = term(&leader);
    assert!(leader.features().reads.is_followed(led).await);
    let next = world.follower().await;
    leader.transfer(Some(NodeId(next))).await.unwrap();
    until("another leads", || world.node(next).is_leader()).await;
    let others = (1..=3).filter(|id| *id != before);
    until("both have voted", || others.clone().all(|id| term(&world.node(id)) > led)).await;
    assert!(!leader.features().reads.is_followed(led).await);
    let leads = term(&world.node(next));
    assert!(world.node(next).features().reads.is_followed(leads).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_without_majority_cannot_confirm_leadership() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let led = term(&world.node(leader));
    world.kill_all_but(&[leader]).await;
    assert!(!world.node(leader).features().reads.is_followed(led).await);
}
