//! Keeps the last revision of each form that a rehearsal's end removes, and stores those again that were real.
//!
//! Invariant: a form that arrived from its contest's poll day on counts in the end, even if that day was stored too late. It
//! never replaces a form that its station has sent since.

use alloc::vec::Vec;

use crate::contest::Contest;
use crate::decide::draft::{Case, Draft, ItemPosition};
use crate::decide::error::{CommandResult, Contradiction, Stop};
use crate::decide::review;
use crate::decide::sums::SumsChange;
use crate::decide::tallying::{Remarks, Step, Target, write};
use crate::digest::form_digest;
use crate::flag::{COUNTED_EARLY, READINGS_DIFFER, Severity};
use crate::neighbourhood::NeighbourForm;
use crate::outcome::Outcome;
use crate::phases::{PHASES_LEVEL, POLL_DAY_AGE_MS_MAX};
use crate::removed::RemovedForm;
use crate::row::{Row, RowKey};
use crate::station::{Event, EventKind, Reading, Readings, Tally, TallyState, count_kind_of, photos_of};
use crate::work::ITEM_WORK_MAX;

use super::edit::{Edit, UNCHANGED};

/// Only this many of a form's newest events are searched for its photos and its steps.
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
        salt: None,
        ..(*numbers).clone()
    };
    let steps = steps_of(&history, tally);
    let was_released = steps.iter().any(|step| step.kind == EventKind::Release);
    let held_by_rule =
        tally.held_by_rule || was_released && tally.flags.iter().any(|flag| flag.severity == Severity::Hold);
    let phases = &mut draft.ledger.master_data.phases;
    let number = phases.removed;
    phases.removed = number.checked_add(1).ok_or(Contradiction::Overflow)?;
    phases.removed_last_at = phases.removed_last_at.max(event.at);
    let removed = RemovedForm { contest, station, event, held_by_rule, steps };
    draft.put(RowKey::Removed(number), Row::Removed(removed.into()));
    Ok(())
}

/// The events that judged a form's last numbers. A hold that outlasted a correction comes first.
fn steps_of(history: &[&Event], tally: &Tally) -> Vec<Event> {
    use EventKind::{Certification, Hold, Release, Review};
    let (earlier, later) =
        history.split_at(history.iter().rposition(|event| event.form.is_some()).unwrap_or(0));
    let is_hold = |event: &&&Event| event.kind == Hold;
    let lasting = earlier
        .iter()
        .rfind(is_hold)
        .filter(|_| tally.held_by_hand && !later.iter().any(|event| is_hold(&event)));
    // If a rule holds the form at the end, an earlier release must not lift that hold.
    let is_lifted = |kind| tally.held_by_rule && (kind == Release || kind == Hold && !tally.held_by_hand);
    let judgements = later.iter().filter(|event| {
        matches!(event.kind, Review | Hold | Release | Certification) && !is_lifted(event.kind)
    });
    lasting
        .into_iter()
        .chain(judgements)
        .map(|event| Event { import: None, salt: None, ..(*event).clone() })
        .collect()
}

/// The form after one of its steps. `None` if the step has no effect, as for the release of an earlier revision's hold.
fn after_step(before: &Tally, step: &Event, contest: &Contest) -> Option<Tally> {
    let after = if let Some(reading) = &step.reading {
        let digest = form_digest(reading, contest);
        review::with_reading(before, Reading { account: step.account, form: (**reading).clone(), digest })
    } else if step.kind == EventKind::Certification {
        Tally { certified: step.level, ..before.clone() }
    } else if step.kind == EventKind::Hold {
        Tally { held_by_hand: true, ..before.clone() }
    } else if before.state == TallyState::Held {
        Tally { held_by_hand: false, held_by_rule: false, ..before.clone() }
    } else {
        return None;
    };
    Some(after.settled())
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

/// Stores the form as the first report of its author, and repeats its steps.
fn store(case: &Case<'_>, draft: &mut Draft, removed: &RemovedForm) -> Result<(), Stop> {
    let RemovedForm { contest, station, event, held_by_rule, steps } = removed;
    let ballot = case.rows.contest(*contest)?.ok_or(Contradiction::LastEvent)?;
    let target = Target { contest: *contest, station: *station };
    let form = event.form.clone().ok_or(Contradiction::LastEvent)?;
    let mut flags = event.flags.clone();
    flags.retain(|flag| ![COUNTED_EARLY, READINGS_DIFFER].contains(&flag.rule));
    draft.ledger.leaves = draft.ledger.leaves.checked_add(1).ok_or(Contradiction::Overflow)?;
    draft.change_sums(SumsChange::Neighbour(target, Some(NeighbourForm::of(*station, &form, &event.digest))));
    let reported = Tally {
        state: TallyState::Reported,
        held_by_hand: false,
        held_by_rule: *held_by_rule && flags.iter().any(|flag| flag.severity == Severity::Hold),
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
    repeat(case, draft, target, (EventKind::Report, event), None, reported.clone())?;
    let mut before = Tally { events: 1, ..reported };
    for step in steps {
        let Some(after) = after_step(&before, step, ballot) else { continue };
        repeat(case, draft, target, (step.kind, step), Some(&before), after.clone())?;
        before = Tally { events: after.events + 1, ..after };
    }
    Ok(())
}

/// Writes a removed event again, as one of this kind, for the revision that was accepted last.
fn repeat(
    case: &Case<'_>,
    draft: &mut Draft,
    target: Target,
    (kind, event): (EventKind, &Event),
    before: Option<&Tally>,
    after: Tally,
) -> Result<(), Stop> {
    let place = ItemPosition { item: draft.further_item(case.place)?, ..*case.place };
    let by = case.rows.account(event.account)?.ok_or(Contradiction::LastEvent)?;
    let leaf_index = draft.ledger.leaves.checked_sub(1).ok_or(Contradiction::Overflow)?;
    let is_review = kind == EventKind::Review;
    let remarks = Remarks {
        confirm: event.confirm,
        reason: event.reason.clone(),
        attachments: event.attachments.clone(),
        observed_at: event.observed_at,
        count_kind: event.count_kind,
        reading: event.reading.as_deref().filter(|_| is_review).cloned(),
        differences: if is_review { event.differences.clone() } else { Vec::new() },
        level: event.level,
        undo: None,
    };
    let step = Step { kind, by, before, after, leaf_index, remarks };
    write(&Case { place: &place, ..*case }, draft, target, step)?;
    Ok(())
}
