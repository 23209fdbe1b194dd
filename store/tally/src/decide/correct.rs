//! The `Correct` command replaces the revision that its author saw. The old form stays in the history.

use crate::account::Role;
use crate::station::{Submission, TallyState};

use super::acceptance::accept;
use super::certify::level_of;
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::{TargetRevision, current, find, invalid_state};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    submission: &Submission,
) -> CommandResult {
    let found = find(case, seen.target)?;
    let by = caller.enters_form(case.ledger.level, seen.target.station)?;
    let before = current(case, seen)?;
    // A certifier can take back a certification of a level at which the account could have given it.
    let may_reopen =
        by.role == Role::Certifier && before.certified.is_none_or(|level| level_of(by, Some(level)).is_ok());
    if (before.state == TallyState::Certified || by.role == Role::Certifier) && !may_reopen {
        return Err(invalid_state(before));
    }
    accept(case, draft, &found, by, Some(before), submission)
}
