//! The secret that nodes share outside the log.

use bytes::Bytes;
use tally::ids::NodeId;

use super::harness::{World, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_read_each_others_secret_and_a_removed_node_does_not() {
    let (world, leader) = World::with_leader(3).await;
    world.all_applied().await;
    let id = world.follower().await;
    let follower = world.node(id);
    leader.offer_secret(Bytes::from_static(b"key"));
    assert_eq!(follower.secrets_of_peers().await, [&b"key"[..]]);
    leader.remove(NodeId(id), true).await.unwrap();
    until("the removal", || leader.status().members.len() == 2).await;
    assert_eq!(leader.features().secret.copy_for(NodeId(id)), None);
}
