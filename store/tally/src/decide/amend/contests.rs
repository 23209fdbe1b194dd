//! Correcting, retiring and restoring contests, and disqualifying their options.
//!
//! Invariant: once a contest has a form, each option keeps its position.

use alloc::format;
use alloc::string::ToString as _;
use alloc::vec::Vec;

use crate::amendment::{Obstacle, Subject, ValueChange};
use crate::contest::{Contest, ContestOption, ContestStatus, same_name};
use crate::contest_changes::{contest_changes, options_by_id};
use crate::decide::draft::Draft;
use crate::decide::error::{CommandResult, Contradiction, Stop};
use crate::decide::{closing, define_contest};
use crate::disqualification::{DISQUALIFIED_MAX, Disqualification};
use crate::ids::ContestId;
use crate::options::Options;
use crate::outcome::{DefinitionProblem, Refusal};
use crate::phases::PHASES_LEVEL;
use crate::region::RegionCode;
use crate::row::{Row, RowKey};

use super::edit::{CHANGED, Edit, UNCHANGED, status_changes};

pub(super) fn stored(edit: Edit<'_>, id: ContestId) -> Result<&Contest, Stop> {
    let contest = edit.case.rows.contest(id)?.ok_or(Refusal::ContestUnknown)?;
    edit.caller.master_data(|scope| contest.regions.iter().all(|region| scope.covers_region(*region)))?;
    Ok(contest)
}

pub(super) fn correct(edit: Edit<'_>, draft: &mut Draft, contest: &Contest) -> CommandResult {
    let before = stored(edit, contest.id)?;
    define_contest::check(edit.case, edit.caller, contest)?;
    let changes = contest_changes(before, contest);
    if changes.is_empty() {
        return Ok(UNCHANGED);
    }
    closing::check_open(edit.case, before)?;
    let is_postponed = contest.poll_day != before.poll_day
        && contest.poll_begins_at().is_some_and(|begin| edit.case.now < begin);
    if edit.case.ledger.level >= PHASES_LEVEL && is_postponed && has_real_forms(edit, before)? {
        return Err(Obstacle::NewVote.into());
    }
    let same_options = options_by_id(before).keys().eq(options_by_id(contest).keys());
    if !same_options && edit.case.rows.aggregate(contest.id, RegionCode::NATION)?.is_some() {
        return Err(Obstacle::OptionsHaveForms.into());
    }
    // A region that has forms must stay in the contest. So the new regions must cover all events of each old region.
    // Count events with `version`, because `reported` leaves out the forms of withdrawn stations.
    for area in before.areas() {
        let mut kept = 0_u64;
        let events = |region| {
            Ok::<_, Stop>(edit.case.rows.aggregate(contest.id, region)?.map_or(0, |sums| sums.version))
        };
        for part in contest.areas().into_iter().filter(|part| area.contains(*part) || part.contains(area)) {
            kept += events(part)?;
        }
        if kept < events(area)? {
            return Err(Obstacle::RegionHasForms(area).into());
        }
    }
    let mut status = ContestStatus { index: edit.case.place.index, ..before.status.clone() };
    status.disqualified.retain(|mark| contest.options.iter().any(|option| option.id == mark.option));
    if contest.kind != before.kind {
        status.spare_per_mille = contest.spares_at(edit.case.ledger.level);
    }
    let after =
        Contest { options: keep_positions(before, contest), index: before.index, status, ..contest.clone() };
    draft.put(RowKey::Contest(contest.id), Row::Contest(after.into()));
    edit.record(draft, Subject::Contest(contest.id), changes);
    Ok(CHANGED)
}

/// Whether the contest has a form that no rehearsal will remove.
fn has_real_forms(edit: Edit<'_>, contest: &Contest) -> Result<bool, Stop> {
    let Some(sums) = edit.case.rows.aggregate(contest.id, RegionCode::NATION)? else { return Ok(false) };
    Ok(edit.case.ledger.master_data.rehearsal.is_none_or(|rehearsal| sums.index <= rehearsal.index))
}

/// Orders the options of `after` so that each existing option keeps its position. This matters even before the first
/// form is stored, because a form in flight lists its votes by position. If the number of options changes, the order of
/// `after` is used, because a form in flight is then refused anyway.
fn keep_positions(before: &Contest, after: &Contest) -> Options {
    if before.options.len() != after.options.len() {
        return after.options.clone();
    }
    let old = options_by_id(before);
    let new = options_by_id(after);
    let mut added = after.options.iter().filter(|option| !old.contains_key(option.id.as_str()));
    let placed = before
        .options
        .iter()
        .filter_map(|option| new.get(option.id.as_str()).copied().or_else(|| added.next()));
    placed.cloned().collect()
}

pub(super) fn retire(
    edit: Edit<'_>,
    draft: &mut Draft,
    id: ContestId,
    successor: Option<&Contest>,
) -> CommandResult {
    let before = stored(edit, id)?;
    let successor_id = successor.map(|contest| contest.id);
    if before.status.retired && successor_id.is_none_or(|id| before.status.successor == Some(id)) {
        return Ok(UNCHANGED);
    }
    if let Some(successor) = successor {
        if edit.case.rows.contest(successor.id)?.is_some() {
            return Err(Obstacle::CodeTaken.into());
        }
        define_contest::decide(edit.case, edit.caller, draft, successor)?;
        keep_status(edit, draft, before, successor);
    }
    set_status(edit, draft, before, true, successor_id)?;
    Ok(CHANGED)
}

/// Copies the disqualifications of a retired contest to its successor, and the choice of the short form.
fn keep_status(edit: Edit<'_>, draft: &mut Draft, before: &Contest, successor: &Contest) {
    let mut disqualified = Vec::new();
    for old in &before.options {
        let Some(mark) = before.disqualification(&old.id) else { continue };
        let is_same = |new: &&ContestOption| new.id == old.id && same_name(&new.name, &old.name);
        disqualified.extend(successor.options.iter().find(is_same).map(|_| mark.clone()));
    }
    let short_form = before.status.short_form;
    if disqualified.is_empty() && !short_form {
        return;
    }
    let changes = disqualified.iter().filter_map(|mark| option_change(&mark.option, true)).collect();
    let index = edit.case.place.index;
    let spare_per_mille = successor.spares_at(edit.case.ledger.level);
    let status =
        ContestStatus { index, disqualified, spare_per_mille, short_form, ..ContestStatus::default() };
    draft.put(
        RowKey::Contest(successor.id),
        Row::Contest(Contest { index, status, ..successor.clone() }.into()),
    );
    edit.record(draft, Subject::Contest(successor.id), changes);
}

fn option_change(option: &str, disqualified: bool) -> Option<ValueChange> {
    let word = |disqualified| Some(if disqualified { "disqualified" } else { "active" }.into());
    ValueChange::of(&format!("options.{option}.status"), word(!disqualified), word(disqualified))
}

pub(super) fn restore(edit: Edit<'_>, draft: &mut Draft, id: ContestId) -> CommandResult {
    let before = stored(edit, id)?;
    if !before.status.retired {
        return Ok(UNCHANGED);
    }
    let is_rehearsing = edit.case.ledger.master_data.rehearsal.is_some();
    let joins_rehearsal =
        edit.case.ledger.level >= PHASES_LEVEL && is_rehearsing && has_real_forms(edit, before)?;
    if before.status.is_final || joins_rehearsal {
        return Err(Obstacle::ClosedForGood.into());
    }
    set_status(edit, draft, before, false, None)?;
    Ok(CHANGED)
}

fn set_status(
    edit: Edit<'_>,
    draft: &mut Draft,
    before: &Contest,
    retired: bool,
    successor: Option<ContestId>,
) -> Result<(), Stop> {
    let mut status =
        ContestStatus { index: edit.case.place.index, retired, successor, ..before.status.clone() };
    if edit.case.ledger.level >= PHASES_LEVEL && !before.status.retired {
        let closings = &mut draft.ledger.master_data.phases.closings;
        *closings = closings.checked_add(1).ok_or(Contradiction::Overflow)?;
        status.closing = *closings;
    }
    let words = |status: &ContestStatus| {
        (if status.retired { "retired" } else { "active" }, status.successor.map(|id| id.to_string()))
    };
    edit.record(draft, Subject::Contest(before.id), status_changes(words(&before.status), words(&status)));
    draft.put(RowKey::Contest(before.id), Row::Contest(Contest { status, ..before.clone() }.into()));
    Ok(())
}

pub(super) fn set_disqualified(
    edit: Edit<'_>,
    draft: &mut Draft,
    id: ContestId,
    option: &str,
    disqualified: bool,
) -> CommandResult {
    let before = stored(edit, id)?;
    if before.status.retired {
        return Err(Obstacle::Retired.into());
    }
    if !before.options.iter().any(|known| known.id == option) {
        return Err(Obstacle::OptionUnknown.into());
    }
    if before.disqualification(option).is_some() == disqualified {
        return Ok(UNCHANGED);
    }
    let mut status = ContestStatus { index: edit.case.place.index, ..before.status.clone() };
    status.disqualified.retain(|mark| mark.option != option);
    let reason = edit.reason.unwrap_or_default().into();
    status.disqualified.extend(disqualified.then(|| Disqualification { option: option.into(), reason }));
    if status.disqualified.len() > DISQUALIFIED_MAX {
        return Err(DefinitionProblem::Length.into());
    }
    edit.record(draft, Subject::Contest(id), option_change(option, disqualified).into_iter().collect());
    draft.put(RowKey::Contest(id), Row::Contest(Contest { status, ..before.clone() }.into()));
    Ok(CHANGED)
}

pub(super) fn set_short_form(
    edit: Edit<'_>,
    draft: &mut Draft,
    id: ContestId,
    short_form: bool,
) -> CommandResult {
    let before = stored(edit, id)?;
    let [old, new] = [before.status.short_form, short_form].map(|value| Some(value.to_string()));
    let Some(change) = ValueChange::of("short_form", old, new) else { return Ok(UNCHANGED) };
    closing::check_open(edit.case, before)?;
    let status = ContestStatus { index: edit.case.place.index, short_form, ..before.status.clone() };
    draft.put(RowKey::Contest(id), Row::Contest(Contest { status, ..before.clone() }.into()));
    edit.record(draft, Subject::Contest(id), [change].into());
    Ok(CHANGED)
}
