//! Invariants of a form's history.

use crate::ids::ContestId;
use crate::region::StationCode;
use crate::row::{Change, Row, RowKey};
use crate::station::{Event, EventKind, Tally};

use super::source::Source;

/// Returns a form's revision and its number of events. Also finds the forms of withdrawn stations.
pub(super) fn extent<S: Source>(rows: &S, contest: ContestId, station: StationCode) -> Option<(u32, u32)> {
    let row = rows
        .row(&RowKey::Tally(contest, station))
        .or_else(|| rows.row(&RowKey::SetAside(contest, station)))?;
    let (Row::Tally(tally) | Row::SetAside(tally)) = row.as_ref() else { return None };
    Some((tally.revision, tally.events))
}

/// Whether `event` is a copy of the event that the change feed entry `in_feed` points to. When a station moves to a new
/// code, its events are copied to that code.
pub(super) fn is_copy<S: Source>(rows: &S, own: Change, event: &Event, in_feed: Change) -> bool {
    let original = rows.row(&RowKey::Event(own.contest, in_feed.station, own.event));
    in_feed == Change { station: in_feed.station, ..own }
        && matches!(original.as_deref(), Some(Row::Event(original)) if original == event)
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
    for sequence in 1..=tally.events {
        let row = rows.row(&RowKey::Event(contest, station, sequence))?;
        let Row::Event(event) = row.as_ref() else { return None };
        let accepted = accepts_form(event.kind);
        if accepted {
            leaf_index = Some(event.leaf_index);
        }
        revision = revision.checked_add(u32::from(accepted))?;
        let first = (event.kind == EventKind::Report) == (sequence == 1);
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

/// Whether an event of this kind stores a submitted form. Such an event gives the form a new revision and a leaf index.
pub(super) const fn accepts_form(kind: EventKind) -> bool {
    matches!(kind, EventKind::Report | EventKind::Correction)
}
