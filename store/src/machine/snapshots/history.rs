//! Checks that a received snapshot continues this node's state.
//!
//! A snapshot replaces the log entries that would show a difference. If a majority was put back to an older copy and
//! has written much since, only the rows can show that forms are missing.

use tally::log::{Entry, FeedPosition};
use tally::query::StateQueries as _;
use tally::row::{Row, RowKey};

use crate::engine::{Engine, Reader};
use crate::entry::LogId;
use crate::error::StoreError;
use crate::machine::{View, read_ledger, read_row};

/// Fails with `HistoryDiffers` if the state `received`, which ends with the entry `last`, does not come from the same
/// history as `own`.
pub(super) fn check<E: Engine, R: Reader>(
    own: &View<E>,
    received: &R,
    last: LogId,
) -> Result<(), StoreError> {
    let Some(applied) = own.applied().id else { return Ok(()) };
    let differs =
        |index| Err(StoreError::HistoryDiffers { index, evidence: "the leader's snapshot lacks it" });
    if applied.contradicts(last) {
        return differs(applied.index);
    }
    // Unreadable rows of this node prove nothing, and the snapshot repairs them.
    let Ok(Some(log)) = own.log() else { return Ok(()) };
    // The end of a rehearsal removes its events.
    let has_same_feed = read_ledger(received)?.is_some_and(|ledger| log.has_feed_of(&ledger));
    if (log.name.rehearsal.is_some() && !has_same_feed) || log.last.index > last.index {
        return Ok(());
    }
    let Ok(Some(newest)) = event_at(log.last, |key| own.row(key)) else { return Ok(()) };
    let row = |key: &RowKey| read_row(received, key);
    if event_at(log.last, row)? == Some(newest) { Ok(()) } else { differs(log.last.index) }
}

fn event_at(
    position: FeedPosition,
    row: impl Fn(&RowKey) -> Result<Option<Row>, StoreError>,
) -> Result<Option<Entry>, StoreError> {
    let Some(Row::Change(change)) = row(&RowKey::Change(position.index, position.item))? else {
        return Ok(None);
    };
    let event = row(&RowKey::Event(change.contest, change.station, change.event))?;
    Ok(if let Some(Row::Event(event)) = event { Some(Entry::of(change, &event)) } else { None })
}
