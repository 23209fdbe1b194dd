//! A contest: its kind, its regions and its ballot.
//!
//! Invariant: once the contest has a form, the positions of its options never change. Votes can therefore be stored by
//! position.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

use crate::calendar::{Day, Zone};
use crate::flag::RuleId;
use crate::ids::{ContestId, LogTime};
pub use crate::options::ContestOption;
use crate::options::Options;
use crate::region::{RegionCode, StationCode};

pub const OPTIONS_MAX: usize = 2_000;
pub const CONTEST_REGIONS_MAX: usize = 1_000;
pub const LEFT_OUT_MAX: usize = 1_000;
/// From this feature level on, a new contest gets the spare ballot papers of its kind.
pub const SPARES_LEVEL: u32 = 10;
/// Spare ballot papers of a general election, in thousandths of the voter list.
const SPARE_PER_MILLE: u32 = 20;
/// The same for a governor, regent or mayor: Pasal 80 and 87 of UU 1/2015.
const REGIONAL_SPARE_PER_MILLE: u32 = 25;

/// Whether two names are equal, ignoring case, spacing and punctuation.
pub fn same_name(one: &str, other: &str) -> bool {
    fn letters(name: &str) -> impl Iterator<Item = char> {
        name.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    one == other || (letters(one).next().is_some() && letters(one).eq(letters(other)))
}

/// Whether contests of this kind elect a governor, regent or mayor (Pilkada).
pub fn is_regional(kind: &str) -> bool {
    matches!(kind, "pkwkp" | "pkwkk")
}

/// Exempts one region of a contest from one validation rule.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Exemption {
    pub rule: RuleId,
    pub region: RegionCode,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Disqualification {
    /// The ID of the disqualified option.
    pub option: String,
    /// The public reason.
    pub reason: String,
}

/// How much of a contest's electorate the register has, if that is not all of it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PartialCoverage {
    /// The villages that have a station. If these are all, the register has only some of their stations.
    pub villages: u32,
    /// All villages of the electorate.
    pub villages_all: u32,
}

/// The status of a contest after amendments.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ContestStatus {
    /// Log index of the last amendment; 0 if the contest was never amended.
    pub index: u64,
    pub retired: bool,
    pub successor: Option<ContestId>,
    /// The contest's disqualified options, in the order of their disqualification. Requires feature level 9.
    pub disqualified: Vec<Disqualification>,
    /// The spare ballot papers that R15 allows, if they differ from those of a general election. Requires feature
    /// level 10.
    pub spare_per_mille: Option<u32>,
    /// The number of the closing that retired the contest. Its pages show the register as it was then. This field and
    /// the following ones require feature level 11.
    pub closing: u32,
    /// Whether a station of the retired contest's forms has since been withdrawn, restored or moved.
    pub is_final: bool,
    pub coverage: Option<PartialCoverage>,
    /// The stations in the contest's regions that take no part in it, in order.
    pub left_out: Vec<StationCode>,
    /// Whether officers send only the votes and the invalid votes.
    pub short_form: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Contest {
    pub id: ContestId,
    /// Its name in Indonesian.
    pub name: String,
    /// The kind of election: `ppwp`, `pdpr`, `pdpd`, `pdprdp`, `pdprdk`, `pkwkp` or `pkwkk`.
    pub kind: String,
    /// The regions where the contest is held. Every station in them takes part, unless it is left out.
    pub regions: Vec<RegionCode>,
    /// Whether officers may omit parts of the form. Used for imports of older feeds.
    pub partial_forms: bool,
    /// Whether an officer must attach a photo when confirming a form that breaks a rule.
    pub photo_required: bool,
    /// Whether a correction requires a reason.
    pub reason_required: bool,
    /// Polling day, if known. Earlier forms are practice.
    pub poll_day: Option<Day>,
    pub options: Options,
    /// Rules that do not apply in some regions.
    pub exemptions: Vec<Exemption>,
    pub index: u64,
    /// The status that amendments have set. It is not part of the contest's definition.
    pub status: ContestStatus,
}

impl Contest {
    /// The spare ballot papers that R15 allows, in thousandths of the voter list.
    pub fn spare_per_mille(&self) -> u32 {
        self.status.spare_per_mille.unwrap_or(SPARE_PER_MILLE)
    }

    /// The spare ballot papers of a station with this many listed voters, rounded up.
    pub fn spare_ballots(&self, voter_list: u32) -> u64 {
        (u64::from(voter_list) * u64::from(self.spare_per_mille())).div_ceil(1_000)
    }

    /// The value of [`ContestStatus::spare_per_mille`] if the contest gets its kind at this feature level.
    pub(crate) fn spares_at(&self, level: u32) -> Option<u32> {
        (level >= SPARES_LEVEL && is_regional(&self.kind)).then_some(REGIONAL_SPARE_PER_MILLE)
    }

    pub fn held_at(&self, station: StationCode) -> bool {
        self.regions.iter().any(|region| region.contains(station.village())) && !self.leaves_out(station)
    }

    pub fn leaves_out(&self, station: StationCode) -> bool {
        self.status.left_out.binary_search(&station).is_ok()
    }

    /// The moment at which the poll day begins in the easternmost of the contest's regions.
    pub fn poll_begins_at(&self) -> Option<LogTime> {
        let zone =
            |region: &RegionCode| if *region == RegionCode::NATION { Zone::East } else { Zone::of(*region) };
        self.regions.iter().map(zone).max_by_key(|zone| zone.hours())?.hour(self.poll_day?, 0)
    }

    /// Whether this contest is held in all or part of a region. The region need not have stations.
    pub fn held_in(&self, region: RegionCode) -> bool {
        self.regions.iter().any(|held| held.contains(region) || region.contains(*held))
    }

    /// The contest's regions, without duplicates and without regions that lie inside another listed region.
    pub fn areas(&self) -> Vec<RegionCode> {
        let named: BTreeSet<RegionCode> = self.regions.iter().copied().collect();
        let outermost = |region: &RegionCode| !region.ancestry().skip(1).any(|above| named.contains(&above));
        named.iter().copied().filter(outermost).collect()
    }

    /// The smallest region that contains all of [`Self::regions`].
    pub fn region(&self) -> RegionCode {
        let Some(first) = self.regions.first() else {
            return RegionCode::NATION;
        };
        first
            .ancestry()
            .find(|candidate| self.regions.iter().all(|region| candidate.contains(*region)))
            .unwrap_or(RegionCode::NATION)
    }
}
