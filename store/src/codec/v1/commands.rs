//! Proposals and their commands.

use tally::command::{
    AccountDefinition, Command, FormStep, Header, Item, NewCredential, Principal, Proof, Proposal,
    RegionDefinition, RequestIdentity, StationDefinition,
};
use tally::contact::ContactChange;
use tally::sites::SitesChange;

use super::amendments::AmendmentV1;
use super::audit::{ObservationV1, ObservedRequestV1};
use super::complaints::NewComplaintV1;
use super::form::{FormV1, SubmissionV1};
use super::log::LogCommandV1;
use super::organiser::{OrganiserChangeV1, ProfileV1};
use super::rows::{ContestV1, EarlierResultV1, SeatPlanV1, SecondFactorV1, StorageV1};
use super::{RegionCodeV1, ScopeV1, choice, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

choice! {
    PrincipalV1 for Principal {
        1 => System,
        2 => Operator,
        3 => Session { account: u64, session: [u8; 16] },
        4 => Public,
        // Available from feature level 8 on.
        5 => Sms { account: u64, sessions_after: u64 },
        // Available from feature level 10 on.
        6 => Import { account: u64, session: [u8; 16], import: [u8; 8] },
        7 => Resend { account: u64, session: [u8; 16] },
        // Available from feature level 11 on.
        8 => Shown { account: u64, session: [u8; 16], index: u64 },
    }
}

record! {
    HeaderV1 for Header { principal: PrincipalV1, node: u64, proposed_at: u64 }
}

record! {
    RequestIdentityV1 for RequestIdentity { key: [u8; 16], fingerprint: [u8; 16] }
}

record! {
    RegionDefinitionV1 for RegionDefinition { code: RegionCodeV1, name: String }
}

record! {
    StationDefinitionV1 for StationDefinition {
        code: u64,
        kind: u8,
        name: Option<String>,
        registered: Option<u32>,
    }
}

choice! {
    NewCredentialV1 for NewCredential {
        1 => Kept,
        2 => Password(hash: String),
        3 => Code(digest: [u8; 32]),
    }
}

choice! {
    ProofV1 for Proof {
        1 => Password(hash: String),
        2 => Code { digest: [u8; 32], attempt: [u8; 16] },
    }
}

record! {
    AccountDefinitionV1 for AccountDefinition {
        username: String,
        role: u8,
        scope: ScopeV1,
        credential: NewCredentialV1,
        active: bool,
    }
}

choice! {
    /// These variants share their numbering with those of [`CommandV1`].
    FormStepV1 for FormStep {
        11 => Report { submission: SubmissionV1 },
        12 => Correct { revision: u32, submission: SubmissionV1 },
        13 => Hold { revision: u32, reason: String },
        14 => Release { revision: u32, reason: String },
        15 => Review { revision: u32, form: FormV1 },
        16 => Certify { revision: u32, level: Option<u8>, reason: String },
        17 => Approve { revision: u32, reason: String },
        24 => Complain { revision: u32, complaint: NewComplaintV1 },
        25 => AnswerComplaint { number: u32, verdict: u8, text: String },
        // Available from feature level 5 on.
        29 => Attach { revision: u32, attachments: Vec<[u8; 32]>, holders: Vec<u64> },
        // Available from feature level 10 on.
        35 => Undo { import: [u8; 8], reason: String },
        // Available from feature level 11 on.
        40 => ReleaseText { number: u32 },
        41 => WithdrawText { number: u32, reason: String },
        45 => Confirm { digest: [u8; 32] },
    }
}

choice! {
    CommandV1 for Command {
        1 => Mark,
        2 => Found { cluster: [u8; 16], name: String, epoch: u64, next_node: u64 },
        3 => RaiseLevel { level: u32 },
        4 => AllocateNode,
        5 => DefineRegions(regions: Vec<RegionDefinitionV1>),
        6 => DefineStations(stations: Vec<StationDefinitionV1>),
        7 => DefineContest(contest: ContestV1),
        8 => DefineAccounts(accounts: Vec<AccountDefinitionV1>),
        9 => OpenSession {
            session: [u8; 16],
            account: u64,
            proof: ProofV1,
            second_factor_step: Option<u64>,
            lifetime_ms: u64,
            idle_ms: u64,
            address: Option<[u8; 16]>,
        },
        10 => CloseSession,
        18 => TouchSession,
        19 => ExpireSessions(sessions: Vec<[u8; 16]>),
        20 => EndSessions(account: u64),
        21 => SetPassword { before: Option<String>, after: String },
        22 => SetSecondFactor(factor: Option<SecondFactorV1>),
        23 => Observe(seen: Vec<ObservationV1>),
        // Available from feature level 2 on.
        26 => NoteStart { node: u64, release: String },
        // Available from feature level 3 on.
        27 => DefineSeats(plan: SeatPlanV1),
        // Available from feature level 4 on.
        28 => Amend { amendment: AmendmentV1, reason: String },
        // Available from feature level 5 on.
        30 => DefineEarlier { contest: String, results: Vec<EarlierResultV1> },
        // Available from feature level 7 on.
        31 => Log(command: LogCommandV1),
        // Available from feature level 9 on.
        32 => SetSmsKey(key: [u8; 32]),
        33 => SetStorage { storage: StorageV1, url: String },
        // Available from feature level 10 on.
        34 => SetBucketIdentity { before: Option<[u8; 16]>, after: [u8; 16] },
        36 => SetSites(change: SitesChangeV1),
        37 => DefineOrganiser(change: OrganiserChangeV1),
        38 => DefineProfiles { contest: String, profiles: Vec<ProfileV1> },
        // Available from feature level 11 on.
        39 => ExpectFollower { name: String, is_expected: bool },
        42 => WithdrawAttachment { attachment: [u8; 32], reason: String },
        43 => DefineAccountsWithContacts { accounts: Vec<AccountDefinitionV1>, contacts: Vec<ContactChangeV1> },
        44 => ObserveRequests(seen: Vec<ObservedRequestV1>),
    }
    nested OnForm { contest: String, station: u64; step: FormStepV1 }
}

record! {
    ContactChangeV1 for ContactChange { holder: Option<String>, phone: Option<String> }
}

record! {
    SitesChangeV1 for SitesChange { nodes: Vec<(u64, Option<String>)>, preferred: Option<Vec<String>> }
}

record! {
    ItemV1 for Item { request: Option<RequestIdentityV1>, command: CommandV1 }
}

record! {
    ProposalV1 for Proposal { header: HeaderV1, items: Vec<ItemV1> }
}
