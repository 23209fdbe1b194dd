//! Follows the poll day: begins a rehearsal before it, and decides which forms the phase allows.
//!
//! Invariant: no form counts before its contest's poll day, and none joins a rehearsal from that day on.

use alloc::vec::Vec;

use crate::amendment::{MasterData, Obstacle, Rehearsal};
use crate::audit::AuditEvent;
use crate::calendar::local_hour;
use crate::command::FormStep;
use crate::ids::LogTime;
use crate::phases::{PHASES_LEVEL, POLL_DAY_AGE_MS_MAX};
use crate::region::RegionCode;
use crate::state::RowError;
use crate::station::CountKind;

use super::draft::{Case, Draft};
use super::error::Stop;
use super::tallying::TargetRows;

/// The public reason of a rehearsal that the poll day begins.
const BEFORE_POLL: &str = "Sebelum hari pemungutan suara";

/// Whether an open contest has a form. Below [`PHASES_LEVEL`], the forms of closed contests count too.
pub(super) fn has_forms(case: &Case<'_>, draft: &Draft) -> Result<bool, RowError> {
    if draft.ledger.leaves == 0 || draft.ledger.level < PHASES_LEVEL {
        return Ok(draft.ledger.leaves > 0);
    }
    for contest in draft.rows(case).contests().values().filter(|contest| !contest.status.retired) {
        if case.rows.aggregate(contest.id, RegionCode::NATION)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) fn begin_rehearsal(case: &Case<'_>, draft: &mut Draft, reason: &str) {
    draft.ledger.master_data.rehearsal = Some(Rehearsal { index: case.place.index, cleared_index: None });
    if draft.ledger.leaves > 0 {
        draft.ledger.master_data.phases.rehearsal_item = case.place.item;
        draft.ledger.master_data.phases.leaves_before_rehearsal = draft.ledger.leaves;
    }
    draft.note(AuditEvent::Rehearsal { running: true, reason: reason.into() });
}

/// The start of each open contest's poll day; `None` for a contest without one, or with that of a past election.
fn poll_days(case: &Case<'_>, draft: &Draft) -> Vec<Option<LogTime>> {
    let is_current = |begin: &LogTime| case.now.ms_since(*begin) < POLL_DAY_AGE_MS_MAX;
    let contests = draft.rows(case).contests();
    let open = contests.values().filter(|contest| !contest.status.retired);
    open.map(|contest| contest.poll_begins_at().filter(is_current)).collect()
}

/// The start of the earliest poll day that the phases follow.
pub(super) fn poll_begins_at(case: &Case<'_>, draft: &Draft) -> Option<LogTime> {
    if draft.ledger.level < PHASES_LEVEL || draft.ledger.master_data.phases.is_rehearsal_late {
        return None;
    }
    poll_days(case, draft).into_iter().flatten().min()
}

/// Finds the poll day again, after a change of contests or the end of a rehearsal. Begins a rehearsal if all days are ahead.
/// If it has begun, forms that were removed since then are due to be checked.
pub(super) fn follow_poll_day(case: &Case<'_>, draft: &mut Draft) -> Result<(), RowError> {
    if draft.ledger.level < PHASES_LEVEL {
        return Ok(());
    }
    let begins_at = poll_begins_at(case, draft);
    let phases = &mut draft.ledger.master_data.phases;
    phases.poll_begins_at = begins_at;
    phases.unchecked =
        if begins_at.is_some_and(|begin| begin <= phases.removed_last_at) { phases.removed } else { 0 };
    let is_ahead = begins_at.is_some_and(|begin| case.now < begin);
    if is_ahead
        && draft.ledger.master_data.rehearsal.is_none()
        && !poll_days(case, draft).contains(&None)
        && !has_forms(case, draft)?
    {
        begin_rehearsal(case, draft, BEFORE_POLL);
    }
    Ok(())
}

/// Prepares the data of an earlier release for [`PHASES_LEVEL`].
pub(super) fn start(case: &Case<'_>, draft: &mut Draft) -> Result<(), RowError> {
    let has_closed = case.rows.contests().values().any(|contest| contest.status.retired);
    draft.ledger.master_data.phases.closings = has_closed.into();
    follow_poll_day(case, draft)?;
    // That release could rehearse with a past poll day. Such a rehearsal's forms must not turn real.
    let MasterData { rehearsal, phases, .. } = &mut draft.ledger.master_data;
    if rehearsal.is_some() && phases.poll_has_begun(case.now) {
        phases.poll_begins_at = None;
        phases.is_rehearsal_late = true;
    }
    Ok(())
}

/// The leader's clock. After a downtime, log time needs a minute or two to reach it.
fn clock(case: &Case<'_>) -> LogTime {
    case.now.max(case.header.proposed_at)
}

pub(super) const fn is_marked_as_practice(step: &FormStep) -> bool {
    matches!(step.submission(), Some(submission) if matches!(submission.count_kind, CountKind::Rehearsal))
}

/// Refuses every step while a rehearsal ends, and practice forms outside a rehearsal.
pub(super) fn check_step(case: &Case<'_>, step: &FormStep) -> Result<(), Obstacle> {
    let master_data = case.ledger.master_data;
    if master_data.rehearsal.is_some() && master_data.phases.poll_has_begun(clock(case)) {
        return Err(Obstacle::CountOpening);
    }
    if is_marked_as_practice(step) && (master_data.rehearsal.is_none() || master_data.clearing()) {
        return Err(Obstacle::RehearsalOver);
    }
    // An offline phone or a hand-typed SMS may send a rehearsal form without the rehearsal mark. So also refuse any
    // form whose `observed_at` is before the end of the rehearsal.
    let observed_at = step.submission().and_then(|submission| submission.observed_at);
    if observed_at.zip(master_data.rehearsal_ended_at).is_some_and(|(observed, ended)| observed < ended) {
        return Err(Obstacle::RehearsalOver);
    }
    if master_data.clearing() { Err(Obstacle::RehearsalEnding) } else { Ok(()) }
}

/// The kind of count with which a form is stored: a rehearsal marks it. Refuses a form before its poll day outside one.
pub(super) fn count_kind(
    case: &Case<'_>,
    found: &TargetRows<'_>,
    sent: CountKind,
) -> Result<CountKind, Stop> {
    if case.ledger.level < PHASES_LEVEL {
        return Ok(sent);
    }
    if case.ledger.master_data.rehearsal.is_some() {
        return Ok(if sent == CountKind::Regular { CountKind::Rehearsal } else { sent });
    }
    match found.contest.poll_day.and_then(|day| local_hour(found.station.code, day, 0)) {
        Some(begin) if clock(case) < begin => Err(Obstacle::BeforePoll.into()),
        Some(begin) if case.now < begin => Err(Obstacle::CountOpening.into()),
        Some(_) | None => Ok(sent),
    }
}
