//! The upper levels of the sum tree, from the districts to the root.
//!
//! Invariant: villages and stations are not kept, because they would take 100 times the memory. The caller supplies the
//! forms of a district when they are needed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};
use tally::units::to_u64;
use tlog::proof::inclusion_ranges;
use tlog::tree::{Frontier, Hash, leaf_hash};

use super::table::{Sums, TableRow};

/// The district of a station.
pub(crate) fn district_of(station: StationCode) -> RegionCode {
    station.village().parent().unwrap_or(RegionCode::NATION)
}

/// A contest's leaf in the tree of the `totals` root.
pub(super) fn contest_leaf(contest: ContestId, nation: &Hash) -> Hash {
    let id = contest.as_str().as_bytes();
    leaf_hash(&[&[u8::try_from(id.len()).unwrap_or(u8::MAX)], id, nation].concat())
}

/// The table of a district, from the rows of its stations in order.
pub(super) fn villages(stations: &[TableRow]) -> Vec<TableRow> {
    let village = |row: &TableRow| StationCode::new(row.code).map_or(0, |station| station.village().number());
    let tables = stations.chunk_by(|left, right| village(left) == village(right));
    tables.filter_map(|table| Some(TableRow::of_table(village(table.first()?), table))).collect()
}

/// The commitments and sums of all districts and the regions above them. A clone shares the rows.
#[derive(Clone, Debug, Default)]
pub struct TotalsTree {
    rows: BTreeMap<(ContestId, RegionCode), Arc<TableRow>>,
    leaves: BTreeMap<ContestId, Hash>,
}

impl TotalsTree {
    /// Recomputes districts and all above them. `stations` gives the rows of a district's forms, in order. After an
    /// error the tree is unusable.
    pub(crate) fn update<E>(
        &mut self,
        mut regions: BTreeSet<(ContestId, RegionCode)>,
        mut stations: impl FnMut(ContestId, RegionCode) -> Result<Vec<TableRow>, E>,
    ) -> Result<(), E> {
        for &(contest, district) in &regions {
            self.set(contest, district, &villages(&stations(contest, district)?));
        }
        while !regions.is_empty() {
            regions =
                regions.iter().filter_map(|(contest, region)| Some((*contest, region.parent()?))).collect();
            for &(contest, region) in &regions {
                self.set(contest, region, &self.table(contest, region));
            }
        }
        Ok(())
    }

    fn set(&mut self, contest: ContestId, region: RegionCode, table: &[TableRow]) {
        let row = (!table.is_empty()).then(|| TableRow::of_table(region.number(), table));
        if region == RegionCode::NATION {
            match &row {
                Some(row) => self.leaves.insert(contest, contest_leaf(contest, &row.hash)),
                None => self.leaves.remove(&contest),
            };
        }
        match row {
            Some(row) => self.rows.insert((contest, region), Arc::new(row)),
            None => self.rows.remove(&(contest, region)),
        };
    }

    /// The table of a regency, a province or the nation.
    pub(super) fn table(&self, contest: ContestId, region: RegionCode) -> Vec<TableRow> {
        let Some((first, last)) = region.children() else { return Vec::new() };
        self.rows.range((contest, first)..=(contest, last)).map(|(_, row)| TableRow::clone(row)).collect()
    }

    /// The sums of a district or a region above; `None` if it has no form.
    #[must_use]
    pub fn sums(&self, contest: ContestId, region: RegionCode) -> Option<&Sums> {
        self.rows.get(&(contest, region)).map(|row| &row.sums)
    }

    /// The contests that have a form, in order.
    pub fn contests(&self) -> impl Iterator<Item = ContestId> {
        self.leaves.keys().copied()
    }

    /// The `totals` root of a checkpoint.
    #[must_use]
    pub fn root(&self) -> Hash {
        self.leaves.values().copied().collect::<Frontier>().head().root
    }

    /// A contest's position, the number of contests, and its inclusion proof.
    pub(super) fn contest_path(&self, contest: ContestId) -> Option<(u64, u64, Vec<Hash>)> {
        let (position, count) =
            (to_u64(self.contests().position(|id| id == contest)?), to_u64(self.leaves.len()));
        let subtree = |range: std::ops::Range<u64>| {
            let leaves = (0..).zip(self.leaves.values()).filter(|(place, _)| range.contains(place));
            leaves.map(|(_, leaf)| *leaf).collect::<Frontier>().head().root
        };
        Some((position, count, inclusion_ranges(position, count)?.into_iter().map(subtree).collect()))
    }
}
