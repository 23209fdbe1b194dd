//! Withdrawing, restoring and moving stations.
//!
//! Invariant: a form counts under at most one station code. So the old code of a moved station cannot be restored.

use alloc::string::ToString as _;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::amendment::{Obstacle, Subject, ValueChange, Withdrawal};
use crate::contest::Contest;
use crate::decide::closing;
use crate::decide::draft::Draft;
use crate::decide::error::{CommandResult, Stop};
use crate::decide::region_counts::RegionCounts;
use crate::outcome::Refusal;
use crate::region::StationCode;
use crate::row::{Row, RowKey};
use crate::station::{Station, StationKind};

use super::edit::{CHANGED, Edit, UNCHANGED, status_changes};
use super::regions::open_region;
use super::{coverage, forms};

fn stored(edit: Edit<'_>, code: StationCode) -> Result<&Station, Stop> {
    let station = edit.case.rows.station(code)?.ok_or(Refusal::StationUnknown)?;
    edit.caller.master_data(|scope| scope.covers(code))?;
    Ok(station)
}

fn check_not_withdrawn(station: &Station) -> Result<(), Obstacle> {
    station.withdrawal.map_or(Ok(()), |withdrawal| Err(Obstacle::Withdrawn(withdrawal)))
}

fn check_village_open(edit: Edit<'_>, code: StationCode) -> Result<(), Stop> {
    let village = code.village();
    if open_region(edit.case, village)? { Ok(()) } else { Err(Obstacle::RegionMissing(village).into()) }
}

/// The contests whose forms follow a change of the station. A closed contest keeps its form as it is, and so can never open
/// again.
fn open_contests(edit: Edit<'_>, draft: &mut Draft, code: StationCode) -> Result<Vec<Arc<Contest>>, Stop> {
    let rows = edit.case.rows;
    let (closed, open): (Vec<_>, Vec<_>) =
        rows.contests_at(code).into_iter().partition(|contest| closing::is_frozen(edit.case, contest));
    for mut contest in closed.into_iter().filter(|contest| !contest.status.is_final) {
        if rows.tally(contest.id, code)?.or(rows.set_aside(contest.id, code)?).is_some() {
            Arc::make_mut(&mut contest).status.is_final = true;
            draft.put(RowKey::Contest(contest.id), Row::Contest(contest));
        }
    }
    Ok(open)
}

/// Sets a station's withdrawal status, updates the counts of the regions above it, and records the amendment.
fn set_status(
    edit: Edit<'_>,
    draft: &mut Draft,
    before: &Station,
    withdrawal: Option<Withdrawal>,
) -> Result<(), Stop> {
    let words = |withdrawal: Option<Withdrawal>| {
        let successor = withdrawal.and_then(Withdrawal::successor).map(|code| code.to_string());
        (withdrawal.map_or("active", Withdrawal::name), successor)
    };
    let after = Station { withdrawal, index: edit.case.place.index, ..before.clone() };
    let mut counts = RegionCounts::default();
    counts.replace(Some(before), &after)?;
    counts.write(edit.case, draft)?;
    draft.put(RowKey::Station(before.code), Row::Station(after));
    edit.record(
        draft,
        Subject::Station(before.code),
        status_changes(words(before.withdrawal), words(withdrawal)),
    );
    Ok(())
}

pub(super) fn withdraw(
    edit: Edit<'_>,
    draft: &mut Draft,
    code: StationCode,
    merged_into: Option<StationCode>,
) -> CommandResult {
    let before = stored(edit, code)?;
    let withdrawal = merged_into.map_or(Withdrawal::NotHeld, Withdrawal::MergedInto);
    if before.withdrawal == Some(withdrawal) {
        return Ok(UNCHANGED);
    }
    check_not_withdrawn(before)?;
    if let Some(other) = merged_into {
        let other = edit.case.rows.station(other)?;
        other
            .filter(|other| other.code != code && other.withdrawal.is_none())
            .ok_or(Obstacle::TargetUnfit)?;
    }
    for contest in &open_contests(edit, draft, code)? {
        forms::set_aside(edit, draft, contest, code)?;
    }
    set_status(edit, draft, before, Some(withdrawal))?;
    Ok(CHANGED)
}

pub(super) fn restore(edit: Edit<'_>, draft: &mut Draft, code: StationCode) -> CommandResult {
    let before = stored(edit, code)?;
    match before.withdrawal {
        None => return Ok(UNCHANGED),
        Some(moved @ Withdrawal::MovedTo(_)) => return Err(Obstacle::Withdrawn(moved).into()),
        Some(Withdrawal::NotHeld | Withdrawal::MergedInto(_)) => check_village_open(edit, code)?,
    }
    for contest in &open_contests(edit, draft, code)? {
        forms::restore(edit, draft, contest, before)?;
    }
    set_status(edit, draft, before, None)?;
    Ok(CHANGED)
}

pub(super) fn relocate(
    edit: Edit<'_>,
    draft: &mut Draft,
    code: StationCode,
    to: StationCode,
) -> CommandResult {
    let before = stored(edit, code)?;
    edit.caller.master_data(|scope| scope.covers(to))?;
    if before.withdrawal == Some(Withdrawal::MovedTo(to)) {
        return Ok(UNCHANGED);
    }
    check_not_withdrawn(before)?;
    check_village_open(edit, to)?;
    // A station may move back to its former code. This is safe because the events stored under that code are a prefix
    // of the station's current history.
    let former = edit.case.rows.station(to)?;
    if former.is_some_and(|former| former.withdrawal != Some(Withdrawal::MovedTo(code))) {
        return Err(Obstacle::CodeTaken.into());
    }
    let kinds = [before.kind, StationKind::Home, StationKind::Special];
    let kind = kinds.into_iter().find(|kind| kind.fits(to)).filter(|_| code.abroad() == to.abroad());
    let kind = kind.ok_or(Obstacle::TargetUnfit)?;
    let after = Station { code: to, kind, index: edit.case.place.index, ..before.clone() };
    for contest in &open_contests(edit, draft, code)? {
        if contest.leaves_out(code) == contest.leaves_out(to) {
            forms::relocate(edit, draft, contest, code, &after)?;
        } else {
            let marked = coverage::mark(edit, draft, contest, to, contest.leaves_out(code))?;
            forms::relocate(edit, draft, &marked, code, &after)?;
        }
    }
    set_status(edit, draft, before, Some(Withdrawal::MovedTo(to)))?;
    let mut counts = RegionCounts::default();
    counts.replace(former, &after)?;
    counts.write(edit.case, draft)?;
    draft.put(RowKey::Station(to), Row::Station(after));
    let change = ValueChange::of("code", Some(code.to_string()), Some(to.to_string()));
    edit.record(draft, Subject::Station(to), change.into_iter().collect());
    Ok(CHANGED)
}
