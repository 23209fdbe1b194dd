//! What a region's stored sums do not record: the number of forms behind each figure, the turnout share and the share
//! of invalid votes.
//!
//! Invariant: a form adds to a share only if it has the numerator and a denominator above 0. So a region's share exceeds
//! 100 % only if a single form's share does.

use crate::form::Form;
use crate::station::Tally;

/// A number of the form that is summed besides the votes. A form may lack any of them.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FigureKind {
    Valid,
    Invalid,
    /// Valid and invalid votes.
    Total,
    /// Voters who voted.
    Turnout,
    /// Voters on the voter list (DPT).
    Registered,
}

impl FigureKind {
    /// All kinds, in the order in which pages show them.
    pub const ALL: [Self; 5] = [Self::Valid, Self::Invalid, Self::Total, Self::Turnout, Self::Registered];

    /// The number on a form. A voter list of 0 counts as missing: it is a block that was not read, or the station has
    /// no list of its own.
    fn on(self, form: &Form) -> Option<u32> {
        match self {
            Self::Valid => form.valid,
            Self::Invalid => form.invalid,
            Self::Total => form.total,
            Self::Turnout => form.voted(),
            Self::Registered => form.voter_list().filter(|voters| *voters > 0),
        }
    }
}

/// The numerator and denominator of a ratio, both summed over the same forms.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Ratio {
    pub forms: u64,
    pub part: u64,
    pub whole: u64,
}

impl Ratio {
    /// The ratio of one form; empty unless both numbers are known.
    pub fn of(part: Option<u32>, whole: Option<u32>) -> Self {
        let both = |(part, whole): (u32, u32)| Self { forms: 1, part: part.into(), whole: whole.into() };
        part.zip(whole).map(both).unwrap_or_default()
    }

    pub fn add(&mut self, other: Self) {
        self.shift(other, u64::strict_add);
    }

    fn shift(&mut self, other: Self, step: fn(u64, u64) -> u64) {
        self.forms = step(self.forms, other.forms);
        self.part = step(self.part, other.part);
        self.whole = step(self.whole, other.whole);
    }
}

/// The shares and the bases of the figures, for one form or for a region's counted forms.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Shares {
    /// Voters who voted, divided by the voter list.
    pub turnout_by_voters: Ratio,
    /// Votes cast, divided by the voter list, for the forms that lack the voters who voted.
    pub turnout_by_votes: Ratio,
    /// Invalid votes, divided by all votes.
    pub invalid: Ratio,
    /// The number of forms that give each figure, in the order of [`FigureKind::ALL`].
    forms: [u32; 5],
}

impl Shares {
    pub fn of(form: &Form) -> Self {
        // A turnout of 0 beside votes is a block that was not read.
        let credible = |count: &u32| *count > 0 || form.votes_sum() == 0;
        let voted = form.voted().filter(credible);
        let cast = form.votes_cast().filter(|count| voted.is_none() && credible(count));
        let voter_list = FigureKind::Registered.on(form);
        Self {
            turnout_by_voters: Ratio::of(voted, voter_list),
            turnout_by_votes: Ratio::of(cast, voter_list),
            invalid: Ratio::of(form.invalid, form.total.filter(|total| *total > 0)),
            forms: FigureKind::ALL.map(|kind| kind.on(form).is_some().into()),
        }
    }

    /// What a station's current form adds to its regions. A held form adds nothing.
    pub fn of_tally(tally: &Tally) -> Self {
        if tally.state.counted() { Self::of(&tally.form) } else { Self::default() }
    }

    /// The number of forms that give this figure.
    pub fn forms(&self, kind: FigureKind) -> u64 {
        let mut counts = FigureKind::ALL.into_iter().zip(self.forms);
        counts.find(|(other, _)| *other == kind).map_or(0, |(_, forms)| forms.into())
    }

    /// The turnout share, from the voters who voted where a form has them, and otherwise from its votes.
    pub fn turnout(&self) -> Ratio {
        let mut turnout = self.turnout_by_voters;
        turnout.add(self.turnout_by_votes);
        turnout
    }

    pub fn add(&mut self, other: Self) {
        self.shift(other, u64::strict_add, u32::strict_add);
    }

    /// Subtracts `Shares` that were added before. Saturates at zero, because the verifier reads an untrusted log.
    pub fn remove(&mut self, other: Self) {
        self.shift(other, u64::saturating_sub, u32::saturating_sub);
    }

    /// Adds shares or a difference of shares. The counts wrap, so that a difference can be negative.
    #[must_use]
    pub fn wrapping_add(mut self, other: Self) -> Self {
        self.shift(other, u64::wrapping_add, u32::wrapping_add);
        self
    }

    /// The difference, for [`Self::wrapping_add`].
    #[must_use]
    pub fn wrapping_sub(mut self, other: Self) -> Self {
        self.shift(other, u64::wrapping_sub, u32::wrapping_sub);
        self
    }

    fn shift(&mut self, other: Self, ratio: fn(u64, u64) -> u64, step: fn(u32, u32) -> u32) {
        self.turnout_by_voters.shift(other.turnout_by_voters, ratio);
        self.turnout_by_votes.shift(other.turnout_by_votes, ratio);
        self.invalid.shift(other.invalid, ratio);
        for (forms, other) in self.forms.iter_mut().zip(other.forms) {
            *forms = step(*forms, other);
        }
    }
}
