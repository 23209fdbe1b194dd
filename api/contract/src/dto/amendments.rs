//! Wire types for amendments: the request and the history.

use serde::{Deserialize, Serialize};
use tally::amendment::{Amendment, Withdrawal};
use tally::command::{NAME_BYTES_MAX, REASON_BYTES_MAX};
use tally::contest::PartialCoverage;
use tally::ids::ContestId;
use tally::privacy::SaltKey;
use tally::region::RegionCode;
use utoipa::ToSchema;

use super::contests;
use super::description::{BodyField, body};
use super::sets;
pub use crate::error::withdrawal_message;

/// Limit on amendments per request: enough for all stations of a village.
pub const AMENDMENTS_MAX: usize = 1_000;

body! {
    /// Body of `POST /master/amendments`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct AmendmentsBody {
        /// Public reason, at most 2,000 bytes.
        pub reason: String => not_blank(REASON_BYTES_MAX, texts::amendment_reason_wrong()),
        /// At most 1,000 amendments, processed in order. Each is applied or refused separately.
        pub amendments: Vec<AmendmentEntry> =>
            optional().list_of(1..=AMENDMENTS_MAX, amendment, texts::amendment_count_wrong()),
    }

    fn build(body) -> Option<Vec<(Amendment, String)>> {
        let reason = reason?;
        let with_reason = |(amendment, own): (_, Option<String>)| (amendment, own.unwrap_or_else(|| reason.clone()));
        Some(amendments.into_iter().map(with_reason).collect())
    }
}

/// One change of master data.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum AmendmentEntry {
    /// Replaces the definition of a stored contest.
    CorrectContest {
        /// The whole definition.
        definition: contests::Contest,
    },
    /// Closes a contest and keeps its forms.
    RetireContest {
        /// The contest's identifier.
        contest: String,
        /// A new contest that replaces the retired one. It starts without forms.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        successor: Option<contests::Contest>,
    },
    /// Opens a retired contest again.
    RestoreContest {
        /// Its identifier.
        contest: String,
    },
    /// Disqualifies a party or candidate. Forms stay as they are.
    DisqualifyOption {
        /// Its contest.
        contest: String,
        /// Its identifier.
        option: String,
        /// Its public reason, if that differs from the request's.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// Undoes a disqualification.
    ReinstateOption {
        /// Its contest.
        contest: String,
        /// Its identifier.
        option: String,
    },
    /// States how much of the contest's electorate the register has. Needs feature level 11.
    SetCoverage {
        /// The contest.
        contest: String,
        /// The part; omitted or null if the register has all voters.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        coverage: Option<ContestCoverage>,
    },
    /// Leaves a station without a form out of one contest. Needs feature level 11.
    LeaveOutStation {
        /// The contest.
        contest: String,
        /// The station's code.
        station: String,
    },
    /// Takes a station that was left out into the contest.
    IncludeStation {
        /// The contest.
        contest: String,
        /// The station's code.
        station: String,
    },
    /// Chooses the short form. Needs feature level 11.
    SetShortForm {
        /// The contest.
        contest: String,
        /// False for the whole form.
        short_form: bool,
    },
    /// Keeps all results private. Needs feature level 11.
    KeepPrivate,
    /// Opens a private count to the public.
    OpenCount,
    /// Excludes a station and its forms from the count.
    WithdrawStation {
        /// Its code.
        station: String,
        /// The station that takes over the withdrawn station's voters.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        merged_into: Option<String>,
    },
    /// Restores a withdrawn station and its forms.
    RestoreStation {
        /// Its code.
        station: String,
    },
    /// Changes a station's code. The station keeps its forms and history.
    MoveStation {
        /// Its code.
        station: String,
        /// The new code.
        to: String,
    },
    /// Closes a region that has no stations.
    DissolveRegion {
        /// The region's code.
        region: String,
        /// The region that replaces the dissolved one. Both must have the same level.
        successor: String,
    },
    /// Opens a dissolved region again.
    RestoreRegion {
        /// The code of the dissolved region.
        region: String,
    },
    /// Begins a rehearsal. No open contest may have a form, and the poll day must not have begun.
    BeginRehearsal,
    /// Stops the rehearsal and removes one batch of its forms. Send this amendment again until `changed` in the
    /// response is 0. Before the poll day, the next rehearsal then begins.
    EndRehearsal,
}

body! {
    /// The part of a contest's electorate that the register has.
    #[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct ContestCoverage {
        /// The villages that have a station. If these are all, the register has only some of their stations.
        pub villages: u32 => count(u32::MAX),
        /// All villages of the electorate.
        pub villages_all: u32 => count(u32::MAX),
    }

    fn build(body) -> Option<PartialCoverage> {
        Some(PartialCoverage { villages: villages?, villages_all: villages_all? })
    }
}

/// The history of a contest, region or station.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AmendmentHistory {
    /// Oldest first, at most 1,000.
    pub amendments: Vec<AmendmentLine>,
}

/// One change in a history.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AmendmentLine {
    /// The Raft log index of the change.
    pub index: u64,
    /// When the change was made, by the leader's clock (RFC 3339).
    pub at: String,
    /// Reason; null if a region or station import made the change.
    #[schema(required)]
    pub reason: Option<String>,
    /// The values that changed.
    pub changes: Vec<ChangedValue>,
}

/// One value, before and after.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ChangedValue {
    /// Name of the changed field, such as `status` or `options.100025.name`.
    pub field: String,
    /// The old value.
    #[schema(required)]
    pub before: Option<String>,
    /// The new value.
    #[schema(required)]
    pub after: Option<String>,
}

/// Why a station or region is out of the count.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Closure {
    /// `not_held`, `merged` or `moved` for a station; `dissolved` for a region.
    #[schema(value_type = sets::ClosureCause)]
    pub cause: String,
    /// Code of the station or region that replaces the closed one.
    #[schema(required)]
    pub successor: Option<String>,
}

impl Closure {
    pub fn of_station(withdrawal: Withdrawal) -> Self {
        Self {
            cause: withdrawal.name().to_owned(),
            successor: withdrawal.successor().map(|code| code.to_string()),
        }
    }

    /// Builds the value for a region that was dissolved into `successor`.
    pub fn of_region(successor: RegionCode) -> Self {
        Self { cause: sets::DISSOLVED.to_owned(), successor: Some(successor.to_string()) }
    }
}

/// Describes one variant of [`AmendmentEntry`]: its name, its keys and its parser. These are listed explicitly, as
/// `body!` does not support enums.
type Action = (&'static str, &'static [&'static str], fn(&BodyField<'_>) -> Option<Amendment>);

const ACTIONS: [Action; 18] = [
    ("correct_contest", &["definition"], |entry| {
        contests::definition(&entry.get("definition")).map(Amendment::CorrectContest)
    }),
    ("retire_contest", &["contest", "successor"], |entry| {
        let successor = contests::definition(&entry.get("successor").optional());
        Some(Amendment::RetireContest { contest: contest_id(entry)?, successor })
    }),
    ("restore_contest", &["contest"], |entry| contest_id(entry).map(Amendment::RestoreContest)),
    ("disqualify_option", &["contest", "option", "reason"], |entry| set_disqualified(entry, true)),
    ("reinstate_option", &["contest", "option"], |entry| set_disqualified(entry, false)),
    ("set_coverage", &["contest", "coverage"], |entry| {
        let coverage = ContestCoverage::read(&entry.get("coverage").optional());
        Some(Amendment::SetCoverage { contest: contest_id(entry)?, coverage })
    }),
    ("leave_out_station", &["contest", "station"], |entry| set_left_out(entry, true)),
    ("include_station", &["contest", "station"], |entry| set_left_out(entry, false)),
    ("set_short_form", &["contest", "short_form"], |entry| {
        let (contest, short_form) = contest_id(entry).zip(entry.get("short_form").flag())?;
        Some(Amendment::SetShortForm { contest, short_form })
    }),
    // The node that takes the request chooses the key.
    ("keep_private", &[], |_| Some(Amendment::KeepPrivate(SaltKey::default()))),
    ("open_count", &[], |_| Some(Amendment::OpenCount)),
    ("withdraw_station", &["station", "merged_into"], |entry| {
        let merged_into = entry.get("merged_into").optional().station();
        Some(Amendment::WithdrawStation { station: entry.get("station").station()?, merged_into })
    }),
    ("restore_station", &["station"], |entry| entry.get("station").station().map(Amendment::RestoreStation)),
    ("move_station", &["station", "to"], |entry| {
        let (station, to) = entry.get("station").station().zip(entry.get("to").station())?;
        Some(Amendment::MoveStation { station, to })
    }),
    ("dissolve_region", &["region", "successor"], |entry| {
        let (region, successor) = entry.get("region").region().zip(entry.get("successor").region())?;
        Some(Amendment::DissolveRegion { region, successor })
    }),
    ("restore_region", &["region"], |entry| entry.get("region").region().map(Amendment::RestoreRegion)),
    ("begin_rehearsal", &[], |_| Some(Amendment::BeginRehearsal)),
    ("end_rehearsal", &[], |_| Some(Amendment::EndRehearsal)),
];

fn contest_id(entry: &BodyField<'_>) -> Option<ContestId> {
    entry.get("contest").parsed(ContestId::parse, texts::not_a_contest())
}

fn set_disqualified(entry: &BodyField<'_>, disqualified: bool) -> Option<Amendment> {
    let option = entry.get("option").not_blank(NAME_BYTES_MAX, texts::length_wrong(NAME_BYTES_MAX));
    Some(Amendment::SetDisqualified { contest: contest_id(entry)?, option: option?, disqualified })
}

fn set_left_out(entry: &BodyField<'_>, left_out: bool) -> Option<Amendment> {
    let (contest, station) = contest_id(entry).zip(entry.get("station").station())?;
    Some(Amendment::SetLeftOut { contest, station, left_out })
}

/// An amendment, and its own reason if it has one.
fn amendment(entry: &BodyField<'_>) -> Option<(Amendment, Option<String>)> {
    entry.map()?;
    let action = |text: &str| ACTIONS.into_iter().find(|(name, ..)| *name == text);
    let detail = texts::not_one_of(ACTIONS.map(|(name, ..)| name).join(", "));
    let (_, keys, read) = entry.get("action").parsed(action, detail)?;
    entry.object(&[keys, &["action"]].concat())?;
    let reason = entry.get("reason").optional().not_blank(REASON_BYTES_MAX, texts::amendment_reason_wrong());
    Some((read(entry)?, reason))
}
