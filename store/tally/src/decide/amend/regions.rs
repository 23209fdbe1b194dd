//! Dissolving and restoring regions.
//!
//! Invariant: a dissolved region has no active station, and none can be added to it.

use alloc::string::ToString as _;

use crate::amendment::{Obstacle, Subject};
use crate::decide::draft::{Case, Draft};
use crate::decide::error::CommandResult;
use crate::region::{Region, RegionCode};
use crate::row::{Row, RowKey};
use crate::state::RowError;

use super::edit::{CHANGED, Edit, UNCHANGED, status_changes};

/// Whether a region is defined, and neither it nor one above it is dissolved.
pub(in crate::decide) fn open_region(case: &Case<'_>, code: RegionCode) -> Result<bool, RowError> {
    for code in code.ancestry() {
        if case.rows.region(code)?.is_none_or(|region| region.successor.is_some()) {
            return Ok(false);
        }
    }
    Ok(true)
}

pub(super) fn dissolve(
    edit: Edit<'_>,
    draft: &mut Draft,
    code: RegionCode,
    successor: RegionCode,
) -> CommandResult {
    edit.caller.master_data(|scope| scope.covers_region(code) && scope.covers_region(successor))?;
    let before = edit.case.rows.region(code)?.ok_or(Obstacle::RegionMissing(code))?;
    if before.successor == Some(successor) {
        return Ok(UNCHANGED);
    }
    if successor == code || successor.level() != code.level() {
        return Err(Obstacle::TargetUnfit.into());
    }
    if !open_region(edit.case, successor)? {
        return Err(Obstacle::RegionMissing(successor).into());
    }
    if before.stations > 0 {
        return Err(Obstacle::RegionHasStations.into());
    }
    set_successor(edit, draft, before, Some(successor));
    Ok(CHANGED)
}

pub(super) fn restore(edit: Edit<'_>, draft: &mut Draft, code: RegionCode) -> CommandResult {
    edit.caller.master_data(|scope| scope.covers_region(code))?;
    let before = edit.case.rows.region(code)?.ok_or(Obstacle::RegionMissing(code))?;
    let Some(parent) = code.parent().filter(|_| before.successor.is_some()) else { return Ok(UNCHANGED) };
    if !open_region(edit.case, parent)? {
        return Err(Obstacle::RegionMissing(parent).into());
    }
    set_successor(edit, draft, before, None);
    Ok(CHANGED)
}

fn set_successor(edit: Edit<'_>, draft: &mut Draft, before: &Region, successor: Option<RegionCode>) {
    let words = |successor: Option<RegionCode>| {
        (if successor.is_some() { "dissolved" } else { "active" }, successor.map(|code| code.to_string()))
    };
    let after = Region { successor, index: edit.case.place.index, ..before.clone() };
    draft.put(RowKey::Region(before.code), Row::Region(after));
    edit.record(
        draft,
        Subject::Region(before.code),
        status_changes(words(before.successor), words(successor)),
    );
}
