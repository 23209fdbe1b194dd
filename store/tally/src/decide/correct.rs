//! The `Correct` command replaces the revision that the officer saw. The old form stays in the history.

use crate::account::Role;
use crate::station::{Submission, TallyState};

use super::acceptance::accept;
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
    let by = caller.station_step(Role::reports, seen.target.station)?;
    let before = current(case, seen)?;
    if before.state == TallyState::Certified {
        return Err(invalid_state(before));
    }
    accept(case, draft, &found, by, Some(before), submission)
}
