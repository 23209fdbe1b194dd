//! Sites are replicated, and leadership follows the preferred ones.

use store::MemoryDisk;
use tally::ids::NodeId;
use tally::sites::SitesChange;

use super::harness::{World, assert_refused, member, settings, until, write};
use crate::fitness::Obstacle;

fn place(id: u64, site: &str) -> SitesChange {
    SitesChange { nodes: vec![(NodeId(id), Some(site.to_owned()))], preferred: None }
}

fn prefer(sites: &[&str]) -> SitesChange {
    SitesChange { nodes: Vec::new(), preferred: Some(sites.iter().copied().map(str::to_owned).collect()) }
}

/// Nodes 1, 2 and 3 at the sites `a`, `b` and `c`. Node 1 leads.
async fn three_sites() -> World<MemoryDisk> {
    let (world, node) = World::with_leader(3).await;
    for (id, site) in [(1, "a"), (2, "b"), (3, "c")] {
        world.node(id).set_sites(place(id, site)).await.unwrap();
    }
    node.transfer(Some(NodeId(1))).await.unwrap();
    world.all_applied().await;
    world
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_members_have_sites_and_only_sites_of_voters_can_be_preferred() {
    let mut world = three_sites().await;
    let node = world.node(2);
    assert_refused(node.set_sites(place(4, "d")).await, "node 4");
    assert_eq!(node.allocate_node().await, Ok(NodeId(4)));
    world.start_empty(settings(4)).await;
    node.add_member(member(4)).await.unwrap();
    node.set_sites(place(4, "d")).await.unwrap();
    assert_refused(node.set_sites(prefer(&["a", "d"])).await, "no voter is at site d");

    node.remove(NodeId(4), false).await.unwrap();
    node.set_sites(prefer(&["a"])).await.unwrap();
    until("the former member is forgotten", || node.sites().nodes.len() == 3).await;
    let sites: Vec<_> = node.status().members.into_iter().map(|member| member.site.unwrap()).collect();
    assert_eq!(sites, ["a", "b", "c"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn successor_is_at_the_best_remaining_site() {
    let world = three_sites().await;
    let leader = world.node(1);
    leader.set_sites(prefer(&["a", "c"])).await.unwrap();
    let features = leader.features();
    until("all answer", || features.transfer.answering(&features.node.metrics()).len() == 3).await;
    // Without a preference, node 2 would win the tie.
    world.all_applied().await;
    assert_eq!(leader.drain().await, Ok(NodeId(3)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_returns_to_a_fit_voter_but_not_during_maintenance() {
    let world = three_sites().await;
    let leader = world.node(1);
    let are_candidates = async |what: &str, ids: &[u64]| {
        let ids: Vec<NodeId> = ids.iter().copied().map(NodeId).collect();
        until(what, || leader.features().preference.candidates() == ids).await;
        assert!(leader.is_leader(), "{what}");
    };
    leader.set_sites(prefer(&["c", "b"])).await.unwrap();
    are_candidates("the best site", &[3]).await;

    leader.note_rollout(true);
    assert_eq!(leader.features().preference.candidates(), []);
    leader.note_rollout(false);
    are_candidates("the rollout has ended", &[3]).await;

    // A change that is polled once has begun, and waits for Raft.
    let mut change =
        Box::pin(leader.move_member(crate::Member { peer_address: "elsewhere:1".into(), ..member(2) }));
    assert!(futures_util::FutureExt::now_or_never(&mut change).is_none());
    assert_eq!(leader.features().preference.candidates(), []);
    change.await.unwrap();
    are_candidates("the change of members has ended", &[3]).await;

    world.node(2).drain().await.unwrap();
    are_candidates("another voter is drained", &[]).await;
    world.node(2).resume();
    are_candidates("the drain has ended", &[3]).await;

    // The monitor clears an obstacle that has no cause, so set it until the leader has seen it.
    until("the best voter is unfit", || {
        world.node(3).features().fitness.set(Obstacle::State, true);
        leader.features().preference.candidates() == [NodeId(2)]
    })
    .await;
    until("node 3 leads", || world.node(3).is_leader()).await;
    write(&leader, world.item()).await;
    assert_eq!(world.node(3).features().preference.candidates(), []);
}
