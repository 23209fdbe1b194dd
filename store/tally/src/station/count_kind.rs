//! The kinds of vote count, such as a regular count, a recount or a repeated vote.
//!
//! Invariant: the count kind is stored in a form's events and nowhere else. The form is labelled with the kind of its
//! last irregular count, so an ordinary correction keeps that label.

/// The feature level from which [`CountKind::Unmarked`] is accepted.
pub const UNMARKED_LEVEL: u32 = 9;

/// The kind of a vote count, as the KPU classifies it. The stored number of each variant must never change.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum CountKind {
    /// A regular count (reguler).
    #[default]
    Regular,
    /// A recount (penghitungan suara ulang).
    Recount,
    /// A delayed count (penghitungan suara susulan).
    DelayedCount,
    /// A repeated vote (pemungutan suara ulang).
    Revote,
    /// A delayed vote (pemungutan suara susulan).
    DelayedVote,
    /// A continued vote (pemungutan suara lanjutan).
    ContinuedVote,
    /// A practice count (latihan), accepted only while a rehearsal runs. Requires feature level 4.
    Rehearsal,
    /// A regular count that also clears the form's label. An earlier irregular count, such as a recount, set that
    /// label. From feature level 9 on.
    Unmarked,
}

impl CountKind {
    /// All kinds, in the order of their stored numbers.
    pub const ALL: [Self; 8] = [
        Self::Regular,
        Self::Recount,
        Self::DelayedCount,
        Self::Revote,
        Self::DelayedVote,
        Self::ContinuedVote,
        Self::Rehearsal,
        Self::Unmarked,
    ];

    pub const fn number(self) -> u8 {
        match self {
            Self::Regular => 0,
            Self::Recount => 1,
            Self::DelayedCount => 2,
            Self::Revote => 3,
            Self::DelayedVote => 4,
            Self::ContinuedVote => 5,
            Self::Rehearsal => 6,
            Self::Unmarked => 7,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Regular => "regular",
            Self::Recount => "recount",
            Self::DelayedCount => "delayed_count",
            Self::Revote => "revote",
            Self::DelayedVote => "delayed_vote",
            Self::ContinuedVote => "continued_vote",
            Self::Rehearsal => "rehearsal",
            Self::Unmarked => "unmarked",
        }
    }

    /// The kind with that name on the wire.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Whether this kind of count has a new paper form, which replaces all numbers and photos of the previous form.
    pub const fn is_irregular(self) -> bool {
        !matches!(self, Self::Regular | Self::Rehearsal | Self::Unmarked)
    }

    /// Returns the form's irregular label, such as "recount", after an event of this kind. `before` is the label before
    /// the event. `None` means no label.
    pub const fn mark_after(self, before: Option<Self>) -> Option<Self> {
        if self.is_irregular() {
            Some(self)
        } else if matches!(self, Self::Unmarked) {
            None
        } else {
            before
        }
    }
}
