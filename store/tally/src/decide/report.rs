//! Decides the `Report` command, which submits the first form of a station.

use crate::outcome::Refusal;
use crate::station::Submission;

use super::acceptance::accept;
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::{Target, find};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    submission: &Submission,
) -> CommandResult {
    let found = find(case, target)?;
    let by = caller.enters_form(case.ledger.level, target.station)?;
    if let Some(tally) = case.rows.tally(target.contest, target.station)? {
        let current_revision = tally.revision;
        let digest = Some(tally.digest);
        return Err(Refusal::StaleRevision { current_revision, digest }.into());
    }
    accept(case, draft, &found, by, None, submission)
}
