//! Tests what happens when disks fill up, and when space is freed again.

use tally::command::Principal;
use tally::ids::{AccountId, SessionId};

use super::harness::{World, until, write};
use crate::{DiskLevel, ProposeError};

/// A client whose session was never opened. Its writes reach the log like any client's, but are refused when applied.
const CLIENT: Principal = Principal::Session { account: AccountId(7), session: SessionId([7; 16]) };

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_client_writes_are_refused_when_most_disks_are_full() {
    let world = World::of(3).await;
    let submit = |id: u64| {
        let node = world.node(id);
        let item = world.item();
        async move { node.propose(CLIENT, vec![item]).await.pop().unwrap() }
    };
    submit(1).await.unwrap();
    // On this 100 GiB disk, `Scarce` begins at 4 GiB of free space and `Critical` at 2 GiB.
    world.set_free_space(1, 3);
    world.set_free_space(2, 3);
    until("two are scarce", || {
        world.node(1).disk_pressure() == DiskLevel::Scarce
            && world.node(2).disk_pressure() == DiskLevel::Scarce
    })
    .await;
    until("the third knows", || {
        world.node(3).status().members.iter().filter(|m| m.disk_pressure == DiskLevel::Scarce).count() == 2
    })
    .await;
    // Retry, because the leader learns that its peers are low on disk space only when it next polls them.
    let deadline = crate::runtime::now() + super::harness::TIMEOUT;
    while submit(3).await != Err(ProposeError::DiskFull) {
        assert!(crate::runtime::now() < deadline, "clients may still write");
    }
    write(&world.node(3), world.item()).await;

    world.set_free_space(1, 50);
    until("there is room again", || world.node(1).disk_pressure() == DiskLevel::Plenty).await;
    while submit(3).await == Err(ProposeError::DiskFull) {
        assert!(crate::runtime::now() < deadline, "clients may not write again");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_succeed_when_one_disk_fills_as_another_recovers() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let mut full = leader % 3 + 1;
    let mut free = (leader + 1) % 3 + 1;
    let known =
        |id: u64| world.node(leader).features().disk.pressure_of(tally::ids::NodeId(id)) == DiskLevel::Scarce;
    world.set_free_space(full, 3);
    until("the leader knows", || known(full)).await;
    for _ in 0..3 {
        std::mem::swap(&mut full, &mut free);
        world.set_free_space(free, 50);
        world.set_free_space(full, 3);
        while !known(full) || known(free) {
            let answer = world.node(leader).propose(CLIENT, vec![world.item()]).await.pop().unwrap();
            answer.unwrap();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_with_full_disk_refuses_client_entries_until_space_is_freed() {
    let world = World::of(3).await;
    let full = world.follower().await;
    world.set_free_space(full, 1);
    until("it is critical", || world.node(full).disk_pressure() == DiskLevel::Critical).await;
    let leader = world.node(world.leader_of_others(full).await);
    leader.propose(CLIENT, vec![world.item()]).await.pop().unwrap().unwrap();
    let last = leader.status().last_index;
    for _ in 0..3 {
        leader.propose(CLIENT, vec![world.item()]).await.pop().unwrap().unwrap();
    }
    assert!(world.node(full).status().last_index < last + 3);
    assert!(world.node(full).failure().is_none());
    until("the leader knows", || {
        leader.features().disk.pressure_of(tally::ids::NodeId(full)) == DiskLevel::Critical
    })
    .await;
    let refused = leader.transfer(Some(tally::ids::NodeId(full))).await.unwrap_err();
    assert!(refused.to_string().contains("full"), "{refused}");
    world.set_free_space(full, 50);
    world.agree().await;
}
