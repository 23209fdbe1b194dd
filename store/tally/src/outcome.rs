//! Results of commands. A refusal is an outcome like any other: it is decided once, replicated, and stored under the
//! request key.

use alloc::vec::Vec;

use crate::amendment::Obstacle;
use crate::complaint::ComplaintReceipt;
use crate::flag::Flag;
use crate::form::Field;
use crate::ids::{AccountId, FormDigest, LogTime, NodeId};
use crate::station::{Receipt, TallyState};

/// The answer to one item of a proposal.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Answer {
    /// The item's outcome. For a retry, this is the outcome stored when the idempotency key was first used.
    pub outcome: Outcome,
    /// Whether the idempotency key was used before, so that `outcome` is the stored one.
    pub replay: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Outcome {
    /// An operation on a form succeeded, such as a report, a review, a hold or a certification.
    Tallied {
        receipt: Receipt,
        state: TallyState,
        /// The broken rules.
        flags: Vec<Flag>,
        /// Whether this was the form's first report. If so, the HTTP status is 201 instead of 200.
        first: bool,
        /// Boxes in which two readings differ.
        differences: Vec<Field>,
    },
    /// Master data was defined.
    Defined {
        created: u32,
        changed: u32,
        /// Number of rows that already had the submitted values.
        unchanged: u32,
    },
    SessionOpened {
        account: AccountId,
        /// When the session expires, by the leader's timestamps in the Raft log.
        expires_at: LogTime,
    },
    /// Success without details, for commands such as `Mark`, `CloseSession` and `Found`.
    Done,
    NodeAllocated(NodeId),
    /// The feature level was raised to this value.
    LevelRaised(u32),
    /// A complaint was filed or answered.
    Complained(ComplaintReceipt),
    /// The command was refused and had no effect, except that an idempotency record may be stored.
    Refused(Refusal),
}

impl Outcome {
    /// The outcome of an item that was not decided, and must be proposed again.
    pub const ENTRY_FULL: Self = Self::Refused(Refusal::Obstructed(Obstacle::EntryFull));
}

/// Why a command was refused. The variants are grouped by what the caller should do next. [`Refusal::code`] gives their
/// error codes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Refusal {
    /// The session is unknown, closed or expired, or the account is not active. The caller must sign in.
    Unauthenticated,
    /// The caller's role or scope does not allow the command.
    Forbidden,
    /// The step needs a second person, but the caller is the form's author or has already reviewed it.
    SamePerson,
    /// No such station (R01).
    StationUnknown,
    /// No such contest (R01).
    ContestUnknown,
    /// The contest is not held at the station (R01).
    ContestNotHeld,
    IdempotencyMismatch,
    /// The form has changed since the caller saw it (R04).
    StaleRevision {
        /// Current revision, 0 for none.
        current_revision: u32,
        /// Current digest, if there is a form.
        digest: Option<FormDigest>,
    },
    InvalidState {
        state: TallyState,
        current_revision: u32,
    },
    /// The form is impossible: a missing part, a number out of bounds, or a wrong number of options.
    InvalidForm(Vec<FormProblem>),
    /// The form breaks a rule of severity `confirm`, and the officer has not confirmed that. Also returned if a
    /// required reason or photo is missing.
    ConfirmationRequired {
        /// All flags of the form.
        flags: Vec<Flag>,
        /// Whether a required reason is missing. Always false until the user has confirmed the broken rules.
        reason_missing: bool,
        /// Whether a required photo is missing. Always false until the submitter has confirmed every broken rule.
        photo_missing: bool,
    },
    /// Master data is malformed or contradicts stored data.
    DefinitionConflict(DefinitionProblem),
    LevelTooLow {
        /// The active feature level.
        level: u32,
    },
    /// The requested feature level is not exactly one above the active level.
    LevelOutOfOrder {
        /// The active feature level.
        level: u32,
    },
    AlreadyFounded,
    /// The form has reached its limit of complaints, or of open complaints.
    ComplaintsFull,
    /// No complaint about this form has that number.
    ComplaintUnknown,
    ComplaintAnswered,
    /// The complainant wrote no text, or it is withdrawn.
    ComplaintWithoutText,
    InvalidComplaint(ComplaintProblem),
    /// No accepted form references the attachment.
    AttachmentUnknown,
    /// The command conflicts with the master data or with a rehearsal.
    Obstructed(Obstacle),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ComplaintProblem {
    /// The text is missing, too long, or holds control characters.
    Text,
    /// The complaint refers to a field that the form does not have.
    Field,
    /// The complaint's number exceeds the maximum for a box at this kind of station, or the complaint gives a number
    /// but no box.
    Count,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FormProblem {
    /// The number in a box exceeds the limit for this kind of station (R03).
    CountTooLarge {
        field: Field,
        count_max: u32,
    },
    /// A part of the form is missing, but this contest requires complete forms from officers and reviewers. The `Field`
    /// is the first box of the missing part.
    PartMissing(Field),
    /// The form does not have exactly one vote count per option of the contest.
    OptionsDiffer,
    ReasonTooLong,
    TooManyAttachments,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DefinitionProblem {
    ParentUnknown {
        position: u32,
    },
    /// Item `position` has an empty or overlong name, a kind that does not match its code, or an invalid user name.
    Malformed {
        position: u32,
    },
    /// A contest with this id already exists and has a different definition.
    ContestDiffers,
    RegionUnknown,
    /// The last active super admin cannot be deactivated or given another role.
    LastSuperAdmin,
    /// A list is empty or too long.
    Length,
}

impl Refusal {
    /// The stable error code of the HTTP API (`docs/using/api.md`).
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Unauthenticated => "unauthenticated",
            Self::Forbidden | Self::SamePerson => "forbidden",
            Self::StationUnknown
            | Self::ContestUnknown
            | Self::ContestNotHeld
            | Self::ComplaintUnknown
            | Self::AttachmentUnknown => "not-found",
            Self::IdempotencyMismatch => "idempotency-mismatch",
            Self::StaleRevision { .. } => "stale-revision",
            Self::Obstructed(Obstacle::CountOpening) => "overloaded",
            Self::InvalidState { .. }
            | Self::AlreadyFounded
            | Self::ComplaintAnswered
            | Self::ComplaintWithoutText
            | Self::Obstructed(_) => "invalid-state",
            Self::InvalidForm(_) => "invalid-form",
            Self::ConfirmationRequired { .. } => "confirmation-required",
            Self::ComplaintsFull => "complaints-full",
            Self::DefinitionConflict(_)
            | Self::LevelTooLow { .. }
            | Self::LevelOutOfOrder { .. }
            | Self::InvalidComplaint(_) => "bad-request",
        }
    }
}
