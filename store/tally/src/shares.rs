//! The turnout share and the share of invalid votes.
//!
//! Invariant: a form adds to a share only if it has both the numerator and the denominator. So a region's share exceeds
//! 100 % only if a single form's share does.

use crate::aggregate::Aggregate;
use crate::form::Form;

/// The numerator and denominator of a ratio, both summed over the same forms.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Ratio {
    pub forms: u64,
    pub part: u64,
    pub whole: u64,
}

impl Ratio {
    fn of(part: Option<u32>, whole: Option<u32>) -> Self {
        let both = |(part, whole): (u32, u32)| Self { forms: 1, part: part.into(), whole: whole.into() };
        part.zip(whole).map(both).unwrap_or_default()
    }

    fn shift(&mut self, other: Self, step: fn(u64, u64) -> u64) {
        self.forms = step(self.forms, other.forms);
        self.part = step(self.part, other.part);
        self.whole = step(self.whole, other.whole);
    }
}

/// The turnout and the share of invalid votes, for one form or for a region's counted forms.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Shares {
    /// The number of people who voted, divided by the number on the voter list.
    pub turnout: Ratio,
    /// Invalid votes, divided by all votes.
    pub invalid: Ratio,
}

impl Shares {
    /// The turnout and the share of invalid votes of one form.
    pub fn of(form: &Form) -> Self {
        let voted = form.turnout.map(|turnout| turnout.total.total);
        Self {
            turnout: Ratio::of(voted, form.registered.map(|people| people.total)),
            invalid: Ratio::of(form.invalid, form.total),
        }
    }

    /// A region's turnout and share of invalid votes. Returns `None` if any form is incomplete, because the sums do not
    /// record which parts are missing.
    pub fn of_whole_forms(sums: &Aggregate) -> Option<Self> {
        let forms = sums.reported.saturating_sub(sums.held);
        let totals = &sums.totals;
        (sums.partial == 0).then_some(Self {
            turnout: Ratio { forms, part: totals.turnout, whole: totals.registered },
            invalid: Ratio { forms, part: totals.invalid, whole: totals.total },
        })
    }

    pub fn add(&mut self, other: Self) {
        self.turnout.shift(other.turnout, u64::strict_add);
        self.invalid.shift(other.invalid, u64::strict_add);
    }

    /// Subtracts `Shares` that were added before. Saturates at zero, because the verifier calls this method on an
    /// untrusted log.
    pub fn remove(&mut self, other: Self) {
        self.turnout.shift(other.turnout, u64::saturating_sub);
        self.invalid.shift(other.invalid, u64::saturating_sub);
    }
}
