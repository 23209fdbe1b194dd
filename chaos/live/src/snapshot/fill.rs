//! Grows the state to a target size through the officer API, with batches of corrections that have a long `reason`
//! text.
//!
//! Invariant: the size is measured on the leader's snapshot, not on the bytes sent.

use std::cell::Cell;
use std::path::Path;
use std::time::Duration;

use api_contract::dto::batch::BatchItem;
use chaos_checkers::rng::Rng;
use futures_util::future::try_join_all;
use tokio::time::{Instant, sleep};

use super::plan::FILLED;
use super::report::{Report, mebibytes, mebibytes_a_second};
use crate::fleet::Fleet;
use crate::transport::HttpClient;
use crate::{RunError, batches, country, harness, say};

/// Concurrent batches.
const FILLERS: u64 = 6;
/// A batch has `FORMS` forms, and each form's `reason` is `REASON_BYTES` long. A full batch stays just below the size
/// limit for one proposal.
const FORMS: usize = 100;
const REASON_BYTES: usize = 1_900;
/// Approximate size of one form, including its `reason` text.
const FORM_BYTES: u64 = 300 + REASON_BYTES as u64;
/// Interval between progress lines.
const SAY_EVERY: Duration = Duration::from_secs(20);

/// Writes until the leader's snapshot has the target size.
pub(super) async fn fill(
    fleet: &Fleet,
    officers: &HttpClient,
    bytes: u64,
    report: &mut Report,
) -> Result<(), RunError> {
    let began = Instant::now();
    let sent = Cell::new(0_u64);
    let revisions: Vec<Cell<u32>> = (0..FILLED).map(|_| Cell::new(0)).collect();
    let mut wanted = bytes;
    loop {
        let filling =
            try_join_all((0..FILLERS).map(|filler| send(officers, filler, &revisions, &sent, wanted)));
        let printing = async {
            loop {
                sleep(SAY_EVERY).await;
                let rate = mebibytes_a_second(sent.get(), began.elapsed());
                say(&format!("{} MiB written, {rate} MiB/s", mebibytes(sent.get())));
            }
        };
        tokio::select! {
            filled = filling => filled?,
            never = printing => never,
        };
        let leader = fleet.require_leader().await?;
        fleet.build_snapshot(leader).await?;
        let size = newest(&fleet.data_of(leader)?)?;
        report.snapshot_bytes = size;
        report.filled_in = began.elapsed();
        report.forms = sent.get() / FORM_BYTES;
        say(&format!(
            "{} forms written in {} s; the snapshot has {} MiB",
            report.forms,
            began.elapsed().as_secs(),
            mebibytes(size)
        ));
        if size >= bytes {
            return Ok(());
        }
        let lacking = (bytes - size).max(1024 * 1024);
        wanted = sent.get() + lacking + lacking / 10;
    }
}

/// Size of the newest snapshot of a node, from its files.
pub(super) fn newest(data: &Path) -> Result<u64, RunError> {
    let mut snapshots = Vec::new();
    for entry in std::fs::read_dir(data.join("snapshots")).map_err(harness)? {
        let entry = entry.map_err(harness)?;
        if entry.path().join("MANIFEST").exists() {
            snapshots.push(entry.path());
        }
    }
    let newest = snapshots.into_iter().max().ok_or_else(|| harness("no snapshot was built"))?;
    let mut size = 0_u64;
    for file in std::fs::read_dir(newest.join("state")).map_err(harness)? {
        size += file.map_err(harness)?.metadata().map_err(harness)?.len();
    }
    Ok(size)
}

/// Runs one worker, which sends batches for its own stations. Stops when all workers together have sent `wanted` bytes.
async fn send(
    officers: &HttpClient,
    filler: u64,
    revisions: &[Cell<u32>],
    sent: &Cell<u64>,
    wanted: u64,
) -> Result<(), RunError> {
    let own: Vec<u64> = (0..FILLED).filter(|number| number % FILLERS == filler).collect();
    let mut rng = Rng::new(filler + sent.get());
    for batch in own.chunks(FORMS).cycle() {
        if sent.get() >= wanted {
            return Ok(());
        }
        let mut items = Vec::new();
        for number in batch {
            let revision = usize::try_from(*number).ok().and_then(|place| revisions.get(place));
            let revision = revision.ok_or_else(|| harness("no such station"))?;
            items.push(item(*number, revision.get(), &mut rng)?);
            revision.set(revision.get() + 1);
        }
        let count = items.len() as u64;
        batches::send_until_accepted(officers, items).await?;
        sent.set(sent.get() + count * FORM_BYTES);
    }
    Ok(())
}

fn item(number: u64, revision: u32, rng: &mut Rng) -> Result<BatchItem, RunError> {
    let station = country::station(country::STATIONS + number);
    let item = country::batch_item(station, revision, u64::from(revision) + number)?;
    // Use random text, because it compresses poorly.
    Ok(BatchItem { reason: Some(rng.text(REASON_BYTES)), ..item })
}
