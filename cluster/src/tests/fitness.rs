//! Tests of nodes that must not lead or must be ignored, because their clock is wrong or their state is not flushed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use store::{MemoryDisk, MemoryEngine};
use tally::command::Principal;
use tally::ids::{LogTime, NodeId};
use tally::query::StateQueries as _;

use super::harness::{LEVEL_NEWEST, TIMEOUT, World, assert_refused, member, settings, until, write};
use crate::fitness::Obstacle;
use crate::{Clock, Cluster, Settings, SystemClock};

#[derive(Default)]
struct SkewedClock(AtomicU64);

impl Clock for SkewedClock {
    fn now(&self) -> LogTime {
        LogTime(SystemClock.now().0 + self.0.load(Ordering::Relaxed))
    }
}

/// Restarts a follower with an adjustable clock, and makes it the leader.
async fn leader_with_skewed_clock(
    world: &World<MemoryDisk>,
) -> (u64, Cluster<MemoryEngine>, Arc<SkewedClock>) {
    let id = world.follower().await;
    let clock = Arc::new(SkewedClock::default());
    world.kill(id).await;
    let node = world.start(Settings { clock: clock.clone(), ..settings(id) }).await;
    until("it follows", || node.leader().is_some()).await;
    assert_eq!(node.transfer(Some(NodeId(id))).await.unwrap(), NodeId(id));
    (id, node, clock)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_with_wrong_clock_stops_leading_until_corrected() {
    let world = World::of(3).await;
    let (id, node, clock) = leader_with_skewed_clock(&world).await;
    until("clocks are known", || node.clock_deviation_ms().is_some()).await;
    write(&node, world.item()).await;

    clock.0.store(60_000, Ordering::Relaxed);
    let other = world.leader_of_others(id).await;
    until("its clock is known to be wrong", || node.clock_deviation_ms().is_some_and(|ms| ms > 50_000)).await;
    // A write through this node still succeeds, because its timestamp comes from the new leader's clock.
    write(&node, world.item()).await;
    until("all see it as wrong", || world.node(other).features().skew.clock_is_wrong(NodeId(id))).await;
    assert_refused(world.node(other).transfer(Some(NodeId(id))).await, "clock");

    clock.0.store(0, Ordering::Relaxed);
    until("its clock is right again", || !world.node(other).features().skew.clock_is_wrong(NodeId(id))).await;
    until("it may lead again", || !node.features().fitness.has(Obstacle::Clock)).await;
    until("the leader knows", || {
        world.node(other).features().transfer.eligibility().unfit(NodeId(id)).is_none()
    })
    .await;
    world.node(other).transfer(Some(NodeId(id))).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_time_ignores_leader_clock_jump() {
    let world = World::of(3).await;
    let (_, node, clock) = leader_with_skewed_clock(&world).await;
    until("clocks are known", || node.features().skew.knows_majority_time()).await;
    // Kill a follower. With only two clocks left, the leader cannot tell which of them is wrong.
    world.kill(world.follower().await).await;
    // A node follows a step of this size, so only the other clock can hold log time back.
    clock.0.store(crate::steady::STEP_MS_MAX / 2, Ordering::Relaxed);
    world.write_items(&node, 20).await;
    let log_ms = node.view().ledger().unwrap().log_time.0;
    let now_ms = SystemClock.now().0;
    assert!(log_ms < now_ms + 60_000, "log time {log_ms}, clock {now_ms}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn step_of_all_clocks_is_followed_only_after_a_majority_restarts() {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let world = World::of(3).await;
    let clock = Arc::new(SkewedClock::default());
    let restart = async |id| {
        world.kill(id).await;
        let node = world.start(Settings { clock: clock.clone(), ..settings(id) }).await;
        node.wait_ready(TIMEOUT).await.unwrap();
        until("clocks are known", || node.clock_deviation_ms().is_some()).await;
    };
    for id in 1..=3 {
        restart(id).await;
    }
    let log_time_after_writes = async || {
        world.write_items(&world.node(3), 5).await;
        world.all_applied().await;
        world.node(3).view().ledger().unwrap().log_time.0
    };

    clock.0.store(DAY_MS, Ordering::Relaxed);
    for node in world.all() {
        node.features().greetings.poll_peers().await;
        assert!(node.clock_step_ms() > 86_000_000, "{}", node.clock_step_ms());
    }
    assert!(log_time_after_writes().await <= SystemClock.now().0 + 60_000);

    restart(1).await;
    until("it is known to be wrong", || world.node(1).features().fitness.has(Obstacle::Clock)).await;
    assert!(log_time_after_writes().await <= SystemClock.now().0 + 60_000);

    restart(2).await;
    until("the third node follows too", || world.node(3).clock_step_ms() == 0).await;
    assert!(log_time_after_writes().await > SystemClock.now().0 + DAY_MS / 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn drained_node_leads_when_no_other_can() {
    let world = World::of(3).await;
    let leader = world.leader().await;
    for id in (1..=3).filter(|id| *id != leader) {
        world.node(id).drain().await.unwrap();
    }
    world.kill(leader).await;
    let next = world.leader_of_others(leader).await;
    write(&world.node(next), world.item()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_refuses_unsupported_feature_level() {
    let (world, node) = World::with_leader(3).await;
    assert_refused(node.raise_level(LEVEL_NEWEST + 1).await, "upgrade");
    node.snapshot().await.unwrap();
    let mut manifest = node.machine().current_snapshot().unwrap().manifest().clone();
    manifest.meta.level = LEVEL_NEWEST + 1;
    let follower = world.node(world.follower().await);
    let refused = follower
        .features()
        .snapshot_receiver()
        .offer(node.settings().node, manifest.encode())
        .await
        .unwrap_err();
    assert!(refused.contains("level"), "{refused}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn learner_with_outdated_release_is_never_promoted() {
    let (mut world, leader) = World::with_leader(3).await;
    let before = leader.view().ledger().unwrap().level;
    until("the others have reported their levels", || {
        (1..=3).map(NodeId).filter(|id| leader.features().greetings.reports().contains_key(id)).count() >= 2
    })
    .await;
    leader.raise_level(before + 1).await.unwrap();
    let id = leader.allocate_node().await.unwrap();
    world.add_disk(id.0, MemoryDisk::new());
    let joined = world.start_release(settings(id.0), before).await;
    leader.add_member(member(id.0)).await.unwrap();
    // The new node's release is too old, so its promotion must be refused. The node stops by itself, and may not have
    // reported its feature levels by then. The promotion is refused in either case.
    let follower = NodeId(world.follower().await);
    for refused in [leader.promote(id).await, leader.replace(follower, id).await] {
        let refused = refused.unwrap_err();
        assert!(refused.to_string().contains("level"), "{refused}");
    }
    // The new node stops instead of applying entries above its feature level.
    until("it ends", || joined.failure().is_some_and(|why| why.contains("feature level"))).await;
    assert!(joined.view().ledger().unwrap().level <= before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promoting_existing_voter_succeeds_even_if_voter_is_offline() {
    let (world, leader) = World::with_leader(3).await;
    let gone = world.follower().await;
    world.kill(gone).await;
    leader.promote(NodeId(gone)).await.unwrap();
    leader.promote(leader.settings().node).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_state_flush_triggers_leadership_transfer() {
    let mut world = World::of(3).await;
    let id = world.follower().await;
    world.kill(id).await;
    world.memory.buffer_bytes_max = 0;
    let node = world.start(settings(id)).await;
    write(&node, world.item()).await;
    world.all_applied().await;
    node.transfer(Some(NodeId(id))).await.unwrap();
    write(&node, world.item()).await;

    let state = world.disk(id).database("state-000001").unwrap();
    state.set_hangs(true);
    let stalled = async {
        loop {
            node.propose(Principal::System, vec![world.item()]).await;
        }
    };
    let leader = tokio::select! {
        leader = world.leader_of_others(id) => leader,
        never = stalled => never,
    };
    write(&world.node(leader), world.item()).await;
    assert!(node.applied_index() < world.node(leader).applied_index());

    state.set_hangs(false);
    world.agree().await;
}
