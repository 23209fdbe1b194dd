//! Checks what a reader has written in a complaint.

use crate::complaint::{COMPLAINT_BYTES_MAX, ComplaintKind, NewComplaint, text_allowed};
use crate::contest::Contest;
use crate::form::Field;
use crate::outcome::{ComplaintProblem, Refusal};
use crate::station::Station;

/// Checks the text, and that the box and the number are possible for this contest and station.
pub fn check(complaint: &NewComplaint, contest: &Contest, station: &Station) -> Result<(), Refusal> {
    let silent = complaint.kind == ComplaintKind::Other && complaint.text.trim().is_empty();
    let problem = if silent || !text_allowed(&complaint.text, COMPLAINT_BYTES_MAX) {
        Some(ComplaintProblem::Text)
    } else if complaint.field.is_some_and(|field| !form_has_field(field, contest.options.len())) {
        Some(ComplaintProblem::Field)
    } else if complaint.read.is_some_and(|read| complaint.field.is_none() || read > station.kind.count_max())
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
