//! Hold, Release and Approve: a certifier changes the status of a form and gives a reason.

use crate::account::{Account, Role};
use crate::outcome::Refusal;
use crate::station::{EventKind, Tally, TallyState};

use super::draft::{Case, Draft};
use super::error::{CommandResult, Stop};
use super::rights::Caller;
use super::tallying::{
    Remarks, StateChange, TargetRevision, check_reason_text, current, find, invalid_state, restate,
};

/// Checks one command against the current form. Returns the kind of its event and the changed form.
type Transition = fn(before: &Tally, by: &Account) -> Result<(EventKind, Tally), Stop>;

/// Takes a counted form out of the sums until it is released.
pub(super) fn hold(before: &Tally, _: &Account) -> Result<(EventKind, Tally), Stop> {
    // If a rule already holds the form, the certifier must release it before holding it manually. That way the form's
    // history shows both the rule's hold and the manual one.
    if !before.state.counted() {
        return Err(invalid_state(before));
    }
    Ok((EventKind::Hold, Tally { held_by_hand: true, ..before.clone() }))
}

/// Puts a held form back into the sums, whether a rule or an official held it.
pub(super) fn release(before: &Tally, _: &Account) -> Result<(EventKind, Tally), Stop> {
    if before.state != TallyState::Held {
        return Err(invalid_state(before));
    }
    Ok((EventKind::Release, Tally { held_by_hand: false, held_by_rule: false, ..before.clone() }))
}

/// Approves a large correction (R27). The approver must not be the correction's author.
pub(super) fn approve(before: &Tally, by: &Account) -> Result<(EventKind, Tally), Stop> {
    if !before.approval_pending {
        return Err(invalid_state(before));
    }
    if before.author == by.id {
        return Err(Refusal::SamePerson.into());
    }
    Ok((EventKind::Approval, Tally { approval_pending: false, ..before.clone() }))
}

/// Runs the checks that hold, release and approve share. Then applies `transition` and writes the event.
pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    reason: &str,
    transition: Transition,
) -> CommandResult {
    find(case, seen.target)?;
    let by = caller.station_step(Role::certifies, seen.target.station)?;
    let before = current(case, seen)?;
    let (kind, after) = transition(before, by)?;
    check_reason_text(reason)?;
    let change = StateChange { kind, before, after, remarks: Remarks::because(reason) };
    Ok(restate(case, draft, seen.target, by, change)?)
}
