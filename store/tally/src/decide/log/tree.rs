//! Starts the transparency log's Merkle tree and appends leaves to it.
//!
//! Invariant: a tree grows only during the epoch and rehearsal in which it was started. A new epoch or a rehearsal
//! starts a log with a new name, so one log name never refers to two diverging trees.

use alloc::vec::Vec;

use sha2::{Digest as _, Sha256};
use tlog::tree::{leaf_hash, node_hash};

use crate::decide::draft::{Case, Draft};
use crate::decide::error::{Contradiction, DecideError};
use crate::log::{BACKFILL_EVENTS_MAX, Entry, FeedPosition, LogName, LogNode, LogState, PreviousLog};
use crate::row::{Change, Row, RowKey};

/// Number of tree levels that one tile spans.
const TILE_HEIGHT: u32 = 8;

/// Appends a decision's new events to the tree. Does nothing while the tree still lacks older events.
pub(in crate::decide) fn append_new_events(case: &Case<'_>, draft: &mut Draft) -> Result<(), DecideError> {
    let mut changes: Vec<(FeedPosition, Change)> = draft.changes(case.place.index).collect();
    if changes.is_empty() {
        return Ok(());
    }
    let Some(log) = case.rows.log()?.filter(|log| log.is_current(&draft.ledger)) else { return Ok(()) };
    let mut log = log.clone();
    changes.sort_unstable_by_key(|(position, _)| *position);
    append(case, draft, &mut log, &changes)?;
    draft.put(RowKey::Log, Row::Log(log));
    Ok(())
}

/// Appends the next batch of change feed events to the Merkle tree. Returns whether this call started a new log.
pub(super) fn extend(case: &Case<'_>, draft: &mut Draft) -> Result<bool, DecideError> {
    let stored = case.rows.log()?;
    if draft.ledger.master_data.clearing() || stored.is_some_and(|log| log.is_current(&draft.ledger)) {
        return Ok(false);
    }
    let continued = stored.filter(|log| log.belongs_to(&draft.ledger));
    let mut log = continued.cloned().unwrap_or_else(|| start(case, draft, stored));
    let next = stored.filter(|log| log.has_feed_of(&draft.ledger) && log.size > 0).map(|log| log.last.next());
    let feed = case.rows.feed(next.unwrap_or_default(), BACKFILL_EVENTS_MAX)?;
    append(case, draft, &mut log, &feed)?;
    log.complete = feed.len() < BACKFILL_EVENTS_MAX;
    draft.put(RowKey::Log, Row::Log(log));
    Ok(continued.is_none())
}

/// Starts a log with a new name. After a restore or recovery, the new log begins with the entries of the old log.
fn start(case: &Case<'_>, draft: &Draft, old: Option<&LogState>) -> LogState {
    let ledger = &draft.ledger;
    let kept = old.filter(|old| old.has_feed_of(ledger));
    let previous = kept.map(|old| PreviousLog { name: old.name, size: old.size, root: old.head().root });
    // Hash the leader's clock into the log's ID, because two recoveries may have the same cluster, epoch and index.
    let numbers = [ledger.epoch, case.place.index, case.header.node.0, case.header.proposed_at.0];
    let hash = numbers.iter().fold(Sha256::new_with_prefix(ledger.cluster), |hash, number| {
        hash.chain_update(number.to_be_bytes())
    });
    let digest: [u8; 32] = hash.finalize().into();
    let name = LogName {
        id: core::array::from_fn(|place| digest[place]),
        rehearsal: ledger.master_data.rehearsal.map(|rehearsal| rehearsal.index),
    };
    let tree = kept.cloned().unwrap_or_default();
    LogState { name, cluster: ledger.cluster, epoch: ledger.epoch, previous, complete: false, ..tree }
}

fn append(
    case: &Case<'_>,
    draft: &mut Draft,
    log: &mut LogState,
    changes: &[(FeedPosition, Change)],
) -> Result<(), DecideError> {
    for &(position, change) in changes {
        let event = draft.rows(case).event(change.contest, change.station, change.event)?;
        let mut hash = leaf_hash(&Entry::of(change, event.ok_or(Contradiction::LastEvent)?).encode());
        for height in 1..=log.size.trailing_ones() {
            hash = node_hash(&log.subtrees.pop().ok_or(Contradiction::Subtree)?, &hash);
            if height % TILE_HEIGHT == 0 {
                let level = u8::try_from(height / TILE_HEIGHT).unwrap_or(u8::MAX);
                let key = RowKey::LogNode(level, log.size.checked_shr(height).unwrap_or(0));
                draft.put(key, Row::LogNode(LogNode { hash, last: position }));
            }
        }
        log.subtrees.push(hash);
        log.size = log.size.checked_add(1).ok_or(Contradiction::Overflow)?;
        log.last = position;
    }
    Ok(())
}
