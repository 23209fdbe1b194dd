//! Complain: a member of the public reports that a station's form is wrong.
//!
//! Invariant: a complaint never changes the form, its history or any sum.

use crate::audit::AuditEvent;
use crate::complaint::{Complaint, ComplaintReceipt, Complaints, NewComplaint, TextState};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};
use crate::rules;

use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction};
use super::rights::Caller;
use super::tallying::{Target, TargetRevision, current, find};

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
    rules::complaint::check(new_complaint, found.contest, found.station)?;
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
