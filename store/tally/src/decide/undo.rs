//! `Undo`: returns a form to what it was before an import.
//!
//! Invariant: only the import's own events are undone, and only once. A repeated command changes nothing, so it needs
//! no idempotency key.

use alloc::vec::Vec;

use crate::account::Role;
use crate::ids::ImportId;
use crate::neighbourhood::NeighbourForm;
use crate::outcome::{Outcome, Refusal};
use crate::station::{CountKind, Event, EventKind, ImportMark, Tally, UndoState, count_kind_of, photos_of};
use crate::work;

use super::amend::forms::reevaluated;
use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction, Stop};
use super::imports;
use super::rights::Caller;
use super::sums::SumsChange;
use super::tallying::{Remarks, Step, Target, check_reason_text, find, write};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    import: ImportId,
    reason: &str,
) -> CommandResult {
    let found = find(case, target)?;
    let by = caller.station_step(Role::undoes_imports, target.station)?;
    check_reason_text(reason)?;
    let Some(current) = case.rows.tally(target.contest, target.station)? else { return Ok(Outcome::Done) };
    let history = history(case, draft, target, current)?;
    let is_confirmed = imports::withdraw(case, draft, import, &history)?;
    let (kept, before) = match UndoState::of(import, &history) {
        Some(UndoState::Pending { kept, before }) if !is_confirmed => (kept, before),
        Some(UndoState::Pending { .. } | UndoState::Undone(_)) | None => return Ok(Outcome::Done),
        Some(UndoState::Changed(_)) => {
            let digest = Some(current.digest);
            return Err(Refusal::StaleRevision { current_revision: current.revision, digest }.into());
        }
    };
    let earlier = &history[..kept];
    let remarks = Remarks {
        attachments: photos_of(earlier).into(),
        count_kind: restoring_kind(earlier, &history),
        undo: Some(ImportMark::Undo { import, kept: kept.try_into().map_err(|_| Contradiction::Overflow)? }),
        ..Remarks::because(reason)
    };
    let step = if let Some(before) = before {
        let leaf_index = draft.ledger.leaves;
        draft.ledger.leaves = leaf_index.checked_add(1).ok_or(Contradiction::Overflow)?;
        let revision = current.revision.checked_add(1).ok_or(Contradiction::Overflow)?;
        // The register may have changed since the import.
        let restored = reevaluated(draft, found.contest, found.station, before);
        let after = Tally { revision, events: current.events, ..restored };
        let neighbour = NeighbourForm::of(target.station, &after.form, &after.digest);
        draft.change_sums(SumsChange::Neighbour(target, Some(neighbour)));
        Step { kind: EventKind::Correction, by, before: Some(current), after, leaf_index, remarks }
    } else {
        let leaf_index = history.last().ok_or(Contradiction::LastEvent)?.leaf_index;
        // Readers of the change feed expect every withdrawn form to be held.
        let after = Tally { held_by_hand: true, ..current.clone() }.settled();
        draft.change_sums(SumsChange::Neighbour(target, None));
        Step { kind: EventKind::Withdrawal, by, before: Some(current), after, leaf_index, remarks }
    };
    Ok(write(case, draft, target, step)?)
}

/// All events of a form. They count as work, because they stay in memory until the decision ends.
fn history<'a>(
    case: &Case<'a>,
    draft: &mut Draft,
    target: Target,
    tally: &Tally,
) -> Result<Vec<&'a Event>, Stop> {
    let mut events = Vec::new();
    for sequence in 1..=tally.events {
        let event = case.rows.event(target.contest, target.station, sequence)?;
        let event = event.ok_or(Contradiction::LastEvent)?;
        draft.work += work::of_event(event);
        draft.check_work()?;
        events.push(event);
    }
    Ok(events)
}

/// The kind of count that gives a form with the history `all` the label that it had after `earlier`.
fn restoring_kind(earlier: &[&Event], all: &[&Event]) -> CountKind {
    let label = count_kind_of(earlier);
    if label != count_kind_of(all) {
        return label.unwrap_or(CountKind::Unmarked);
    }
    let kind = earlier.iter().rfind(|event| event.form.is_some()).map(|event| event.count_kind);
    kind.filter(|kind| *kind == CountKind::Rehearsal).unwrap_or_default()
}
