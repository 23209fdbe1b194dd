//! Tracks the regions that the publisher must render again.

use std::collections::BTreeSet;

use tally::ids::ContestId;
use tally::region::RegionCode;
use tally::row::RowKey;

/// Most regions that are named one by one.
const REGIONS_MAX: usize = 20_000;

/// Regions whose sums or complaints changed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Dirty {
    /// Exactly these regions.
    Regions(BTreeSet<(ContestId, RegionCode)>),
    /// Too many to name, or master data changed: everything.
    All,
}

impl Default for Dirty {
    fn default() -> Self {
        Self::Regions(BTreeSet::new())
    }
}

impl Dirty {
    /// Adds the regions that a changed row invalidates.
    pub(super) fn add(&mut self, key: &RowKey) {
        let Self::Regions(regions) = self else { return };
        match key {
            RowKey::Aggregate(contest, region) => {
                regions.insert((*contest, *region));
            }
            // A station's page is checked along with its village. The version shows whether the village's own page
            // changed.
            RowKey::Complaints(station, contest) => {
                regions.insert((*contest, station.village()));
            }
            RowKey::Region(_)
            | RowKey::Station(_)
            | RowKey::Contest(_)
            | RowKey::SeatPlan(_)
            | RowKey::EarlierResult(..)
            | RowKey::Amendment(..) => {
                *self = Self::All;
            }
            // Forms and events change sums, or at least the version of them, in the same round.
            RowKey::Ledger
            | RowKey::Account(_)
            | RowKey::Username(_)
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
            | RowKey::Node(_)
            | RowKey::Log
            | RowKey::LogNode(..)
            | RowKey::Signatures
            | RowKey::Complaint(..) => {}
        }
        if matches!(self, Self::Regions(regions) if regions.len() > REGIONS_MAX) {
            *self = Self::All;
        }
    }
}
