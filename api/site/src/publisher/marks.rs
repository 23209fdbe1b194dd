//! State that one publisher round leaves for the next, such as the regions whose pages may have changed.

use std::collections::{BTreeMap, BTreeSet};

use api_reads::ports::DirtyPages;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::region::RegionCode;
use tokio::time::Instant;

use super::poll_interval::PollInterval;
use super::source::Source;
use crate::web::Subject;

/// State carried from one round to the next.
#[derive(Default)]
pub(super) struct RoundState {
    pub(super) before: Marks,
    /// Dirty marks that are not processed yet, including those left by failed publisher rounds.
    pub(super) pending: Marks,
    pub(super) poll_interval: PollInterval,
    pub(super) load_checked_at: Option<Instant>,
    pub(super) cores: Option<usize>,
    pub(super) top: Top,
}

/// The top pages (nation and provinces), by path. They are cached even if no client requests them.
pub(super) type Top = BTreeMap<Box<str>, Source>;

/// Dirty marks: the regions whose pages may have changed.
#[derive(Clone, Default)]
pub(super) struct Marks {
    pub(super) all: bool,
    regions: BTreeSet<(RegionCode, ContestId)>,
}

impl Marks {
    pub(super) fn add(&mut self, dirty: DirtyPages, catalog: &Catalog) {
        match dirty {
            DirtyPages::All => self.all = true,
            DirtyPages::Regions(regions) => {
                let places = regions.into_iter().flat_map(|(contest, region)| {
                    let election = catalog.election_of(&contest).map(|election| election.summary().id);
                    [Some(contest), election].into_iter().flatten().map(move |subject| (region, subject))
                });
                // `collect` sorts all regions once, which is cheaper than inserting them one by one.
                self.regions.append(&mut places.collect());
            }
        }
    }

    pub(super) fn cover(&self, subject: Subject) -> bool {
        match subject {
            // No region's mark covers these pages. They are invalidated only when all pages are dirty (`self.all`).
            Subject::Nothing | Subject::MasterData => false,
            Subject::Region(contest, region) => self.regions.contains(&(region, contest)),
            Subject::Form(_, station) => {
                let village = station.village();
                self.regions.range((village, ContestId::FIRST)..=(village, ContestId::LAST)).next().is_some()
            }
        }
    }
}
