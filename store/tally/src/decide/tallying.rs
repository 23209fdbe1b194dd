//! Code that all actions on a form share. It finds the station and its form, and writes an event and its effects.
//!
//! Invariant: a form's row, its event, its change feed entry and the sums of its regions change together.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use crate::account::Account;
use crate::amendment::Obstacle;
use crate::command::REASON_BYTES_MAX;
use crate::contest::Contest;
use crate::epoch::ResentCounts;
use crate::flag::RuleSet;
use crate::form::{Field, Form};
use crate::ids::{AttachmentId, LogTime};
use crate::outcome::{FormProblem, Outcome, Refusal};
use crate::region::Level;
use crate::row::{Change, Row, RowKey};
use crate::station::{CountKind, Event, EventKind, IMPORT_LEVEL, ImportMark, Station, Tally};
use crate::units::to_u64;

use super::draft::{Case, Draft};
use super::error::{Contradiction, DecideError, Stop};
use super::request;
use super::sums::SumsChange;
pub(super) use super::sums::Target;

/// A `Target` (station and contest) with the form revision that the caller saw.
#[derive(Clone, Copy)]
pub(super) struct TargetRevision {
    pub(super) target: Target,
    pub(super) revision: u32,
}

impl Target {
    pub(super) const fn at(self, revision: u32) -> TargetRevision {
        TargetRevision { target: self, revision }
    }
}

/// The contest and the station that a `Target` names. Both exist, and the contest is held at the station (rule R01).
pub(super) struct TargetRows<'a> {
    pub(super) contest: &'a Contest,
    pub(super) station: &'a Station,
}

/// Reads the contest and station rows of `target`. Refuses retired contests and withdrawn stations.
pub(super) fn find<'a>(case: &Case<'a>, target: Target) -> Result<TargetRows<'a>, Stop> {
    let found = find_including_closed(case, target)?;
    if found.contest.status.retired {
        return Err(Obstacle::Retired.into());
    }
    if let Some(withdrawal) = found.station.withdrawal {
        return Err(Obstacle::Withdrawn(withdrawal).into());
    }
    Ok(found)
}

/// Like `find`, but accepts retired contests and withdrawn stations.
pub(super) fn find_including_closed<'a>(case: &Case<'a>, target: Target) -> Result<TargetRows<'a>, Stop> {
    let contest = case.rows.contest(target.contest)?.ok_or(Refusal::ContestUnknown)?;
    let station = case.rows.station(target.station)?.ok_or(Refusal::StationUnknown)?;
    if !contest.held_at(target.station) {
        return Err(Refusal::ContestNotHeld.into());
    }
    Ok(TargetRows { contest, station })
}

/// The current form, if it is still the one that the caller saw (R04).
pub(super) fn current<'a>(case: &Case<'a>, seen: TargetRevision) -> Result<&'a Tally, Stop> {
    let tally = case.rows.tally(seen.target.contest, seen.target.station)?;
    unchanged(case, seen, tally, tally.map_or(0, |tally| tally.index))
}

/// Like [`current`], for a step that depends on the paper alone. A reading or a hold leaves that as it is.
pub(super) fn current_paper<'a>(case: &Case<'a>, seen: TargetRevision) -> Result<&'a Tally, Stop> {
    let Target { contest, station } = seen.target;
    let report = case.header.principal.shown_index().map(|_| case.rows.event(contest, station, 1));
    let reported_index = report.transpose()?.flatten().map_or(0, |report| report.index);
    unchanged(case, seen, case.rows.tally(contest, station)?, reported_index)
}

/// `changed_index` is the log index of the last change that matters.
fn unchanged<'a>(
    case: &Case<'_>,
    seen: TargetRevision,
    tally: Option<&'a Tally>,
    changed_index: u64,
) -> Result<&'a Tally, Stop> {
    let stale = Refusal::StaleRevision {
        current_revision: tally.map_or(0, |tally| tally.revision),
        digest: tally.map(|tally| tally.digest),
    };
    let is_shown = case.header.principal.shown_index().is_none_or(|shown| changed_index <= shown);
    tally.filter(|tally| tally.revision == seen.revision && is_shown).ok_or(Stop::Refused(stale))
}

/// The station's form and its last event, if an undo took that form out of the count.
pub(super) fn undone_report<'a>(
    case: &Case<'a>,
    Target { contest, station }: Target,
) -> Result<Option<(&'a Tally, &'a Event)>, DecideError> {
    if case.ledger.level < IMPORT_LEVEL {
        return Ok(None);
    }
    let Some(tally) = case.rows.set_aside(contest, station)? else { return Ok(None) };
    let last = case.rows.event(contest, station, tally.events)?.ok_or(Contradiction::LastEvent)?;
    Ok(last.undoes_report().then_some((tally, last)))
}

pub(super) fn invalid_state(tally: &Tally) -> Stop {
    Refusal::InvalidState { state: tally.state, current_revision: tally.revision }.into()
}

/// Checks the reason given for a command such as a hold or release. The API contract requires a reason, so an empty one
/// is refused.
pub(super) fn check_reason_text(reason: &str) -> Result<(), Refusal> {
    if reason.len() > REASON_BYTES_MAX {
        return Err(Refusal::InvalidForm([FormProblem::ReasonTooLong].into()));
    }
    if reason.trim().is_empty() {
        return Err(Refusal::ConfirmationRequired {
            flags: Vec::new(),
            reason_missing: true,
            photo_missing: false,
        });
    }
    Ok(())
}

/// Details of an action on a form that are stored only in its event, not in the form's row.
#[derive(Default)]
pub(super) struct Remarks {
    pub(super) confirm: RuleSet,
    pub(super) reason: Option<String>,
    pub(super) attachments: Vec<AttachmentId>,
    pub(super) observed_at: Option<LogTime>,
    pub(super) count_kind: CountKind,
    pub(super) reading: Option<Form>,
    pub(super) differences: Vec<Field>,
    pub(super) level: Option<Level>,
    pub(super) undo: Option<ImportMark>,
}

/// A permitted action on a form, with the form's state before and after the action.
///
/// `after.events` counts the earlier events. [`write`] advances it, and fills in `index` and `at`.
pub(super) struct Step<'a> {
    pub(super) kind: EventKind,
    pub(super) by: &'a Account,
    pub(super) before: Option<&'a Tally>,
    pub(super) after: Tally,
    pub(super) leaf_index: u64,
    pub(super) remarks: Remarks,
}

/// Stores one action on a form: updates the form's row, its history, the change feed and all regional sums above it.
pub(super) fn write(
    case: &Case<'_>,
    draft: &mut Draft,
    target: Target,
    step: Step<'_>,
) -> Result<Outcome, DecideError> {
    let Target { contest, station } = target;
    let Step { kind, by, before, mut after, leaf_index, remarks } = step;
    let sequence = after.events.checked_add(1).ok_or(Contradiction::Overflow)?;
    after.events = sequence;
    after.index = case.place.index;
    after.at = case.now;
    let carries_form = matches!(kind, EventKind::Report | EventKind::Correction);
    let written = case.header.principal.import().map(|import| {
        draft.put(RowKey::Import(import, case.place.index), Row::Import(by.id));
        ImportMark::Write { import, before: before.cloned().map(Box::new) }
    });
    let event = Event {
        kind,
        revision: after.revision,
        state: after.state,
        account: by.id,
        role: by.role,
        at: case.now,
        index: case.place.index,
        term: case.place.term,
        item: case.place.item,
        node: case.header.node,
        leaf_index,
        digest: after.digest,
        form: carries_form.then(|| after.form.clone()),
        flags: if carries_form || kind == EventKind::Photos { after.flags.clone() } else { Vec::new() },
        confirm: remarks.confirm,
        reason: remarks.reason,
        attachments: remarks.attachments,
        observed_at: remarks.observed_at,
        count_kind: remarks.count_kind,
        reading: remarks.reading.map(Into::into),
        differences: remarks.differences,
        level: remarks.level,
        import: remarks.undo.or(written),
        salt: draft.salt(case.place.index, case.place.item),
    };
    if case.header.principal.resends() && draft.ledger.master_data.rehearsal.is_none() {
        count_resent(case, draft, &event)?;
    }
    let is_counted = kind != EventKind::Withdrawal;
    draft.change_sums(SumsChange::replace(target, before, is_counted.then_some(&after), 1));
    let outcome = request::tallied(contest, station, &event);
    let change = Change { contest, station, event: sequence };
    for attachment in &event.attachments {
        // Do not overwrite an existing attachment row: it must point to the first event that referred to the
        // attachment. A withdrawn attachment stays without a row.
        if case.rows.attachment(*attachment)?.is_none() && case.rows.withdrawn(*attachment)?.is_none() {
            draft.put(RowKey::Attachment(*attachment), Row::Attachment(change));
        }
    }
    draft.put(RowKey::Change(case.place.index, case.place.item), Row::Change(change));
    draft.put(RowKey::Event(contest, station, sequence), Row::Event(event));
    if is_counted {
        draft.put(RowKey::Tally(contest, station), Row::Tally(after));
    } else {
        draft.delete(RowKey::Tally(contest, station));
        draft.put(RowKey::SetAside(contest, station), Row::SetAside(after));
    }
    Ok(outcome)
}

fn count_resent(case: &Case<'_>, draft: &mut Draft, event: &Event) -> Result<(), DecideError> {
    let epoch = draft.ledger.epoch;
    let before = case.rows.resent(epoch)?.copied().unwrap_or_default();
    let counts = ResentCounts {
        forms: before.forms + u64::from(event.kind == EventKind::Report),
        corrections: before.corrections + u64::from(event.kind == EventKind::Correction),
        photos: before.photos + to_u64(event.attachments.len()),
    };
    draft.put(RowKey::Resent(epoch), Row::Resent(counts));
    Ok(())
}

/// Records a change of a form's status, and derives the form's new state. The form's numbers do not change.
pub(super) fn restate(
    case: &Case<'_>,
    draft: &mut Draft,
    target: Target,
    by: &Account,
    change: StateChange<'_>,
) -> Result<Outcome, DecideError> {
    let StateChange { kind, before, after, remarks } = change;
    let last = case.rows.event(target.contest, target.station, before.events)?;
    let leaf_index = last.ok_or(Contradiction::LastEvent)?.leaf_index;
    let step = Step { kind, by, before: Some(before), after: after.settled(), leaf_index, remarks };
    write(case, draft, target, step)
}

/// An event that changes a form's status but not its numbers.
pub(super) struct StateChange<'a> {
    pub(super) kind: EventKind,
    pub(super) before: &'a Tally,
    pub(super) after: Tally,
    pub(super) remarks: Remarks,
}

impl Remarks {
    pub(super) fn because(reason: &str) -> Self {
        Self { reason: Some(reason.into()), ..Self::default() }
    }
}
