//! Membership changes and leadership transfers.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use futures_util::poll;
use openraft::raft::VoteRequest;
use openraft::{ChangeMembers, EntryPayload};
use tally::command::Principal;
use tally::ids::NodeId;
use tally::query::StateQueries as _;

use super::harness::{TIMEOUT, World, assert_refused, item_with_key, member, number, settings, until, write};
use crate::adapter::entry::raft_entry;
use crate::handle::start::REPLAYED_BYTES_MAX;
use crate::timers::Timers;
use crate::types::{raft_log_id, raft_vote};
use crate::{OperateError, Role, Settings};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_writes_succeed_during_leadership_transfer() {
    let world = World::of(3).await;
    let mut key = 1_000;
    for _ in 0..3 {
        let leader = world.leader().await;
        let other = world.follower().await;
        let writer = world.node(other);
        let in_flight = tokio::spawn(async move {
            for offset in 0..50 {
                write(&writer, item_with_key(key + offset)).await;
            }
        });
        key += 50;
        // Any node accepts the request, and the leader executes it.
        let now = world.node(other).transfer(Some(NodeId(other))).await.unwrap();
        assert_eq!(now, NodeId(other));
        in_flight.await.unwrap();
        assert_ne!(world.leader().await, leader);
    }
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn graceful_shutdown_transfers_leadership() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let node = world.node(leader);
    let applied = node.machine().applied().id;
    node.flush().await.unwrap();
    assert!(node.machine().persisted_applied() >= applied);
    node.shutdown().await.unwrap();
    assert!(node.failure().is_some());
    let survivor = world.all().into_iter().find(|node| node.settings().node.0 != leader).unwrap();
    until("it follows another", || survivor.leader().is_some_and(|now| now != NodeId(leader))).await;
    write(&survivor, world.item()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn graceful_shutdown_flushes_large_unflushed_state() {
    let (world, node) = World::with_leader(3).await;
    while node.machine().bytes_since_flush() <= REPLAYED_BYTES_MAX {
        let items = (0..200).map(|_| world.item()).collect();
        let answers = node.propose(Principal::System, items).await;
        assert!(answers.iter().all(Result::is_ok));
    }
    node.shutdown().await.unwrap();
    let applied = node.machine().applied().id;
    assert_eq!(node.machine().persisted_applied(), applied);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_can_be_added_promoted_and_removed() {
    let mut world = World::of(3).await;
    let follower = world.node(world.follower().await);
    let id = follower.allocate_node().await.unwrap().0;
    assert_eq!(id, 4);
    let joined = world.start_empty(settings(id)).await;
    follower.add_member(member(id)).await.unwrap();
    follower.add_member(member(id)).await.unwrap();
    let role = |node: &crate::Cluster<store::MemoryEngine>| {
        node.status().members.iter().find(|member| member.member.id.0 == id).map(|member| member.role)
    };
    until("it is a learner", || role(&joined) == Some(Role::Learner)).await;
    follower.promote(NodeId(id)).await.unwrap();
    until("it votes", || role(&joined) == Some(Role::Voter)).await;
    joined.wait_ready(TIMEOUT).await.unwrap();
    write(&joined, world.item()).await;
    world.agree().await;
    follower.remove(NodeId(id), false).await.unwrap();
    until("it is gone", || role(&follower).is_none()).await;
    // The removed node's id is not reused, and ids that were never allocated are refused.
    assert_eq!(number(&write(&follower, world.item()).await), 6);
    let stranger = follower.add_member(member(99)).await.unwrap_err();
    assert!(matches!(stranger, OperateError::Precondition(_)), "{stranger}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_without_live_majority_is_refused() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    world.kill(others[0]).await;
    let node = world.node(leader);
    until("the loss is noticed", || !node.features().node.alive().contains(&others[0])).await;
    // Removing the live follower would leave two voters, one of them dead.
    assert_refused(node.remove(NodeId(others[1]), true).await, "majority");
    let refused = node.transfer(Some(NodeId(others[0]))).await.unwrap_err();
    assert!(matches!(refused, OperateError::Precondition(_)), "{refused}");
    assert_refused(node.remove(NodeId(others[0]), false).await, "replace");
    node.remove(NodeId(others[0]), true).await.unwrap();
    write(&node, world.item()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edge_node_serves_reads_but_cannot_vote_or_write() {
    let (mut world, leader) = World::with_leader(3).await;
    let (id, edge) = world.add_learner(&leader, |id| Settings { edge: true, ..settings(id) }).await;
    let given = number(&write(&leader, world.item()).await);
    until("it follows", || edge.view().ledger().unwrap().next_node.0 > given).await;
    let view = edge.read(crate::ReadMode::Linearizable, None).await.unwrap();
    assert!(view.ledger().unwrap().next_node.0 > given);
    let refused = leader.promote(id).await.unwrap_err();
    assert!(matches!(refused, OperateError::Precondition(_)), "{refused}");
    let results = edge.propose(Principal::System, vec![world.item()]).await;
    assert_eq!(results, [Err(crate::ProposeError::NoLeader)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_with_invalid_node_id_is_refused() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let others: Vec<NodeId> = (1..=3).filter(|id| *id != leader).map(NodeId).collect();
    let node = world.node(others[0].0);
    let before = node.status().members.len();
    let refusals = [
        (node.remove(NodeId(99), false).await, "never given out"),
        (node.replace(NodeId(99), others[0]).await, "never given out"),
        (node.replace(others[0], NodeId(99)).await, "not a member"),
        // Replacing a voter with an existing voter is refused, because it would amount to a removal.
        (node.replace(others[0], others[1]).await, "votes already"),
        (node.replace(others[0], others[0]).await, "itself"),
        (node.promote(NodeId(99)).await, "not a member"),
    ];
    for (refused, why) in refusals {
        assert_refused(refused, why);
    }
    let voters = node.status().members.iter().filter(|member| member.role == Role::Voter).count();
    assert_eq!((before, voters), (3, 3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removed_or_replaced_leader_transfers_leadership_first() {
    let mut world = World::of(4).await;
    let leader = world.leader().await;
    let term = world.node(leader).status().term;
    let other = world.node(world.follower().await);
    // This request goes to the leader itself, which responds after its own removal.
    world.node(leader).remove(NodeId(leader), false).await.unwrap();
    until("it is gone", || !other.status().members.iter().any(|member| member.member.id.0 == leader)).await;
    until("it follows another", || other.leader().is_some_and(|now| now != NodeId(leader))).await;
    assert!(other.status().term > term);
    world.kill(leader).await;
    write(&other, world.item()).await;

    // The leader can also be replaced. This request goes to a follower, which forwards it.
    let leader = world.leader().await;
    let other = world.node(world.follower().await);
    let (id, _) = world.add_learner(&other, settings).await;
    other.replace(NodeId(leader), id).await.unwrap();
    // A retry changes nothing.
    other.replace(NodeId(leader), id).await.unwrap();
    until("it is gone", || !other.status().members.iter().any(|member| member.member.id.0 == leader)).await;
    world.kill(leader).await;
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_transfer_picks_responsive_voter() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    let node = world.node(leader);
    // Stop a follower. The leader soon excludes it as a transfer target, long before the follower counts as lost.
    world.kill(others[0]).await;
    until("it does not answer", || {
        !node.features().transfer.answering(&node.features().node.metrics()).contains(&others[0])
    })
    .await;
    assert_eq!(node.transfer(None).await.unwrap(), NodeId(others[1]));
    // A leadership transfer waits for its target if the target has just restarted.
    let back = world.start(settings(others[0])).await;
    until("it follows", || back.leader().is_some()).await;
    assert_eq!(world.node(others[1]).transfer(Some(NodeId(others[0]))).await.unwrap(), NodeId(others[0]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn change_planned_on_outdated_membership_is_refused() {
    let (mut world, leader) = World::with_leader(3).await;
    let old = world.follower().await;
    let id = leader.allocate_node().await.unwrap().0;
    world.start_empty(settings(id)).await;
    let outdated = leader.features().membership.basis().await.unwrap();
    leader.add_member(member(id)).await.unwrap();
    let voters: BTreeSet<u64> = (1..=3).filter(|voter| *voter != old).chain([id]).collect();
    let change = || ChangeMembers::ReplaceAllVoters(voters.clone());
    let refused = leader.features().membership.change_members(&outdated, change(), true).await.unwrap_err();
    assert!(matches!(refused, OperateError::Unavailable(_)), "{refused}");

    // Replacing a voter takes two steps. Run only the first step, as if another membership change had interrupted the
    // replacement. The old voter remains as a learner.
    let basis = leader.features().membership.basis().await.unwrap();
    leader.features().membership.change_members(&basis, change(), true).await.unwrap();
    let is_member = || leader.status().members.iter().any(|member| member.member.id.0 == old);
    assert!(is_member());
    leader.replace(NodeId(old), NodeId(id)).await.unwrap();
    until("it is gone", || !is_member()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn membership_change_waits_for_commit_in_current_term() {
    let (world, leader) = World::with_leader(3).await;
    let next = world.node(world.follower().await);
    let earlier = leader.features().membership.basis().await.unwrap();
    // Block appends but not votes, so that the next leader is elected but cannot commit its first entry.
    world.hub.no_appends.store(true, Ordering::Relaxed);
    next.features().node.peers().reset();
    leader.features().raft.trigger().transfer_leader(next.settings().node.0).await.unwrap();
    until("the next one leads", || next.is_leader()).await;
    let mut basis = Box::pin(next.features().membership.basis());
    assert!(poll!(&mut basis).is_pending());
    // `basis` has already sent its query to Raft, and Raft answers queries in order. So once this call returns, Raft
    // has answered that query too.
    next.features().raft.with_raft_state(|_| ()).await.unwrap();
    assert!(poll!(&mut basis).is_pending(), "members could change before the leader committed an entry");
    // Even while the new leader holds its lease, it refuses a change that was planned in the previous term.
    until("it holds a lease", || next.features().node.metrics().last_quorum_acked.is_some()).await;
    let change = ChangeMembers::ReplaceAllVoters([leader.settings().node.0, next.settings().node.0].into());
    let refused = next.features().membership.change_members(&earlier, change, true);
    let refused = crate::runtime::timeout(TIMEOUT, refused).await.expect("the change was written");
    assert!(matches!(refused, Err(OperateError::Unavailable(_))), "{refused:?}");
    world.hub.no_appends.store(false, Ordering::Relaxed);
    assert_eq!(basis.await.unwrap().membership(), earlier.membership());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_is_reelected_after_transfer_to_dead_successor() {
    let (world, leader) = World::with_leader(3).await;
    let others: Vec<_> = world.all().into_iter().filter(|node| !node.is_leader()).collect();
    // Prevent the followers from starting an election.
    for node in &others {
        node.features().raft.runtime_config().elect(false);
    }
    let led = leader.features().node.metrics().current_term;
    let successor = others[0].settings().node;
    world.kill(successor.0).await;
    leader.features().transfer.start_transfer(successor).await.unwrap();
    until("it leads in a later term", || {
        leader.is_leader() && leader.features().node.metrics().current_term > led
    })
    .await;
    write(&leader, world.item()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ineligible_leader_steps_down_after_transfer_to_dead_successor() {
    let (world, leader) = World::with_leader(3).await;
    let successor = world.follower().await;
    for node in world.all() {
        node.features().raft.runtime_config().elect(false);
    }
    world.kill(successor).await;
    leader.features().transfer.start_transfer(NodeId(successor)).await.unwrap();
    until("it steps down", || !leader.is_leader()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removing_one_voter_passes_through_a_joint_configuration() {
    let (world, leader) = World::with_leader(4).await;
    let gone = world.follower().await;
    leader.remove(NodeId(gone), false).await.unwrap();
    let entries = leader.features().node.log().read(0, u64::MAX, usize::MAX).unwrap();
    let sizes: Vec<Vec<usize>> = entries
        .into_iter()
        .filter_map(|entry| match raft_entry(entry).unwrap().payload {
            EntryPayload::Membership(membership) => {
                Some(membership.get_joint_config().iter().map(BTreeSet::len).collect())
            }
            EntryPayload::Blank | EntryPayload::Normal(_) => None,
        })
        .collect();
    assert!(sizes.ends_with(&[vec![4, 3], vec![3]]), "{sizes:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_follower_refuses_votes_during_leader_lease() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let follower = world.follower().await;
    let candidate = (1..=3).find(|id| ![leader, follower].contains(id)).unwrap();
    // Stop the follower first, so that its stored vote stays with the leader. Stop the other nodes too, so that no
    // heartbeat can renew the leader's lease.
    for id in [follower, candidate, leader] {
        world.kill(id).await;
    }
    let timers = Timers { heartbeat_ms: 100, election_min_ms: 100_000, election_max_ms: 120_000 };
    let node = world.start(Settings { timers, ..settings(follower) }).await;
    let term = node.log().vote().unwrap().unwrap().term + 1;
    let vote = raft_vote(store::Vote { term, node: candidate, committed: false });
    let request = VoteRequest::new(vote, node.log().state().last.map(raft_log_id));
    assert!(!node.features().raft.pre_vote(request.clone()).await.unwrap().vote_granted);
    assert!(!node.features().raft.vote(request).await.unwrap().vote_granted);
}
