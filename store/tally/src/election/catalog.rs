//! An index of all contests by region. It also groups the contests into elections.
//!
//! Invariant: unless it is retired, a contest is either a constituency of exactly one election or a standalone contest.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::Cell;

use super::kind::Kind;
use super::layout::Layout;
use super::sums::{Election, SUMMED_LEVEL, Step, province_of, shift};
use crate::contest::Contest;
use crate::ids::ContestId;
use crate::region::{Region, RegionCode, StationCode};
use crate::row::{Row, RowKey};

/// One of an election's sums fell below zero when a row was subtracted. The catalog is then wrong, and must be loaded
/// again.
#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the sums of an election are smaller than one of their parts")]
pub struct SumUnderflow;

/// The contests and elections at one log index. Cheap to clone.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Catalog {
    elections: BTreeMap<ContestId, Election>,
    singles: Arc<BTreeMap<ContestId, Arc<Contest>>>,
    closed: Arc<BTreeMap<ContestId, Arc<Contest>>>,
    version: u64,
}

impl Catalog {
    /// Builds the catalog from stored rows. `rows` reads a range of keys, both ends included.
    pub fn load<E>(
        contests: Vec<Arc<Contest>>,
        rows: impl Fn(RowKey, RowKey) -> Result<Vec<(RowKey, Row)>, E>,
    ) -> Result<Self, E> {
        let mut catalog = Self::default();
        let ids: Vec<ContestId> = contests.iter().map(|contest| contest.id).collect();
        catalog.add(contests, |code| {
            let row = rows(RowKey::Region(code), RowKey::Region(code))?.pop();
            Ok(if let Some((_, Row::Region(region))) = row { Some(region) } else { None })
        })?;
        let last = RegionCode::new(SUMMED_LEVEL, 9_999).unwrap_or(RegionCode::NATION);
        for id in ids {
            let first = RowKey::Aggregate(id, RegionCode::NATION);
            if catalog.depends_on(&first) {
                for (key, row) in rows(first, RowKey::Aggregate(id, last))? {
                    catalog.shift(&key, &row, &u64::strict_add);
                }
            }
        }
        Ok(catalog)
    }

    /// Changes whenever a contest is defined or amended.
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// All elections, sorted by identifier.
    pub fn elections(&self) -> impl Iterator<Item = &Election> {
        self.elections.values()
    }

    pub fn election(&self, id: &ContestId) -> Option<&Election> {
        self.elections.get(id)
    }

    pub fn election_of(&self, contest: &ContestId) -> Option<&Election> {
        self.elections().find(|election| election.constituency(contest).is_some())
    }

    /// The contests that belong to no election, sorted by identifier.
    pub fn singles(&self) -> impl Iterator<Item = &Arc<Contest>> {
        self.singles.values()
    }

    /// The contests held in all or part of a region, sorted by identifier.
    pub fn contests_in(&self, region: RegionCode) -> Vec<&Arc<Contest>> {
        let constituencies = self.elections().flat_map(|election| election.constituencies_in(region));
        let mut contests: Vec<_> = constituencies.map(|constituency| &constituency.contest).collect();
        contests.extend(self.singles().filter(|contest| contest.held_in(region)));
        contests.sort_by_key(|contest| contest.id);
        contests
    }

    /// The closed contests that were held in all or part of a region, sorted by identifier.
    pub fn closed_in(&self, region: RegionCode) -> impl Iterator<Item = &Arc<Contest>> {
        self.closed.values().filter(move |contest| contest.held_in(region))
    }

    /// The contests in which a station takes part, sorted by identifier.
    pub fn contests_at(&self, station: StationCode) -> Vec<&Arc<Contest>> {
        let mut contests = self.contests_in(station.village());
        contests.retain(|contest| !contest.leaves_out(station));
        contests
    }

    /// Adds new contests, without their sums. `region` reads the current row of a region.
    pub fn add<E>(
        &mut self,
        mut contests: Vec<Arc<Contest>>,
        region: impl Fn(RegionCode) -> Result<Option<Region>, E>,
    ) -> Result<(), E> {
        // Add contests in log order, so that all nodes agree. If two overlap, the earlier one joins the election.
        contests.sort_by_key(|contest| (contest.index, contest.id));
        for contest in contests {
            self.version = self.version.max(contest.index).max(contest.status.index);
            if contest.status.retired {
                Arc::make_mut(&mut self.closed).insert(contest.id, contest);
                continue;
            }
            self.dissolve(contest.id);
            let Some(election) = self.join(&contest) else {
                Arc::make_mut(&mut self.singles).insert(contest.id, contest);
                continue;
            };
            for area in contest.areas() {
                if let Some(area) = region(area)? {
                    election.shift_coverage(&area, &u64::strict_add);
                }
            }
        }
        Ok(())
    }

    /// If an election has the identifier `id`, splits it into standalone contests. This frees the identifier for a
    /// contest that has the same one. Otherwise the contest and the election would have the same URLs.
    fn dissolve(&mut self, id: ContestId) {
        if let Some(election) = self.elections.remove(&id) {
            let contests =
                election.layout.constituencies.iter().map(|(id, part)| (*id, Arc::clone(&part.contest)));
            Arc::make_mut(&mut self.singles).extend(contests);
        }
    }

    fn join(&mut self, contest: &Arc<Contest>) -> Option<&mut Election> {
        let kind = Kind::of(&contest.kind)?;
        let id = ContestId::parse(kind.id)?;
        if Kind::of(contest.id.as_str()).is_some() || self.singles.contains_key(&id) {
            return None;
        }
        if let Some(election) = self.elections.get_mut(&id) {
            Arc::make_mut(&mut election.layout).join(contest)?;
        } else {
            let mut layout = Layout::new(id, kind, contest);
            layout.join(contest)?;
            let election =
                Election { layout: Arc::new(layout), coverage: Arc::default(), sums: Arc::default() };
            self.elections.insert(id, election);
        }
        self.elections.get_mut(&id)
    }

    /// Whether a change of this row must be passed to [`Self::update`].
    pub fn depends_on(&self, key: &RowKey) -> bool {
        if let RowKey::Aggregate(contest, region) = key {
            return region.level() <= SUMMED_LEVEL && self.election_of(contest).is_some();
        }
        matches!(key, RowKey::Region(code) if self.elections().any(|election| election.layout.areas.contains_key(code)))
    }

    /// Updates the catalog after a change of a row that it depends on.
    pub fn update(
        &mut self,
        key: &RowKey,
        before: Option<&Row>,
        after: Option<&Row>,
    ) -> Result<(), SumUnderflow> {
        let result = Cell::new(Ok(()));
        let subtract = |sum: u64, part: u64| {
            sum.checked_sub(part).unwrap_or_else(|| {
                result.set(Err(SumUnderflow));
                0
            })
        };
        if let Some(row) = before {
            self.shift(key, row, &subtract);
        }
        if let Some(row) = after {
            self.shift(key, row, &u64::strict_add);
        }
        result.get()
    }

    fn shift(&mut self, key: &RowKey, row: &Row, step: Step<'_>) {
        for election in self.elections.values_mut() {
            if let Row::Region(area) = row
                && election.layout.areas.contains_key(&area.code)
            {
                election.shift_coverage(area, step);
            }
            if let (RowKey::Aggregate(contest, region), Row::Aggregate(part)) = (key, row)
                && let Some(constituency) = election.layout.constituencies.get(contest)
            {
                let province = Arc::make_mut(&mut election.sums).entry(province_of(*region)).or_default();
                let sums = Arc::make_mut(province).entry(*region).or_default();
                shift(Arc::make_mut(sums), constituency, part, step);
            }
        }
    }
}
