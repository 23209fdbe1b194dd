//! Invariants of complaints.
//!
//! Invariant: the complaints about a form are numbered from 1 to their count without gaps and stay within the limits.
//! The open count equals the number without an answer.

use crate::complaint::{COMPLAINTS_MAX, COMPLAINTS_OPEN_MAX, Complaints};
use crate::ids::ContestId;
use crate::region::StationCode;
use crate::row::{Row, RowKey};

use super::history;
use super::source::Source;

/// Whether the stored count includes a complaint of that number.
pub(super) fn is_counted<S: Source>(rows: &S, contest: ContestId, station: StationCode, number: u32) -> bool {
    let counts = rows.row(&RowKey::Complaints(station, contest));
    matches!(counts.as_deref(), Some(Row::Complaints(counts)) if (1..=counts.all).contains(&number))
}

/// Whether all counted complaints exist and the open count is right.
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
        if !(1..=revision).contains(&complaint.revision) {
            return false;
        }
        open += u32::from(complaint.answer.is_none());
    }
    open == counts.open
}
