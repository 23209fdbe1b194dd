//! Tests that a tampered state is detected, and that a correct state is never reported as wrong.

use std::time::Duration;

use store::MemoryDisk;
use store::codec::{decode_row, encode_row};
use store::engine::{Batch, Disk, Engine as _, OpenMode, Reader as _};
use tally::aggregate::Aggregate;
use tally::command::{Command, Principal};
use tally::contest::Contest;
use tally::ids::{ContestId, NodeId};
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};
use tally::sample;

use super::harness::{TIMEOUT, World, settings, until, write};
use crate::{Cluster, ReadError, ReadMode, Scrub, Settings};

/// Key of the ledger row; see `docs/developing/data-format.md`.
const LEDGER: [u8; 1] = [0x10];

/// Changes one letter of the ledger row on a stopped node's disk. The checksum stays valid, as it would after a
/// software bug.
fn tamper(disk: &MemoryDisk) {
    let current = disk.read("CURRENT").unwrap().unwrap();
    let directory = String::from_utf8(current.to_vec()).unwrap();
    let engine = disk.open(directory.split(' ').next().unwrap(), OpenMode::Open).unwrap();
    let bytes = engine.get(&LEDGER).unwrap().unwrap();
    let Row::Ledger(mut ledger) = decode_row(&RowKey::Ledger, &bytes).unwrap() else { panic!("a ledger") };
    ledger.name = "Ujj".into();
    let mut batch = Batch::new();
    batch.put(LEDGER, encode_row(&Row::Ledger(ledger)));
    engine.write(&batch).unwrap();
    engine.flush().unwrap();
}

/// Returns a cluster of three nodes, and the id of the node with a tampered row.
async fn tampered(settings: impl Fn(u64) -> Settings) -> (World<MemoryDisk>, u64) {
    let world = World::of(3).await;
    for id in [1, 2, 3] {
        write(&world.node(id), world.item()).await;
    }
    let wrong = world.follower().await;
    let written = world.node(world.leader().await).machine().applied().id;
    until("it has what was written", || world.node(wrong).machine().applied().id >= written).await;
    world.node(wrong).machine().flush().unwrap();
    world.kill(wrong).await;
    world.wait_disk_released(wrong).await;
    tamper(&world.disk(wrong));
    let back = world.start(settings(wrong)).await;
    back.wait_ready(TIMEOUT).await.unwrap();
    (world, wrong)
}

/// Writes an item and then a `Mark` command, which makes all nodes record their state hash.
async fn point(world: &World<MemoryDisk>) {
    let leader = world.node(world.leader().await);
    write(&leader, world.item()).await;
    leader.features().proposals.system(Command::Mark).await.unwrap();
}

fn differing(node: &Cluster<store::MemoryEngine>) -> Vec<NodeId> {
    node.equality().differing
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_node_with_tampered_row_is_quarantined() {
    let (world, wrong) = tampered(settings).await;
    point(&world).await;
    until("it knows", || world.node(wrong).quarantine().is_some()).await;
    let reason = world.node(wrong).quarantine().unwrap();
    assert!(reason.contains("ledger"), "the part is named: {reason}");
    until("all know", || world.all().iter().all(|node| differing(node) == [NodeId(wrong)])).await;
    let right: Vec<u64> = (1..=3).filter(|id| *id != wrong).collect();
    assert!(right.iter().all(|id| world.node(*id).quarantine().is_none()));
    let read = world.node(wrong).read(ReadMode::Local, None).await;
    assert!(matches!(read.err(), Some(ReadError::Quarantined(_))));

    // The quarantine survives a restart.
    world.kill(wrong).await;
    let back = world.start(settings(wrong)).await;
    assert_eq!(back.quarantine(), Some(reason));
    let refused = world.node(right[0]).transfer(Some(NodeId(wrong))).await;
    assert!(refused.is_err(), "a transfer to it is refused: {refused:?}");

    // The quarantined node still votes and appends, so it forms a majority with either of the other nodes.
    let leader = world.leader().await;
    let left = right.iter().copied().find(|id| *id != leader).unwrap();
    world.kill(leader).await;
    until("the other leads", || world.node(left).is_leader()).await;
    assert!(!write(&world.node(left), world.item()).await.replay);
    assert!(!back.is_leader());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn diverged_leader_transfers_leadership() {
    let (world, wrong) = tampered(settings).await;
    world.node(wrong).transfer(Some(NodeId(wrong))).await.unwrap();
    assert_eq!(world.leader().await, wrong);
    point(&world).await;
    until("it is quarantined", || world.node(wrong).quarantine().is_some()).await;
    let leader = world.leader_of_others(wrong).await;
    write(&world.node(leader), world.item()).await;
    assert!(world.node(leader).quarantine().is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn background_scrubber_detects_tampered_row() {
    let scrub = Scrub { interval: Duration::from_millis(50), ..Scrub::default() };
    let (world, wrong) = tampered(|id| Settings { scrub, ..settings(id) }).await;
    until("the scrubber found it", || world.node(wrong).quarantine().is_some()).await;
    let reason = world.node(wrong).quarantine().unwrap();
    assert!(reason.contains("scrubber") && reason.contains("ledger"), "{reason}");
    until("the others report it", || world.all().iter().all(|node| differing(node) == [NodeId(wrong)])).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn equal_states_pass_every_comparison() {
    let world = World::of(3).await;
    for id in [1, 2, 3] {
        write(&world.node(id), world.item()).await;
        point(&world).await;
    }
    let newest = world.node(1).machine().hash_points().last().unwrap().index;
    until("all agree", || {
        world.all().iter().all(|node| node.equality().agreed.is_some_and(|index| index >= newest))
    })
    .await;
    for node in world.all() {
        let equality = node.equality();
        assert_eq!((equality.quarantine, equality.differing, equality.split), (None, Vec::new(), None));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_rebuilds_party_totals_that_differ_from_its_stored_sums() {
    let scrub = Scrub { interval: Duration::from_millis(50), ..Scrub::default() };
    let world = World::of(1).await;
    let id = ContestId::parse("pdpd-0").unwrap();
    let contest = Command::DefineContest(Contest { id, kind: "pdpd".to_owned(), ..sample::contest() });
    let regions = Command::DefineRegions(vec![sample::region_definition("11")]);
    world.node(1).propose(Principal::Operator, vec![sample::item(regions), sample::item(contest)]).await;
    assert!(world.node(1).machine().view().catalog().election_of(&id).is_some());
    world.kill(1).await;
    let node = world.start(Settings { scrub, ..settings(1) }).await;
    node.wait_ready(TIMEOUT).await.unwrap();
    write(&node, world.item()).await;
    let checks = || node.machine().party_totals_checks();
    until("two checks", || checks().checks >= 2).await;
    assert_eq!(checks().rebuilds, 0);

    // The sums in memory never learn of this row. Views read it after the next flush.
    let nation = RegionCode::NATION;
    let key = [&[0x19][..], &id.bytes()[..], &[0], &nation.number().to_be_bytes()].concat();
    let mut batch = Batch::new();
    batch.put(key, encode_row(&Row::Aggregate(Aggregate { reported: 5, ..Aggregate::default() })));
    world.disk(1).database("state-000001").unwrap().write(&batch).unwrap();
    write(&node, world.item()).await;
    node.machine().flush().unwrap();
    until("the rebuild", || checks().rebuilds == 1).await;
    let view = node.machine().view();
    let sums = view.catalog().election_of(&id).unwrap().aggregate(nation, |id| view.aggregate(id, nation));
    assert_eq!(sums.unwrap().unwrap().reported, 5);
}
