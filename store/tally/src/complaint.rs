//! Public complaints about a station's form, and their answers.
//!
//! Invariant: a complaint stores nothing about its author, and is answered once. Its text is public only while it is
//! released. The number of complaints per form is limited, so they cannot fill the state.

use alloc::string::String;

use crate::account::Role;
use crate::form::Field;
use crate::ids::{AccountId, ContestId, LogTime, NodeId};
use crate::region::StationCode;

/// From this feature level on, officials release and withdraw the texts of complaints.
pub const TEXTS_LEVEL: u32 = 11;
pub const COMPLAINT_BYTES_MAX: usize = 500;
pub const COMPLAINT_ANSWER_BYTES_MAX: usize = 1_000;
pub const COMPLAINTS_OPEN_MAX: u32 = 10;
/// Maximum number of complaints per form, including answered ones.
pub const COMPLAINTS_MAX: u32 = 100;

/// The kind of a complaint. The stored numbers are frozen.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum ComplaintKind {
    /// A published number differs from the number on the paper form or its photo.
    WrongNumber,
    /// The photo is unreadable or missing.
    UnreadablePhoto,
    WrongStation,
    Other,
}

impl ComplaintKind {
    /// All kinds, in the order of their stored numbers.
    pub const ALL: [Self; 4] = [Self::WrongNumber, Self::UnreadablePhoto, Self::WrongStation, Self::Other];

    pub const fn number(self) -> u8 {
        match self {
            Self::WrongNumber => 1,
            Self::UnreadablePhoto => 2,
            Self::WrongStation => 3,
            Self::Other => 4,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::WrongNumber => "wrong_number",
            Self::UnreadablePhoto => "unreadable_photo",
            Self::WrongStation => "wrong_station",
            Self::Other => "other",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// The decision on a complaint. The stored numbers are frozen.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum ComplaintVerdict {
    /// The complaint is justified. Fixing the form is a separate step.
    Accepted,
    Declined,
    Duplicate,
}

impl ComplaintVerdict {
    /// All verdicts, in the order of their stored numbers.
    pub const ALL: [Self; 3] = [Self::Accepted, Self::Declined, Self::Duplicate];

    pub const fn number(self) -> u8 {
        match self {
            Self::Accepted => 1,
            Self::Declined => 2,
            Self::Duplicate => 3,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|verdict| verdict.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Accepted => "accepted",
            Self::Declined => "declined",
            Self::Duplicate => "duplicate",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|verdict| verdict.name() == name)
    }
}

/// Who may read a complaint's text. A text moves only to a later state. The stored numbers are frozen.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum TextState {
    /// Only officials may read it.
    #[default]
    Unreleased,
    Released,
    /// The text is erased.
    Withdrawn,
}

impl TextState {
    /// All states, in the order of their stored numbers.
    pub const ALL: [Self; 3] = [Self::Unreleased, Self::Released, Self::Withdrawn];

    pub const fn number(self) -> u8 {
        match self {
            Self::Unreleased => 0,
            Self::Released => 1,
            Self::Withdrawn => 2,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unreleased => "unreleased",
            Self::Released => "released",
            Self::Withdrawn => "withdrawn",
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NewComplaint {
    pub kind: ComplaintKind,
    /// The form box that the complaint says is wrong, if it names one.
    pub field: Option<Field>,
    /// The correct number for the box `field`, according to the complainant. Requires `field`.
    pub read: Option<u32>,
    /// The complainant's description of the problem. May be empty unless the kind is `Other`.
    pub text: String,
}

/// A complaint about a station's form. The complaint's number is stored in the row key.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Complaint {
    pub revision: u32,
    pub kind: ComplaintKind,
    /// The form box that the complaint says is wrong, if it names one.
    pub field: Option<Field>,
    /// The correct number for the box `field`, according to the complainant.
    pub read: Option<u32>,
    /// The complainant's words. Public outlets use [`Self::public_text`].
    pub text: String,
    pub text_state: TextState,
    /// When the complaint was submitted, by the leader's clock.
    pub at: LogTime,
    /// Log index of submission.
    pub index: u64,
    /// The answer; `None` while the complaint is open.
    pub answer: Option<ComplaintAnswer>,
}

impl Complaint {
    /// The text if it is released, and otherwise an empty one.
    pub fn public_text(&self) -> &str {
        if self.text_state == TextState::Released { &self.text } else { "" }
    }

    /// The state of the text; `None` if the complainant wrote none.
    pub fn state_of_text(&self) -> Option<TextState> {
        (!self.text.is_empty() || self.text_state == TextState::Withdrawn).then_some(self.text_state)
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ComplaintAnswer {
    pub verdict: ComplaintVerdict,
    pub text: String,
    pub account: AccountId,
    /// The account's role at the time of the answer.
    pub role: Role,
    pub at: LogTime,
    /// Log index.
    pub index: u64,
}

/// Counts of the complaints about a station's form.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Complaints {
    /// The number of complaints, open or answered. Complaints are numbered from 1 to `all`.
    pub all: u32,
    pub open: u32,
}

impl Complaints {
    /// A number that grows with each complaint and each answer.
    pub fn version(self) -> u64 {
        u64::from(self.all) + u64::from(self.all.saturating_sub(self.open))
    }

    /// Whether the form may get another complaint. Its open complaints and its total complaints each have a limit.
    pub const fn accepts_more(self) -> bool {
        self.open < COMPLAINTS_OPEN_MAX && self.all < COMPLAINTS_MAX
    }
}

/// Proof that a complaint, or an answer to one, is stored.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ComplaintReceipt {
    pub contest: ContestId,
    pub station: StationCode,
    /// Number of the complaint among those about this form, from 1.
    pub number: u32,
    /// The decision; `None` while the complaint is open.
    pub verdict: Option<ComplaintVerdict>,
    /// Log index.
    pub index: u64,
    /// Raft term of the entry at `index`.
    pub term: u64,
    pub at: LogTime,
    /// The leader that proposed the entry at `index`.
    pub node: NodeId,
}

/// Whether a text may be published with a form: at most `bytes_max` bytes, without control characters, line breaks or
/// Unicode bidirectional controls.
pub fn text_allowed(text: &str, bytes_max: usize) -> bool {
    text.len() <= bytes_max && !text.chars().any(is_control)
}

/// Whether [`text_allowed`] refuses this character.
pub fn is_control(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_and_verdicts_round_trip() {
        for kind in ComplaintKind::ALL {
            assert_eq!(ComplaintKind::from_number(kind.number()), Some(kind));
            assert_eq!(ComplaintKind::parse(kind.name()), Some(kind));
        }
        for verdict in ComplaintVerdict::ALL {
            assert_eq!(ComplaintVerdict::from_number(verdict.number()), Some(verdict));
            assert_eq!(ComplaintVerdict::parse(verdict.name()), Some(verdict));
        }
        assert_eq!((ComplaintKind::from_number(0), ComplaintVerdict::parse("")), (None, None));
    }

    #[test]
    fn text_is_refused_if_too_long_or_with_control_characters() {
        assert!(text_allowed("", 0) && text_allowed("41 terbaca 91 \u{2013} lihat foto", 40));
        assert!(!text_allowed("\u{e9}\u{e9}", 3), "four bytes are no three");
        for steering in ["a\nb", "\u{1b}[2J", "\0", "\u{7f}", "\u{85}", "\u{202e}14", "\u{2066}", "\u{2028}"]
        {
            assert!(!text_allowed(steering, 100), "{steering:?}");
        }
    }

    #[test]
    fn complaint_list_version_grows_with_each_complaint_or_answer() {
        let version = |all, open| Complaints { all, open }.version();
        assert_eq!([version(0, 0), version(1, 1), version(1, 0), version(2, 1)], [0, 1, 2, 3]);
    }
}
