//! Keeps the last revision of each form that a rehearsal's end removes, and stores those again that were real.
//!
//! Invariant: a form that arrived from its contest's poll day on counts in the end, even if that day was stored too late. It
//! never replaces a form that its station has sent since.

use alloc::vec::Vec;

use crate::decide::draft::{Case, Draft, ItemPosition};
use crate::decide::error::{CommandResult, Contradiction, Stop};
use crate::decide::sums::SumsChange;
use crate::decide::tallying::{Remarks, Step, Target, write};
use crate::digest::form_digest;
use crate::flag::{COUNTED_EARLY, Severity};
use crate::neighbourhood::NeighbourForm;
use crate::outcome::Outcome;
use crate::phases::{PHASES_LEVEL, POLL_DAY_AGE_MS_MAX};
use crate::removed::RemovedForm;
use crate::row::{Row, RowKey};
use crate::station::{Event, EventKind, Readings, Tally, TallyState, count_kind_of, photos_of};
use crate::work::ITEM_WORK_MAX;

use super::edit::{Edit, UNCHANGED};

/// Only this many of a form's newest events are searched for its photos and its hold.
const EVENTS_MAX: u32 = 200;
/// One command checks at most this many removed forms.
const CHECKED_FORMS_MAX: u64 = 500;

/// Stores the last revision of a counted form that is about to be removed.
pub(super) fn keep(edit: Edit<'_>, draft: &mut Draft, target: Target, tally: &Tally) -> Result<(), Stop> {
    if draft.ledger.level < PHASES_LEVEL || draft.ledger.master_data.phases.is_rehearsal_late {
        return Ok(());
    }
    let Target { contest, station } = target;
    let mut history = Vec::new();
    for sequence in (tally.events.saturating_sub(EVENTS_MAX)..tally.events).map(|position| position + 1) {
        history.push(edit.case.rows.event(contest, station, sequence)?.ok_or(Contradiction::LastEvent)?);
    }
    // A long history is removed in several batches, and only the first one sees the newest event.
    let Some(last) = history.last().filter(|last| last.index == tally.index) else { return Ok(()) };
    let numbers = history.iter().rfind(|event| event.form.is_some()).unwrap_or(last);
    let event = Event {
        form: Some(tally.form.clone()),
        flags: tally.flags.clone(),
        attachments: photos_of(&history).into(),
        count_kind: count_kind_of(&history).unwrap_or_default(),
        account: tally.author,
        import: None,
        ..(*numbers).clone()
    };
    let hold = history.iter().rfind(|event| tally.held_by_hand && event.kind == EventKind::Hold);
    let hold = hold.map(|hold| Event { import: None, ..(*hold).clone() });
    let phases = &mut draft.ledger.master_data.phases;
    let number = phases.removed;
    phases.removed = number.checked_add(1).ok_or(Contradiction::Overflow)?;
    phases.removed_last_at = phases.removed_last_at.max(event.at);
    draft.put(RowKey::Removed(number), Row::Removed(RemovedForm { contest, station, event, hold }.into()));
    Ok(())
}

/// Checks a batch of removed forms, the newest first, so that a station's last form wins.
pub(super) fn readmit(edit: Edit<'_>, draft: &mut Draft) -> CommandResult {
    let unchecked = draft.ledger.master_data.phases.unchecked;
    let mut created = 0;
    for number in (unchecked.saturating_sub(CHECKED_FORMS_MAX)..unchecked).rev() {
        if draft.exceeds(ITEM_WORK_MAX / 4) {
            break;
        }
        draft.ledger.master_data.phases.unchecked = number;
        if let Some(removed) = edit.case.rows.removed(number)?
            && is_real(edit.case, draft, removed)?
        {
            store(edit.case, draft, removed)?;
            draft.delete(RowKey::Removed(number));
            created += 1;
        }
    }
    Ok(if created == 0 { UNCHANGED } else { Outcome::Defined { created, changed: 0, unchanged: 0 } })
}

/// Whether the form arrived from its poll day on, and its place in an open contest with the same ballot is free.
fn is_real(case: &Case<'_>, draft: &Draft, removed: &RemovedForm) -> Result<bool, Stop> {
    let rows = draft.rows(case);
    let RemovedForm { contest, station, event, .. } = removed;
    let Some(contest) = rows.contest(*contest)?.filter(|contest| !contest.status.retired) else {
        return Ok(false);
    };
    if contest
        .poll_begins_at()
        .is_none_or(|begin| event.at < begin || event.at.ms_since(begin) >= POLL_DAY_AGE_MS_MAX)
    {
        return Ok(false);
    }
    let has_same_ballot = event.form.as_ref().is_some_and(|form| {
        form.votes.len() == contest.options.len() && form_digest(form, contest) == event.digest
    });
    let is_active = rows.station(*station)?.is_some_and(|station| station.withdrawal.is_none());
    let is_free = rows.tally(contest.id, *station)?.or(rows.set_aside(contest.id, *station)?).is_none();
    Ok(has_same_ballot && is_active && is_free && contest.held_at(*station))
}

/// Stores the form as the first report of its author, and holds it again if a certifier had.
fn store(case: &Case<'_>, draft: &mut Draft, removed: &RemovedForm) -> Result<(), Stop> {
    let RemovedForm { contest, station, event, hold } = removed;
    let target = Target { contest: *contest, station: *station };
    let form = event.form.clone().ok_or(Contradiction::LastEvent)?;
    let mut flags = event.flags.clone();
    flags.retain(|flag| flag.rule != COUNTED_EARLY);
    let leaf_index = draft.ledger.leaves;
    draft.ledger.leaves = leaf_index.checked_add(1).ok_or(Contradiction::Overflow)?;
    draft.change_sums(SumsChange::Neighbour(target, Some(NeighbourForm::of(*station, &form, &event.digest))));
    let reported = Tally {
        state: TallyState::Reported,
        held_by_hand: false,
        held_by_rule: flags.iter().any(|flag| flag.severity == Severity::Hold),
        readings: Readings::One,
        certified: None,
        approval_pending: false,
        author: event.account,
        revision: 1,
        events: 0,
        form,
        digest: event.digest,
        flags,
        index: case.place.index,
        at: case.now,
    }
    .settled();
    let mut repeat = |kind, event: &Event, before, after| {
        let place = ItemPosition { item: draft.further_item(case.place)?, ..*case.place };
        let by = case.rows.account(event.account)?.ok_or(Contradiction::LastEvent)?;
        let remarks = Remarks {
            confirm: event.confirm,
            reason: event.reason.clone(),
            attachments: event.attachments.clone(),
            observed_at: event.observed_at,
            count_kind: event.count_kind,
            ..Remarks::default()
        };
        write(
            &Case { place: &place, ..*case },
            draft,
            target,
            Step { kind, by, before, after, leaf_index, remarks },
        )?;
        Ok::<_, Stop>(())
    };
    repeat(EventKind::Report, event, None, reported.clone())?;
    if let Some(hold) = hold {
        let held = Tally { held_by_hand: true, events: 1, ..reported.clone() }.settled();
        repeat(EventKind::Hold, hold, Some(&reported), held)?;
    }
    Ok(())
}
