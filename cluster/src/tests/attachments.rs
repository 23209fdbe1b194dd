//! Attachments reach a majority before they are referenced, reach all voters eventually, and are never served damaged.

use std::time::Duration;

use store::engine::Disk as _;
use store::{AttachmentMetadata, Engine, MediaType, MemoryEngine};
use tally::command::{FormStep, Item, Principal, RequestIdentity};
use tally::form::Form;
use tally::ids::{AttachmentId, Fingerprint, LogTime, NodeId, RequestKey, hex};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::region::StationCode;
use tally::rules::RuleSet;
use tally::sample::{self, Country, item, ppwp};
use tally::station::Submission;

use super::catching_up::without_scrub;
use super::harness::{TIMEOUT, World, settings, until};
use crate::settings::{ATTACHMENT_PART_BYTES as PART_BYTES, ATTACHMENT_UNNAMED_MS, Settings};
use crate::{AttachmentFailure, Cluster, DiskLevel, ProposeError, StoredAttachment};

pub(super) const OFFICER: Principal = sample::signed_in(1);

pub(super) fn content(number: u8, length: usize) -> Vec<u8> {
    (0..length).map(|place| number.wrapping_add(u8::try_from(place % 253).unwrap())).collect()
}

pub(super) async fn store<E: Engine>(
    node: &Cluster<E>,
    bytes: &[u8],
    deadline: Duration,
) -> Result<StoredAttachment, AttachmentFailure> {
    let mut upload = node.begin_attachment().await?;
    for part in bytes.chunks(50_000) {
        upload.write(part).await?;
    }
    upload.finish(AttachmentMetadata { media_type: MediaType::Png, scan: None }, deadline).await
}

async fn read<E: Engine>(node: &Cluster<E>, id: AttachmentId) -> Result<Vec<u8>, AttachmentFailure> {
    let reader = node.open_attachment(id, TIMEOUT).await?;
    let mut bytes = Vec::new();
    loop {
        let part = reader.read(u64::try_from(bytes.len()).unwrap(), 100_000)?;
        if part.is_empty() {
            return Ok(bytes);
        }
        bytes.extend_from_slice(&part);
    }
}

pub(super) fn path(id: AttachmentId) -> String {
    format!("blobs/{}/{}", &hex(&id.0)[..3], hex(&id.0))
}

pub(super) fn holds<E: Engine>(node: &Cluster<E>, id: AttachmentId) -> bool {
    node.machine().attachment_files().contains(id).unwrap()
}

fn station(number: u64) -> StationCode {
    StationCode::new(1_101_012_001_000 + number).unwrap()
}

/// Defines a village with stations, a contest and an officer.
pub(super) async fn define_election(node: &Cluster<MemoryEngine>) {
    let country = Country::with_stations((1..600).map(station));
    // The cluster is founded already.
    let master_data = country.master_data().into_iter().skip(1).map(|command| (Principal::Operator, command));
    let sign_in = country.sign_in().into_iter().map(|command| (Principal::System, command));
    for (principal, command) in master_data.chain(sign_in) {
        let results = node.propose(principal, vec![item(command)]).await;
        let outcome = &results[0].as_ref().unwrap().outcome;
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    }
}

pub(super) fn report(number: u64, attachments: &[AttachmentId], holders: &[u64]) -> Item {
    let submission = Submission {
        form: Form { votes: vec![5, 0, 0], ..Form::default() },
        confirm: RuleSet(!1),
        reason: Some("uji".into()),
        attachments: attachments.to_vec(),
        holders: holders.iter().copied().map(NodeId).collect(),
        ..Submission::default()
    };
    let key = u128::from(number).to_be_bytes();
    Item {
        request: Some(RequestIdentity { key: RequestKey(key), fingerprint: Fingerprint(key) }),
        command: FormStep::Report { submission }.on(ppwp(), station(number)),
    }
}

async fn report_with(node: &Cluster<MemoryEngine>, number: u64, id: AttachmentId) {
    let results = node.propose(OFFICER, vec![report(number, &[id], &[])]).await;
    let outcome = &results[0].as_ref().unwrap().outcome;
    assert!(matches!(outcome, Outcome::Tallied { .. }), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn attachment_is_replicated_before_its_form_is_accepted() {
    let mut world = World::of(3).await;
    let follower = world.node(world.follower().await);
    let leader = world.node(world.leader().await);
    define_election(&follower).await;
    let bytes = content(1, 700_000);
    let stored = store(&follower, &bytes, TIMEOUT).await.unwrap();
    let id = stored.record.id;
    assert!(stored.holders.len() >= 2, "{stored:?}");
    for node in world.all().iter().filter(|node| stored.holders.contains(&node.settings().node)) {
        assert!(holds(node, id));
    }
    // An item lists the nodes that store its attachment. The leader refuses the item unless those nodes are a majority
    // of the voters, even if a peer forwarded it.
    for few in [&[][..], &[leader.settings().node.0], &[1, 8, 9], &[2, 2, 2]] {
        let results =
            leader.features().proposals.propose_forwarded(OFFICER, vec![report(2, &[id], few)]).await;
        assert_eq!(results, [Err(ProposeError::AttachmentNotHeld)], "{few:?}");
    }
    // An unknown attachment gets its own error, and the other items are still written.
    let unknown = AttachmentId([9; 32]);
    let items = vec![report(2, &[unknown], &[]), report(3, &[id], &[]), report(4, &[], &[])];
    let results = follower.propose(OFFICER, items).await;
    assert_eq!(results[0], Err(ProposeError::AttachmentUnknown));
    assert!(
        results[1..].iter().all(|result| matches!(
            result.as_ref().map(|answer| &answer.outcome),
            Ok(Outcome::Tallied { .. })
        ))
    );
    until("all have it", || world.all().iter().all(|node| holds(node, id))).await;
    world.agree().await;
    for node in world.all() {
        assert_eq!(node.view().attachments(None, 10).unwrap(), [id]);
        assert_eq!(node.view().attachment(id).unwrap().unwrap().station, station(3));
    }
    let missing = leader.features().attachments.missing_for(&[1, 2, 3].into()).await.unwrap();
    assert_eq!((missing.named, missing.lacking.len(), missing.without_majority), (1, 0, 0));
    // Node 7 is not a member, so it counts as lacking every attachment.
    let missing =
        leader.features().attachments.missing_for(&[leader.settings().node.0, 7].into()).await.unwrap();
    assert_eq!((missing.lacking[&NodeId(7)], missing.without_majority), (1, 1));
    // An edge node fetches an attachment on demand.
    let (edge_id, edge) = world.add_learner(&leader, |id| Settings { edge: true, ..settings(id) }).await;
    until("it knows the others", || edge.status().members.len() == 4).await;
    // An edge that is low on disk space fetches no attachments for its clients.
    world.set_free_space(edge_id.0, 7);
    until("it has little room", || edge.disk_pressure() == DiskLevel::NoUploads).await;
    assert!(matches!(read(&edge, id).await, Err(AttachmentFailure::Unavailable(_))));
    world.set_free_space(edge_id.0, 50);
    until("it has room again", || edge.disk_pressure() == DiskLevel::Plenty).await;
    assert_eq!(read(&edge, id).await.unwrap(), bytes);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn upload_fails_when_most_voters_are_down() {
    let world = World::of(3).await;
    let node = world.node(1);
    world.kill_all_but(&[1]).await;
    let stored = store(&node, &content(1, 10), TIMEOUT).await;
    assert_eq!(stored, Err(AttachmentFailure::NotHeld(vec![NodeId(1)])));
    assert_eq!(node.attachment_status().count, 1);
    let read = node.open_attachment(AttachmentId([3; 32]), Duration::from_millis(300)).await;
    assert!(read.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_or_damaged_attachment_is_fetched_from_peers() {
    let world = World::of(3).await;
    define_election(&world.node(1)).await;
    let away = world.follower().await;
    world.kill(away).await;
    let leader = world.node(world.leader().await);
    let first = content(1, 600_000);
    let second = content(2, 1_000);
    let mut ids = Vec::new();
    for (number, bytes) in [(1, &first), (2, &second)] {
        let id = store(&leader, bytes, TIMEOUT).await.unwrap().record.id;
        report_with(&leader, number, id).await;
        ids.push(id);
    }
    let back = world.start(settings(away)).await;
    back.wait_ready(TIMEOUT).await.unwrap();
    until("it has pulled what it missed", || ids.iter().all(|id| holds(&back, *id))).await;
    until("nothing is missing", || back.attachment_status().missing == 0).await;
    assert_eq!(back.attachment_status().fetched_total, 2);
    // Flip one bit on disk. Either a read or the scrubber detects it. The damaged bytes are never served.
    let disk = world.disk(away);
    let flip = |place: u64| {
        let byte = disk.read_at(&path(ids[0]), place, 1).unwrap()[0];
        disk.write_at(&path(ids[0]), place, &[byte ^ 1]).unwrap();
    };
    flip(300_000);
    assert_eq!(read(&back, ids[0]).await.unwrap(), first);
    until("it was found", || back.attachment_status().scrub_errors_total == 1).await;
    assert_eq!(read(&back, ids[0]).await.unwrap(), first);
    assert_eq!(read(&back, ids[1]).await.unwrap(), second);
    // Damage an attachment that is never read. The scrubber finds and replaces it.
    flip(7);
    until("the scrubber has found it", || back.attachment_status().scrub_errors_total == 2).await;
    until("it is replaced", || {
        let checked = back.machine().attachment_files().check(ids[0]).unwrap();
        checked == store::attachments::Condition::Whole && back.attachment_status().damaged == 0
    })
    .await;
    // The scrubber's next pass notices a deleted file.
    disk.remove_tree(&path(ids[1])).unwrap();
    until("it is back", || holds(&back, ids[1])).await;
    let missing = leader.features().attachments.missing_for(&[1, 2, 3].into()).await.unwrap();
    assert_eq!((missing.named, missing.lacking.len()), (2, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_attachments_do_not_block_membership_changes() {
    let mut world = World::of(3).await;
    define_election(&world.node(1)).await;
    let leader = world.node(world.leader().await);
    let mut ids = Vec::new();
    for number in 1..=3 {
        let id = store(&leader, &content(number, 1_000), TIMEOUT).await.unwrap().record.id;
        report_with(&leader, number.into(), id).await;
        ids.push(id);
    }
    until("all have them", || world.all().iter().all(|node| ids.iter().all(|id| holds(node, *id)))).await;
    // Delete the first attachment on every node, and damage every copy of the second.
    let dead = world.follower().await;
    world.kill(dead).await;
    for node in 1..=3 {
        world.disk(node).remove_tree(&path(ids[0])).unwrap();
        world.disk(node).write_at(&path(ids[1]), 0, b"rot").unwrap();
    }
    let added =
        [world.add_learner(&leader, without_scrub).await, world.add_learner(&leader, without_scrub).await];
    leader.replace(NodeId(dead), added[0].0).await.unwrap();
    leader.promote(added[1].0).await.unwrap();
    assert!(added.iter().all(|(_, node)| holds(node, ids[2])));
    leader.remove(added[1].0, false).await.unwrap();
    until("both are counted", || added[0].1.attachment_status().lost == 2).await;
    let listed = added[0].1.lost_attachments(None).await.unwrap();
    ids[..2].sort();
    assert_eq!((listed.lost.as_slice(), listed.silent.len(), listed.next), (&ids[..2], 0, None));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failed_attachment_flush_stops_node() {
    let (world, node) = World::with_leader(1).await;
    define_election(&node).await;
    world.disk(1).fail_next_file_sync("blobs/");
    assert!(store(&node, &content(1, 1_000), TIMEOUT).await.is_err());
    let why = tokio::time::timeout(TIMEOUT, node.stopped()).await.unwrap();
    assert!(why.contains("flushing blobs/") && why.contains("check the disk"), "{why}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreferenced_attachment_is_removed_after_48_hours() {
    let (_world, node) = World::with_leader(1).await;
    define_election(&node).await;
    let files = node.machine().attachment_files().clone();
    let now = node.view().ledger().unwrap().log_time.0;
    let put = |number: u8, hours: u64| {
        let mut writer = files.begin(1_000).unwrap();
        writer.write(&[number]).unwrap();
        let at = LogTime(now - hours * 3_600_000);
        writer.finish(&AttachmentMetadata { media_type: MediaType::Jpeg, scan: None }, at).unwrap().id
    };
    assert_eq!(ATTACHMENT_UNNAMED_MS, 48 * 3_600_000);
    let named = put(1, 1);
    let fresh = put(2, 40);
    report_with(&node, 1, named).await;
    // Make the referenced attachment look old: remove it, then store it again with an earlier time.
    files.remove(named).unwrap();
    let old_named = put(1, 60);
    let old = put(3, 49);
    assert_eq!(old_named, named);
    until("it is removed", || !files.contains(old).unwrap()).await;
    let scrubbed = node.attachment_status().scrubbed_total;
    until("the others are scrubbed again", || node.attachment_status().scrubbed_total > scrubbed + 4).await;
    assert!(holds(&node, named) && holds(&node, fresh));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_attachments_of_many_parts_arrive_whole_over_a_long_link() {
    let world = World::of(2).await;
    *world.hub.bulk_delay.lock() = Duration::from_millis(30);
    let source = world.node(1);
    // More parts than the largest window has, and each size around the end of a part.
    let lengths =
        [1, PART_BYTES - 1, PART_BYTES, PART_BYTES + 1, 3 * PART_BYTES, 20 * PART_BYTES + 7, 21 * PART_BYTES];
    let contents: Vec<Vec<u8>> = (0..).zip(lengths).map(|(number, length)| content(number, length)).collect();
    let stored =
        futures_util::future::join_all(contents.iter().map(|bytes| store(&source, bytes, TIMEOUT))).await;
    for (stored, bytes) in stored.into_iter().zip(contents) {
        let id = stored.unwrap().record.id;
        assert!(holds(&world.node(2), id));
        assert!(read(&world.node(2), id).await.unwrap() == bytes, "{} bytes differ", bytes.len());
    }
}
