//! Stored types of feature level 4: amendments and the fields they add to rows.

use tally::amendment::{
    Amendment, AmendmentRecord, ContestStatus, MasterData, Obstacle, Rehearsal, Subject, ValueChange,
    Withdrawal,
};
use tally::contest::PartialCoverage;
use tally::disqualification::Disqualification;

use super::rows::ContestV1;
use super::{RegionCodeV1, choice, record};
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

choice! {
    AmendmentV1 for Amendment {
        1 => CorrectContest(contest: ContestV1),
        2 => RetireContest { contest: String, successor: Option<ContestV1> },
        3 => RestoreContest(contest: String),
        4 => WithdrawStation { station: u64, merged_into: Option<u64> },
        5 => RestoreStation(station: u64),
        6 => MoveStation { station: u64, to: u64 },
        7 => DissolveRegion { region: RegionCodeV1, successor: RegionCodeV1 },
        8 => RestoreRegion(region: RegionCodeV1),
        9 => BeginRehearsal,
        10 => EndRehearsal,
        11 => SetDisqualified { contest: String, option: String, disqualified: bool },
        // Available from feature level 11 on.
        12 => SetCoverage { contest: String, coverage: Option<PartialCoverageV1> },
        13 => SetLeftOut { contest: String, station: u64, left_out: bool },
        14 => SetShortForm { contest: String, short_form: bool },
        15 => KeepPrivate(key: [u8; 32]),
        16 => OpenCount,
    }
}

choice! {
    WithdrawalV1 for Withdrawal {
        1 => NotHeld,
        2 => MergedInto(station: u64),
        3 => MovedTo(station: u64),
    }
}

choice! {
    ObstacleV1 for Obstacle {
        1 => Withdrawn(withdrawal: WithdrawalV1),
        2 => Retired,
        3 => RegionMissing(region: RegionCodeV1),
        4 => RegionHasStations,
        5 => RegionHasForms(region: RegionCodeV1),
        6 => OptionsHaveForms,
        7 => TargetUnfit,
        8 => CodeTaken,
        9 => ContestNotAtTarget(contest: String),
        10 => FormsExist,
        11 => RehearsalEnding,
        12 => RehearsalOver,
        13 => OptionUnknown,
        // Available from feature level 10 on.
        14 => EntryFull,
        15 => TooMuchWork,
        // Available from feature level 11 on.
        16 => BeforePoll,
        17 => CountOpening,
        18 => PollBegun,
        19 => NewVote,
        20 => ClosedForGood,
        21 => StationHasForm,
        22 => CountPublic,
    }
}

choice! {
    SubjectV1 for Subject {
        1 => Contest(contest: String),
        2 => Region(region: RegionCodeV1),
        3 => Station(station: u64),
    }
}

record! {
    ValueChangeV1 for ValueChange { field: String, before: Option<String>, after: Option<String> }
}

record! {
    AmendmentRecordV1 for AmendmentRecord { at: u64, reason: Option<String>, changes: Vec<ValueChangeV1> }
}

record! {
    ContestStatusV1 for ContestStatus { index: u64, retired: bool, successor: Option<String> }
        without disqualified, spare_per_mille, closing, is_final, coverage, left_out, short_form
}

record! {
    /// Available from feature level 9 on.
    DisqualificationV1 for Disqualification { option: String, reason: String }
}

record! {
    /// Available from feature level 11 on.
    PartialCoverageV1 for PartialCoverage { villages: u32, villages_all: u32 }
}

record! {
    RehearsalV1 for Rehearsal { index: u64, cleared_index: Option<u64> }
}

record! {
    MasterDataV1 for MasterData { index: u64, rehearsal: Option<RehearsalV1>, first_valid_request: u64 } without rehearsal_ended_at, phases
}
