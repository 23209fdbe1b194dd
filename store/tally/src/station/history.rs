//! The history of a form: one event per step, and the receipt for an event.
//!
//! Invariant: an event never changes once written, and the last event matches the form's current `Tally`.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::borrow::Borrow;

use super::Tally;
use super::count_kind::CountKind;
use super::state::TallyState;
use crate::account::Role;
use crate::flag::{Flag, RuleSet};
use crate::form::{Field, Form};
use crate::ids::{AccountId, AttachmentId, ContestId, FormDigest, ImportId, LogTime, NodeId};
use crate::privacy::Salt;
use crate::region::{Level, StationCode};

/// The kind of an event in a form's history. Each kind is stored as a number, which must never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum EventKind {
    /// The first form, or the first after an undone one.
    Report,
    /// A form that replaces an older one.
    Correction,
    /// A second reading.
    Review,
    /// The form was manually taken out of the sums.
    Hold,
    /// The form was put back into the sums.
    Release,
    /// The form was certified at one region level.
    Certification,
    /// A correction approved by a second person.
    Approval,
    /// The form was taken out of the count, because the station was withdrawn or moved, or its import was undone. This
    /// variant and those below need feature level 4.
    Withdrawal,
    /// Put back into the count, because the station was restored.
    Restoration,
    /// The station was moved, and the form was stored under the station's new code.
    Move,
    /// The rules R16 and R29 were evaluated again, because the register changed.
    Reevaluation,
    /// Photos were attached after the form was submitted. Requires feature level 5.
    Photos,
}

impl EventKind {
    /// All kinds, in the order of their stored numbers.
    pub const ALL: [Self; 12] = [
        Self::Report,
        Self::Correction,
        Self::Review,
        Self::Hold,
        Self::Release,
        Self::Certification,
        Self::Approval,
        Self::Withdrawal,
        Self::Restoration,
        Self::Move,
        Self::Reevaluation,
        Self::Photos,
    ];

    pub const fn number(self) -> u8 {
        match self {
            Self::Report => 1,
            Self::Correction => 2,
            Self::Review => 3,
            Self::Hold => 4,
            Self::Release => 5,
            Self::Certification => 6,
            Self::Approval => 7,
            Self::Withdrawal => 8,
            Self::Restoration => 9,
            Self::Move => 10,
            Self::Reevaluation => 11,
            Self::Photos => 12,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Report => "report",
            Self::Correction => "correction",
            Self::Review => "review",
            Self::Hold => "hold",
            Self::Release => "release",
            Self::Certification => "certification",
            Self::Approval => "approval",
            Self::Withdrawal => "withdrawal",
            Self::Restoration => "restoration",
            Self::Move => "move",
            Self::Reevaluation => "reevaluation",
            Self::Photos => "photos",
        }
    }
}

/// One event of a form's history. Never changed once written.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Event {
    pub kind: EventKind,
    /// The form's revision after the event.
    pub revision: u32,
    /// The form's state after the event.
    pub state: TallyState,
    /// The account that caused the event.
    pub account: AccountId,
    /// The account's role at the time of the event.
    pub role: Role,
    pub at: LogTime,
    /// Raft log index.
    pub index: u64,
    pub term: u64,
    /// The event's position within its Raft log entry, from 0. A command normally takes one position. An amendment that
    /// creates several events can take several.
    pub item: u16,
    /// The node that proposed the event, as shown on the receipt.
    pub node: NodeId,
    /// The position of the event's revision among all accepted revisions, from 0, in log order.
    pub leaf_index: u64,
    /// The form's digest after the event.
    pub digest: FormDigest,
    /// The form. Set for a report or a correction.
    pub form: Option<Form>,
    /// The rules that the form breaks. Set for a report, a correction, late photos or an amendment.
    pub flags: Vec<Flag>,
    /// Rules that the form breaks, but where the officer confirmed that the paper form has the same numbers.
    pub confirm: RuleSet,
    pub reason: Option<String>,
    pub attachments: Vec<AttachmentId>,
    /// When the form was read, by the officer's device clock.
    pub observed_at: Option<LogTime>,
    pub count_kind: CountKind,
    /// The reviewer's reading. Set for a review.
    pub reading: Option<Box<Form>>,
    /// Boxes in which the reading differs from the form.
    pub differences: Vec<Field>,
    /// The region level that certified the form. Present only in a certification event.
    pub level: Option<Level>,
    /// Set if an import wrote the event, or if the event undoes one.
    pub import: Option<ImportMark>,
    /// Set if the count was private.
    pub salt: Option<Salt>,
}

/// How an event relates to an import.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ImportMark {
    /// The import wrote the event.
    Write {
        import: ImportId,
        /// The form before the event; `None` if the station had none. Events alone do not tell why a form was held.
        before: Option<Box<Tally>>,
    },
    /// The event undoes the import's events.
    Undo {
        import: ImportId,
        /// The number of the earlier events that the undo returns to.
        kept: u32,
    },
}

impl ImportMark {
    pub const fn import(&self) -> ImportId {
        match self {
            Self::Write { import, .. } | Self::Undo { import, .. } => *import,
        }
    }
}

impl Event {
    pub const fn receipt(&self, contest: ContestId, station: StationCode) -> Receipt {
        let &Self { revision, index, term, at, digest, leaf_index, node, .. } = self;
        Receipt { contest, station, revision, index, term, at, digest, leaf_index, node }
    }
}

/// The label of a form with this history: the kind of its last irregular count, such as a recount or a repeated vote.
pub fn count_kind_of<E: Borrow<Event>>(history: &[E]) -> Option<CountKind> {
    history.iter().fold(None, |mark, event| event.borrow().count_kind.mark_after(mark))
}

/// The photos of a form with this history: the most recently attached ones. Photos still apply after a correction, but
/// not after an irregular count. An undo names the photos that apply again.
pub fn photos_of<E: Borrow<Event>>(history: &[E]) -> &[AttachmentId] {
    let decides =
        |event: &&Event| !event.attachments.is_empty() || event.count_kind.is_irregular() || event.is_undo();
    history
        .iter()
        .map(Borrow::<Event>::borrow)
        .rfind(decides)
        .map_or(&[], |event| event.attachments.as_slice())
}

/// The officer's proof that a form is stored: the `receipt` of the HTTP API.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Receipt {
    pub contest: ContestId,
    pub station: StationCode,
    pub revision: u32,
    /// Raft log index.
    pub index: u64,
    pub term: u64,
    pub at: LogTime,
    pub digest: FormDigest,
    /// Position among all accepted revisions.
    pub leaf_index: u64,
    /// The node that proposed the form's log entry.
    pub node: NodeId,
}
