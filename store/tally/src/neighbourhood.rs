//! A summary of each village's forms. R25 and R26 compare a new form with this summary.
//!
//! Invariant: a village's row has exactly one entry for each station with a current form, sorted by station number. The
//! decision that accepts a report or correction also updates this row.

use alloc::vec::Vec;

use crate::form::Form;
use crate::ids::FormDigest;
use crate::region::StationCode;

/// If a form has more options than this, its `NeighbourForm` summary omits the votes. All summaries of a village share
/// one row. That row must stay small, because it is rewritten for every form.
pub const COMPARED_OPTIONS_MAX: usize = 16;

/// Rule R26 (duplicate forms) compares only forms with at least this many known fields. Vote counts are fields too.
const KNOWN_FIELDS_MIN: usize = 4;
/// Rule R26 (duplicate forms) skips forms with this many votes or fewer, because they can be equal by chance.
const COMPARED_TOTAL_MIN: u32 = 50;

/// The summary of one form.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NeighbourForm {
    /// The station's number within its village: the last three digits of its code.
    pub station: u16,
    /// First 8 bytes of the form's digest. `None` if the form has too few boxes or votes for R26 to compare it.
    pub likeness: Option<u64>,
    /// Votes by option. Empty if the contest has more than `COMPARED_OPTIONS_MAX` options.
    pub votes: Vec<u32>,
}

/// The summaries of all current forms of one village in one contest.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Neighbourhood {
    /// The forms, by station number.
    pub forms: Vec<NeighbourForm>,
}

impl NeighbourForm {
    pub fn of(station: StationCode, form: &Form, digest: &FormDigest) -> Self {
        let known = form.boxes().filter(|(field, _)| field.option_position().is_none()).count();
        let alike = known + form.votes.len() >= KNOWN_FIELDS_MIN
            && form.total.is_some_and(|total| total > COMPARED_TOTAL_MIN);
        let votes = if form.votes.len() <= COMPARED_OPTIONS_MAX { form.votes.clone() } else { Vec::new() };
        Self {
            station: station.station_number(),
            likeness: digest.0.first_chunk().filter(|_| alike).map(|bytes| u64::from_be_bytes(*bytes)),
            votes,
        }
    }
}

impl Neighbourhood {
    pub fn others(&self, station: StationCode) -> impl Iterator<Item = &NeighbourForm> {
        let number = station.station_number();
        self.forms.iter().filter(move |form| form.station != number)
    }

    /// Adds, replaces or removes the form of a station.
    pub fn set(&mut self, station: StationCode, form: Option<NeighbourForm>) {
        let number = station.station_number();
        self.forms.retain(|kept| kept.station != number);
        if let Some(form) = form {
            self.forms.insert(self.forms.partition_point(|kept| kept.station < number), form);
        }
    }
}
