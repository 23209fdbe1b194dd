//! Snapshot transfers to a node that lags behind the purged log.

use std::sync::atomic::Ordering;
use std::time::Duration;

use store::{MemoryDisk, MemoryEngine};
use tally::command::Principal;

use super::harness::{TIMEOUT, World, until, write};
use crate::{Cluster, Settings};

/// Stops a follower and purges the leader's log past the follower's last index. Returns the follower's settings and
/// that index.
async fn leave_behind(world: &World<MemoryDisk>) -> (Settings, u64) {
    let away = world.follower().await;
    let settings = world.node(away).settings().clone();
    let behind = world.node(away).status().last_index;
    world.kill(away).await;
    let leader = world.node(world.leader().await);
    world.write_items(&leader, 60).await;
    // The housekeeping task purges log entries once they are in a snapshot and in the flushed state.
    let index = leader.snapshot().await.unwrap();
    assert!(index > behind);
    leader.machine().flush().unwrap();
    until("the log is purged beyond the node", || leader.status().purged > behind + 1).await;
    assert!(leader.status().purged <= index);
    (settings, behind)
}

/// Builds a snapshot, and waits until the log is purged up to a few entries before the snapshot.
async fn purge(node: &Cluster<MemoryEngine>) {
    let index = node.snapshot().await.unwrap();
    node.machine().flush().unwrap();
    until("the log is purged", || node.status().purged + 11 >= index).await;
}

/// Starts a slow snapshot transfer of several chunks. Returns the sender, the receiver, and the third node, whose own
/// snapshot is five entries newer.
async fn slow_transfer(world: &World<MemoryDisk>) -> [Cluster<MemoryEngine>; 3] {
    let (settings, _) = leave_behind(world).await;
    let sender = world.node(world.leader().await);
    let other = world.node(world.follower().await);
    for _ in 0..40 {
        let results = sender.propose(Principal::System, (0..200).map(|_| world.item()).collect()).await;
        assert!(results.iter().all(Result::is_ok));
    }
    purge(&sender).await;
    world.write_items(&sender, 5).await;
    world.all_applied().await;
    purge(&other).await;
    *world.hub.bulk_delay.lock() = Duration::from_millis(100);
    let receiver = world.start(settings).await;
    until("the first chunk", || receiver.snapshot_bytes().received > 0).await;
    [sender, receiver, other]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_transfer_survives_leader_change() {
    let world = World::of(3).await;
    let [sender, receiver, successor] = slow_transfer(&world).await;
    sender.transfer(Some(successor.settings().node)).await.unwrap();
    write(&successor, world.item()).await;
    world.agree().await;
    let size = sender.machine().current_snapshot().unwrap().manifest().size();
    assert!(size > 256 * 1024, "{size} bytes are too few chunks");
    assert_eq!((receiver.snapshot_bytes().received, successor.snapshot_bytes().sent), (size, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn next_leader_sends_snapshot_when_sender_dies() {
    let world = World::of(3).await;
    let [sender, receiver, successor] = slow_transfer(&world).await;
    let id = sender.settings().node.0;
    drop(sender);
    world.kill(id).await;
    world.wait_disk_released(id).await;
    world.leader_of_others(id).await;
    world.agree().await;
    write(&receiver, world.item()).await;
    assert!(successor.snapshot_bytes().sent > 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failed_flush_of_received_snapshot_stops_node() {
    let world = World::of(3).await;
    let (settings, _) = leave_behind(&world).await;
    world.disk(settings.node.0).fail_next_file_sync("staging/");
    let back = world.start(settings).await;
    let why = tokio::time::timeout(TIMEOUT, back.stopped()).await.unwrap();
    assert!(why.contains("flushing staging/") && why.contains("check the disk"), "{why}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_behind_purged_log_receives_snapshot() {
    let world = World::of(3).await;
    let (settings, behind) = leave_behind(&world).await;
    let back = world.start(settings).await;
    back.wait_ready(TIMEOUT).await.unwrap();
    until("it has the snapshot", || back.status().snapshot.is_some_and(|index| index > behind)).await;
    world.agree().await;
    write(&back, world.item()).await;
    world.agree().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_stream_resumes_after_the_receiver_restarts() {
    let world = World::of(3).await;
    let [sender, receiver, _] = slow_transfer(&world).await;
    let settings = receiver.settings().clone();
    drop(receiver);
    world.kill(settings.node.0).await;
    let back = world.start(settings).await;
    world.agree().await;
    let size = sender.machine().current_snapshot().unwrap().manifest().size();
    let bytes = back.snapshot_bytes();
    assert!(bytes.resumed > 0 && bytes.received < size, "{bytes:?} of {size}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_that_loses_an_installed_snapshot_is_fenced_and_stops() {
    let mut world = World::of(3).await;
    let (settings, _) = leave_behind(&world).await;
    let id = settings.node.0;
    let old = world.disk(id).copy();
    let leader = world.node(world.leader().await);
    let purged = leader.status().purged;
    // The peer acknowledges the snapshot, but no heartbeat or entry after it.
    world.hub.only_bulk.store(true, Ordering::Relaxed);
    drop(world.start(settings.clone()).await);
    until("the leader has the acknowledgement", || {
        leader.status().members.iter().any(|peer| peer.member.id.0 == id && peer.index >= Some(purged))
    })
    .await;
    world.kill(id).await;

    world.add_disk(id, old);
    world.hub.only_bulk.store(false, Ordering::Relaxed);
    let node = world.start(settings).await;
    until("it ends", || node.failure().is_some_and(|why| why.contains("rejoin"))).await;
    write(&leader, world.item()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_is_never_purged_beyond_persisted_state() {
    let (world, node) = World::with_leader(1).await;
    world.write_items(&node, 40).await;
    let index = node.snapshot().await.unwrap();
    until("a purge", || node.status().purged > 0).await;
    let persisted = node.machine().persisted_applied().map_or(0, |id| id.index);
    let purged = node.status().purged;
    assert!(purged <= persisted.min(index), "purged {purged}, persisted {persisted}, snapshot {index}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_keeps_working_while_no_snapshot_can_be_built() {
    let directory = tempfile::tempdir().unwrap();
    let world = World::on([(1, store::RocksDisk::new(directory.path()))].into()).await;
    let node = world.node(1);
    write(&node, world.item()).await;
    // A file in the place of the directory fails every build, as a full disk does.
    let snapshots = directory.path().join("snapshots");
    std::fs::remove_dir_all(&snapshots).ok();
    std::fs::File::create(&snapshots).unwrap();
    node.snapshot().await.unwrap_err();
    assert!(node.is_snapshot_failing());
    write(&node, world.item()).await;
    assert_eq!(node.failure(), None);

    std::fs::remove_file(&snapshots).unwrap();
    let index = node.snapshot().await.unwrap();
    assert_eq!(node.status().snapshot, Some(index));
    assert!(!node.is_snapshot_failing());
}
