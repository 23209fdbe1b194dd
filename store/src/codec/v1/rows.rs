//! The rows of the state.

use tally::account::{Account, ActivationCode, CodeUse, SecondFactor, Session};
use tally::aggregate::{Aggregate, Totals};
use tally::contact::Contact;
use tally::contest::{Contest, ContestOption, Exemption};
use tally::earlier::{Contestant, EarlierResult};
use tally::epoch::{EpochRecord, ResentCounts};
use tally::followers::Followers;
use tally::neighbourhood::{NeighbourForm, Neighbourhood};
use tally::options::Options;
use tally::region::Region;
use tally::row::{Change, Ledger, NodeRelease, QueuedRequest};
use tally::seats::{ConstituencySeats, SeatPlan};
use tally::sites::Sites;
use tally::station::{Event, ImportMark, Reading, Readings, Station, Tally};
use tally::storage::{Storage, StorageChoice};

use super::form::{FlagV1, FormV1};
use super::{RegionCodeV1, ScopeV1, choice, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

record! {
    LedgerV1 for Ledger {
        cluster: [u8; 16],
        name: String,
        epoch: u64,
        level: u32,
        log_time: u64,
        leaves: u64,
        accounts: u64,
        super_admins: u64,
        next_node: u64,
        requests_first: u64,
        requests_next: u64,
    } without master_data
}

record! {
    RegionV1 for Region {
        code: RegionCodeV1,
        name: String,
        stations: u64,
        registered: u64,
        stations_registered: u64,
        index: u64,
    } without successor
}

record! {
    StationV1 for Station {
        code: u64,
        kind: u8,
        name: Option<String>,
        registered: Option<u32>,
        index: u64,
    } without withdrawal
}

record! {
    ContestOptionV1 for ContestOption {
        id: String,
        name: String,
        order: u32,
        color: Option<String>,
        party: Option<String>,
    }
}

record! {
    ExemptionV1 for Exemption { rule: u8, region: RegionCodeV1 }
}

impl Stored<Options> for Vec<ContestOptionV1> {
    fn of(value: &Options) -> Self {
        value.iter().map(Stored::of).collect()
    }

    fn restore(self) -> Result<Options, CodecError> {
        self.into_iter().map(ContestOptionV1::restore).collect()
    }
}

record! {
    ContestV1 for Contest {
        id: String,
        name: String,
        kind: String,
        regions: Vec<RegionCodeV1>,
        partial_forms: bool,
        photo_required: bool,
        reason_required: bool,
        poll_day: Option<u32>,
        options: Vec<ContestOptionV1>,
        exemptions: Vec<ExemptionV1>,
        index: u64,
    } without status
}

record! {
    CodeUseV1 for CodeUse { attempt: [u8; 16], session: [u8; 16], at: u64 }
}

record! {
    ActivationCodeV1 for ActivationCode { digest: [u8; 32], used: Option<CodeUseV1> }
}

record! {
    SecondFactorV1 for SecondFactor { secret: Vec<u8>, last_step: u64 }
}

record! {
    AccountV1 for Account {
        id: u64,
        username: String,
        role: u8,
        scope: ScopeV1,
        password_hash: Option<String>,
        code: Option<ActivationCodeV1>,
        second_factor: Option<SecondFactorV1>,
        active: bool,
        sessions_after: u64,
    } without sms_key
}

record! {
    SmsKeyV1 for tally::account::SmsKey { bytes: [u8; 32], sessions_after: u64 }
}

record! {
    SessionV1 for Session {
        id: [u8; 16],
        account: u64,
        opened_at: u64,
        expires_at: u64,
        idle_ms: u64,
        seen_at: u64,
        address: Option<[u8; 16]>,
    }
}

record! {
    ReadingV1 for Reading { account: u64, form: FormV1, digest: [u8; 32] }
}

choice! {
    ReadingsV1 for Readings {
        1 => One,
        2 => Agreed,
        3 => Differ(reading: Box<ReadingV1>),
    }
}

record! {
    TallyV1 for Tally {
        state: u8,
        held_by_hand: bool,
        held_by_rule: bool,
        readings: ReadingsV1,
        certified: Option<u8>,
        approval_pending: bool,
        author: u64,
        revision: u32,
        events: u32,
        form: FormV1,
        digest: [u8; 32],
        flags: Vec<FlagV1>,
        index: u64,
        at: u64,
    }
}

record! {
    EventV1 for Event {
        kind: u8,
        revision: u32,
        state: u8,
        account: u64,
        role: u8,
        at: u64,
        index: u64,
        term: u64,
        item: u16,
        node: u64,
        leaf_index: u64,
        digest: [u8; 32],
        form: Option<FormV1>,
        flags: Vec<FlagV1>,
        confirm: u64,
        reason: Option<String>,
        attachments: Vec<[u8; 32]>,
        observed_at: Option<u64>,
        count_kind: u8,
        reading: Option<Box<FormV1>>,
        differences: Vec<u16>,
        level: Option<u8>,
    } without import, salt
}

choice! {
    /// Available from feature level 10 on.
    ImportMarkV1 for ImportMark {
        1 => Write { import: [u8; 8], before: Option<Box<TallyV1>> },
        2 => Undo { import: [u8; 8], kept: u32 },
    }
}

record! {
    TotalsV1 for Totals {
        votes: Vec<u64>,
        valid: u64,
        invalid: u64,
        total: u64,
        registered: u64,
        turnout: u64,
    }
}

record! {
    AggregateV1 for Aggregate {
        totals: TotalsV1,
        reported: u64,
        held: u64,
        flagged: u64,
        partial: u64,
        certified: u64,
        index: u64,
        updated_at: u64,
        version: u64,
    }
}

record! {
    ChangeV1 for Change { contest: String, station: u64, event: u32 }
}

record! {
    QueuedRequestV1 for QueuedRequest { account: u64, key: [u8; 16], at: u64 }
}

record! {
    NeighbourFormV1 for NeighbourForm { station: u16, likeness: Option<u64>, votes: Vec<u32> }
}

record! {
    NeighbourhoodV1 for Neighbourhood { forms: Vec<NeighbourFormV1> }
}

record! {
    /// Available from feature level 2 on.
    NodeReleaseV1 for NodeRelease { release: String, since: u64 }
}

record! {
    /// Available from feature level 10 on.
    ResentCountsV1 for ResentCounts { forms: u64, corrections: u64, photos: u64 }
}

record! {
    ContestantV1 for Contestant { name: String, votes: u32, number_now: Option<u32> }
}

record! {
    /// Available from feature level 5 on.
    EarlierResultV1 for EarlierResult { region: RegionCodeV1, name: String, contestants: Vec<ContestantV1> }
}

record! {
    ConstituencySeatsV1 for ConstituencySeats { contest: String, seats: u32 }
}

record! {
    /// Available from feature level 3 on.
    SeatPlanV1 for SeatPlan { election: String, threshold_basis_points: u32, constituencies: Vec<ConstituencySeatsV1> }
}

record! {
    EpochV1 for EpochRecord {
        cause: u8,
        at: u64,
        cluster: [u8; 16],
        epoch: u64,
        node: u64,
        index: u64,
        term: u64,
        committed: u64,
        hash: u128,
        given_up: Vec<u64>,
    } without omitted
}

choice! {
    StorageV1 for Storage {
        1 => Nodes,
        2 => MovingToBucket,
        3 => Bucket,
        4 => MovingToNodes,
    }
}

record! {
    /// Available from feature level 9 on.
    StorageChoiceV1 for StorageChoice { storage: StorageV1, url: String, index: u64 } without identity
}

record! {
    /// Available from feature level 10 on.
    SitesV1 for Sites { nodes: Vec<(u64, String)>, preferred: Vec<String> }
}

record! {
    FollowersV1 for Followers { names: Vec<String> }
}

record! {
    ContactV1 for Contact { holder: String, phone: String }
}
