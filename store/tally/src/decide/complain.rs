//! Complain: a member of the public reports that a station's form is wrong.
//!
//! Invariant: a complaint never changes the form, its history or any sum.

use crate::audit::AuditEvent;
use crate::complaint::{
    COMPLAINT_BYTES_MAX, Complaint, ComplaintKind, ComplaintReceipt, Complaints, NewComplaint, TextState,
    text_allowed,
};
use crate::form::Field;
use crate::outcome::{ComplaintProblem, Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction};
use super::rights::Caller;
use super::tallying::{Target, TargetRevision, TargetRows, current, find};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    new_complaint: &NewComplaint,
) -> CommandResult {
    let found = find(case, seen.target)?;
    caller.complains()?;
    // Refuse a complaint about an older revision: the error may already be fixed, so the complainant must check the
    // current revision first.
    current(case, seen)?;
    let Target { contest, station } = seen.target;
    let before = case.rows.complaints(station, contest)?.copied().unwrap_or_default();
    if !before.accepts_more() {
        return Err(Refusal::ComplaintsFull.into());
    }
    check_complaint(&found, new_complaint)?;
    let number = before.all.checked_add(1).ok_or(Contradiction::Overflow)?;
    let after = Complaints { all: number, open: before.open.checked_add(1).ok_or(Contradiction::Overflow)? };
    let complaint = Complaint {
        revision: seen.revision,
        kind: new_complaint.kind,
        field: new_complaint.field,
        read: new_complaint.read,
        text: new_complaint.text.clone(),
        text_state: TextState::Unreleased,
        at: case.now,
        index: case.place.index,
        answer: None,
    };
    draft.put(RowKey::Complaint(contest, station, number), Row::Complaint(complaint));
    draft.put(RowKey::Complaints(station, contest), Row::Complaints(after));
    draft.note(AuditEvent::Complained { contest, station, number, kind: new_complaint.kind });
    Ok(Outcome::Complained(ComplaintReceipt {
        contest,
        station,
        number,
        verdict: None,
        index: case.place.index,
        term: case.place.term,
        at: case.now,
        node: case.header.node,
    }))
}

/// Checks the complaint's text, and that its box and number are possible for this contest and station.
fn check_complaint(found: &TargetRows<'_>, new_complaint: &NewComplaint) -> Result<(), Refusal> {
    let silent = new_complaint.kind == ComplaintKind::Other && new_complaint.text.trim().is_empty();
    let problem = if silent || !text_allowed(&new_complaint.text, COMPLAINT_BYTES_MAX) {
        Some(ComplaintProblem::Text)
    } else if new_complaint.field.is_some_and(|field| !form_has_field(field, found.contest.options.len())) {
        Some(ComplaintProblem::Field)
    } else if new_complaint
        .read
        .is_some_and(|read| new_complaint.field.is_none() || read > found.station.kind.count_max())
    {
        Some(ComplaintProblem::Count)
    } else {
        None
    };
    problem.map_or(Ok(()), |problem| Err(Refusal::InvalidComplaint(problem)))
}

/// Whether a form with `options` options has this box.
fn form_has_field(field: Field, options: usize) -> bool {
    field.fixed_pointer().is_some() || field.option_position().is_some_and(|position| position < options)
}
