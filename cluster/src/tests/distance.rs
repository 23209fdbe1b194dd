//! Tests of voters that are far apart, with the default timers. Time is virtual, so it counts only the network.

use std::time::Duration;

use futures_util::future::join_all;
use store::{MemoryDisk, MemoryEngine};

use super::harness::{World, member, settings, until, write};
use crate::handle::Cluster;
use crate::read::ReadMode;
use crate::runtime;
use crate::settings::Settings;
use crate::timers::Timers;

/// Timers have a resolution of a millisecond, and a request passes several.
const ROUNDING: Duration = Duration::from_millis(3);

/// Three voters at the newest level that have measured their distance.
async fn apart(round_trip: Duration) -> World<MemoryDisk> {
    let world = World::empty([1, 2, 3].map(|id| (id, MemoryDisk::new())).into());
    *world.hub.delay.lock() = round_trip / 2;
    for id in [1, 2, 3] {
        world.start(Settings { timers: Timers::LAN, apply_inline: true, ..settings(id) }).await;
    }
    let raises = crate::floor::raises(1, tally::LEVEL_NEWEST);
    world.node(1).initialize([1, 2, 3].map(member).into(), "Uji".into(), raises).await.unwrap();
    world.all_applied().await;
    runtime::sleep(Duration::from_secs(10)).await;
    assert!(world.all().iter().all(|node| node.timers() != Timers::LAN));
    world
}

/// The longest time that `request` takes if `clients` start it, each a little after the other.
async fn slowest<F: Future>(clients: u32, request: impl Fn() -> F) -> Duration {
    let timed = (0..clients).map(async |client| {
        runtime::sleep(Duration::from_millis(3) * client).await;
        let began = runtime::now();
        request().await;
        runtime::since(began)
    });
    join_all(timed).await.into_iter().max().unwrap()
}

fn terms(world: &World<MemoryDisk>) -> Vec<u64> {
    world.all().iter().map(|node| node.status().term).collect()
}

#[tokio::test(start_paused = true)]
async fn distant_voters_keep_their_leader_and_count_every_heartbeat() {
    for round_trip_ms in [16, 60, 150, 400] {
        let world = apart(Duration::from_millis(round_trip_ms)).await;
        let leader = world.node(world.leader().await);
        let (before, (sent, unanswered)) = (terms(&world), leader.heartbeats());
        runtime::sleep(Duration::from_secs(10)).await;
        write(&leader, world.item()).await;
        assert_eq!(terms(&world), before, "{round_trip_ms} ms");
        assert!(
            leader.heartbeats().0 >= sent + 2 * 190,
            "a long link gets as many heartbeats as a short one"
        );
        assert_eq!(leader.heartbeats().1, unanswered, "{round_trip_ms} ms");
        world.kill_all_but(&[]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn writes_and_reads_take_one_round_trip_at_the_leader_and_two_at_a_follower() {
    let round_trip = Duration::from_millis(60);
    let world = apart(round_trip).await;
    for (id, trips) in [(world.leader().await, 1), (world.follower().await, 2)] {
        let node: Cluster<MemoryEngine> = world.node(id);
        // This opens the stream for forwarded writes.
        write(&node, world.item()).await;
        let writes = slowest(40, || write(&node, world.item())).await;
        let reads = slowest(40, || async { node.read(ReadMode::Linearizable, None).await.unwrap() }).await;
        for took in [writes, reads] {
            assert!(
                (round_trip * trips..=round_trip * trips + ROUNDING).contains(&took),
                "{writes:?}, {reads:?}"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn thousand_writes_share_a_round_trip() {
    let round_trip = Duration::from_millis(60);
    let world = apart(round_trip).await;
    let leader = world.node(world.leader().await);
    let began = runtime::now();
    join_all((0..1_000).map(|_| write(&leader, world.item()))).await;
    assert!(runtime::since(began) < round_trip * 3 / 2, "{:?}", runtime::since(began));
}

#[tokio::test(start_paused = true)]
async fn distant_voters_replace_a_lost_leader_in_one_term() {
    let world = apart(Duration::from_millis(60)).await;
    let (lost, follower) = (world.leader().await, world.follower().await);
    let term = terms(&world)[0];
    world.kill(lost).await;
    let began = runtime::now();
    write(&world.node(follower), world.item()).await;
    assert!(runtime::since(began) < Duration::from_millis(900), "{:?}", runtime::since(began));
    assert_eq!(terms(&world), [term + 1; 2]);
}

#[tokio::test(start_paused = true)]
async fn new_leader_finds_the_end_of_a_shorter_log_without_a_search() {
    let round_trip = Duration::from_millis(60);
    let world = apart(round_trip).await;
    let (lost, behind) = (world.leader().await, world.follower().await);
    let (leader, ahead) = (world.node(lost), world.node(6 - lost - behind));
    join_all((0..1_000).map(|_| write(&leader, world.item()))).await;
    world.all_applied().await;
    // The leader reaches one follower only with heartbeats.
    world.hub.no_appends.store(true, std::sync::atomic::Ordering::Relaxed);
    world.node(behind).reconnect();
    write(&leader, world.item()).await;
    assert!(world.node(behind).status().last_index < ahead.status().last_index);
    world.kill(lost).await;
    world.hub.no_appends.store(false, std::sync::atomic::Ordering::Relaxed);
    until("the longer log leads", || ahead.is_leader()).await;
    let elected = runtime::now();
    write(&ahead, world.item()).await;
    assert!(runtime::since(elected) < round_trip * 5, "{:?}", runtime::since(elected));
}

/// After a pause, a deposed leader is in the same position: its lease seems valid, and no majority follows it.
#[tokio::test(start_paused = true)]
async fn leader_with_a_valid_lease_but_no_majority_answers_no_read() {
    let world = apart(Duration::from_millis(60)).await;
    let id = world.leader().await;
    let leader = world.node(id);
    world.kill_all_but(&[id]).await;
    assert!(leader.features().raft.get_read_linearizer(openraft::ReadPolicy::LeaseRead).await.is_ok());
    assert_eq!(leader.read(ReadMode::Linearizable, None).await.err(), Some(crate::ReadError::NoLeader));
}

#[tokio::test(start_paused = true)]
async fn leader_without_a_majority_pauses_long_enough_for_a_distant_election() {
    let world = apart(Duration::from_millis(150)).await;
    let id = world.leader().await;
    let leader = world.node(id);
    world.kill_all_but(&[id]).await;
    let mut pauses = Vec::new();
    for _ in 0..40 {
        let (sent, began) = (leader.heartbeats().0, runtime::now());
        until("the next heartbeat", || leader.heartbeats().0 > sent).await;
        pauses.push(runtime::since(began));
    }
    let election = Duration::from_millis(3 * leader.timers().election_max_ms);
    assert!(pauses.iter().any(|pause| *pause >= election), "{pauses:?}");
}

#[tokio::test(start_paused = true)]
async fn transfer_between_distant_voters_takes_one_term() {
    let world = apart(Duration::from_millis(150)).await;
    for _ in 0..3 {
        let (leader, next) = (world.node(world.leader().await), world.follower().await);
        let term = terms(&world)[0];
        assert_eq!(leader.transfer(Some(tally::ids::NodeId(next))).await.unwrap().0, next);
        runtime::sleep(Duration::from_secs(3)).await;
        assert_eq!((world.leader().await, terms(&world)), (next, vec![term + 1; 3]));
    }
}

#[tokio::test(start_paused = true)]
async fn distant_learner_of_near_voters_keeps_up_without_slowing_their_timers() {
    let inline = |id| Settings { timers: Timers::LAN, apply_inline: true, ..settings(id) };
    let mut world = World::with([1, 2, 3].map(|id| (id, MemoryDisk::new())).into(), inline).await;
    let leader = world.node(world.leader().await);
    runtime::sleep(Duration::from_secs(5)).await;
    // Only new connections get the delay.
    *world.hub.delay.lock() = Duration::from_millis(100);
    let (id, learner) = world.add_learner(&leader, inline).await;
    runtime::sleep(Duration::from_secs(5)).await;
    let (_, unanswered) = leader.heartbeats();
    write(&leader, world.item()).await;
    runtime::sleep(Duration::from_secs(5)).await;
    assert_eq!(learner.applied_index(), leader.applied_index());
    assert!(leader.features().node.alive().contains(&id.0));
    assert_eq!((leader.heartbeats().1, leader.timers()), (unanswered, Timers::LAN));
}
