//! A node's cache of turnout and invalid-vote percentages for regions that have incomplete forms. For such a region,
//! the percentages cannot be computed from the stored sums.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::shares::Shares;

/// Limit on cache entries: enough for five ballots in each of 91,560 regions, in about 60 MB. A full cache adds no more
/// villages or districts. The percentages of an uncached village or district are recomputed whenever a form in its
/// regency changes.
const CACHED_MAX: usize = 600_000;

/// The log index and version of a region's sums. This pair changes whenever a form in the region changes.
type Stamp = (u64, u64);

#[derive(Default)]
struct Cached {
    contests: BTreeMap<ContestId, BTreeMap<RegionCode, (Stamp, Shares)>>,
    count: usize,
}

/// Caches turnout and invalid-vote percentages for regions where some forms are incomplete.
#[derive(Default)]
pub struct ShareCache(Mutex<Cached>);

impl ShareCache {
    pub(crate) fn get(&self, contest: &ContestId, region: RegionCode, stamp: Stamp) -> Option<Shares> {
        let (cached, shares) = *self.0.lock().contests.get(contest)?.get(&region)?;
        (cached == stamp).then_some(shares)
    }

    pub(crate) fn put(&self, contest: &ContestId, region: RegionCode, entry: (Stamp, Shares)) {
        let Cached { contests, count } = &mut *self.0.lock();
        let regions = contests.entry(*contest).or_default();
        if *count < CACHED_MAX || region.level() < Level::District || regions.contains_key(&region) {
            *count += usize::from(regions.insert(region, entry).is_none());
        }
    }
}
