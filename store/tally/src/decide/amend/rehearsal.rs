//! Begins and ends a rehearsal (a trial run). Ending it removes its forms.
//!
//! Invariant: only rehearsal forms are removed. This holds because a rehearsal can begin only if no open contest has
//! a form, and no form is accepted while the removal runs. A form leaves the sums together with its last row, so the sums are right
//! after every batch. No batch is refused for its work, so the removal always ends.

use alloc::collections::BTreeSet;

use crate::amendment::{Obstacle, REHEARSAL_END_LEVEL, Rehearsal};
use crate::audit::AuditEvent;
use crate::decide::draft::Draft;
use crate::decide::error::{CommandResult, Contradiction, Stop};
use crate::decide::phase;
use crate::decide::rights::Caller;
use crate::decide::sums::SumsChange;
use crate::decide::tallying::Target;
use crate::log::FeedPosition;
use crate::outcome::Outcome;
use crate::region::RegionCode;
use crate::row::{Change, Row, RowKey};
use crate::station::{ImportMark, Tally};
use crate::work::{self, ITEM_WORK_MAX};

use super::edit::{CHANGED, Edit, UNCHANGED};
use super::removed;

/// `EndRehearsal` scans the change feed for forms to remove. One command reads at most this many feed entries.
const CLEARED_CHANGES_MAX: usize = 500;
/// After this much work, a batch begins no other form.
const BATCH_WORK_MAX: u64 = ITEM_WORK_MAX / 4;
/// After this much work, a batch stops inside a form's history. That takes a history of thousands of events.
const HISTORY_WORK_MAX: u64 = ITEM_WORK_MAX / 2;

/// Whether the leader proposes the end because the poll day has begun.
pub(super) fn is_due(edit: Edit<'_>) -> bool {
    matches!(edit.caller, Caller::System) && edit.case.ledger.master_data.is_count_opening(edit.case.now)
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
    if phase::has_forms(edit.case, draft)? {
        return Err(Obstacle::FormsExist.into());
    }
    draft.ledger.master_data.phases.poll_begins_at = phase::poll_begins_at(edit.case, draft);
    if draft.ledger.master_data.phases.poll_has_begun(edit.case.now) {
        return Err(Obstacle::PollBegun.into());
    }
    phase::begin_rehearsal(edit.case, draft, edit.reason.unwrap_or_default());
    Ok(CHANGED)
}

/// Removes a batch of rehearsal forms and returns their number as `changed`. A call that finds no form ends the
/// rehearsal. Later calls store the removed forms again that were real, and return their number as `created`.
pub(super) fn end(edit: Edit<'_>, draft: &mut Draft) -> CommandResult {
    if !is_due(edit) {
        edit.caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    }
    let Some(rehearsal) = draft.ledger.master_data.rehearsal else { return removed::readmit(edit, draft) };
    if rehearsal.cleared_index.is_none() {
        draft.ledger.master_data.first_valid_request = draft.ledger.requests_next;
        draft.note(AuditEvent::Rehearsal { running: false, reason: edit.reason.unwrap_or_default().into() });
    }
    let begin = FeedPosition { index: rehearsal.index, item: draft.ledger.master_data.phases.rehearsal_item };
    let first = FeedPosition { index: rehearsal.cleared_index.unwrap_or(0), item: 0 }.max(begin);
    let feed = edit.case.rows.feed(first, CLEARED_CHANGES_MAX)?;
    let Some((cleared, _)) = feed.last() else { return finish(edit, draft) };
    let mut cleared_index = cleared.index;
    let mut removed = BTreeSet::new();
    for (position, Change { contest, station, .. }) in feed {
        if removed.contains(&(contest, station)) {
            continue;
        }
        if draft.exceeds(BATCH_WORK_MAX) || !remove(edit, draft, Target { contest, station }, position)? {
            cleared_index = position.index;
            break;
        }
        removed.insert((contest, station));
    }
    draft.ledger.master_data.rehearsal = Some(Rehearsal { cleared_index: Some(cleared_index), ..rehearsal });
    // Callers take 0 for the end, so a batch that removes only a part of one form reports 1.
    let changed = u32::try_from(removed.len().max(1)).unwrap_or(u32::MAX);
    Ok(Outcome::Defined { created: 0, changed, unchanged: 0 })
}

/// Ends a rehearsal that has no form left. Before the poll day, the next one begins.
fn finish(edit: Edit<'_>, draft: &mut Draft) -> CommandResult {
    let now = edit.case.now;
    let master_data = &mut draft.ledger.master_data;
    master_data.rehearsal = None;
    if draft.ledger.level >= REHEARSAL_END_LEVEL {
        // A form that was typed on the poll day is real, however late the removal ends.
        master_data.rehearsal_ended_at =
            Some(master_data.phases.poll_begins_at.map_or(now, |begin| begin.min(now)));
    }
    master_data.phases.rehearsal_item = 0;
    master_data.phases.is_rehearsal_late = false;
    draft.ledger.leaves = core::mem::take(&mut master_data.phases.leaves_before_rehearsal);
    if master_data.phases.poll_begins_at.is_some() {
        phase::follow_poll_day(edit.case, draft)?;
    }
    Ok(Outcome::Defined { created: 0, changed: 0, unchanged: 0 })
}

/// Removes a form with its history, its complaints and the rows that publish its photos. Returns false if only the
/// newest events fit the budget. The feed entry `found_at` then stays, so that the next batch finds the form.
fn remove(edit: Edit<'_>, draft: &mut Draft, target: Target, found_at: FeedPosition) -> Result<bool, Stop> {
    let rows = edit.case.rows;
    let Target { contest, station } = target;
    let counted = rows.tally(contest, station)?;
    let tally = counted.or(rows.set_aside(contest, station)?).ok_or(Contradiction::LastEvent)?;
    let key =
        if counted.is_some() { RowKey::Tally(contest, station) } else { RowKey::SetAside(contest, station) };
    if counted.is_some() {
        removed::keep(edit, draft, target, tally)?;
    }
    let own = |change: &Change| (change.contest, change.station) == (contest, station);
    for sequence in (1..=tally.events).rev() {
        if draft.exceeds(HISTORY_WORK_MAX) {
            // The feed is unreadable if one of its entries names a removed event.
            if rows.change(found_at.index, found_at.item)?.is_some_and(|change| change.event > sequence) {
                let newest = Change { contest, station, event: sequence };
                draft.put(RowKey::Change(found_at.index, found_at.item), Row::Change(newest));
            }
            let rest = Tally { events: sequence, ..tally.clone() };
            draft.change_sums(SumsChange::forget(target, None, tally.events - sequence));
            draft.put(key, if counted.is_some() { Row::Tally(rest) } else { Row::SetAside(rest) });
            return Ok(false);
        }
        let event = rows.event(contest, station, sequence)?.ok_or(Contradiction::LastEvent)?;
        // The event stays in memory until the decision ends.
        draft.work += work::of_event(event);
        for id in &event.attachments {
            if rows.attachment(*id)?.is_some_and(own) {
                draft.delete(RowKey::Attachment(*id));
            }
        }
        // Delete the change feed entry only if it has this station code. If the station was moved, the entries from
        // before the move have its former code.
        let position = FeedPosition { index: event.index, item: event.item };
        if position != found_at && rows.change(event.index, event.item)?.is_some_and(own) {
            draft.delete(RowKey::Change(event.index, event.item));
        }
        if let Some(ImportMark::Write { import, .. }) = event.import {
            draft.delete(RowKey::Import(import, event.index));
        }
        draft.delete(RowKey::Event(contest, station, sequence));
    }
    draft.delete(RowKey::Change(found_at.index, found_at.item));
    if let Some(complaints) = rows.complaints(station, contest)? {
        (1..=complaints.all).for_each(|number| draft.delete(RowKey::Complaint(contest, station, number)));
        draft.delete(RowKey::Complaints(station, contest));
    }
    draft.change_sums(SumsChange::forget(target, counted, tally.events));
    draft.change_sums(SumsChange::Neighbour(target, None));
    draft.delete(key);
    Ok(true)
}
