//! The [`Shares`] of districts and larger regions. They exist only in memory, so they need no feature level.
//!
//! Invariant: a view's shares are those at the opening of its database, plus the changes since. Applying records the
//! changes. The first reader of a contest scans its forms, and subtracts the changes to find the shares at the opening.
//! Both the opening shares and the changes have one entry for each contest and district that has had a form.

use std::collections::btree_map::Range;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use parking_lot::Mutex;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::row::{Row, RowKey};
use tally::shares::Shares;

use crate::codec::{self, CodecError};
use crate::engine::Reader;
use crate::error::StoreError;
use crate::keys;

/// The lowest level that has an entry. A village has so few forms that they are added up for each reader.
pub(super) const KEPT_LEVEL: Level = Level::District;

type ByRegion<T> = BTreeMap<RegionCode, Arc<T>>;
type ByContest<T> = BTreeMap<ContestId, Arc<T>>;
type ByDistrict = BTreeMap<RegionCode, Shares>;

/// Shares by province, contest, regency and district. A change copies only the maps on its path, and each is small.
#[derive(Clone, Default)]
struct Districts(Arc<ByRegion<ByContest<ByRegion<ByDistrict>>>>);

/// The region of a level that contains `region`. `None` if `region` is larger.
fn above(region: RegionCode, level: Level) -> Option<RegionCode> {
    region.ancestry().find(|above| above.level() == level)
}

/// The entries that contain `region` or lie in it. The keys must be of `level`, and share their parent with `region`.
fn touching<T>(map: &BTreeMap<RegionCode, T>, level: Level, region: RegionCode) -> Range<'_, RegionCode, T> {
    above(region, level).map_or_else(|| map.range(..), |code| map.range(code..=code))
}

impl Districts {
    /// `place` is a district or a village.
    fn add(&mut self, contest: ContestId, place: RegionCode, shares: Shares) {
        let path = [Level::Province, Level::Regency, KEPT_LEVEL].map(|level| above(place, level));
        let [Some(province), Some(regency), Some(district)] = path else { return };
        let contests = Arc::make_mut(Arc::make_mut(&mut self.0).entry(province).or_default());
        let regencies = Arc::make_mut(contests.entry(contest).or_default());
        let sum = Arc::make_mut(regencies.entry(regency).or_default()).entry(district).or_default();
        *sum = sum.wrapping_add(shares);
    }

    /// The districts of a region that have an entry.
    fn within(&self, contest: ContestId, region: RegionCode) -> impl Iterator<Item = (&RegionCode, &Shares)> {
        touching(&self.0, Level::Province, region)
            .filter_map(move |(_, contests)| contests.get(&contest))
            .flat_map(move |regencies| touching(regencies, Level::Regency, region))
            .flat_map(move |(_, districts)| touching(districts, KEPT_LEVEL, region))
    }
}

/// One contest's shares at the opening of the database.
#[derive(Default)]
struct Opening {
    shares: Districts,
    /// The villages with a form that cannot be decoded. Only their regions have no shares.
    damaged: BTreeSet<RegionCode>,
    /// Such a key names no region, so none of the contest's shares can be trusted.
    has_damaged_key: bool,
}

/// `None` before a contest's first reader. Other readers wait for that reader's scan.
type SharedOpening = Arc<Mutex<Option<Arc<Opening>>>>;

/// The shares at one log index. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct ShareTable {
    /// All views of a database share these.
    openings: Arc<Mutex<BTreeMap<ContestId, SharedOpening>>>,
    changes: Districts,
}

impl ShareTable {
    /// Records that a row held `before`, and now holds `after`.
    pub(super) fn change(&mut self, key: &RowKey, before: Shares, after: Option<&Row>) {
        let after = shares_of(after);
        if let RowKey::Tally(contest, station) = key
            && before != after
        {
            self.changes.add(*contest, station.village(), after.wrapping_sub(before));
        }
    }

    /// The shares of a region of [`KEPT_LEVEL`] or above. `rows` must be the state that this table belongs to.
    pub(super) fn read<R: Reader>(
        &self,
        rows: &R,
        contest: ContestId,
        region: RegionCode,
    ) -> Result<Shares, StoreError> {
        let opening = Arc::clone(self.openings.lock().entry(contest).or_default());
        let opening = match &mut *opening.lock() {
            Some(opening) => Arc::clone(opening),
            empty => Arc::clone(empty.insert(self.at_opening(rows, contest)?.into())),
        };
        if opening.has_damaged_key {
            let what = format!("the key of a form of {contest}");
            return Err(StoreError::Damaged { what, source: CodecError::Value("key") });
        }
        if let Some(village) = opening.damaged.iter().find(|village| region.contains(**village)) {
            let what = format!("a form of {contest} in village {village}");
            return Err(StoreError::Damaged { what, source: CodecError::Value("form") });
        }
        let parts = opening.shares.within(contest, region).chain(self.changes.within(contest, region));
        Ok(parts.fold(Shares::default(), |sum, (_, shares)| sum.wrapping_add(*shares)))
    }

    fn at_opening<R: Reader>(&self, rows: &R, contest: ContestId) -> Result<Opening, StoreError> {
        let mut opening = Opening::default();
        let Some((first, last)) = RegionCode::NATION.station_range() else { return Ok(opening) };
        let [first, last] = [first, last].map(|station| keys::row(&RowKey::Tally(contest, station)));
        rows.survey(&first, &keys::after(last), &mut |key, value| {
            let Some(key @ RowKey::Tally(_, station)) = keys::parse_row(key) else {
                opening.has_damaged_key = true;
                return ControlFlow::Break(());
            };
            match codec::decode_row(&key, value) {
                Ok(row) => opening.shares.add(contest, station.village(), shares_of(Some(&row))),
                Err(_) => drop(opening.damaged.insert(station.village())),
            }
            ControlFlow::Continue(())
        })?;
        for (district, change) in self.changes.within(contest, RegionCode::NATION) {
            opening.shares.add(contest, *district, Shares::default().wrapping_sub(*change));
        }
        Ok(opening)
    }
}

/// What a row adds to the shares of its regions.
pub(super) fn shares_of(row: Option<&Row>) -> Shares {
    if let Some(Row::Tally(tally)) = row { Shares::of_tally(tally) } else { Shares::default() }
}
