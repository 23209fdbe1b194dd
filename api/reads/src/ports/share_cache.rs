//! A node's cache of the shares and bases of regions, which cannot be computed from the stored sums.

use std::collections::BTreeMap;

use parking_lot::{Mutex, MutexGuard};
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::shares::Shares;

/// Limit on cache entries: enough for five ballots in each of 91,560 regions, in about 100 MB. A full cache adds no more
/// villages or districts. The percentages of an uncached village or district are recomputed whenever a form in its
/// regency changes.
const CACHED_MAX: usize = 600_000;

/// Enough locks that readers of different regencies seldom wait for each other.
const TURNS: usize = 31;

/// The log index and version of a region's sums. This pair changes whenever a form in the region changes.
type Stamp = (u64, u64);

#[derive(Default)]
struct Cached {
    contests: BTreeMap<ContestId, BTreeMap<RegionCode, (Stamp, Shares)>>,
    count: usize,
}

/// Caches the [`Shares`] of regions.
#[derive(Default)]
pub struct ShareCache {
    cached: Mutex<Cached>,
    /// Regencies share these locks by their codes.
    turns: [Mutex<()>; TURNS],
}

impl ShareCache {
    /// Waits until no other reader scans this regency, so that concurrent readers scan its forms once. A turn lasts for
    /// one regency's scan, and a reader holds only one.
    pub(crate) fn turn(&self, regency: RegionCode) -> MutexGuard<'_, ()> {
        self.turns[usize::try_from(regency.number()).unwrap_or(0) % TURNS].lock()
    }

    pub(crate) fn get(&self, contest: &ContestId, region: RegionCode, stamp: Stamp) -> Option<Shares> {
        let (cached, shares) = *self.cached.lock().contests.get(contest)?.get(&region)?;
        (cached == stamp).then_some(shares)
    }

    pub(crate) fn put(&self, contest: &ContestId, region: RegionCode, entry: (Stamp, Shares)) {
        let Cached { contests, count } = &mut *self.cached.lock();
        let regions = contests.entry(*contest).or_default();
        if *count < CACHED_MAX || region.level() < Level::District || regions.contains_key(&region) {
            *count += usize::from(regions.insert(region, entry).is_none());
        }
    }
}
