//! Stored types of feature level 11: phases, coverage, and the register of closed contests.

use tally::contest::ContestStatus;
use tally::phases::Phases;
use tally::region::Region;
use tally::removed::RemovedForm;
use tally::station::Station;

use super::amendments::{DisqualificationV1, PartialCoverageV1, WithdrawalV1};
use super::{EventV1, RegionCodeV1, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

record! {
    PhasesV1 for Phases {
        poll_begins_at: Option<u64>,
        closings: u32,
        is_rehearsal_late: bool,
        rehearsal_item: u16,
        leaves_before_rehearsal: u64,
        removed: u64,
        removed_last_at: u64,
        unchecked: u64,
        salt_key: Option<[u8; 32]>,
    }
}

record! {
    ContestStatusV2 for ContestStatus {
        index: u64,
        retired: bool,
        successor: Option<String>,
        disqualified: Vec<DisqualificationV1>,
        spare_per_mille: Option<u32>,
        closing: u32,
        is_final: bool,
        coverage: Option<PartialCoverageV1>,
        left_out: Vec<u64>,
        short_form: bool,
    }
}

record! {
    PastRegionV1 for Region {
        code: RegionCodeV1,
        name: String,
        stations: u64,
        registered: u64,
        stations_registered: u64,
        index: u64,
        successor: Option<RegionCodeV1>,
    }
}

record! {
    PastStationV1 for Station {
        code: u64,
        kind: u8,
        name: Option<String>,
        registered: Option<u32>,
        index: u64,
        withdrawal: Option<WithdrawalV1>,
    }
}

record! {
    RemovedFormV1 for RemovedForm {
        contest: String,
        station: u64,
        event: EventV1,
        held_by_rule: bool,
        steps: Vec<EventV1>,
    }
}
