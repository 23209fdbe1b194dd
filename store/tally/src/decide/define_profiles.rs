//! `DefineProfiles`: replaces the short names and portraits of one contest.

use crate::audit::AuditEvent;
use crate::ids::ContestId;
use crate::organiser::{Profile, ProfileProblem, profile_problem};
use crate::outcome::{DefinitionProblem, Refusal};
use crate::row::{Row, RowKey};

use super::closing;
use super::definitions::{Count, malformed};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    id: ContestId,
    profiles: &[Profile],
) -> CommandResult {
    let contest = case.rows.contest(id)?.ok_or(Refusal::ContestUnknown)?;
    caller.master_data(|scope| contest.regions.iter().all(|region| scope.covers_region(*region)))?;
    match profile_problem(contest, profiles) {
        None => {}
        Some(ProfileProblem::PartyLists | ProfileProblem::Size | ProfileProblem::PortraitsIncomplete) => {
            return Err(DefinitionProblem::Length.into());
        }
        Some(
            ProfileProblem::OptionUnknown(position)
            | ProfileProblem::OptionRepeated(position)
            | ProfileProblem::ShortNameRepeated(position)
            | ProfileProblem::Malformed(position),
        ) => return Err(malformed(position)),
    }
    let before = case.rows.profiles(id)?.unwrap_or_default();
    if before != profiles {
        closing::check_open(case, contest)?;
        if profiles.is_empty() {
            draft.delete(RowKey::Profiles(id));
        } else {
            draft.put(RowKey::Profiles(id), Row::Profiles(profiles.into()));
        }
        draft.note(AuditEvent::ProfilesDefined(id));
    }
    Ok(Count::of_one(before, profiles, &[]).outcome())
}
