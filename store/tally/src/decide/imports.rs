//! Records whose import a form belongs to.
//!
//! Invariant: only the account that began an import writes in its name. A form that a later import brings again is that
//! import's too, so the undo of the first one leaves it.

use alloc::vec::Vec;

use crate::account::Role;
use crate::command::{Command, FormStep};
use crate::form::Form;
use crate::ids::{FormDigest, ImportId};
use crate::outcome::{Outcome, Refusal};
use crate::phases::PHASES_LEVEL;
use crate::row::{Change, Row, RowKey};
use crate::state::RowError;
use crate::station::{Event, Tally};

use super::draft::{Case, Draft};
use super::error::{CommandResult, DecideError, Stop};
use super::rights::{self, Caller};
use super::tallying::{Target, find, invalid_state};

/// A form remembers at most this many imports that confirmed it. A feed is imported again every few minutes.
const CONFIRMERS_MAX: usize = 3;
/// The search for the event with a form's numbers passes at most this many later ones.
const EVENTS_MAX: usize = 100;

fn import_of(case: &Case<'_>) -> Option<ImportId> {
    if case.ledger.level < PHASES_LEVEL { None } else { case.header.principal.import() }
}

/// Makes the caller the owner of a new import, and refuses the import of another account.
pub(super) fn claim(case: &Case<'_>, draft: &mut Draft) -> Result<(), Stop> {
    let Some(import) = import_of(case) else { return Ok(()) };
    let account = case.header.principal.account();
    match case.rows.import_owner(import)? {
        None => draft.put(RowKey::Import(import, 0), Row::Import(account)),
        Some(owner) if *owner != account => return Err(Refusal::Forbidden.into()),
        Some(_) => {}
    }
    Ok(())
}

/// Whether `stored` has every number that `sent` has.
fn agrees(sent: &Form, stored: &Form) -> bool {
    fn fits<T: Copy + PartialEq>(sent: Option<T>, stored: Option<T>) -> bool {
        sent.is_none() || sent == stored
    }
    sent.votes == stored.votes
        && fits(sent.registered, stored.registered)
        && fits(sent.turnout, stored.turnout)
        && fits(sent.ballots, stored.ballots)
        && fits(sent.disabled, stored.disabled)
        && [
            Form::voter_list,
            Form::voted,
            |form: &Form| form.valid,
            |form: &Form| form.invalid,
            |form: &Form| form.total,
        ]
        .iter()
        .all(|number| fits(number(sent), number(stored)))
}

/// Like [`confirm`], for a request that is answered with its stored `outcome`. An equal row has the same key in every import.
pub(super) fn confirm_repeated(
    case: &Case<'_>,
    draft: &mut Draft,
    command: &Command,
    outcome: &Outcome,
) -> Result<(), DecideError> {
    let Some(import) = import_of(case) else { return Ok(()) };
    let was_allowed =
        matches!(outcome, Outcome::Tallied { .. } | Outcome::Refused(Refusal::StaleRevision { .. }));
    let is_own =
        case.rows.import_owner(import)?.is_none_or(|owner| *owner == case.header.principal.account());
    match rights::authenticate(case, command) {
        Ok(_) if was_allowed && is_own => Ok(confirm(case, draft, command)?),
        Ok(_) | Err(Stop::Refused(_)) => Ok(()),
        Err(Stop::Failed(error)) => Err(error),
    }
}

/// Records that an import has brought the numbers that another import stored. `command` was refused for its revision.
pub(super) fn confirm(case: &Case<'_>, draft: &mut Draft, command: &Command) -> Result<(), RowError> {
    let (Some(_), &Command::OnForm { contest, station, step: FormStep::Report { ref submission } }) =
        (import_of(case), command)
    else {
        return Ok(());
    };
    let tally = case.rows.tally(contest, station)?.filter(|tally| agrees(&submission.form, &tally.form));
    tally.map_or(Ok(()), |tally| add_confirmer(case, draft, Target { contest, station }, tally))
}

/// Decides `Confirm`: like [`confirm`], for an import that names its form by the digest. A repeated command changes
/// nothing, so it needs no idempotency key.
pub(super) fn confirm_digest(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    digest: FormDigest,
) -> CommandResult {
    find(case, target)?;
    caller.station_step(Role::undoes_imports, target.station)?;
    match case.rows.tally(target.contest, target.station)? {
        // An import may have to release a held form.
        Some(tally) if tally.digest == digest && !tally.state.counted() => Err(invalid_state(tally)),
        Some(tally) if tally.digest == digest => {
            add_confirmer(case, draft, target, tally)?;
            Ok(Outcome::Done)
        }
        other => {
            let current_revision = other.map_or(0, |tally| tally.revision);
            Err(Refusal::StaleRevision { current_revision, digest: other.map(|tally| tally.digest) }.into())
        }
    }
}

fn add_confirmer(case: &Case<'_>, draft: &mut Draft, target: Target, tally: &Tally) -> Result<(), RowError> {
    let Some(import) = import_of(case) else { return Ok(()) };
    let Target { contest, station } = target;
    for sequence in (1..=tally.events).rev().take(EVENTS_MAX) {
        let Some(event) = case.rows.event(contest, station, sequence)?.filter(|event| event.form.is_some())
        else {
            continue;
        };
        let known = case.rows.confirmers(event.index, event.item)?.unwrap_or_default();
        let is_new = !event.is_written_by(import) && !known.contains(&import);
        if event.import.is_some() && is_new && known.len() < CONFIRMERS_MAX {
            let owner = Row::Import(case.header.principal.account());
            let place = case.place;
            draft.put(
                RowKey::Confirmers(event.index, event.item),
                Row::Confirmers([known, &[import]].concat()),
            );
            draft.put(
                RowKey::Confirmation(import, place.index, place.item),
                Row::Confirmation(Change { contest, station, event: sequence }),
            );
            draft.put(RowKey::Import(import, 0), owner.clone());
            draft.put(RowKey::Import(import, place.index), owner);
        }
        break;
    }
    Ok(())
}

/// Takes back an import's confirmations of a form. Returns whether another import confirms its current numbers.
pub(super) fn withdraw(
    case: &Case<'_>,
    draft: &mut Draft,
    import: ImportId,
    history: &[&Event],
) -> Result<bool, RowError> {
    let mut is_confirmed = false;
    for event in history.iter().filter(|event| event.form.is_some()) {
        let known = case.rows.confirmers(event.index, event.item)?.unwrap_or_default();
        let others: Vec<ImportId> = known.iter().copied().filter(|other| *other != import).collect();
        is_confirmed = !others.is_empty();
        if others.len() < known.len() {
            draft.put(RowKey::Confirmers(event.index, event.item), Row::Confirmers(others));
        }
    }
    Ok(is_confirmed)
}
