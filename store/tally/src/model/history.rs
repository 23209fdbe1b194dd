//! Invariants of a form's history.

use crate::ids::ContestId;
use crate::region::StationCode;
use crate::row::{Change, Row, RowKey};
use crate::station::{Event, EventKind, ImportMark, Tally};

use super::source::Source;

/// Returns a form's revision and its number of events. Also finds the forms of withdrawn stations.
pub(super) fn extent<S: Source>(rows: &S, contest: ContestId, station: StationCode) -> Option<(u32, u32)> {
    let row = rows
        .row(&RowKey::Tally(contest, station))
        .or_else(|| rows.row(&RowKey::SetAside(contest, station)))?;
    let (Row::Tally(tally) | Row::SetAside(tally)) = row.as_ref() else { return None };
    Some((tally.revision, tally.events))
}

/// Whether an event is a copy of the one that the change feed lists at its position. When a station moves to a new
/// code, its events are copied to that code.
pub(super) fn is_copy<S: Source>(rows: &S, own: Change) -> bool {
    let copy = rows.row(&RowKey::Event(own.contest, own.station, own.event));
    let Some(Row::Event(event)) = copy.as_deref() else { return false };
    let listed = rows.row(&RowKey::Change(event.index, event.item));
    let Some(&Row::Change(in_feed)) = listed.as_deref() else { return false };
    in_feed == Change { station: in_feed.station, ..own }
        && rows.row(&RowKey::Event(own.contest, in_feed.station, own.event)) == copy
}

/// Checks a form's events in order. Returns `None` if an event does not follow from the previous one, or if the last
/// event does not match `tally`.
pub(super) fn walk<S: Source>(
    rows: &S,
    contest: ContestId,
    station: StationCode,
    tally: &Tally,
) -> Option<()> {
    let mut revision = 0_u32;
    let mut place = (0, 0);
    let mut leaf_index = None;
    let mut is_missing = true;
    for sequence in 1..=tally.events {
        let row = rows.row(&RowKey::Event(contest, station, sequence))?;
        let Row::Event(event) = row.as_ref() else { return None };
        let accepted = accepts_form(event.kind);
        if accepted {
            leaf_index = Some(event.leaf_index);
        }
        revision = revision.checked_add(u32::from(accepted))?;
        // Without a form, only a report can follow, or the move of an undone form.
        let is_carried = sequence > 1 && event.kind == EventKind::Move;
        let first = is_carried || (event.kind == EventKind::Report) == is_missing;
        is_missing = event.undoes_report();
        if let Some(ImportMark::Undo { kept, .. }) = event.import {
            returns_to(rows, Change { contest, station, event: kept }, event)?;
        }
        let later = place < (event.index, event.item);
        let numbered = event.revision == revision && leaf_index == Some(event.leaf_index);
        let read = (event.kind == EventKind::Review) == event.reading.is_some();
        if !numbered || !first || !later || !read || accepted != event.form.is_some() {
            return None;
        }
        place = (event.index, event.item);
        let last = sequence == tally.events;
        let same = (event.revision, event.state, event.digest, event.index, event.at)
            == (tally.revision, tally.state, tally.digest, tally.index, tally.at);
        if last && !same {
            return None;
        }
    }
    (tally.events > 0).then_some(())
}

/// Checks that an undo gives the station the numbers that it had after the event `kept`, or no form if it had none.
fn returns_to<S: Source>(rows: &S, kept: Change, undo: &Event) -> Option<()> {
    let earlier = rows.row(&RowKey::Event(kept.contest, kept.station, kept.event));
    let digest = if let Some(Row::Event(earlier)) = earlier.as_deref() {
        (!earlier.undoes_report()).then_some(earlier.digest)
    } else {
        None
    };
    (digest == (!undo.undoes_report()).then_some(undo.digest)).then_some(())
}

/// Whether an event of this kind stores a submitted form. Such an event gives the form a new revision and a leaf index.
pub(super) const fn accepts_form(kind: EventKind) -> bool {
    matches!(kind, EventKind::Report | EventKind::Correction)
}
