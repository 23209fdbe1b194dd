//! One election's stations and its vote totals per party, for each region.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::aggregate::{Aggregate, Totals};
use crate::contest::Contest;
use crate::ids::ContestId;
use crate::region::{Level, Region, RegionCode};
use crate::station::Station;

use super::kind::Kind;
use super::layout::{Constituency, Layout};

/// The lowest region level whose sums are kept. Smaller regions have few constituencies, so their sums are computed on
/// demand.
pub(super) const SUMMED_LEVEL: Level = Level::Regency;

/// Counts of a region's stations that take part in a contest or an election.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Coverage {
    pub stations: u64,
    /// Number of registered voters, summed over the stations where it is known.
    pub registered: u64,
    /// Stations whose number of voters is known.
    pub stations_registered: u64,
}

impl Coverage {
    pub const fn of(region: &Region) -> Self {
        let Region { stations, registered, stations_registered, .. } = *region;
        Self { stations, registered, stations_registered }
    }

    /// Adds a region's numbers of stations and registered voters to these sums.
    pub fn add(&mut self, region: &Region) {
        self.shift(region, &u64::strict_add);
    }

    /// The counts without one of their stations. `None` if they are too small to include it.
    pub fn without(self, station: &Station) -> Option<Self> {
        Some(Self {
            stations: self.stations.checked_sub(1)?,
            registered: self.registered.checked_sub(station.registered.unwrap_or(0).into())?,
            stations_registered: self.stations_registered.checked_sub(station.registered.is_some().into())?,
        })
    }

    fn shift(&mut self, region: &Region, step: Step<'_>) {
        self.stations = step(self.stations, region.stations);
        self.registered = step(self.registered, region.registered);
        self.stations_registered = step(self.stations_registered, region.stations_registered);
    }
}

/// A function that adds or subtracts two counts. A sum of stored counts cannot overflow, because each box on a form has
/// at most five digits.
pub(super) type Step<'a> = &'a dyn Fn(u64, u64) -> u64;

/// One election at one log index. Cheap to clone.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Election {
    pub(super) layout: Arc<Layout>,
    /// The counts of participating stations, by region. A region has an entry only if it is above a region that belongs
    /// to a constituency.
    pub(super) coverage: Arc<BTreeMap<RegionCode, Coverage>>,
    /// The sums of regions, grouped by province so that a change copies only one province's map.
    pub(super) sums: Arc<BTreeMap<RegionCode, Arc<RegionSums>>>,
}

pub(super) type RegionSums = BTreeMap<RegionCode, Arc<Aggregate>>;

/// The province of a region. The nation maps to itself.
pub(super) fn province_of(region: RegionCode) -> RegionCode {
    region.ancestry().find(|above| above.level() == Level::Province).unwrap_or(region)
}

impl Election {
    pub fn kind(&self) -> &'static Kind {
        self.layout.kind
    }

    /// The election represented as a national contest whose options are the parties. This contest accepts no forms.
    pub fn summary(&self) -> &Contest {
        &self.layout.summary
    }

    pub fn constituency(&self, contest: &ContestId) -> Option<&Arc<Constituency>> {
        self.layout.constituencies.get(contest)
    }

    /// The constituencies that lie in a region or contain it, sorted by identifier.
    pub fn constituencies_in(&self, region: RegionCode) -> &[Arc<Constituency>] {
        self.layout.constituencies_in(region)
    }

    /// The contest of the region's only constituency; `None` if the region has none or several.
    pub fn only_contest_in(&self, region: RegionCode) -> Option<&Arc<Contest>> {
        match self.constituencies_in(region) {
            [only] => Some(&only.contest),
            _ => None,
        }
    }

    /// Counts the region's stations that take part in this election.
    pub fn coverage(&self, region: &Region) -> Coverage {
        match self.layout.containing(region.code) {
            Some(_) => Coverage::of(region),
            None => self.coverage.get(&region.code).copied().unwrap_or_default(),
        }
    }

    /// Returns a region's sums, with votes by party. `None` if the region has no form yet. `stored` must read one
    /// contest's sums in that region. It is called only if the region is a district or a village.
    pub fn aggregate<E>(
        &self,
        region: RegionCode,
        stored: impl Fn(&ContestId) -> Result<Option<Aggregate>, E>,
    ) -> Result<Option<Aggregate>, E> {
        let kept = self.sums.get(&province_of(region)).and_then(|province| province.get(&region));
        let mut sums = kept.map(|sums| Aggregate::clone(sums));
        if region.level() > SUMMED_LEVEL {
            for constituency in self.constituencies_in(region) {
                if let Some(part) = stored(&constituency.contest.id)? {
                    shift(sums.get_or_insert_default(), constituency, &part, &u64::strict_add);
                }
            }
        }
        if let Some(sums) = &mut sums {
            sums.totals.votes.resize(self.summary().options.len(), 0);
        }
        Ok(sums)
    }

    pub(super) fn shift_coverage(&mut self, area: &Region, step: Step<'_>) {
        let coverage = Arc::make_mut(&mut self.coverage);
        for above in area.code.ancestry().skip(1) {
            coverage.entry(above).or_default().shift(area, step);
        }
    }
}

/// Adds the sums of a constituency to those of its election, or subtracts them.
pub(super) fn shift(sums: &mut Aggregate, constituency: &Constituency, part: &Aggregate, step: Step<'_>) {
    let Aggregate { totals, reported, held, flagged, partial, certified, index, updated_at, version } = sums;
    let Totals { votes, valid, invalid, total, registered, turnout } = totals;
    let by_party: Vec<u64> = constituency.by_party(part.totals.votes.iter().copied());
    votes.resize(votes.len().max(by_party.len()), 0);
    let counts = [
        (valid, part.totals.valid),
        (invalid, part.totals.invalid),
        (total, part.totals.total),
        (registered, part.totals.registered),
        (turnout, part.totals.turnout),
        (reported, part.reported),
        (held, part.held),
        (flagged, part.flagged),
        (partial, part.partial),
        (certified, part.certified),
        (version, part.version),
    ];
    for (sum, count) in votes.iter_mut().zip(by_party).chain(counts) {
        *sum = step(*sum, count);
    }
    *index = part.index.max(*index);
    *updated_at = part.updated_at.max(*updated_at);
}
