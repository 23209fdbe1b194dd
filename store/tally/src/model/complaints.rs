//! Invariants of complaints.
//!
//! Invariant: a form's complaints are numbered from 1 without gaps. A form never exceeds the limit on total complaints
//! or the limit on open complaints. The stored count of open complaints equals the number of unanswered ones. A
//! withdrawn text is empty.

use crate::complaint::{COMPLAINTS_MAX, COMPLAINTS_OPEN_MAX, Complaints, TextState};
use crate::ids::ContestId;
use crate::region::StationCode;
use crate::row::{Row, RowKey};

use super::history;
use super::source::Source;

/// Whether `number` lies between 1 and the form's stored count of complaints.
pub(super) fn is_counted<S: Source>(rows: &S, contest: ContestId, station: StationCode, number: u32) -> bool {
    let counts = rows.row(&RowKey::Complaints(station, contest));
    matches!(counts.as_deref(), Some(Row::Complaints(counts)) if (1..=counts.all).contains(&number))
}

/// Whether every complaint up to the stored count exists, and the count of open complaints is right.
pub(super) fn all_exist<S: Source>(
    rows: &S,
    contest: ContestId,
    station: StationCode,
    counts: Complaints,
) -> bool {
    let Some((revision, _)) = history::extent(rows, contest, station) else { return false };
    if counts.all == 0 || counts.all > COMPLAINTS_MAX || counts.open > COMPLAINTS_OPEN_MAX {
        return false;
    }
    let mut open = 0_u32;
    for number in 1..=counts.all {
        let row = rows.row(&RowKey::Complaint(contest, station, number));
        let Some(Row::Complaint(complaint)) = row.as_deref() else { return false };
        let keeps_withdrawn_text = complaint.text_state == TextState::Withdrawn && !complaint.text.is_empty();
        if !(1..=revision).contains(&complaint.revision) || keeps_withdrawn_text {
            return false;
        }
        open += u32::from(complaint.answer.is_none());
    }
    open == counts.open
}
