//! Lines of the audit log.

use tally::audit::{AccountChange, Actor, AuditEvent, AuditRecord, Observation, ObservedRequest};

use super::amendments::{SubjectV1, ValueChangeV1};
use super::rows::StorageV1;
use super::{ScopeV1, choice, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

choice! {
    ActorV1 for Actor {
        1 => System,
        2 => Operator,
        3 => Account(account: u64),
        4 => Public,
    }
}

record! {
    AccountChangeV1 for AccountChange {
        username: String,
        role: u8,
        scope: ScopeV1,
        active: bool,
        created: bool,
        credential: bool,
    }
}

record! {
    ObservationV1 for Observation { sighting: u8, username: String, address: [u8; 16], count: u32 }
}

record! {
    ObservedRequestV1 for ObservedRequest { observation: ObservationV1, request: String }
}

choice! {
    AuditEventV1 for AuditEvent {
        1 => Founded,
        2 => LevelRaised(level: u32),
        3 => NodeAllocated(node: u64),
        4 => RegionsDefined { created: u32, changed: u32 },
        5 => StationsDefined { created: u32, changed: u32 },
        6 => ContestDefined(contest: String),
        7 => AccountDefined(change: AccountChangeV1),
        8 => SignedIn { account: u64, address: Option<[u8; 16]>, by_code: bool },
        9 => SignedOut,
        10 => PasswordChanged,
        11 => SecondFactor { enabled: bool },
        12 => SessionsEnded { account: u64 },
        13 => Observed(observation: ObservationV1),
        14 => Complained { contest: String, station: u64, number: u32, kind: u8 },
        15 => ComplaintAnswered { contest: String, station: u64, number: u32, verdict: u8 },
        // Available from feature level 2 on.
        16 => NodeStarted { node: u64, release: String },
        // Available from feature level 3 on.
        17 => SeatsDefined { election: String, seats: u32, threshold_basis_points: u32 },
        // Available from feature level 4 on.
        18 => Amended { subject: SubjectV1, reason: String, changes: Vec<ValueChangeV1> },
        19 => Rehearsal { running: bool, reason: String },
        // Available from feature level 5 on.
        20 => EarlierDefined { contest: String, created: u32, changed: u32 },
        // Available from feature level 9 on.
        21 => WitnessChanged { name: String, key: Option<String> },
        22 => LogKeyChanged { node: u64, key: [u8; 32] },
        23 => StorageChanged { storage: StorageV1, url: String },
        // Available from feature level 10 on.
        24 => OrganiserDefined { name: String },
        25 => ProfilesDefined(contest: String),
        // Available from feature level 11 on.
        26 => TextReleased { contest: String, station: u64, number: u32 },
        27 => TextWithdrawn { contest: String, station: u64, number: u32, sha256: [u8; 32], reason: String },
        28 => AttachmentWithdrawn { contest: String, station: u64, attachment: [u8; 32], reason: String },
        29 => ContactChanged { username: String },
        30 => RequestObserved(observed: ObservedRequestV1),
    }
}

record! {
    AuditRecordV1 for AuditRecord { at: u64, actor: ActorV1, event: AuditEventV1 }
}
