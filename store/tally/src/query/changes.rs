//! The change feed: events in log order.
//!
//! Invariant: a page never splits a log index, so a reader that continues after `next_after` sees every event exactly
//! once.
#![warn(clippy::arithmetic_side_effects)]

use alloc::vec::Vec;
use core::ops::ControlFlow;

use super::StateQueries;
use crate::form::Form;
use crate::ids::ContestId;
use crate::region::StationCode;
use crate::row::{Change, Row, RowKey};
use crate::station::Event;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ChangeEntry {
    pub contest: ContestId,
    pub station: StationCode,
    /// The event's number in the history of its form, from 1.
    pub sequence: u32,
    pub event: Event,
    /// The form at the event's revision.
    pub form: Form,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ChangePage {
    /// In log order.
    pub changes: Vec<ChangeEntry>,
    /// The last log index that was scanned for this page. The next page starts after it.
    pub next_after: u64,
}

pub(super) fn changes<Q: StateQueries + ?Sized>(
    state: &Q,
    after: u64,
    limit: usize,
) -> Result<ChangePage, Q::Error> {
    let mut found: Vec<(u64, Change)> = Vec::new();
    let mut cut = None;
    if let Some(next) = after.checked_add(1) {
        let first = RowKey::Change(next, 0);
        state.rows(&first, &RowKey::Change(u64::MAX, u16::MAX), &mut |key, row| {
            let (RowKey::Change(index, _), Row::Change(change)) = (key, row) else {
                return ControlFlow::Continue(());
            };
            let begins_another = found.last().is_some_and(|(last, _)| *last != index);
            // Once the page has `limit` events, end it before the next log index. One index is never split across
            // pages.
            if begins_another && found.len() >= limit {
                cut = found.last().map(|(last, _)| *last);
                return ControlFlow::Break(());
            }
            found.push((index, change));
            ControlFlow::Continue(())
        })?;
    }
    drop_overflow(&mut found, limit, &mut cut);
    let next_after = cut.unwrap_or_else(|| state.index().max(after));
    // An entry is large, and `collect` into a `Result` would copy all entries each time the vector grows.
    let mut changes = Vec::with_capacity(found.len());
    for (_, change) in found {
        changes.push(entry(state, change)?);
    }
    Ok(ChangePage { changes, next_after })
}

fn entry<Q: StateQueries + ?Sized>(state: &Q, change: Change) -> Result<ChangeEntry, Q::Error> {
    let Change { contest, station, event: sequence } = change;
    let missing = |event| state.missing_event(Change { contest, station, event });
    let read = |event| state.event(&contest, station, event)?.ok_or_else(|| missing(event));
    let event = read(sequence)?;
    let mut form = event.form.clone();
    let mut earlier = sequence;
    loop {
        if let Some(form) = form {
            return Ok(ChangeEntry { contest, station, sequence, event, form });
        }
        earlier = earlier.checked_sub(1).ok_or_else(|| missing(sequence))?;
        form = read(earlier)?.form;
    }
}

/// Shortens a page that has more than `limit` events, by dropping all events of its last log index. Does nothing if
/// that would leave the page empty.
fn drop_overflow(found: &mut Vec<(u64, Change)>, limit: usize, cut: &mut Option<u64>) {
    if found.len() <= limit {
        return;
    }
    let Some(last) = found.last().map(|(index, _)| *index) else { return };
    let whole = found.partition_point(|(index, _)| *index < last);
    if whole > 0 {
        found.truncate(whole);
        *cut = found.last().map(|(index, _)| *index);
    }
}
