//! The commands of the state machine, one variant each.
//!
//! Invariant: a command carries everything that its decision needs apart from the rows. Deciding reads no clock and
//! draws no random number.
#![warn(clippy::arithmetic_side_effects)]

use alloc::string::String;
use alloc::vec::Vec;

use crate::account::{Role, Scope, SecondFactor};
use crate::amendment::Amendment;
use crate::audit::{Observation, ObservedRequest};
use crate::complaint::{ComplaintVerdict, NewComplaint};
use crate::contact::ContactChange;
use crate::contest::Contest;
use crate::earlier::EarlierResult;
use crate::form::Form;
use crate::ids::{
    AccountId, Address, AttachmentId, ContestId, Fingerprint, FormDigest, ImportId, LogTime, NodeId,
    RequestKey, SessionId,
};
use crate::log::LogCommand;
use crate::organiser::{OrganiserChange, Profile};
use crate::region::{Level, RegionCode, StationCode};
use crate::seats::SeatPlan;
use crate::sites::SitesChange;
use crate::station::{StationKind, Submission};
use crate::storage::Storage;

pub use crate::principal::{Principal, SHOWN_LEVEL};

/// Fields shared by all items of a proposal. Only the leader sets `proposed_at` and `node`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Header {
    pub principal: Principal,
    /// The leader that made the proposal.
    pub node: NodeId,
    /// The time on the leader's clock when it made the proposal.
    pub proposed_at: LogTime,
}

/// Identifies a request, so that a retry is recognised and not applied twice (guarantee P2).
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RequestIdentity {
    pub key: RequestKey,
    /// Fingerprint of the request that first used the key.
    pub fingerprint: Fingerprint,
}

/// One command of a proposal.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Item {
    /// The request's identity. `None` only for housekeeping commands.
    pub request: Option<RequestIdentity>,
    pub command: Command,
}

/// The content of one log entry. Items are decided in order, and each sees the effects of the earlier ones.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Proposal {
    /// Shared by all items.
    pub header: Header,
    pub items: Vec<Item>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RegionDefinition {
    pub code: RegionCode,
    pub name: String,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StationDefinition {
    /// The station's code. Its village must already be defined.
    pub code: StationCode,
    pub kind: StationKind,
    pub name: Option<String>,
    /// Number of registered voters, if known.
    pub registered: Option<u32>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum NewCredential {
    /// Keep the current credential. For a new account, this is refused as malformed.
    Kept,
    /// A password: its argon2id hash in PHC form.
    Password(String),
    /// A one-time code: SHA-256 over the user name and the code.
    Code([u8; 32]),
}

/// The credential offered to open a session. The gateway has verified the password or hashed the one-time code.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Proof {
    /// The hash that the password was checked against. The sign-in is refused if the account's current hash differs.
    Password(String),
    Code {
        /// SHA-256 over the user name and the code.
        digest: [u8; 32],
        /// The idempotency key of the sign-in, or a random key if the client sent none.
        attempt: RequestKey,
    },
}

/// An account to define. An existing account gets the new role, scope, credential and `active` flag.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AccountDefinition {
    pub username: String,
    pub role: Role,
    pub scope: Scope,
    pub credential: NewCredential,
    /// Whether the account may sign in.
    pub active: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Command {
    /// Only advances `LogTime`, the clock that the leader stamps on Raft entries.
    Mark,
    /// Founds the cluster and sets its name. This is the first entry of a new cluster. Refused if the cluster is
    /// already founded.
    Found {
        cluster: [u8; 16],
        name: String,
        /// Epoch, from 1.
        epoch: u64,
        /// The node number that the first joining node will get.
        next_node: NodeId,
    },
    /// Raises the feature level by one.
    RaiseLevel {
        level: u32,
    },
    AllocateNode,
    /// Defines or renames regions, parents before children.
    DefineRegions(Vec<RegionDefinition>),
    DefineStations(Vec<StationDefinition>),
    /// Defines a contest. An identical definition changes nothing; a different one with the same id is refused.
    DefineContest(Contest),
    DefineAccounts(Vec<AccountDefinition>),
    /// Defines accounts, and changes the contact of each. Requires feature level 11.
    DefineAccountsWithContacts {
        accounts: Vec<AccountDefinition>,
        /// In the order of `accounts`.
        contacts: Vec<ContactChange>,
    },
    /// Opens a session. The API layer has already checked the credential.
    OpenSession {
        session: SessionId,
        account: AccountId,
        proof: Proof,
        /// The TOTP time step of the second-factor code; `None` unless the client sent a correct code.
        second_factor_step: Option<u64>,
        lifetime_ms: u64,
        idle_ms: u64,
        address: Option<Address>,
    },
    CloseSession,
    /// Records that the caller's session is in use.
    TouchSession,
    ExpireSessions(Vec<SessionId>),
    EndSessions(AccountId),
    /// Changes the caller's password and ends all their sessions.
    SetPassword {
        /// The hash of the old password, as it was when that password was verified. `None` if there was no password.
        before: Option<String>,
        /// The argon2id hash of the new password, in PHC form.
        after: String,
    },
    /// Sets or removes the caller's second factor. Before proposing a new factor, the gateway verifies a code generated
    /// from its secret.
    SetSecondFactor(Option<SecondFactor>),
    /// Stores this random SMS key for the calling officer, unless the account has one. Needs feature level 9.
    SetSmsKey([u8; 32]),
    /// Begins or finishes moving the attachments from the nodes to a bucket, or back. Requires feature level 9.
    SetStorage {
        /// Where attachments are stored after this command.
        storage: Storage,
        url: String,
    },
    /// Records the identity of the bucket that is in use. Requires feature level 10.
    SetBucketIdentity {
        /// The identity that the caller read from the state. The command is refused if that has changed.
        before: Option<[u8; 16]>,
        after: [u8; 16],
    },
    /// Changes the sites of nodes, or the sites that should lead. Requires feature level 10.
    SetSites(SitesChange),
    /// Makes the cluster expect reports of a continuous backup, or ends that.
    ExpectFollower {
        name: String,
        is_expected: bool,
    },
    /// Changes the organiser's name, contact, terms or logo. Requires feature level 10.
    DefineOrganiser(OrganiserChange),
    /// Replaces the short names and portraits of a contest. Requires feature level 10.
    DefineProfiles {
        contest: ContestId,
        profiles: Vec<Profile>,
    },
    /// Records requests that a node rejected.
    Observe(Vec<Observation>),
    /// The same, with what they asked for. Requires feature level 11.
    ObserveRequests(Vec<ObservedRequest>),
    /// Records in the state and in the audit log which release a node started with. Requires feature level 2.
    NoteStart {
        node: NodeId,
        /// The release that the node runs. The name is at most [`RELEASE_BYTES_MAX`] bytes long.
        release: String,
    },
    /// Replaces the seat plan of an election. Requires feature level 3.
    DefineSeats(SeatPlan),
    /// Replaces or removes totals of an earlier election. Needs feature level 5.
    DefineEarlier {
        /// The current contest or election. The earlier results are compared with its results.
        contest: ContestId,
        /// At most one result per region.
        results: Vec<EarlierResult>,
    },
    /// Changes stored master data, or begins or ends a rehearsal. Requires feature level 4.
    Amend {
        amendment: Amendment,
        reason: String,
    },
    /// Takes an attachment off the site, and has the nodes delete it. Requires feature level 11.
    WithdrawAttachment {
        attachment: AttachmentId,
        reason: String,
    },
    /// Acts on the transparency log. Requires feature level 7.
    Log(LogCommand),
    /// Acts on the form of one station in one contest.
    OnForm {
        contest: ContestId,
        station: StationCode,
        step: FormStep,
    },
}

impl Command {
    /// The command of the lowest feature level that defines these accounts.
    pub fn define_accounts(
        definitions: impl IntoIterator<Item = (AccountDefinition, ContactChange)>,
    ) -> Self {
        let (accounts, contacts): (Vec<_>, Vec<_>) = definitions.into_iter().unzip();
        if contacts.iter().all(|contact| *contact == ContactChange::KEEP) {
            Self::DefineAccounts(accounts)
        } else {
            Self::DefineAccountsWithContacts { accounts, contacts }
        }
    }
}

/// An action on a form, such as reporting, correcting or certifying it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum FormStep {
    /// Reports the first form of a station.
    Report {
        /// The form with its confirmations, reason and photos.
        submission: Submission,
    },
    /// Replaces the current form.
    Correct {
        /// The revision the officer saw.
        revision: u32,
        /// The form with its confirmations, reason and photos.
        submission: Submission,
    },
    /// Adds photos to a form that was submitted before its photos (rule R31). Needs feature level 5.
    Attach {
        /// The revision the officer saw.
        revision: u32,
        attachments: Vec<AttachmentId>,
        /// See [`Submission::holders`].
        holders: Vec<NodeId>,
    },
    /// Takes a form out of the sums.
    Hold {
        /// The revision the caller saw.
        revision: u32,
        reason: String,
    },
    /// Puts a held form back into the sums.
    Release {
        /// The revision the caller saw.
        revision: u32,
        reason: String,
    },
    /// Records an independent second reading of the form.
    Review {
        /// The revision of the form that the caller saw.
        revision: u32,
        form: Form,
    },
    /// Certifies a form at a region level.
    Certify {
        /// The revision the caller saw.
        revision: u32,
        /// The region level to certify at; `None` means the level of the caller's scope.
        level: Option<Level>,
        reason: String,
    },
    /// Approves a large correction (R27). The caller must not be the correction's author.
    Approve {
        /// The revision the caller saw.
        revision: u32,
        reason: String,
    },
    /// Files a public complaint about a form.
    Complain {
        /// The revision the caller saw.
        revision: u32,
        complaint: NewComplaint,
    },
    AnswerComplaint {
        number: u32,
        verdict: ComplaintVerdict,
        text: String,
    },
    /// Makes the text of a complaint public. Needs feature level 11.
    ReleaseText {
        number: u32,
    },
    /// Erases the text of a complaint. Needs feature level 11.
    WithdrawText {
        number: u32,
        reason: String,
    },
    /// Returns the form to what it was before an import, unless it has changed since. Needs feature level 10.
    Undo {
        import: ImportId,
        reason: String,
    },
    /// Records that the caller's import confirms the station's counted form. Needs feature level 11.
    Confirm {
        digest: FormDigest,
    },
}

impl FormStep {
    pub const fn on(self, contest: ContestId, station: StationCode) -> Command {
        Command::OnForm { contest, station, step: self }
    }

    /// Whether the step carries a form that needs [`crate::form::LONE_TOTAL_LEVEL`].
    pub const fn has_lone_total(&self) -> bool {
        if let Some(submission) = self.submission() {
            return submission.form.has_lone_total();
        }
        matches!(self, Self::Review { form, .. } if form.has_lone_total())
    }

    /// The submission that a `Report` or `Correct` step carries; `None` for other steps.
    pub const fn submission(&self) -> Option<&Submission> {
        if let Self::Report { submission } | Self::Correct { submission, .. } = self {
            Some(submission)
        } else {
            None
        }
    }
}

pub const REASON_BYTES_MAX: usize = 2_000;
/// Maximum number of attachments per submission, at any feature level. A form with 24 parties has 26 pages.
pub const ATTACHMENTS_MAX: usize = 40;
/// Maximum number of regions, stations or accounts that one command defines.
pub const DEFINITIONS_MAX: usize = 20_000;
pub const EXPIRED_SESSIONS_MAX: usize = 1_000;
/// Maximum number of observations in one command.
pub const OBSERVATIONS_MAX: usize = 200;
pub const RELEASE_BYTES_MAX: usize = 64;
/// Largest encoded proposal, in bytes: one log entry.
pub const PROPOSAL_BYTES_MAX: usize = 256 * 1024;
/// Longest name of a region, station, contest or option, in bytes.
pub const NAME_BYTES_MAX: usize = 200;
/// Each item of a log entry advances log time by at most this many milliseconds.
pub const LOG_TIME_STEP_MS_MAX: u64 = 60_000;

/// Maximum number of attachments per submission at the given feature level.
pub(crate) const fn attachments_max(level: u32) -> usize {
    if level >= 3 { ATTACHMENTS_MAX } else { 16 }
}

/// The log time of an item. Log time never decreases, and advances by at most [`LOG_TIME_STEP_MS_MAX`] per item.
pub fn log_time(last: LogTime, proposed_at: LogTime) -> LogTime {
    if last == LogTime::default() {
        return proposed_at;
    }
    proposed_at.clamp(last, last.plus_ms(LOG_TIME_STEP_MS_MAX))
}
