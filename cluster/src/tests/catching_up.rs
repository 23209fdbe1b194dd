//! A node that lacks attachments reports how many, and membership changes wait for it.

use store::engine::Disk as _;
use store::{AttachmentMetadata, MediaType, MemoryDisk, MemoryEngine};
use tally::ids::{AttachmentId, LogTime, NodeId};
use tally::outcome::Outcome;

use super::attachments::{OFFICER, content, define_election, holds, path, report, store};
use super::harness::{TIMEOUT, World, assert_refused, settings, until};
use crate::Cluster;
use crate::attachments::lane::PULLS_MIN;
use crate::settings::{ATTACHMENT_NAMES_MAX, AttachmentRates, Settings};

/// As in production, no scrub starts a sweep during the test.
pub(super) fn without_scrub(id: u64) -> Settings {
    Settings { attachment_rates: AttachmentRates::default(), ..settings(id) }
}

/// The node fetches its first attachments, and then waits longer than any test.
fn throttled(id: u64) -> Settings {
    let attachment_rates = AttachmentRates { pull_bytes_per_s: 1, ..AttachmentRates::default() };
    Settings { attachment_rates, ..settings(id) }
}

async fn world(voters: u64) -> World<MemoryDisk> {
    World::with((1..=voters).map(|id| (id, MemoryDisk::new())).collect(), without_scrub).await
}

/// Stores an attachment on one node only.
fn put(node: &Cluster<MemoryEngine>, number: usize) -> AttachmentId {
    let mut writer = node.machine().attachment_files().begin(1_000).unwrap();
    writer.write(&number.to_be_bytes().repeat(100)).unwrap();
    writer.finish(&AttachmentMetadata { media_type: MediaType::Jpeg, scan: None }, LogTime(0)).unwrap().id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promotion_is_refused_with_the_exact_number_of_missing_attachments() {
    let mut world = world(1).await;
    let leader = world.node(1);
    define_election(&leader).await;
    // More than a sweep queues at a time.
    let ids: Vec<AttachmentId> =
        (0..2 * ATTACHMENT_NAMES_MAX + 100).map(|number| put(&leader, number)).collect();
    let forms: Vec<_> = ids.chunks(16).zip(1..).map(|(ids, station)| report(station, ids, &[1])).collect();
    for forms in forms.chunks(20) {
        for result in leader.features().proposals.propose_forwarded(OFFICER, forms.to_vec()).await {
            assert!(matches!(result.unwrap().outcome, Outcome::Tallied { .. }));
        }
    }
    let (id, _) = world.add_learner(&leader, throttled).await;
    world.all_applied().await;
    // After a restart, only a sweep can find what is missing.
    world.node(id.0).machine().flush().unwrap();
    world.kill(id.0).await;
    let learner = world.start(throttled(id.0)).await;
    // On a busy machine, a fetch of the first group may time out.
    let is_throttled =
        || learner.attachment_status().fetched_total > 0 && !learner.features().attachments.is_fetching();
    until("it has fetched its first group", is_throttled).await;
    let lacking = ids.iter().filter(|id| !holds(&learner, **id)).count();
    assert!(lacking >= ids.len() - 2 * PULLS_MIN);
    assert_refused(leader.promote(id).await, &format!("has not fetched {lacking} attachments"));
    let lacking = u64::try_from(lacking).unwrap();
    let index = leader.view().index();
    assert_eq!(learner.attachment_status().missing, lacking);
    // The learner reports the number itself, so the leader needs no scan.
    assert_eq!(leader.features().attachments.lacking_on(id, index).await, Ok(Some(lacking)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removal_waits_until_a_majority_of_the_others_has_every_attachment() {
    let world = world(5).await;
    let leader = world.node(world.leader().await);
    define_election(&leader).await;
    let others: Vec<u64> = (1..=5).filter(|id| *id != leader.settings().node.0).collect();
    let away = &others[..2];
    let removed = NodeId(others[2]);
    for id in away {
        world.kill(*id).await;
    }
    let mut ids = Vec::new();
    for number in 1..=3 {
        ids.push(store(&leader, &content(number, 1_000), TIMEOUT).await.unwrap().record.id);
    }
    // One form, so that both nodes fetch the same two first.
    assert!(leader.propose(OFFICER, vec![report(1, &ids, &[])]).await[0].is_ok());
    for id in away {
        let node = world.start(throttled(*id)).await;
        until("it has fetched two", || node.attachment_status().fetched_total == 2).await;
    }
    assert_refused(leader.remove(removed, false).await, "1 attachments would be on less than a majority");
    world.kill(away[0]).await;
    let node = world.start(without_scrub(away[0])).await;
    until("it has all", || ids.iter().all(|id| holds(&node, *id))).await;
    leader.remove(removed, false).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn promotion_waits_for_a_lost_attachment_that_has_turned_up() {
    let mut world = world(1).await;
    let leader = world.node(1);
    define_election(&leader).await;
    let photo = put(&leader, 1);
    assert!(leader.propose(OFFICER, vec![report(1, &[photo], &[])]).await[0].is_ok());
    world.disk(1).remove_tree(&path(photo)).unwrap();
    let (id, learner) = world.add_learner(&leader, without_scrub).await;
    until("it counts as lost", || learner.attachment_status().lost == 1).await;
    put(&leader, 1);
    leader.promote(id).await.unwrap();
    assert!(holds(&learner, photo));
}
