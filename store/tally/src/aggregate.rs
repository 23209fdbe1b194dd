//! The sums of one region in one contest. They are updated whenever a form changes (P5 in `docs/start/promises.md`).
//!
//! Invariant: a region's aggregate is the sum over its children, down to the stations. Storing a form also adds it to
//! every region above its station, in the same decision. Removing the form subtracts exactly the same amounts.

use alloc::vec::Vec;

use crate::form::Form;
use crate::ids::LogTime;

/// The sums of one form, or of all forms of a region. Every field adds up the numbers written on the forms; none is
/// derived from `votes`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Totals {
    /// Votes by option, in the order of the contest's options.
    pub votes: Vec<u64>,
    pub valid: u64,
    pub invalid: u64,
    /// Sum of valid and invalid votes, as written on the forms.
    pub total: u64,
    /// Voters on the voter list (DPT), according to the forms.
    pub registered: u64,
    /// Voters who voted.
    pub turnout: u64,
}

impl Totals {
    pub fn zero(options: usize) -> Self {
        Self { votes: alloc::vec![0; options], ..Self::default() }
    }

    /// The sums of one form. Unknown parts count as zero.
    pub fn of(form: &Form) -> Self {
        let count = |count: Option<u32>| u64::from(count.unwrap_or(0));
        Self {
            votes: form.votes.iter().copied().map(u64::from).collect(),
            valid: count(form.valid),
            invalid: count(form.invalid),
            total: count(form.total),
            registered: count(form.voter_list()),
            turnout: count(form.voted()),
        }
    }
}

/// The stored sums of a region in a contest.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Aggregate {
    /// Sums over the counted forms.
    pub totals: Totals,
    /// Number of stations that have a current form, in any state.
    pub reported: u64,
    /// Reported forms that are held.
    pub held: u64,
    /// Reported forms with at least one flag.
    pub flagged: u64,
    /// Reported forms in which at least one part of the form is unknown.
    pub partial: u64,
    /// Reported forms that are certified.
    pub certified: u64,
    /// Last log index that changed this row.
    pub index: u64,
    /// Timestamp of the log entry at `index`.
    pub updated_at: LogTime,
    /// Number of changes to this row. Each form event at a station in the region counts as one change.
    pub version: u64,
}
