//! Nodes that were put back to an older copy of their data.

use openraft::raft::VoteRequest;
use store::engine::Disk as _;
use store::{LogEntry, MemoryDisk};

use super::harness::{LEVEL_NEWEST, World, settings, until, write};
use crate::settings::Settings;
use crate::timers::Timers;
use crate::types::{raft_log_id, raft_vote};

/// Restarts a node that must refuse to start, and returns its reason.
async fn refusal_after_restart(world: &World<MemoryDisk>, id: u64) -> String {
    world.kill(id).await;
    world.try_start(settings(id), LEVEL_NEWEST).await.map(drop).unwrap_err().to_string()
}

/// Stops all nodes, and starts one voter. It begins no later term, which would replace its vote.
async fn restart_only(world: &World<MemoryDisk>, id: u64) -> crate::Cluster<store::MemoryEngine> {
    world.kill_all_but(&[]).await;
    let timers = Timers { heartbeat_ms: 100, election_min_ms: 600_000, election_max_ms: 700_000 };
    world.start(Settings { timers, ..settings(id) }).await
}

/// Copies the data of two nodes, and commits ten entries. Then stops all nodes, and starts the two on their copies.
/// Returns the third node's id and its committed entries. With `elect`, the third node wins a term after the copy.
async fn roll_back_majority(world: &mut World<MemoryDisk>, elect: bool) -> (u64, Vec<LogEntry>) {
    let intact = world.follower().await;
    let copies: Vec<_> = (1..=3).filter(|id| *id != intact).map(|id| (id, world.disk(id).copy())).collect();
    let node = world.node(intact);
    if elect {
        node.transfer(Some(node.settings().node)).await.unwrap();
    }
    world.write_items(&node, 10).await;
    world.agree().await;
    let committed = node.log().read(0, node.applied_index() + 1, usize::MAX).unwrap();
    drop(node);
    world.kill_all_but(&[]).await;
    for (id, copy) in copies {
        world.add_disk(id, copy);
        world.start(settings(id)).await;
    }
    (intact, committed)
}

async fn assert_stops_with_its_log(world: &World<MemoryDisk>, intact: u64, committed: &[LogEntry]) {
    // With the higher term, the intact node could win the next election, and the other two would stop instead.
    let term = committed.last().unwrap().id.term;
    let mut leader = world.leader().await;
    while world.node(leader).status().term < term {
        leader = world.node(leader).transfer(None).await.unwrap().0;
    }
    let node = world.start(settings(intact)).await;
    until("it ends", || node.failure().is_some()).await;
    assert!(node.failure().unwrap().contains("keep its data"), "{:?}", node.failure());
    assert_eq!(node.log().read(0, u64::MAX, usize::MAX).unwrap()[..committed.len()], *committed);
    drop(node);
    assert!(refusal_after_restart(world, intact).await.contains("rolled-back.md"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intact_node_stops_and_keeps_its_log_when_the_majority_was_rolled_back() {
    // The majority's log is shorter or longer than that of the intact node.
    for writes in [1, 30] {
        let mut world = World::of(3).await;
        let (intact, committed) = roll_back_majority(&mut world, false).await;
        let leader = world.node(world.leader().await);
        world.write_items(&leader, writes).await;
        assert_stops_with_its_log(&world, intact, &committed).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intact_node_stops_when_the_majority_elects_again_in_its_term() {
    let mut world = World::of(3).await;
    let (intact, committed) = roll_back_majority(&mut world, true).await;
    let leader = world.node(world.leader().await);
    write(&leader, world.item()).await;
    assert_stops_with_its_log(&world, intact, &committed).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_restored_from_old_copy_is_fenced_and_stops() {
    let mut world = World::of(3).await;
    let id = world.follower().await;
    let old = world.disk(id).copy();
    world.write_items(&world.node(id), 50).await;
    world.agree().await;
    world.kill(id).await;
    // An operator restored an old copy of the data: same id, same incarnation, fewer entries.
    world.add_disk(id, old);
    let node = world.start(settings(id)).await;
    until("it ends", || node.failure().is_some_and(|why| why.contains("rejoin"))).await;
    let leader = world.node(world.leader_of_others(id).await);
    let lost = || {
        let members = leader.status().members;
        members.iter().find(|member| member.member.id.0 == id).and_then(|member| member.lost_index)
    };
    assert!(lost().is_some());
    write(&leader, world.item()).await;
    assert!(node.status().last_index < leader.status().last_index);

    drop(node);
    assert!(refusal_after_restart(&world, id).await.contains("is lost"));
    let file = world.disk(id).read("FENCED").unwrap().unwrap();
    assert!(file.starts_with(b"rakit fenced 1\nentry "), "{file:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_copy_that_forgot_its_own_election_is_fenced_without_a_leader() {
    let mut world = World::of(3).await;
    let id = world.follower().await;
    let old = world.disk(id).copy();
    let node = world.node(id);
    node.transfer(Some(node.settings().node)).await.unwrap();
    drop(node);
    world.agree().await;
    let voter = restart_only(&world, id % 3 + 1).await;
    world.add_disk(id, old);
    let node = world.start(settings(id)).await;
    until("it ends", || node.failure().is_some()).await;
    assert!(node.failure().unwrap().starts_with("the vote of term"), "{:?}", node.failure());
    assert_eq!(voter.failure(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn successor_that_gets_a_vote_unasked_is_not_fenced_and_can_lead() {
    let world = World::of(3).await;
    let id = world.follower().await;
    let voter = restart_only(&world, id % 3 + 1).await;
    // A leader steps down like this when its transfer times out. The successor has also missed a term.
    let raft = &voter.features().raft;
    let own = raft.with_raft_state(|state| *state.vote_ref()).await.unwrap();
    let vote = raft_vote(store::Vote { term: own.leader_id.term + 2, node: id, committed: false });
    let last_log_id = voter.log().state().last.map(raft_log_id);
    let request = VoteRequest { vote, last_log_id, leadership_transfer_from: Some(own) };
    assert!(raft.vote(request).await.unwrap().vote_granted);
    let node = world.start(settings(id)).await;
    until("it leads or ends", || node.is_leader() || node.failure().is_some()).await;
    assert_eq!(node.failure(), None);
}
