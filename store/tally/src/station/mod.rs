//! Polling stations, their forms (one for each contest), and each form's history.
//!
//! Invariant: a form's history only grows. Its current `Tally` matches its last event, and only a report or a
//! correction raises the revision.

mod count_kind;
mod history;
mod import;
mod state;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use crate::amendment::Withdrawal;
use crate::flag::{Flag, PHOTOS_FOLLOW, RuleSet};
use crate::form::Form;
use crate::ids::{AccountId, AttachmentId, FormDigest, LogTime, NodeId};
use crate::region::{Level, StationCode};

pub use count_kind::{CountKind, UNMARKED_LEVEL};
pub use history::{Event, EventKind, ImportMark, Receipt, count_kind_of, photos_of};
pub use import::{IMPORT_LEVEL, UndoState};
pub use state::TallyState;

/// Domestic stations with this number or a higher one are special locations.
pub const SPECIAL_NUMBER_MIN: u16 = 900;

/// The kind of a station. Each kind is stored as a number, which must never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum StationKind {
    /// An ordinary domestic station.
    Home,
    /// A domestic special location, numbered 9xx.
    Special,
    /// A station abroad (TPSLN).
    Tpsln,
    /// A travelling ballot box abroad (kotak suara keliling).
    Ksk,
    /// A postal count abroad.
    Pos,
}

impl StationKind {
    /// All kinds, in the order of their stored numbers.
    pub const ALL: [Self; 5] = [Self::Home, Self::Special, Self::Tpsln, Self::Ksk, Self::Pos];

    pub const fn number(self) -> u8 {
        match self {
            Self::Home => 0,
            Self::Special => 1,
            Self::Tpsln => 2,
            Self::Ksk => 3,
            Self::Pos => 4,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Home => "home",
            Self::Special => "special",
            Self::Tpsln => "tpsln",
            Self::Ksk => "ksk",
            Self::Pos => "pos",
        }
    }

    /// The default kind for a station code. Used when the register entry gives no kind.
    pub const fn usual_for(code: StationCode) -> Self {
        if code.abroad() {
            Self::Tpsln
        } else if code.station_number() >= SPECIAL_NUMBER_MIN {
            Self::Special
        } else {
            Self::Home
        }
    }

    /// Whether `code` is valid for a station of this kind.
    pub const fn fits(self, code: StationCode) -> bool {
        let special = code.station_number() >= SPECIAL_NUMBER_MIN;
        match self {
            Self::Home => !code.abroad() && !special,
            Self::Special => !code.abroad() && special,
            Self::Tpsln | Self::Ksk | Self::Pos => code.abroad(),
        }
    }

    /// The largest number allowed in one box of a form at this kind of station (rule R03).
    pub const fn count_max(self) -> u32 {
        match self {
            Self::Home | Self::Special => 999,
            Self::Tpsln | Self::Ksk => 9_999,
            Self::Pos => 99_999,
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Station {
    pub code: StationCode,
    pub kind: StationKind,
    /// The station's name, if it has one. Without it, the API shows a default name such as `TPS 001`.
    pub name: Option<String>,
    /// Voters in the register, where known.
    pub registered: Option<u32>,
    /// Log index of the last change to the station.
    pub index: u64,
    /// Why the station was taken out of the count; `None` if it is in the count.
    pub withdrawal: Option<Withdrawal>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Submission {
    pub form: Form,
    /// The broken rules that the officer confirms: the paper form really shows these numbers.
    pub confirm: RuleSet,
    /// The officer's reason for a confirmation or a correction.
    pub reason: Option<String>,
    pub attachments: Vec<AttachmentId>,
    /// The nodes that had all photos on disk before the submission was proposed. This list is checked before proposing;
    /// the tally rules ignore it.
    pub holders: Vec<NodeId>,
    /// When the form was read, by the officer's device clock.
    pub observed_at: Option<LogTime>,
    pub count_kind: CountKind,
}

/// A second reading that differs from the form.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reading {
    /// The reviewer.
    pub account: AccountId,
    pub form: Form,
    pub digest: FormDigest,
}

/// Whether a second account has read the form, and whether its reading agrees.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Readings {
    /// No account other than the author has read the form.
    One,
    /// A second account read the form and entered the same values as the author.
    Agreed,
    /// Another account read different values, and the dispute is open. Boxed, because few forms are disputed.
    Differ(Box<Reading>),
}

impl Readings {
    pub const fn differing(&self) -> Option<&Reading> {
        match self {
            Self::One | Self::Agreed => None,
            Self::Differ(reading) => Some(reading),
        }
    }
}

/// The current form of a station in a contest. Its state is derived from the other fields, see [`Tally::settled`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Tally {
    pub state: TallyState,
    /// Whether the form was put on hold manually. A correction does not lift such a hold.
    pub held_by_hand: bool,
    /// Whether the form is on hold because it broke a rule. Cleared when an official releases the form.
    pub held_by_rule: bool,
    /// How often the form was read, and whether the readings agree.
    pub readings: Readings,
    /// The highest region level that certified the form. A hold keeps this value; a correction clears it.
    pub certified: Option<Level>,
    /// Whether a correction waits for a second person's approval (R27).
    pub approval_pending: bool,
    /// The account that entered this revision.
    pub author: AccountId,
    /// 1 for the first report, one more with each correction.
    pub revision: u32,
    /// The number of events in the form's history. They are numbered from 1 to `events`.
    pub events: u32,
    pub form: Form,
    pub digest: FormDigest,
    /// The broken rules. Set when the form is accepted; reviews, late photos and amendments can update them.
    pub flags: Vec<Flag>,
    /// Log index of the last event.
    pub index: u64,
    /// Timestamp of the last event, as assigned by the leader.
    pub at: LogTime,
}

impl Tally {
    /// Whether the form needs attention: a rule is broken, or two readings differ.
    pub fn flagged(&self) -> bool {
        self.findings().next().is_some() || self.state == TallyState::Disputed
    }

    /// The flags that indicate an anomaly: all except pending photos.
    pub fn findings(&self) -> impl Iterator<Item = &Flag> {
        self.flags.iter().filter(|flag| flag.rule != PHOTOS_FOLLOW)
    }

    /// Whether the officer declared that photos will follow (R31), and they have not arrived yet.
    pub fn awaits_photos(&self) -> bool {
        self.flags.iter().any(|flag| flag.rule == PHOTOS_FOLLOW)
    }

    /// Derives the form's state from its other fields. Order of precedence: held, disputed, certified, reviewed.
    pub const fn state_of_facts(&self) -> TallyState {
        if self.held_by_hand || self.held_by_rule {
            return TallyState::Held;
        }
        match self.readings {
            Readings::Differ(_) => TallyState::Disputed,
            Readings::One | Readings::Agreed if self.certified.is_some() => TallyState::Certified,
            Readings::Agreed => TallyState::Reviewed,
            Readings::One => TallyState::Reported,
        }
    }

    /// A copy with the state derived from the other fields.
    #[must_use]
    pub fn settled(self) -> Self {
        Self { state: self.state_of_facts(), ..self }
    }
}
