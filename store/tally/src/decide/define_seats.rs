//! `DefineSeats`: replaces the seat plan of an election. It changes no vote.

use crate::audit::AuditEvent;
use crate::command::DEFINITIONS_MAX;
use crate::outcome::DefinitionProblem;
use crate::region::RegionCode;
use crate::row::{Row, RowKey};
use crate::seats::{SEATS_MAX, SeatPlan, WHOLE_BASIS_POINTS};

use super::definitions::{Count, malformed, with_positions};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    plan: &SeatPlan,
) -> CommandResult {
    caller.master_data(|scope| scope.covers_region(RegionCode::NATION))?;
    if plan.constituencies.len() > DEFINITIONS_MAX {
        return Err(DefinitionProblem::Length.into());
    }
    let SeatPlan { election, threshold_basis_points, .. } = *plan;
    let ordered = plan.constituencies.is_sorted_by(|left, right| left.contest < right.contest);
    if !ordered || threshold_basis_points > WHOLE_BASIS_POINTS {
        return Err(malformed(0));
    }
    let mut seats = 0_u32;
    for (position, entry) in with_positions(&plan.constituencies) {
        if !(1..=SEATS_MAX).contains(&entry.seats) {
            return Err(malformed(position));
        }
        seats += entry.seats;
    }
    let mut count = Count::default();
    match case.rows.seat_plan(election)? {
        None => count.created(),
        Some(before) if before == plan => count.unchanged(),
        Some(_) => count.changed(),
    }
    if count.touched().is_some() {
        draft.put(RowKey::SeatPlan(election), Row::SeatPlan(plan.clone()));
        draft.note(AuditEvent::SeatsDefined { election, seats, threshold_basis_points });
    }
    Ok(count.outcome())
}
