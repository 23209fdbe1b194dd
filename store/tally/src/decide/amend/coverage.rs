//! States which part of its electorate a contest covers, and which stations take no part in it.
//!
//! Invariant: a station that is left out of a contest has no form there.

use alloc::format;
use alloc::string::ToString as _;

use crate::amendment::{Obstacle, Subject, ValueChange};
use crate::contest::{Contest, LEFT_OUT_MAX, PartialCoverage};
use crate::decide::closing;
use crate::decide::draft::Draft;
use crate::decide::error::{CommandResult, Stop};
use crate::ids::ContestId;
use crate::outcome::{DefinitionProblem, Refusal};
use crate::region::StationCode;
use crate::row::{Row, RowKey};

use super::contests::stored;
use super::edit::{CHANGED, Edit, UNCHANGED};

pub(super) fn set(
    edit: Edit<'_>,
    draft: &mut Draft,
    id: ContestId,
    coverage: Option<PartialCoverage>,
) -> CommandResult {
    let mut contest = stored(edit, id)?.clone();
    if coverage.is_some_and(|part| part.villages > part.villages_all) {
        return Err(DefinitionProblem::Length.into());
    }
    let text = |coverage: Option<PartialCoverage>| {
        Some(
            coverage
                .map_or_else(|| "whole".into(), |part| format!("{}/{}", part.villages, part.villages_all)),
        )
    };
    let Some(change) = ValueChange::of("coverage", text(contest.status.coverage), text(coverage)) else {
        return Ok(UNCHANGED);
    };
    closing::check_open(edit.case, &contest)?;
    contest.status.coverage = coverage;
    contest.status.index = edit.case.place.index;
    draft.put(RowKey::Contest(id), Row::Contest(contest.into()));
    edit.record(draft, Subject::Contest(id), [change].into());
    Ok(CHANGED)
}

pub(super) fn set_left_out(
    edit: Edit<'_>,
    draft: &mut Draft,
    id: ContestId,
    station: StationCode,
    left_out: bool,
) -> CommandResult {
    let rows = edit.case.rows;
    let contest = stored(edit, id)?;
    rows.station(station)?.ok_or(Refusal::StationUnknown)?;
    if contest.leaves_out(station) == left_out {
        return Ok(UNCHANGED);
    }
    closing::check_open(edit.case, contest)?;
    if left_out && !contest.held_at(station) {
        return Err(Refusal::ContestNotHeld.into());
    }
    if rows.tally(id, station)?.or(rows.set_aside(id, station)?).is_some() {
        return Err(Obstacle::StationHasForm.into());
    }
    mark(edit, draft, contest, station, left_out)?;
    let code = Some(station.to_string());
    let (before, after) = if left_out { (None, code) } else { (code, None) };
    edit.record(
        draft,
        Subject::Contest(id),
        ValueChange::of("left_out", before, after).into_iter().collect(),
    );
    Ok(CHANGED)
}

/// Stores the contest with or without the station in its list.
pub(super) fn mark(
    edit: Edit<'_>,
    draft: &mut Draft,
    contest: &Contest,
    station: StationCode,
    left_out: bool,
) -> Result<Contest, Stop> {
    let mut after = contest.clone();
    let stations = &mut after.status.left_out;
    stations.retain(|other| *other != station);
    if left_out {
        stations.insert(stations.partition_point(|other| *other < station), station);
    }
    if stations.len() > LEFT_OUT_MAX {
        return Err(DefinitionProblem::Length.into());
    }
    after.status.index = edit.case.place.index;
    draft.put(RowKey::Contest(after.id), Row::Contest(after.clone().into()));
    Ok(after)
}
