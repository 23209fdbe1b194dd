//! Dispatches each `FormStep` (an action on a station's form) to its module.

use crate::amendment::AMENDMENTS_LEVEL;
use crate::command::FormStep;
use crate::complaint::TEXTS_LEVEL;
use crate::form::LONE_TOTAL_LEVEL;
use crate::phases::PHASES_LEVEL;
use crate::station::{CountKind, IMPORT_LEVEL, UNMARKED_LEVEL};

use super::acceptance::PHOTOS_FOLLOW_LEVEL;
use super::certifier_steps::{self, approve, hold, release};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::Target;
use super::{
    answer_complaint, attach, certify, complain, complaint_text, correct, imports, phase, report, review,
    undo,
};

pub(super) const fn level_required(step: &FormStep) -> u32 {
    if step.has_lone_total() {
        return LONE_TOTAL_LEVEL;
    }
    match step {
        FormStep::Report { .. } | FormStep::Correct { .. } if phase::is_marked_as_practice(step) => {
            AMENDMENTS_LEVEL
        }
        FormStep::Report { submission } | FormStep::Correct { submission, .. }
            if matches!(submission.count_kind, CountKind::Unmarked) =>
        {
            UNMARKED_LEVEL
        }
        FormStep::Attach { .. } => PHOTOS_FOLLOW_LEVEL,
        FormStep::Undo { .. } => IMPORT_LEVEL,
        FormStep::Confirm { .. } => PHASES_LEVEL,
        FormStep::ReleaseText { .. } | FormStep::WithdrawText { .. } => TEXTS_LEVEL,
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

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    step: &FormStep,
) -> CommandResult {
    phase::check_step(case, step)?;
    imports::claim(case, draft)?;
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
        FormStep::ReleaseText { number } => complaint_text::release(case, caller, draft, target, *number),
        FormStep::WithdrawText { number, reason } => {
            complaint_text::withdraw(case, caller, draft, target, *number, reason)
        }
        FormStep::Undo { import, reason } => undo::decide(case, caller, draft, target, *import, reason),
        FormStep::Confirm { digest } => imports::confirm_digest(case, caller, draft, target, *digest),
    }
}
