//! Begins and ends a rehearsal (a trial run). Ending it removes its forms.
//!
//! Invariant: only rehearsal forms are removed. This holds because a rehearsal can begin only if no form exists, and no
//! form is accepted while the removal runs. Each form is removed with all its rows, so the sums are right after every
//! batch.

use alloc::collections::BTreeSet;

use crate::amendment::{Obstacle, REHEARSAL_END_LEVEL, Rehearsal};
use crate::audit::AuditEvent;
use crate::decide::draft::Draft;
use crate::decide::error::{CommandResult, Contradiction, Stop};
use crate::decide::sums::SumsChange;
use crate::decide::tallying::Target;
use crate::log::FeedPosition;
use crate::outcome::Outcome;
use crate::region::RegionCode;
use crate::row::{Change, RowKey};

use super::edit::{CHANGED, Edit, UNCHANGED};

/// `EndRehearsal` scans the change feed for forms to remove. One command reads at most this many feed entries.
const CLEARED_CHANGES_MAX: usize = 500;

fn note(edit: Edit<'_>, draft: &mut Draft, running: bool) {
    draft.note(AuditEvent::Rehearsal { running, reason: edit.reason.unwrap_or_default().into() });
}

pub(super) fn begin(edit: Edit<'_>, draft: &mut Draft) -> CommandResult {
    edit.caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    let master_data = draft.ledger.master_data;
    if master_data.clearing() {
        return Err(Obstacle::RehearsalEnding.into());
    }
    if master_data.rehearsal.is_some() {
        return Ok(UNCHANGED);
    }
    if draft.ledger.leaves > 0 {
        return Err(Obstacle::FormsExist.into());
    }
    draft.ledger.master_data.rehearsal =
        Some(Rehearsal { index: edit.case.place.index, cleared_index: None });
    note(edit, draft, true);
    Ok(CHANGED)
}

/// Removes a batch of rehearsal forms and returns their number as `changed`. A call that finds no form ends the
/// rehearsal.
pub(super) fn end(edit: Edit<'_>, draft: &mut Draft) -> CommandResult {
    edit.caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    let Some(rehearsal) = draft.ledger.master_data.rehearsal else { return Ok(UNCHANGED) };
    if rehearsal.cleared_index.is_none() {
        draft.ledger.master_data.first_valid_request = draft.ledger.requests_next;
        note(edit, draft, false);
    }
    let first = FeedPosition { index: rehearsal.cleared_index.unwrap_or(0), item: 0 };
    let feed = edit.case.rows.feed(first, CLEARED_CHANGES_MAX)?;
    let Some((cleared, _)) = feed.last() else {
        draft.ledger.master_data.rehearsal = None;
        if draft.ledger.level >= REHEARSAL_END_LEVEL {
            draft.ledger.master_data.rehearsal_ended_at = Some(edit.case.now);
        }
        draft.ledger.leaves = 0;
        return Ok(Outcome::Defined { created: 0, changed: 0, unchanged: 0 });
    };
    draft.ledger.master_data.rehearsal = Some(Rehearsal { cleared_index: Some(cleared.index), ..rehearsal });
    let forms: BTreeSet<_> = feed.iter().map(|(_, change)| (change.contest, change.station)).collect();
    for (contest, station) in &forms {
        remove(edit, draft, Target { contest: *contest, station: *station })?;
    }
    let changed = u32::try_from(forms.len()).unwrap_or(u32::MAX);
    Ok(Outcome::Defined { created: 0, changed, unchanged: 0 })
}

/// Removes a form with its history, its complaints and the rows that publish its photos.
fn remove(edit: Edit<'_>, draft: &mut Draft, target: Target) -> Result<(), Stop> {
    let rows = edit.case.rows;
    let Target { contest, station } = target;
    let counted = rows.tally(contest, station)?;
    let tally = counted.or(rows.set_aside(contest, station)?).ok_or(Contradiction::LastEvent)?;
    let own = |change: &Change| (change.contest, change.station) == (contest, station);
    for sequence in 1..=tally.events {
        let event = rows.event(contest, station, sequence)?.ok_or(Contradiction::LastEvent)?;
        for id in &event.attachments {
            if rows.attachment(*id)?.is_some_and(own) {
                draft.delete(RowKey::Attachment(*id));
            }
        }
        // Delete the change feed entry only if it has this station code. If the station was moved, the entries from
        // before the move have its former code.
        if rows.change(event.index, event.item)?.is_some_and(own) {
            draft.delete(RowKey::Change(event.index, event.item));
        }
        draft.delete(RowKey::Event(contest, station, sequence));
    }
    if let Some(complaints) = rows.complaints(station, contest)? {
        (1..=complaints.all).for_each(|number| draft.delete(RowKey::Complaint(contest, station, number)));
        draft.delete(RowKey::Complaints(station, contest));
    }
    draft
        .sums
        .extend([SumsChange::forget(target, counted, tally.events), SumsChange::Neighbour(target, None)]);
    draft.delete(if counted.is_some() {
        RowKey::Tally(contest, station)
    } else {
        RowKey::SetAside(contest, station)
    });
    Ok(())
}
