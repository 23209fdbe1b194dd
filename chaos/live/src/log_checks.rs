//! Reads the whole transparency log and checks it against the run's recorded history, with the checker `log`.
//!
//! Invariant: the log is read while no officer writes. A node that has no current checkpoint counts as a violation.

use chaos_checkers::Violation;
use chaos_checkers::log::{self, Revisions, SignedCheckpoint};
use kit::wait::{PATIENCE, poll_every};
use tally::log::Entry;

use super::fleet::Fleet;
use super::log_files::{CHECKER, CHECKPOINT, PACE, covering, entries, file, observe};
use super::record::Record;
use super::visitor::Visitor;
use super::{RunError, country, harness, recount, violation};

/// The revisions acknowledged up to a log index.
fn acknowledged(record: &Record, through: u64) -> Result<Revisions, RunError> {
    let writes = record.acknowledged().into_iter().filter(|(_, write)| write.index <= through);
    writes
        .map(|((station, revision), write)| {
            let code = country::station(station).parse().map_err(harness)?;
            Ok(((code, revision), (write.index, country::digest(&country::body(write.value)?.form)?)))
        })
        .collect()
}

/// A raw HTTP client for each member's public listener.
fn members(fleet: &Fleet) -> Vec<Visitor> {
    let places = fleet.members();
    let all = fleet.visitors().into_iter().enumerate();
    all.filter(|(place, _)| places.contains(place)).map(|(_, node)| node).collect()
}

/// Checks each member's latest checkpoint. Then downloads the whole transparency log from the last member in the list,
/// checks the log and returns it.
async fn whole(
    fleet: &Fleet,
    record: &Record,
    expected: &Revisions,
) -> Result<(SignedCheckpoint, Vec<Entry>), Violation> {
    let (nodes, index) =
        (members(fleet), expected.values().map(|(index, _)| *index).max().unwrap_or_default());
    let mut last = None;
    for node in &nodes {
        last = Some((node, covering(node, CHECKPOINT, record, index).await?));
    }
    let (node, signed) = last.ok_or("no nodes")?;
    let origin = &signed.statement.origin;
    let size = record.checkpoints.borrow().size(origin);
    let caught_up =
        async || observe(node, CHECKPOINT, record).await.filter(|now| now.statement.head.size >= size);
    let signed = poll_every(PACE, PATIENCE, caught_up).await;
    let signed =
        signed.ok_or_else(|| format!("node {}: a tree of {size} entries was signed and is lost", node.id))?;
    let entries = entries(node, signed.statement.head.size).await?;
    record.checked(CHECKER, record.checkpoints.borrow().check_history(origin, &entries));
    record.checked(CHECKER, log::check_entries(&entries, expected));
    record.checked(CHECKER, recount::check(node, record).await.err());
    Ok((signed, entries))
}

/// Waits until every member serves a checkpoint.
pub(super) async fn signed(fleet: &Fleet, record: &Record) -> Result<(), RunError> {
    for node in members(fleet) {
        covering(&node, CHECKPOINT, record, 0).await.map_err(violation)?;
    }
    Ok(())
}

/// Checks the final log. Call after writes have stopped.
pub(super) async fn finish(fleet: &Fleet, record: &Record) -> Result<(), RunError> {
    let result = whole(fleet, record, &acknowledged(record, u64::MAX)?).await;
    record.checked(CHECKER, result.err());
    Ok(())
}

/// Checks the transparency log after a restore or recovery that kept the writes up to `index`.
pub(super) async fn succeeds(fleet: &Fleet, record: &Record, index: u64) -> Result<(), RunError> {
    // A node may serve the old transparency log until the new one is signed. Wait for each node to switch.
    for node in members(fleet) {
        let is_new =
            async || SignedCheckpoint::parse(&file(&node, CHECKPOINT).await.ok()?).ok()?.statement.previous;
        let unnamed = || violation(format!("node {}: no checkpoint names a previous log", node.id));
        poll_every(PACE, PATIENCE, is_new).await.ok_or_else(unnamed)?;
    }
    let own = Record::new();
    let (signed, mut entries) = whole(fleet, &own, &acknowledged(record, index)?).await.map_err(violation)?;
    entries.retain(|entry| entry.index <= index);
    let detail = record.checkpoints.borrow().check_successor(&signed.statement, &entries);
    detail.or_else(|| own.violations().pop()).map(violation).map_or(Ok(()), Err)
}
