//! Maintains each region's counts of stations and voters.
//!
//! Invariant: a region's counts are sums over the stations below it that are not withdrawn. Many stations lie in the
//! same regions, so the changes are collected first and each region is written once.
#![warn(clippy::arithmetic_side_effects)]

use alloc::collections::BTreeMap;

use crate::region::{Region, RegionCode};
use crate::row::{Row, RowKey};
use crate::station::Station;

use super::draft::{Case, Draft};
use super::error::{Contradiction, Stop};

/// Pending changes to the counts, by village.
#[derive(Default)]
pub(super) struct RegionCounts(BTreeMap<RegionCode, Difference>);

impl RegionCounts {
    /// Records a station's change in its village's counts: subtracts the counts of `before` and adds those of `after`.
    pub(super) fn replace(&mut self, before: Option<&Station>, after: &Station) -> Result<(), Contradiction> {
        let difference = self.0.entry(after.code.village()).or_default();
        difference.lost.add(before.map(Counts::of).unwrap_or_default())?;
        difference.gained.add(Counts::of(after))
    }

    pub(super) fn write(self, case: &Case<'_>, draft: &mut Draft) -> Result<(), Stop> {
        let mut differences: BTreeMap<RegionCode, Difference> = BTreeMap::new();
        for (village, difference) in self.0 {
            for region in village.ancestry() {
                let sum = differences.entry(region).or_default();
                sum.gained.add(difference.gained)?;
                sum.lost.add(difference.lost)?;
            }
        }
        for (code, difference) in differences {
            let mut region = draft.rows(case).region(code)?.ok_or(Contradiction::Ancestor)?.clone();
            difference.apply(&mut region)?;
            region.index = case.place.index;
            draft.put(RowKey::Region(code), Row::Region(region));
        }
        Ok(())
    }
}

/// Additions to and subtractions from a region's counts.
#[derive(Clone, Copy, Default)]
struct Difference {
    gained: Counts,
    lost: Counts,
}

#[derive(Clone, Copy, Default)]
struct Counts {
    stations: u64,
    registered: u64,
    stations_registered: u64,
}

impl Counts {
    fn add(&mut self, other: Self) -> Result<(), Contradiction> {
        let sum = |left: u64, right: u64| left.checked_add(right).ok_or(Contradiction::Overflow);
        self.stations = sum(self.stations, other.stations)?;
        self.registered = sum(self.registered, other.registered)?;
        self.stations_registered = sum(self.stations_registered, other.stations_registered)?;
        Ok(())
    }

    fn of(station: &Station) -> Self {
        if station.withdrawal.is_some() {
            return Self::default();
        }
        let registered = station.registered;
        Self {
            stations: 1,
            registered: u64::from(registered.unwrap_or(0)),
            stations_registered: u64::from(registered.is_some()),
        }
    }
}

impl Difference {
    fn apply(self, region: &mut Region) -> Result<(), Contradiction> {
        let moved = |count: u64, gained: u64, lost: u64| {
            count
                .checked_add(gained)
                .ok_or(Contradiction::Overflow)?
                .checked_sub(lost)
                .ok_or(Contradiction::Underflow)
        };
        let Self { gained, lost } = self;
        region.stations = moved(region.stations, gained.stations, lost.stations)?;
        region.registered = moved(region.registered, gained.registered, lost.registered)?;
        region.stations_registered =
            moved(region.stations_registered, gained.stations_registered, lost.stations_registered)?;
        Ok(())
    }
}
