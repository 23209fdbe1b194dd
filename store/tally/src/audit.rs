//! The audit log: every change of rights or master data, and every security event. Forms have their own history.
//!
//! Invariant: a record is written only in the same step as the action that it describes, and never changes. It holds
//! numbers and names, but no secrets and no display text.

use alloc::string::String;
use alloc::vec::Vec;

use crate::account::{Role, Scope};
use crate::amendment::{Subject, ValueChange};
use crate::complaint::{ComplaintKind, ComplaintVerdict};
use crate::ids::{AccountId, AttachmentId, ContestId, LogTime, NodeId};
use crate::principal::Principal;
use crate::region::StationCode;
use crate::storage::Storage;

pub use crate::ids::Address;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Actor {
    System,
    /// An operator who sent the request to the `ops` listener.
    Operator,
    Account(AccountId),
    /// An anonymous member of the public.
    Public,
}

impl Actor {
    pub const fn of(principal: Principal) -> Self {
        match principal {
            Principal::System => Self::System,
            Principal::Operator => Self::Operator,
            Principal::Session { account, .. }
            | Principal::Sms { account, .. }
            | Principal::Import { account, .. }
            | Principal::Resend { account, .. }
            | Principal::Shown { account, .. } => Self::Account(account),
            Principal::Public => Self::Public,
        }
    }
}

/// An account after a change.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AccountChange {
    pub username: String,
    pub role: Role,
    pub scope: Scope,
    /// Whether the account may sign in.
    pub active: bool,
    pub created: bool,
    /// Whether the account got a new password or one-time code.
    pub credential: bool,
}

/// A kind of request that a node rejected. The stored numbers are frozen.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum RejectionKind {
    /// A credential was wrong.
    SignInFailed,
    /// Too many sign-in attempts: further credentials were not checked.
    SignInBlocked,
    /// An account made a request outside its role or scope.
    Denied,
    /// An account exceeded its rate limit for writes (R30).
    TooMany,
}

impl RejectionKind {
    /// All kinds, in the order of their stored numbers.
    pub const ALL: [Self; 4] = [Self::SignInFailed, Self::SignInBlocked, Self::Denied, Self::TooMany];

    pub const fn number(self) -> u8 {
        match self {
            Self::SignInFailed => 1,
            Self::SignInBlocked => 2,
            Self::Denied => 3,
            Self::TooMany => 4,
        }
    }

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// The name on the wire.
    pub const fn name(self) -> &'static str {
        match self {
            Self::SignInFailed => "sign_in_failed",
            Self::SignInBlocked => "sign_in_blocked",
            Self::Denied => "denied",
            Self::TooMany => "too_many",
        }
    }
}

/// A group of identical rejections that occurred within a few seconds. They share one record, so that a flood of
/// requests cannot fill the log.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Observation {
    pub sighting: RejectionKind,
    /// The user name given, truncated to the maximum length of a name.
    pub username: String,
    pub address: Address,
    pub count: u32,
}

/// The feature level from which the audit log names a refused request.
pub const REQUESTS_LEVEL: u32 = 11;
pub const REQUEST_BYTES_MAX: usize = 160;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ObservedRequest {
    pub observation: Observation,
    /// The method and path of the group's first request; empty if the kind of rejection says enough.
    pub request: String,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AuditEvent {
    Founded,
    LevelRaised(u32),
    NodeAllocated(NodeId),
    RegionsDefined {
        created: u32,
        /// The number of renamed regions.
        changed: u32,
    },
    StationsDefined {
        created: u32,
        changed: u32,
    },
    ContestDefined(ContestId),
    AccountDefined(AccountChange),
    SignedIn {
        account: AccountId,
        address: Option<Address>,
        /// Whether the account signed in with a one-time code.
        by_code: bool,
    },
    SignedOut,
    PasswordChanged,
    /// The actor enabled or removed a second factor.
    SecondFactor {
        /// Whether the account has a second factor after the change.
        enabled: bool,
    },
    SessionsEnded {
        account: AccountId,
    },
    /// A node rejected requests.
    Observed(Observation),
    /// A node started with a release other than the one last recorded for it.
    NodeStarted {
        node: NodeId,
        release: String,
    },
    /// The seat plan of an election was replaced.
    SeatsDefined {
        election: ContestId,
        /// Total number of seats in all its constituencies; 0 turns the seat estimate off.
        seats: u32,
        /// The share of valid votes that a party needs to win seats, in hundredths of a percent.
        threshold_basis_points: u32,
    },
    /// Comparison totals from a past election were stored or removed.
    EarlierDefined {
        /// The current contest or election that the earlier election's totals are compared with.
        contest: ContestId,
        /// Number of regions that got totals and had none before.
        created: u32,
        /// Regions whose totals changed or were removed.
        changed: u32,
    },
    /// Stored master data was changed.
    Amended {
        /// The amended contest, region or station.
        subject: Subject,
        reason: String,
        changes: Vec<ValueChange>,
    },
    /// A rehearsal began or ended.
    Rehearsal {
        /// True if the rehearsal began, false if it ended.
        running: bool,
        reason: String,
    },
    Complained {
        contest: ContestId,
        station: StationCode,
        number: u32,
        kind: ComplaintKind,
    },
    ComplaintAnswered {
        contest: ContestId,
        station: StationCode,
        number: u32,
        verdict: ComplaintVerdict,
    },
    /// A witness of the transparency log was registered, removed or given another key.
    WitnessChanged {
        name: String,
        /// Its verifier key; `None` if it was removed.
        key: Option<String>,
    },
    /// A Raft voter's signing key for the transparency log was replaced.
    LogKeyChanged {
        node: NodeId,
        key: [u8; 32],
    },
    /// A migration of the attachments, from the nodes to a bucket or back, began or finished.
    StorageChanged {
        /// Where attachments are stored after this change.
        storage: Storage,
        url: String,
    },
    /// The organiser's name, contact, terms or logo changed.
    OrganiserDefined {
        /// The name after the change; empty if there is none.
        name: String,
    },
    /// The short names or portraits of a contest changed.
    ProfilesDefined(ContestId),
    /// The text of a complaint became public.
    TextReleased {
        contest: ContestId,
        station: StationCode,
        number: u32,
    },
    /// The text of a complaint was erased.
    TextWithdrawn {
        contest: ContestId,
        station: StationCode,
        number: u32,
        /// The hash of the text.
        sha256: [u8; 32],
        reason: String,
    },
    /// An attachment was withdrawn. `contest` and `station` name the first form that referenced it.
    AttachmentWithdrawn {
        contest: ContestId,
        station: StationCode,
        attachment: AttachmentId,
        reason: String,
    },
    /// The name or phone number of an account's holder changed.
    ContactChanged {
        username: String,
    },
    RequestObserved(ObservedRequest),
}

/// A record of the audit log, keyed by its position in the Raft log.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AuditRecord {
    pub at: LogTime,
    pub actor: Actor,
    pub event: AuditEvent,
}
