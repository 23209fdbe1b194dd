//! A node's cache of the shares that had to be added up from forms.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::shares::Shares;

/// Five ballots in each of 91,560 regions fit, in about 60 MB. Further villages and districts are added up on each
/// change of their regency.
const CACHED_MAX: usize = 600_000;

/// The log index and version of a region's sums. Each change of a form below it changes them.
type Stamp = (u64, u64);

#[derive(Default)]
struct Cached {
    contests: BTreeMap<ContestId, BTreeMap<RegionCode, (Stamp, Shares)>>,
    count: usize,
}

/// The shares of regions with partial forms.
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
