//! The state of a station's form.

/// The state of a station's form in a contest. The API's state `absent` has no variant: such a station has no `Tally`.
/// Each variant is stored as a number, which must never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum TallyState {
    /// Reported or corrected, not reviewed yet.
    Reported,
    /// A reviewer's second reading matches the reported form.
    Reviewed,
    /// A second reading of the form differs from the first. The form still counts in the sums.
    Disputed,
    /// The form is excluded from the sums. A rule or an official put it on hold.
    Held,
    /// Certified. A correction is refused unless an official first puts the form on hold.
    Certified,
}

impl TallyState {
    /// All states, in the order of their stored numbers.
    pub const ALL: [Self; 5] = [Self::Reported, Self::Reviewed, Self::Disputed, Self::Held, Self::Certified];

    pub const fn number(self) -> u8 {
        match self {
            Self::Reported => 1,
            Self::Reviewed => 2,
            Self::Disputed => 3,
            Self::Held => 4,
            Self::Certified => 5,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reported => "reported",
            Self::Reviewed => "reviewed",
            Self::Disputed => "disputed",
            Self::Held => "held",
            Self::Certified => "certified",
        }
    }

    /// Whether a form in this state adds to the sums.
    pub const fn counted(self) -> bool {
        !matches!(self, Self::Held)
    }
}
