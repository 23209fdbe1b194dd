//! Faults of the object store, and of moves between it and the nodes.
//!
//! Invariant: after a fault, the store accepts writes and has every photo intact.

use api_contract::dto::storage::StorageStatus;
use kit::seaweed::key;
use kit::wait::{PATIENCE, poll};
use rustix::process::Signal;
use tokio::time::sleep;

use super::kind::{BucketFault, PlannedFault};
use super::machines;
use crate::fleet::Fleet;
use crate::officers::{PHOTOGRAPHED, PHOTOGRAPHED_FIRST};
use crate::{RunError, country, harness, operator, require};

/// A pause or a full store lasts this many times the planned duration: 4 to 15 s. A node waits 10 s for a request, so
/// some requests time out and others are answered late.
const HANG_FACTOR: u32 = 6;
/// Photos that a fault needs. A node moves eight at a time, so a kill can then interrupt it.
const PHOTOS_MIN: usize = 12;

pub(super) async fn inject(
    kind: BucketFault,
    fault: &PlannedFault,
    fleet: &mut Fleet,
) -> Result<(), RunError> {
    let store = fleet.store()?;
    match kind {
        BucketFault::Kill => {
            store.kill();
            sleep(fault.hold).await;
            store.restart(false).await.map_err(harness)
        }
        BucketFault::Pause => {
            store.signal(Signal::STOP).map_err(harness)?;
            sleep(fault.hold * HANG_FACTOR).await;
            store.signal(Signal::CONT).map_err(harness)
        }
        BucketFault::Fill => {
            store.restart(true).await.map_err(harness)?;
            sleep(fault.hold * HANG_FACTOR).await;
            store.restart(false).await.map_err(harness)
        }
        BucketFault::Damage => damage(fault, fleet).await,
        BucketFault::KillInMove => kill_in_move(fault, fleet).await,
    }
}

/// Flips a bit in the photo of each current form. Every node must answer 503 for it.
async fn damage(fault: &PlannedFault, fleet: &mut Fleet) -> Result<(), RunError> {
    let ((names, index), nodes) = (current_photos(fleet).await?, fleet.visitors());
    let (store, mut originals, mut refusals) = (fleet.store()?, Vec::new(), 0);
    let put = async |name: &str, bytes| {
        let is_stored = store.put(&key("photos", name), "image/jpeg", bytes).await;
        is_stored.then_some(()).ok_or_else(|| harness("the store refuses a write"))
    };
    for name in &names {
        let original = store.get(&key("photos", name)).await.map_err(harness)?;
        let mut wrong = original.clone();
        wrong.iter_mut().skip(original.len() / 2).take(1).for_each(|byte| *byte ^= 1);
        put(name, wrong).await?;
        originals.push(original);
    }
    sleep(fault.hold).await;
    for (name, original) in names.iter().zip(originals) {
        for node in &nodes {
            let visit =
                node.get(&format!("/api/v1/attachments/{name}?min_index={index}"), &[], PATIENCE).await;
            // A node may still have a copy of its own, from an upload during the last move.
            let status = visit.filter(|visit| visit.body != original).map(|visit| visit.status);
            require(matches!(status, None | Some(503)), || {
                format!("the damaged photo {name} gives {status:?}")
            })?;
            refusals += usize::from(status.is_some());
        }
        put(name, original).await?;
    }
    (refusals > 0).then_some(()).ok_or_else(|| RunError::TooLittle("no node read a damaged photo".to_owned()))
}

/// Moves the photos to the nodes and back. The target is killed each time, once it has moved its first photos.
async fn kill_in_move(fault: &PlannedFault, fleet: &mut Fleet) -> Result<(), RunError> {
    current_photos(fleet).await?;
    let probe = fault.nodes.first().and_then(|place| fleet.probes().into_iter().nth(*place));
    let target = probe.ok_or_else(|| harness("no target"))?.ops;
    let moved =
        async || Some(target.read::<StorageStatus>("/api/v1/attachments/storage").await.ok()?.value.moved);
    for place in ["nodes", "bucket"] {
        let words = ["attachments", "move", "--to", place];
        let (mut command, before) = (fleet.command(&words), poll(PATIENCE, moved).await);
        let killing = async {
            let began = poll(PATIENCE, async || (moved().await > before).then_some(())).await;
            began.ok_or_else(|| RunError::TooLittle(format!("no photo moves to the {place}")))?;
            machines::kill(fault, fleet).await
        };
        let (ended, ()) = tokio::try_join!(operator::run(&mut command), killing)?;
        // Exit code 4 means that a node was unavailable.
        require(matches!(ended.code, 0 | 4), || {
            format!("a move ends with {}: {}", ended.code, ended.reason())
        })?;
        if !ended.done() {
            fleet.order(&words).await?;
        }
    }
    Ok(())
}

/// Waits until enough current forms have a photo. Returns these photos, and a log index that includes their forms.
async fn current_photos(fleet: &Fleet) -> Result<(Vec<String>, u64), RunError> {
    let node = fleet.public(0)?;
    let read = async || {
        let mut names = Vec::new();
        for station in (PHOTOGRAPHED_FIRST..PHOTOGRAPHED_FIRST + PHOTOGRAPHED).map(country::station) {
            let page = node.tally(&station, country::CONTEST).await.ok()?.value;
            names.extend(page.attachments.into_iter().map(|photo| photo.sha256));
        }
        let index = node.status().await.ok()?.value.index;
        (names.len() >= PHOTOS_MIN).then_some((names, index))
    };
    poll(PATIENCE, read).await.ok_or_else(|| RunError::TooLittle("too few forms have a photo".to_owned()))
}
