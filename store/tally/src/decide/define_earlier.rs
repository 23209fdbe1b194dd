//! `DefineEarlier`: replaces or removes the results of an earlier election for some regions. It changes no current
//! vote.

use crate::audit::AuditEvent;
use crate::earlier::{CONTESTANTS_MAX, EarlierResult, REGIONS_MAX, is_name};
use crate::ids::ContestId;
use crate::outcome::DefinitionProblem;
use crate::region::RegionCode;
use crate::row::{Row, RowKey};

use super::closing;
use super::definitions::{Count, malformed, with_positions};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    contest: ContestId,
    results: &[EarlierResult],
) -> CommandResult {
    caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    if !(1..=REGIONS_MAX).contains(&results.len()) {
        return Err(DefinitionProblem::Length.into());
    }
    let mut count = Count::default();
    for (position, result) in with_positions(results) {
        let EarlierResult { region, name, contestants } = result;
        let once = results.iter().filter(|other| other.region == *region).count() == 1;
        let named = is_name(name) && contestants.iter().all(|contestant| is_name(&contestant.name));
        if !once || !named || contestants.len() > CONTESTANTS_MAX {
            return Err(malformed(position));
        }
        let before = case.rows.earlier_result(contest, *region)?;
        let after = Some(result).filter(|_| !contestants.is_empty());
        if before == after {
            count.unchanged();
            continue;
        }
        if let Some(stored) = case.rows.contest(contest)? {
            closing::check_open(case, stored)?;
        }
        if before.is_some() {
            count.changed();
        } else {
            count.created();
        }
        let key = RowKey::EarlierResult(contest, *region);
        match after {
            Some(result) => draft.put(key, Row::EarlierResult(result.clone())),
            None => draft.delete(key),
        }
    }
    if let Some((created, changed)) = count.touched() {
        draft.note(AuditEvent::EarlierDefined { contest, created, changed });
    }
    Ok(count.outcome())
}
