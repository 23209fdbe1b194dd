//! Changes to stored master data, including the start and end of a rehearsal.
//!
//! Invariant: no amendment deletes a form of the real count. If an amendment removes a form from the sums, the removal
//! is recorded as an event in the form's history.

use alloc::string::String;
use alloc::vec::Vec;

use crate::contest::{Contest, PartialCoverage};
use crate::ids::{ContestId, LogTime};
use crate::phases::{PHASES_LEVEL, Phases};
use crate::privacy::SaltKey;
use crate::region::{RegionCode, StationCode};

pub use crate::contest::ContestStatus;

/// The feature level from which master data can be amended.
pub const AMENDMENTS_LEVEL: u32 = 4;
/// The feature level from which the ledger has [`MasterData::rehearsal_ended_at`].
pub const REHEARSAL_END_LEVEL: u32 = 9;

/// The feature level from which an option can be disqualified.
pub const DISQUALIFICATION_LEVEL: u32 = 9;

/// One change of master data.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Amendment {
    /// Replaces the definition of a contest. Options are matched by identifier.
    CorrectContest(Contest),
    /// Closes a contest. Its forms are kept and still belong to it.
    RetireContest {
        contest: ContestId,
        /// A new contest that replaces the retired one. It starts without forms.
        successor: Option<Contest>,
    },
    /// Opens a retired contest again.
    RestoreContest(ContestId),
    /// Withdraws a station and takes its forms out of the count.
    WithdrawStation {
        station: StationCode,
        /// The station that took over its voters, if any.
        merged_into: Option<StationCode>,
    },
    /// Brings a withdrawn station and its forms back.
    RestoreStation(StationCode),
    /// Gives a station another code. Its forms and their history go with it.
    MoveStation { station: StationCode, to: StationCode },
    /// Closes a region that has no station left.
    DissolveRegion {
        region: RegionCode,
        /// The region that replaces the dissolved one. Both are at the same level.
        successor: RegionCode,
    },
    /// Opens a dissolved region again.
    RestoreRegion(RegionCode),
    /// Begins a rehearsal. No open contest may have a form, and the poll day must not have begun.
    BeginRehearsal,
    /// Stops a rehearsal and removes one batch of its forms. The caller must repeat the command until the outcome
    /// reports no change.
    EndRehearsal,
    /// Disqualifies an option, or reinstates it. Forms and sums stay as they are.
    SetDisqualified {
        contest: ContestId,
        option: String,
        /// True disqualifies the option; false reinstates it.
        disqualified: bool,
    },
    /// States that the register has only a part of a contest's voters. `None` states that it has all.
    SetCoverage { contest: ContestId, coverage: Option<PartialCoverage> },
    /// Leaves a station out of one contest, or takes it in again.
    SetLeftOut { contest: ContestId, station: StationCode, left_out: bool },
    /// Chooses whether officers send the short form or the whole one. Stored forms stay as they are.
    SetShortForm { contest: ContestId, short_form: bool },
    /// Keeps the whole count private. No open contest may have a real form.
    KeepPrivate(SaltKey),
    /// Opens a private count to the public.
    OpenCount,
}

impl Amendment {
    pub const fn level_required(&self) -> u32 {
        if matches!(
            self,
            Self::SetCoverage { .. }
                | Self::SetLeftOut { .. }
                | Self::SetShortForm { .. }
                | Self::KeepPrivate(_)
                | Self::OpenCount
        ) {
            PHASES_LEVEL
        } else if matches!(self, Self::SetDisqualified { .. }) {
            DISQUALIFICATION_LEVEL
        } else {
            AMENDMENTS_LEVEL
        }
    }
}

/// Why the master data, or the budget of work, does not allow a command.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Obstacle {
    Withdrawn(Withdrawal),
    Retired,
    /// The region is not defined, or it is dissolved.
    RegionMissing(RegionCode),
    RegionHasStations,
    /// The amendment would remove this region from the contest, but the region has forms.
    RegionHasForms(RegionCode),
    /// The contest has forms, so it can neither gain nor lose an option.
    OptionsHaveForms,
    /// The successor or new code is not suitable. A region's successor must be another region of the same level. A
    /// station can merge only into another active station, and cannot move between Indonesia and abroad.
    TargetUnfit,
    /// The new code or identifier is in use.
    CodeTaken,
    /// The station cannot move: it has a form in this contest, and the contest's regions do not include the new station
    /// code.
    ContestNotAtTarget(ContestId),
    /// A rehearsal cannot begin: there are forms.
    FormsExist,
    /// The forms of a rehearsal are being removed.
    RehearsalEnding,
    /// The form or request belongs to a rehearsal that is over.
    RehearsalOver,
    OptionUnknown,
    /// The item was not decided, because earlier items used up the budget of its log entry. This answer is not stored
    /// under the request key, and the leader proposes the item again.
    EntryFull,
    /// The item alone needs more than [`crate::work::ITEM_WORK_MAX`].
    TooMuchWork,
    /// The form came before its contest's poll day, and no rehearsal can run.
    BeforePoll,
    /// The poll day has begun, but the count is not open yet. This answer is not stored under the request key.
    CountOpening,
    /// A rehearsal cannot begin: the poll day has.
    PollBegun,
    /// The contest has real forms, so a poll day in the future is a new vote.
    NewVote,
    /// The closed contest cannot open again: its stations have changed, or the next election's rehearsal runs.
    ClosedForGood,
    /// The station cannot be left out of the contest, because it has a form there.
    StationHasForm,
    /// The count cannot become private: the public has seen its forms.
    CountPublic,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Withdrawal {
    /// No voting took place at the station.
    NotHeld,
    /// The station was merged into the given station, which took over its voters.
    MergedInto(StationCode),
    MovedTo(StationCode),
}

impl Withdrawal {
    pub const NAMES: [&str; 3] = ["not_held", "merged", "moved"];

    pub const fn name(self) -> &'static str {
        let [not_held, merged, moved] = Self::NAMES;
        match self {
            Self::NotHeld => not_held,
            Self::MergedInto(_) => merged,
            Self::MovedTo(_) => moved,
        }
    }

    pub const fn successor(self) -> Option<StationCode> {
        match self {
            Self::NotHeld => None,
            Self::MergedInto(station) | Self::MovedTo(station) => Some(station),
        }
    }
}

/// The ledger's record of master data changes and rehearsals.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct MasterData {
    /// Log index of the last change to regions, stations, contests or the rehearsal status. It is 0 while the feature
    /// level is below [`AMENDMENTS_LEVEL`].
    pub index: u64,
    /// The current rehearsal, if any. It stays set until all forms from the rehearsal have been removed.
    pub rehearsal: Option<Rehearsal>,
    /// Ending a rehearsal deletes its events, but idempotency records may still refer to them. So a record that refers
    /// to an event is valid only if the record's sequence number is at least this value.
    pub first_valid_request: u64,
    /// When the last rehearsal ended. A form with an earlier `observed_at` is a rehearsal form, even if not marked so.
    pub rehearsal_ended_at: Option<LogTime>,
    pub phases: Phases,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Rehearsal {
    pub index: u64,
    /// Progress of the cleanup: rehearsal forms have been removed from the change feed up to this log index. `None`
    /// while the rehearsal runs.
    pub cleared_index: Option<u64>,
}

impl MasterData {
    pub const fn is_private(&self) -> bool {
        self.phases.salt_key.is_some()
    }

    /// Whether the forms of a rehearsal are being removed.
    pub fn clearing(&self) -> bool {
        self.rehearsal.is_some_and(|rehearsal| rehearsal.cleared_index.is_some())
    }

    /// Whether the poll day has work for [`Amendment::EndRehearsal`], which the leader then proposes by itself.
    pub fn is_count_opening(&self, now: LogTime) -> bool {
        self.phases.poll_has_begun(now) && (self.rehearsal.is_some() || self.phases.unchecked > 0)
    }
}

#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Subject {
    Contest(ContestId),
    Region(RegionCode),
    Station(StationCode),
}

/// One entry of the history of a contest, region or station.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AmendmentRecord {
    pub at: LogTime,
    /// The reason for the change; `None` if the change came from reloading a master data file.
    pub reason: Option<String>,
    pub changes: Vec<ValueChange>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ValueChange {
    /// The field's name in the API, such as `options.100025.name`.
    pub field: String,
    pub before: Option<String>,
    pub after: Option<String>,
}

impl ValueChange {
    /// Returns `None` if `before` equals `after`.
    pub fn of(field: &str, before: Option<String>, after: Option<String>) -> Option<Self> {
        (before != after).then(|| Self { field: field.into(), before, after })
    }
}
