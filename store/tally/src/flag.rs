//! Rule numbers, severities and flags. These types are stored in rows; the other types of the rules are not.

use alloc::vec::Vec;
use core::fmt;

use crate::form::Field;

/// Number of a rule, from 1 to 63: `R07` is 7. The numbers are stored, so they must never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct RuleId(u8);

impl RuleId {
    /// Returns the rule with this number, or `None` if the number is not between 1 and 63.
    pub const fn new(number: u8) -> Option<Self> {
        if number >= 1 && number <= 63 { Some(Self(number)) } else { None }
    }

    pub const fn number(self) -> u8 {
        self.0
    }

    /// Parses a rule ID such as `R07`.
    pub fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('R').filter(|digits| digits.len() == 2)?;
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        Self::new(digits.parse().ok()?)
    }
}

impl fmt::Display for RuleId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "R{:02}", self.0)
    }
}

/// R16: the voter list total on the form differs from the register.
pub const VOTER_LIST_DIFFERS: RuleId = RuleId(16);

/// R18: two readings of the form differ. This flag is only a note. The form is blocked by its `disputed` state, not by
/// the flag.
pub const READINGS_DIFFER: RuleId = RuleId(18);

/// R26: another station submitted the same photo or numbers.
pub const SAME_ELSEWHERE: RuleId = RuleId(26);

/// R27: the correction needs a second person's approval.
pub const LARGE_CHANGE: RuleId = RuleId(27);

/// R28: the form came before the polls closed.
pub(crate) const COUNTED_EARLY: RuleId = RuleId(28);

/// R29: the form's votes do not fit the station's voters in the register.
pub(crate) const VOTES_MISS_REGISTER: RuleId = RuleId(29);

/// R31: the form was sent before its photos. By confirming this rule, an officer declares that the photos will follow.
pub const PHOTOS_FOLLOW: RuleId = RuleId(31);

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct RuleSet(pub u64);

impl RuleSet {
    #[must_use]
    pub const fn with(self, rule: RuleId) -> Self {
        Self(self.0 | (1 << rule.0))
    }

    pub const fn contains(self, rule: RuleId) -> bool {
        self.0 & (1 << rule.0) != 0
    }
}

impl FromIterator<RuleId> for RuleSet {
    fn from_iter<I: IntoIterator<Item = RuleId>>(rules: I) -> Self {
        rules.into_iter().fold(Self::default(), Self::with)
    }
}

/// The consequence of a broken rule, from mild to severe. The numbers stored for the variants must never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Severity {
    /// The form is counted and flagged. In Indonesian: TANDAI.
    Note,
    /// The form is refused until it is fixed or confirmed (KONFIRMASI).
    Confirm,
    /// The form is stored, but left out of the sums until it is released (TAHAN).
    Hold,
}

impl Severity {
    /// All severities, in the order of their stored numbers.
    pub const ALL: [Self; 3] = [Self::Note, Self::Confirm, Self::Hold];

    pub const fn number(self) -> u8 {
        match self {
            Self::Note => 1,
            Self::Confirm => 2,
            Self::Hold => 3,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|severity| severity.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Note => "note",
            Self::Confirm => "confirm",
            Self::Hold => "hold",
        }
    }
}

/// One broken rule, at its highest severity, with all the boxes it concerns.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Flag {
    pub rule: RuleId,
    pub severity: Severity,
    /// The form's boxes that the broken rule concerns, in ascending order, without duplicates.
    pub fields: Vec<Field>,
}
