//! Validates and stores a form. Reports and corrections both use this code, after they have checked the station, the
//! caller's rights and the revision.
//!
//! Invariant: a form is accepted or refused as a whole. An accepted form is within bounds and has a confirmation and a
//! reason for every broken rule that requires one. A form that breaks a rule of severity `Hold` is left out of the
//! sums.

use alloc::vec::Vec;

use crate::account::{Account, Role};
use crate::command::{Principal, REASON_BYTES_MAX, attachments_max};
use crate::contest::Contest;
use crate::digest::form_digest;
use crate::flag::{Flag, LARGE_CHANGE, PHOTOS_FOLLOW, SAME_ELSEWHERE, Severity};
use crate::form::{Field, Form};
use crate::ids::{AccountId, AttachmentId, FormDigest};
use crate::neighbourhood::{NeighbourForm, Neighbourhood};
use crate::outcome::{FormProblem, Refusal};
use crate::region::StationCode;
use crate::row::RowKey;
use crate::rules::{self, Circumstances};
use crate::state::RowError;
use crate::station::{EventKind, Reading, Readings, Submission, Tally, TallyState};

use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction, DecideError};
use super::phase;
use super::sums::SumsChange;
use super::tallying::{Remarks, Step, Target, TargetRows, undone_report, write};

/// Maximum number of problems listed in one refusal. Refusals are stored, so they must stay small.
const PROBLEMS_MAX: usize = 32;
/// From this feature level on, a form that is held for using another station's photo (R26) stays held until it gets
/// another photo or is released.
const ATTACHMENT_HOLD_LEVEL: u32 = 2;

/// From this feature level on, photos may be sent later than their form.
pub(super) const PHOTOS_FOLLOW_LEVEL: u32 = 5;

/// The flag that marks a form whose photos have not arrived yet.
pub(super) const fn photos_follow_flag() -> Flag {
    Flag { rule: PHOTOS_FOLLOW, severity: Severity::Note, fields: Vec::new() }
}

pub(super) fn accept(
    case: &Case<'_>,
    draft: &mut Draft,
    found: &TargetRows<'_>,
    by: &Account,
    before: Option<&Tally>,
    submission: &Submission,
) -> CommandResult {
    let count_kind = phase::count_kind(case, found, submission.count_kind)?;
    check_submission(case, found, by, before, submission)?;
    let neighbours = neighbours(case, found)?;
    let no_neighbours = Neighbourhood::default();
    let digest = form_digest(&submission.form, found.contest);
    let neighbour = NeighbourForm::of(found.station.code, &submission.form, &digest);
    let circumstances = Circumstances {
        neighbours: Some(neighbours.unwrap_or(&no_neighbours)),
        likeness: neighbour.likeness,
        before,
        attachment_elsewhere: held_for_attachment(draft.ledger.level, before, &submission.attachments)
            || attachment_elsewhere(case, found.station.code, &submission.attachments)?,
        received_at: Some(case.now),
        observed_at: submission.observed_at,
        level: draft.ledger.level,
    };
    let mut flags = rules::check_in(&submission.form, found.contest, found.station, circumstances);
    let photos_follow = draft.ledger.level >= PHOTOS_FOLLOW_LEVEL
        && submission.attachments.is_empty()
        && (submission.confirm.contains(PHOTOS_FOLLOW) || before.is_some_and(Tally::awaits_photos));
    check_confirmations(found.contest, submission, &flags, photos_follow)?;
    flags.extend(photos_follow.then(photos_follow_flag));
    check_reason(found.contest, by, before, submission)?;
    let remarks = Remarks {
        confirm: submission.confirm,
        reason: submission.reason.clone(),
        attachments: submission.attachments.clone(),
        observed_at: submission.observed_at,
        count_kind,
        ..Remarks::default()
    };
    let accepted = AcceptedForm {
        form: submission.form.clone(),
        digest,
        flags,
        author: by.id,
        readings: Readings::One,
        neighbour,
        remarks,
    };
    store(case, draft, found, by, before, accepted)
}

/// The forms of the village. A private count has none, because a flag of R25 or R26 would tell the officer about them.
pub(super) fn neighbours<'a>(
    case: &Case<'a>,
    found: &TargetRows<'_>,
) -> Result<Option<&'a Neighbourhood>, RowError> {
    if case.ledger.master_data.is_private() {
        return Ok(None);
    }
    case.rows.neighbourhood(found.contest.id, found.station.code.village())
}

/// Input of `accept_reading`: a reviewer's reading that differs from the stored form and that another reviewer has
/// confirmed.
pub(super) struct Acceptance<'a> {
    pub(super) before: &'a Tally,
    pub(super) second: &'a Reading,
    /// Boxes in which the second reading differs from the stored form.
    pub(super) differences: Vec<Field>,
}

/// Replaces the stored form with the numbers that two reviewers agree on. Numbers that break a rule normally need a
/// confirmation; here the reviewers' agreement serves as one.
pub(super) fn accept_reading(
    case: &Case<'_>,
    draft: &mut Draft,
    found: &TargetRows<'_>,
    by: &Account,
    acceptance: Acceptance<'_>,
) -> CommandResult {
    let Acceptance { before, second, differences } = acceptance;
    let neighbours = neighbours(case, found)?;
    let neighbour = NeighbourForm::of(found.station.code, &second.form, &second.digest);
    let circumstances = Circumstances {
        neighbours,
        likeness: neighbour.likeness,
        before: Some(before),
        attachment_elsewhere: held_for_attachment(draft.ledger.level, Some(before), &[]),
        received_at: Some(case.now),
        level: draft.ledger.level,
        ..Circumstances::default()
    };
    let mut flags = rules::check_in(&second.form, found.contest, found.station, circumstances);
    flags.extend(before.awaits_photos().then(photos_follow_flag));
    let confirm = flags.iter().filter(|flag| flag.severity == Severity::Confirm).map(|flag| flag.rule);
    let remarks = Remarks { confirm: confirm.collect(), differences, ..Remarks::default() };
    let form = second.form.clone();
    let digest = second.digest;
    let author = second.account;
    let accepted =
        AcceptedForm { form, digest, flags, author, readings: Readings::Agreed, neighbour, remarks };
    store(case, draft, found, by, Some(before), accepted)
}

struct AcceptedForm {
    form: Form,
    digest: FormDigest,
    flags: Vec<Flag>,
    author: AccountId,
    readings: Readings,
    neighbour: NeighbourForm,
    remarks: Remarks,
}

/// Gives an accepted form its revision and writes it.
fn store(
    case: &Case<'_>,
    draft: &mut Draft,
    found: &TargetRows<'_>,
    by: &Account,
    before: Option<&Tally>,
    accepted: AcceptedForm,
) -> CommandResult {
    let &TargetRows { contest, station } = found;
    let target = Target { contest: contest.id, station: station.code };
    // A report after an undone one continues its history, so that a receipt's revision names one form.
    let undone = if before.is_none() { undone_report(case, target)? } else { None };
    if undone.is_some() {
        draft.delete(RowKey::SetAside(contest.id, station.code));
    }
    let previous = before.or_else(|| undone.map(|(tally, _)| tally));
    let revision =
        previous.map_or(0, |tally| tally.revision).checked_add(1).ok_or(Contradiction::Overflow)?;
    let leaf_index = draft.ledger.leaves;
    draft.ledger.leaves = leaf_index.checked_add(1).ok_or(Contradiction::Overflow)?;
    let AcceptedForm { form, digest, flags, author, readings, neighbour, remarks } = accepted;
    // A change that two readers agreed on needs no further approval.
    let large_change = flags.iter().any(|flag| flag.rule == LARGE_CHANGE);
    let approval_pending = large_change && readings == Readings::One;
    let after = Tally {
        state: TallyState::Reported,
        held_by_hand: before.is_some_and(|tally| tally.held_by_hand),
        held_by_rule: flags.iter().any(|flag| flag.severity == Severity::Hold),
        readings,
        certified: None,
        approval_pending,
        author,
        revision,
        events: previous.map_or(0, |tally| tally.events),
        form,
        digest,
        flags,
        index: case.place.index,
        at: case.now,
    };
    let kind = if before.is_some() { EventKind::Correction } else { EventKind::Report };
    draft.change_sums(SumsChange::Neighbour(target, Some(neighbour)));
    let step = Step { kind, by, before, after: after.settled(), leaf_index, remarks };
    Ok(write(case, draft, target, step)?)
}

/// Whether a correction stays on hold under rule R26 (photo of another station). It does if the previous revision was
/// held under that rule and the correction brings no photo of its own.
fn held_for_attachment(level: u32, before: Option<&Tally>, named: &[AttachmentId]) -> bool {
    let held = |flag: &Flag| flag.rule == SAME_ELSEWHERE && flag.severity == Severity::Hold;
    level >= ATTACHMENT_HOLD_LEVEL
        && named.is_empty()
        && before.is_some_and(|before| before.held_by_rule && before.flags.iter().any(held))
}

/// Whether another station has already submitted one of these photos (R26).
pub(super) fn attachment_elsewhere(
    case: &Case<'_>,
    station: StationCode,
    named: &[AttachmentId],
) -> Result<bool, DecideError> {
    for attachment in named {
        if case.rows.attachment(*attachment)?.is_some_and(|first| first.station != station) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Refuses a correction without a reason, where one is required.
fn check_reason(
    contest: &Contest,
    by: &Account,
    before: Option<&Tally>,
    submission: &Submission,
) -> Result<(), Refusal> {
    let required = contest.reason_required || before.is_some_and(|before| before.certified.is_some());
    let given = submission.reason.as_deref().is_some_and(|reason| !reason.trim().is_empty());
    if given || (by.role != Role::Certifier && (before.is_none() || !required)) {
        return Ok(());
    }
    Err(Refusal::ConfirmationRequired { flags: Vec::new(), reason_missing: true, photo_missing: false })
}

/// Refuses impossible values (R03) and missing required parts.
fn check_submission(
    case: &Case<'_>,
    found: &TargetRows<'_>,
    by: &Account,
    before: Option<&Tally>,
    submission: &Submission,
) -> Result<(), Refusal> {
    let parts = if by.role == Role::Certifier {
        // A certifier may correct a form of an SMS or an import without completing it, but drops no part of a whole one.
        match before {
            Some(before) if before.form.partial() => Parts::Votes,
            Some(_) if !found.contest.partial_forms => Parts::All,
            Some(_) | None => Parts::of(found.contest),
        }
    } else if matches!(case.header.principal, Principal::Sms { .. }) {
        // An SMS typed by hand is a short form in every contest.
        Parts::Votes
    } else {
        Parts::for_account(found.contest, by)
    };
    let mut problems = form_problems(found, parts, &submission.form);
    if submission.reason.as_ref().is_some_and(|reason| reason.len() > REASON_BYTES_MAX) {
        problems.push(FormProblem::ReasonTooLong);
    }
    if submission.attachments.len() > attachments_max(case.ledger.level) {
        problems.push(FormProblem::TooManyAttachments);
    }
    refuse_if_any(problems)
}

/// Refuses a reviewer's reading of a form if it contains impossible values.
pub(super) fn check_reading(
    found: &TargetRows<'_>,
    by: &Account,
    stored: &Form,
    form: &Form,
) -> Result<(), Refusal> {
    let mut problems = form_problems(found, Parts::for_account(found.contest, by), form);
    if found.contest.status.short_form && problems.is_empty() {
        // A short reading of a longer form would differ from it, and two would replace it.
        let is_stored = |part: &Field| stored.parts_missing().all(|missing| missing != *part);
        problems.extend(form.parts_missing().filter(is_stored).map(FormProblem::PartMissing));
    }
    refuse_if_any(problems)
}

/// The parts that a form must have.
#[derive(Clone, Copy)]
enum Parts {
    Votes,
    VotesAndInvalid,
    All,
}

impl Parts {
    const fn of(contest: &Contest) -> Self {
        if contest.partial_forms {
            Self::Votes
        } else if contest.status.short_form {
            Self::VotesAndInvalid
        } else {
            Self::All
        }
    }

    const fn for_account(contest: &Contest, by: &Account) -> Self {
        if matches!(by.role, Role::Officer | Role::Reviewer) { Self::of(contest) } else { Self::Votes }
    }
}

fn form_problems(found: &TargetRows<'_>, parts: Parts, form: &Form) -> Vec<FormProblem> {
    let &TargetRows { contest, station } = found;
    let mut problems = Vec::new();
    if form.votes.len() != contest.options.len() {
        problems.push(FormProblem::OptionsDiffer);
    }
    let is_needed = |field: &Field| match parts {
        Parts::Votes => false,
        Parts::VotesAndInvalid => *field == Field::INVALID,
        Parts::All => true,
    };
    problems.extend(form.parts_missing().filter(is_needed).map(FormProblem::PartMissing));
    problems.extend(rules::bounds::check(form, station.kind).take(PROBLEMS_MAX));
    problems
}

fn refuse_if_any(mut problems: Vec<FormProblem>) -> Result<(), Refusal> {
    problems.truncate(PROBLEMS_MAX);
    if problems.is_empty() { Ok(()) } else { Err(Refusal::InvalidForm(problems)) }
}

/// Refuses a form that breaks a rule and lacks the confirmation, reason or photo that the rule requires. The refusal
/// lists all flags, so that the officer sees every consequence at once.
fn check_confirmations(
    contest: &Contest,
    submission: &Submission,
    flags: &[Flag],
    photos_follow: bool,
) -> Result<(), Refusal> {
    let mut to_confirm = flags.iter().filter(|flag| flag.severity == Severity::Confirm).peekable();
    if to_confirm.peek().is_none() {
        return Ok(());
    }
    let unconfirmed = !to_confirm.all(|flag| submission.confirm.contains(flag.rule));
    let reason = submission.reason.as_deref().unwrap_or("");
    let reason_missing = !unconfirmed && reason.trim().is_empty();
    let photo_missing =
        !unconfirmed && contest.photo_required && submission.attachments.is_empty() && !photos_follow;
    if unconfirmed || reason_missing || photo_missing {
        return Err(Refusal::ConfirmationRequired { flags: flags.to_vec(), reason_missing, photo_missing });
    }
    Ok(())
}
