//! Tracks the regions that the publisher must render again.

use std::collections::BTreeSet;

use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::row::RowKey;

/// Maximum number of listed regions. Beyond it, all regions count as dirty.
const REGIONS_MAX: usize = 20_000;

/// The set of regions whose sums or complaints have changed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Dirty {
    Regions(BTreeSet<(ContestId, RegionCode)>),
    /// All regions, because too many changed to list them, or because master data changed.
    All,
}

/// Collects the regions unsorted. The caller of `finish` sorts them, which keeps that work off the apply thread.
pub(super) struct DirtyRegions {
    /// `None` means that all regions are dirty.
    regions: Option<Vec<(ContestId, RegionCode)>>,
}

impl DirtyRegions {
    pub(super) const ALL: Self = Self { regions: None };
    pub(super) const EMPTY: Self = Self { regions: Some(Vec::new()) };

    pub(super) fn finish(self) -> Dirty {
        let regions = self.regions.map(BTreeSet::from_iter).filter(|regions| regions.len() <= REGIONS_MAX);
        regions.map_or(Dirty::All, Dirty::Regions)
    }

    /// Adds the regions that a changed row invalidates.
    pub(super) fn add(&mut self, key: &RowKey) {
        let Some(regions) = &mut self.regions else { return };
        if regions.len() >= 2 * REGIONS_MAX {
            regions.sort_unstable();
            regions.dedup();
            if regions.len() > REGIONS_MAX {
                *self = Self::ALL;
                return;
            }
        }
        match key {
            RowKey::Aggregate(contest, region) => regions.push((*contest, *region)),
            // Mark the village as dirty, so that the publisher checks the pages of the village's stations. The
            // publisher decides from the village's version whether the village page changed too.
            RowKey::Complaints(station, contest) | RowKey::Complaint(contest, station, _) => {
                regions.push((*contest, station.village()));
            }
            RowKey::Region(_)
            | RowKey::Station(_)
            | RowKey::Contest(_)
            | RowKey::SeatPlan(_)
            | RowKey::EarlierResult(..)
            | RowKey::Organiser
            | RowKey::Profiles(_)
            | RowKey::Withdrawn(_)
            | RowKey::Amendment(..) => *self = Self::ALL,
            // Changes to form and event rows mark no region as dirty. Each such change is applied together with a
            // change to the region's `Aggregate` row (at least to its version), which marks the region.
            RowKey::Ledger
            | RowKey::Account(_)
            | RowKey::Username(_)
            | RowKey::Contact(..)
            | RowKey::Session(_)
            | RowKey::Tally(..)
            | RowKey::SetAside(..)
            | RowKey::Event(..)
            | RowKey::Change(..)
            | RowKey::Request(..)
            | RowKey::RequestQueue(_)
            | RowKey::Attachment(_)
            | RowKey::Neighbourhood(..)
            | RowKey::Audit(..)
            | RowKey::Epoch(_)
            | RowKey::Resent(_)
            | RowKey::Node(_)
            | RowKey::Log
            | RowKey::LogNode(..)
            | RowKey::Signatures
            | RowKey::Storage
            | RowKey::Sites
            | RowKey::Followers
            | RowKey::Import(..)
            | RowKey::PastRegion(..)
            | RowKey::PastStation(..)
            | RowKey::Removed(_)
            | RowKey::Confirmers(..)
            | RowKey::Confirmation(..) => {}
        }
    }
}
