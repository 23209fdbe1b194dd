//! `AnswerComplaint`: an official answers a complaint.
//!
//! Invariant: a complaint is answered once. Any resulting change to the form is a separate command, with its own rights
//! check and its own event.

use crate::account::Role;
use crate::audit::AuditEvent;
use crate::complaint::{
    COMPLAINT_ANSWER_BYTES_MAX, Complaint, ComplaintAnswer, ComplaintReceipt, ComplaintVerdict, Complaints,
    text_allowed,
};
use crate::outcome::{ComplaintProblem, Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction};
use super::rights::Caller;
use super::tallying::{Target, find_including_closed};

pub(super) struct AnswerArguments<'a> {
    pub(super) number: u32,
    pub(super) verdict: ComplaintVerdict,
    pub(super) text: &'a str,
}

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    target: Target,
    arguments: &AnswerArguments<'_>,
) -> CommandResult {
    find_including_closed(case, target)?;
    let Target { contest, station } = target;
    let AnswerArguments { number, verdict, text } = *arguments;
    let by = caller.station_step(Role::answers, station)?;
    let complaint = case.rows.complaint(contest, station, number)?.ok_or(Refusal::ComplaintUnknown)?;
    if complaint.answer.is_some() {
        return Err(Refusal::ComplaintAnswered.into());
    }
    if text.trim().is_empty() || !text_allowed(text, COMPLAINT_ANSWER_BYTES_MAX) {
        return Err(Refusal::InvalidComplaint(ComplaintProblem::Text).into());
    }
    let before = case.rows.complaints(station, contest)?.copied().unwrap_or_default();
    let after = Complaints { open: before.open.checked_sub(1).ok_or(Contradiction::Underflow)?, ..before };
    let at = case.now;
    let index = case.place.index;
    let answer = ComplaintAnswer { verdict, text: text.into(), account: by.id, role: by.role, at, index };
    let answered = Complaint { answer: Some(answer), ..complaint.clone() };
    draft.put(RowKey::Complaint(contest, station, number), Row::Complaint(answered));
    draft.put(RowKey::Complaints(station, contest), Row::Complaints(after));
    draft.note(AuditEvent::ComplaintAnswered { contest, station, number, verdict });
    let term = case.place.term;
    let node = case.header.node;
    let verdict = Some(verdict);
    Ok(Outcome::Complained(ComplaintReceipt { contest, station, number, verdict, index, term, at, node }))
}
