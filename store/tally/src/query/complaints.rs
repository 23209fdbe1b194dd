//! The open complaints of a region.
//!
//! Invariant: a page never splits a form's complaints and scans a bounded number of forms. It returns a cursor if more
//! may follow.

use alloc::vec::Vec;
use core::fmt;
use core::ops::ControlFlow;

use super::StateQueries;
use crate::complaint::Complaint;
use crate::ids::ContestId;
use crate::region::{RegionCode, StationCode};
use crate::row::{Row, RowKey};
use crate::units::to_u64;

/// Maximum number of forms scanned per page. Forms whose complaints are all answered are scanned too, and count towards
/// this limit.
const FORMS_MAX: usize = 10_000;

/// The position of a form in the list of open complaints.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ComplaintPosition {
    pub station: StationCode,
    pub contest: ContestId,
}

impl ComplaintPosition {
    /// Reads what `Display` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let (station, contest) = text.split_once('.')?;
        Some(Self { station: StationCode::parse(station)?, contest: ContestId::parse(contest)? })
    }
}

impl fmt::Display for ComplaintPosition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.station, self.contest)
    }
}

/// One page of unanswered complaints.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct OpenComplaints {
    /// Each element holds the form's position, the complaint's number on that form, and the complaint.
    pub complaints: Vec<(ComplaintPosition, u32, Complaint)>,
    /// Next-page cursor; `None` at the end. More pages may follow a short or empty page.
    pub next: Option<ComplaintPosition>,
}

pub(super) fn open_complaints<Q: StateQueries + ?Sized>(
    state: &Q,
    region: RegionCode,
    after: Option<ComplaintPosition>,
    limit: usize,
) -> Result<OpenComplaints, Q::Error> {
    let Some((first, last)) = region.station_range() else { return Ok(OpenComplaints::default()) };
    let first = ComplaintPosition { station: first, contest: ContestId::FIRST };
    let first = after.map_or(first, |after| after.max(first));
    if first.station > last {
        return Ok(OpenComplaints::default());
    }
    let mut places = Vec::new();
    let mut open = 0_u64;
    let mut scanned = 0_usize;
    let mut last_seen = None;
    let mut next = None;
    let end = RowKey::Complaints(last, ContestId::LAST);
    state.rows(&RowKey::Complaints(first.station, first.contest), &end, &mut |key, row| {
        let (RowKey::Complaints(station, contest), Row::Complaints(counts)) = (key, row) else {
            return ControlFlow::Continue(());
        };
        let place = ComplaintPosition { station, contest };
        if after == Some(place) {
            return ControlFlow::Continue(());
        }
        if open >= to_u64(limit) || scanned >= FORMS_MAX {
            next = last_seen;
            return ControlFlow::Break(());
        }
        scanned += 1;
        last_seen = Some(place);
        if counts.open > 0 {
            open += u64::from(counts.open);
            places.push(place);
        }
        ControlFlow::Continue(())
    })?;
    let mut complaints = Vec::new();
    for place in places {
        let all = state.complaints(&place.contest, place.station)?;
        let waiting = all.into_iter().filter(|(_, complaint)| complaint.answer.is_none());
        complaints.extend(waiting.map(|(number, complaint)| (place, number, complaint)));
    }
    Ok(OpenComplaints { complaints, next })
}
