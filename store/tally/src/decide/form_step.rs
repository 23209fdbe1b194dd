//! Dispatches each `FormStep` (an action on a station's form) to its module.

use crate::amendment::{AMENDMENTS_LEVEL, Obstacle};
use crate::command::FormStep;
use crate::form::LONE_TOTAL_LEVEL;
use crate::station::{CountKind, IMPORT_LEVEL, UNMARKED_LEVEL};

use super::acceptance::PHOTOS_FOLLOW_LEVEL;
use super::certifier_steps::{self, approve, hold, release};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::Target;
use super::{answer_complaint, attach, certify, complain, correct, report, review, undo};

pub(super) const fn level_required(step: &FormStep) -> u32 {
    if step.has_lone_total() {
        return LONE_TOTAL_LEVEL;
    }
    match step {
        FormStep::Report { .. } | FormStep::Correct { .. } if is_rehearsal(step) => AMENDMENTS_LEVEL,
        FormStep::Report { submission } | FormStep::Correct { submission, .. }
            if matches!(submission.count_kind, CountKind::Unmarked) =>
        {
            UNMARKED_LEVEL
        }
        FormStep::Attach { .. } => PHOTOS_FOLLOW_LEVEL,
        FormStep::Undo { .. } => IMPORT_LEVEL,
        FormStep::Report { .. }
        | FormStep::Correct { .. }
        | FormStep::Hold { .. }
        | FormStep::Release { .. }
        | FormStep::Review { .. }
        | FormStep::Certify { .. }
        | FormStep::Approve { .. }
        | FormStep::Complain { .. }
        | FormStep::AnswerComplaint { .. } => 1,
    }
}

const fn is_rehearsal(step: &FormStep) -> bool {
    matches!(step.submission(), Some(submission) if matches!(submission.count_kind, CountKind::Rehearsal))
}

/// Refuses every step while rehearsal forms are being removed, and refuses rehearsal forms outside a rehearsal.
fn rehearsal_allows(draft: &Draft, step: &FormStep) -> Result<(), Obstacle> {
    let master_data = draft.ledger.master_data;
    if is_rehearsal(step) && (master_data.rehearsal.is_none() || master_data.clearing()) {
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

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    step: &FormStep,
) -> CommandResult {
    rehearsal_allows(draft, step)?;
    match step {
        FormStep::Report { submission } => report::decide(case, caller, draft, target, submission),
        FormStep::Correct { revision, submission } => {
            correct::decide(case, caller, draft, target.at(*revision), submission)
        }
        FormStep::Attach { revision, attachments, .. } => {
            attach::decide(case, caller, draft, target.at(*revision), attachments)
        }
        FormStep::Hold { revision, reason } => {
            certifier_steps::decide(case, caller, draft, target.at(*revision), reason, hold)
        }
        FormStep::Release { revision, reason } => {
            certifier_steps::decide(case, caller, draft, target.at(*revision), reason, release)
        }
        FormStep::Approve { revision, reason } => {
            certifier_steps::decide(case, caller, draft, target.at(*revision), reason, approve)
        }
        FormStep::Review { revision, form } => {
            review::decide(case, caller, draft, target.at(*revision), form)
        }
        FormStep::Certify { revision, level, reason } => {
            certify::decide(case, caller, draft, target.at(*revision), *level, reason)
        }
        FormStep::Complain { revision, complaint } => {
            complain::decide(case, caller, draft, target.at(*revision), complaint)
        }
        FormStep::AnswerComplaint { number, verdict, text } => {
            let answer = answer_complaint::AnswerArguments { number: *number, verdict: *verdict, text };
            answer_complaint::decide(case, caller, draft, target, &answer)
        }
        FormStep::Undo { import, reason } => undo::decide(case, caller, draft, target, *import, reason),
    }
}
