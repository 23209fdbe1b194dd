//! Writes and reads through every node, while nodes stop and start.

use std::collections::BTreeMap;
use std::time::Duration;

use store::{MemoryDisk, RocksDisk};
use tally::account::Role;
use tally::command::{AccountDefinition, Command, Item, NewCredential, Principal};
use tally::query::StateQueries as _;
use tally::sample::account_definition;

use super::harness::{TIMEOUT, World, item_with_key, member, number, numbers, settings, until, write};
use crate::rpc::route::Route;
use crate::rpc::wire::forward;
use crate::timers::Timers;
use crate::{Cluster, ProposeError, ReadError, ReadMode, Settings, runtime};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_through_every_node_converge() {
    let world = World::of(3).await;
    for id in [1, 2, 3, 1, 2, 3] {
        let answer = write(&world.node(id), world.item()).await;
        assert!(!answer.replay);
    }
    world.agree().await;
    let ledger = world.node(1).view().ledger().unwrap();
    assert_eq!((ledger.name.as_str(), ledger.epoch, ledger.next_node.0), ("Uji", 1, 10));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn request_key_is_idempotent_across_failover() {
    let world = World::of(3).await;
    let first = write(&world.node(1), item_with_key(77)).await;
    for id in [1, 2, 3] {
        let again = write(&world.node(id), item_with_key(77)).await;
        assert_eq!((again.replay, &again.outcome), (true, &first.outcome));
    }
    let leader = world.leader().await;
    world.kill(leader).await;
    let survivor = world.all().remove(0);
    let again = write(&survivor, item_with_key(77)).await;
    assert_eq!((again.replay, &again.outcome), (true, &first.outcome));
    assert_eq!(number(&write(&survivor, world.item()).await), number(&first) + 1);
}

/// A node of release 0.5.0 forwards in this way until it has applied the raise to level 6.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_accepts_a_single_forwarded_write() {
    let world = World::of(3).await;
    let follower = world.node(world.follower().await);
    let link = follower.features().node.peers().link(&member(world.leader().await), crate::Purpose::Forward);
    let request =
        forward::encode_request(&mut tally::sample::proposal(Principal::System, 0, vec![item_with_key(7)]));
    let response = link.call(Route::Forward, request, TIMEOUT).await.unwrap();
    let again = write(&follower, item_with_key(7)).await;
    assert!(again.replay);
    assert_eq!(numbers(&forward::decode_response(response).unwrap()), [number(&again)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_writes_share_fsyncs() {
    let (world, leader) = World::with_leader(3).await;
    let follower = world.node(world.follower().await);
    let before = leader.log().statistics().fsyncs;
    let written = (1_000..1_300).map(|key| write(&follower, item_with_key(key)));
    let answers = futures_util::future::join_all(written).await;
    let flushes = leader.log().statistics().fsyncs - before;
    assert!(flushes < 150, "{flushes} flushes");
    for (key, answer) in (1_000..).zip(answers) {
        let again = write(&leader, item_with_key(key)).await;
        assert_eq!((again.replay, again.outcome), (true, answer.outcome));
    }
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_flight_writes_survive_leader_failure() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    let follower = world.node(world.follower().await);
    let items: Vec<Item> = (0..200).map(|_| world.item()).collect();
    let writers = items.into_iter().map(|item| {
        let follower = follower.clone();
        tokio::spawn(async move { number(&write(&follower, item).await) })
    });
    let writers: Vec<_> = writers.collect();
    world.kill(leader).await;
    let mut given = Vec::new();
    for writer in writers {
        given.push(tokio::time::timeout(TIMEOUT, writer).await.unwrap().unwrap());
    }
    given.sort_unstable();
    // 4 is the first free id. Each id was allocated exactly once.
    assert_eq!(given, (4..204).collect::<Vec<u64>>());
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn linearizable_read_on_any_node_sees_earlier_writes() {
    let world = World::of(3).await;
    for round in 0..20_u64 {
        let writer = world.node(round % 3 + 1);
        let given = number(&write(&writer, world.item()).await);
        for node in world.all() {
            let view = node.read(ReadMode::Linearizable, None).await.unwrap();
            assert!(view.ledger().unwrap().next_node.0 > given, "round {round}");
        }
    }
    // Concurrent reads share read index requests, and all of the reads succeed.
    let node = world.node(world.follower().await);
    let reads = (0..200).map(|_| node.read(ReadMode::Linearizable, None));
    for view in futures_util::future::join_all(reads).await {
        view.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_without_majority_serves_only_stale_reads() {
    let world = World::of(3).await;
    let node = world.node(1);
    until("a heartbeat was answered", || node.leader_age_ms() >= 0).await;
    assert!(node.read(ReadMode::Bounded { max_age_ms: 60_000 }, None).await.is_ok());
    let far = node.applied_index() + 1_000_000;
    world.kill_all_but(&[1]).await;
    assert_eq!(node.read(ReadMode::Linearizable, None).await.err(), Some(ReadError::NoLeader));
    let old = node.read(ReadMode::Bounded { max_age_ms: 1_000 }, None).await.err().unwrap();
    assert!(matches!(old, ReadError::TooOld { age_ms } if age_ms > 1_000), "{old}");
    assert!(node.read(ReadMode::Local, Some(node.applied_index())).await.is_ok());
    let behind = node.read(ReadMode::Local, Some(far)).await.err().unwrap();
    assert!(matches!(behind, ReadError::BehindIndex { wanted, .. } if wanted == far));
    let results = node.propose(Principal::System, vec![world.item()]).await;
    assert!(matches!(results[0], Err(ProposeError::NoLeader | ProposeError::Unknown)), "{results:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn state_stays_fresh_when_latency_exceeds_heartbeat_interval() {
    let far = |id| Settings {
        timers: Timers { heartbeat_ms: 40, election_min_ms: 800, election_max_ms: 1_200 },
        ..settings(id)
    };
    let world = World::empty([1, 2, 3].map(|id| (id, MemoryDisk::new())).into());
    *world.hub.delay.lock() = Duration::from_millis(60);
    for id in [1, 2, 3] {
        world.start(far(id)).await;
    }
    world.node(1).initialize([1, 2, 3].map(member).into(), "Uji".into(), Vec::new()).await.unwrap();
    let ages = || world.all().iter().map(Cluster::leader_age_ms).collect::<Vec<_>>();
    until("all have an age", || ages().iter().all(|age| *age >= 0)).await;
    let known = runtime::now();
    until("all have heard since", || {
        let since = i64::try_from(runtime::since(known).as_millis()).unwrap();
        ages().iter().all(|age| *age < since)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_batch_sent_to_follower_is_answered_in_order() {
    let world = World::of(3).await;
    let node = world.node(world.follower().await);
    let before = node.status().last_index;
    let items: Vec<Item> = (0..3_000).map(|_| world.item()).collect();
    let results = node.propose(Principal::System, items).await;
    assert_eq!(numbers(&results), (4..3_004).collect::<Vec<u64>>());
    let entries = world.node(world.leader().await).status().last_index - before;
    assert!(entries >= 2, "{entries} entries for 3,000 items");
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn oversized_item_fails_without_affecting_others() {
    let world = World::of(1).await;
    let credential = NewCredential::Password("x".repeat(300 * 1024));
    let account = AccountDefinition { credential, ..account_definition("besar", Role::SuperAdmin, "0") };
    let large = Item { request: None, command: Command::DefineAccounts(vec![account]) };
    let results = world.node(1).propose(Principal::System, vec![world.item(), large, world.item()]).await;
    assert!(results[0].is_ok());
    assert_eq!(results[1], Err(ProposeError::TooLarge));
    assert!(results[2].is_ok(), "those after it are written: {results:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_follower_catches_up() {
    let world = World::of(3).await;
    let away = world.follower().await;
    world.kill(away).await;
    let leader = world.node(world.leader().await);
    world.write_items(&leader, 50).await;
    let back = world.start(settings(away)).await;
    back.wait_ready(TIMEOUT).await.unwrap();
    world.agree().await;
    until("its age is known", || back.leader_age_ms() >= 0).await;
    until("its release is known", || {
        let status = leader.status();
        status.members.iter().all(|member| member.release.is_some() && member.reachable)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rocksdb_cluster_keeps_writes_across_full_restart() {
    let directories: Vec<_> = (0..3).map(|_| tempfile::tempdir().unwrap()).collect();
    let disks: BTreeMap<u64, RocksDisk> =
        (1_u64..).zip(&directories).map(|(id, directory)| (id, RocksDisk::new(directory.path()))).collect();
    let world = World::on(disks).await;
    let mut last = 0;
    for id in [1, 2, 3] {
        last = number(&write(&world.node(id), world.item()).await);
    }
    world.kill_all_but(&[]).await;
    for id in [1, 2, 3] {
        world.start(settings(id)).await;
    }
    let node = world.node(2);
    node.wait_ready(TIMEOUT).await.unwrap();
    assert_eq!(number(&write(&node, world.item()).await), last + 1);
    world.agree().await;
}
