//! The tree of summed results, from the villages up to the root.
//!
//! Invariant: the tree keeps no rows for stations, because they would take ten times the memory. When a village's
//! station rows are needed, the caller reads that village's forms.

use std::collections::BTreeMap;
use std::sync::Arc;

use tally::ids::ContestId;
use tally::region::{Level, RegionCode, StationCode};
use tally::units::to_u64;
use tlog::proof::inclusion_ranges;
use tlog::tree::{Frontier, Hash, leaf_hash};

use super::table::{self, Sums, TableRow};

pub(crate) fn district_of(station: StationCode) -> RegionCode {
    station.village().parent().unwrap_or(RegionCode::NATION)
}

/// A contest's leaf in the Merkle tree of all contests. A checkpoint stores the tree's root in its `totals` field.
pub(super) fn contest_leaf(contest: ContestId, nation: &Hash) -> Hash {
    let id = contest.as_str().as_bytes();
    leaf_hash(&[&[u8::try_from(id.len()).unwrap_or(u8::MAX)], id, nation].concat())
}

/// Builds a district's table, one row for each village, from the sorted rows of its stations.
pub(crate) fn villages(stations: &[TableRow]) -> Vec<TableRow> {
    let village = |row: &TableRow| StationCode::new(row.code).map_or(0, |station| station.village().number());
    let tables = stations.chunk_by(|left, right| village(left) == village(right));
    tables.map(|table| TableRow::of_table(village(&table[0]), table)).collect()
}

/// Adds, replaces or removes the row with this code.
pub(super) fn replace(table: &mut Vec<TableRow>, code: u64, row: Option<TableRow>) {
    let first = table.partition_point(|row| row.code < code);
    let end = table.partition_point(|row| row.code <= code);
    table.splice(first..end, row);
}

type Place = (ContestId, RegionCode);

/// The tables of all districts and the regions above them. Clones share the tables.
#[derive(Clone, Debug, Default)]
pub struct TotalsTree {
    /// Each region's table of children, encoded. For long ballots, this takes a sixth of the decoded size.
    tables: Arc<BTreeMap<Place, Arc<[u8]>>>,
    leaves: BTreeMap<ContestId, Hash>,
}

impl TotalsTree {
    /// Recomputes the tables of `districts`, which must be sorted, and of the regions above them. `new_table` turns a
    /// district's old table into its new one. After an error the tree is unusable.
    pub(crate) fn update<E>(
        &mut self,
        districts: &[Place],
        new_table: &mut dyn FnMut(Place, Vec<TableRow>) -> Result<Vec<TableRow>, E>,
    ) -> Result<(), E> {
        for below in districts.chunk_by(|left, right| left.0 == right.0) {
            let (contest, _) = below[0];
            match self.recompute((contest, RegionCode::NATION), below, new_table)? {
                Some(nation) => self.leaves.insert(contest, contest_leaf(contest, &nation.hash)),
                None => self.leaves.remove(&contest),
            };
        }
        Ok(())
    }

    /// Recomputes a region's table. Returns the row that represents the region in its parent's table, or `None` if the
    /// region has no form.
    fn recompute<E>(
        &mut self,
        (contest, region): Place,
        districts: &[Place],
        new_table: &mut dyn FnMut(Place, Vec<TableRow>) -> Result<Vec<TableRow>, E>,
    ) -> Result<Option<TableRow>, E> {
        let mut table = self.table(contest, region);
        if region.level() == Level::District {
            table = new_table((contest, region), table)?;
        } else {
            let child =
                |(_, district): &Place| district.ancestry().find(|above| above.parent() == Some(region));
            for below in districts.chunk_by(|left, right| child(left) == child(right)) {
                let Some(child) = below.first().and_then(child) else { continue };
                let row = self.recompute((contest, child), below, new_table)?;
                replace(&mut table, child.number(), row);
            }
        }
        if table.is_empty() {
            Arc::make_mut(&mut self.tables).remove(&(contest, region));
            return Ok(None);
        }
        let bytes = table::encode(&table);
        let row = TableRow::of_encoded(region.number(), &table, &bytes);
        Arc::make_mut(&mut self.tables).insert((contest, region), bytes.into());
        Ok(Some(row))
    }

    /// The table of a district or of a higher-level region.
    pub(super) fn table(&self, contest: ContestId, region: RegionCode) -> Vec<TableRow> {
        self.tables.get(&(contest, region)).and_then(|bytes| table::decode(bytes)).unwrap_or_default()
    }

    /// The encoded tables of all districts, in order.
    pub(super) fn districts(&self) -> impl Iterator<Item = (ContestId, RegionCode, &[u8])> {
        let districts = self.tables.iter().filter(|((_, region), _)| region.level() == Level::District);
        districts.map(|(&(contest, district), table)| (contest, district, &**table))
    }

    /// The sums of a district or of a higher-level region; `None` if the region has no form.
    pub fn sums(&self, contest: ContestId, region: RegionCode) -> Option<Sums> {
        Some(Sums::of_rows(&self.table(contest, region))).filter(|sums| sums.reported > 0)
    }

    /// The contests that have a form, in order.
    pub fn contests(&self) -> impl Iterator<Item = ContestId> {
        self.leaves.keys().copied()
    }

    /// The tree's root hash, as used in a `totals` checkpoint.
    pub fn root(&self) -> Hash {
        self.leaves.values().copied().collect::<Frontier>().head().root
    }

    /// Returns the contest's position among all contests, the number of contests, and the contest's Merkle inclusion
    /// proof.
    pub(super) fn contest_path(&self, contest: ContestId) -> Option<(u64, u64, Vec<Hash>)> {
        let position = to_u64(self.contests().position(|id| id == contest)?);
        let count = to_u64(self.leaves.len());
        let subtree = |range: std::ops::Range<u64>| {
            let leaves = (0..).zip(self.leaves.values()).filter(|(place, _)| range.contains(place));
            leaves.map(|(_, leaf)| *leaf).collect::<Frontier>().head().root
        };
        Some((position, count, inclusion_ranges(position, count)?.into_iter().map(subtree).collect()))
    }
}
