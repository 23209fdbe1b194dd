//! The encoding of a saved sum tree. With it, a node need not read all forms when it starts.
//!
//! Invariant: only the districts' tables are saved. The levels above are recomputed and must give the saved root.

use std::collections::BTreeMap;

use tally::ids::ContestId;
use tally::region::{Level, RegionCode};
use tally::units::to_u64;
use tlog::tree::Hash;

use super::table;
use super::tree::TotalsTree;
use crate::encoding::{put_varint, take, take_varint};

const HEADER: &[u8] = b"rakit/totals-tree@v1\n";

/// The sum tree of one transparency log at one Raft log index.
#[derive(Clone, Debug)]
pub struct SavedTree {
    pub log: [u8; 16],
    /// The tree reflects the forms as of this Raft log index.
    pub index: u64,
    pub tree: TotalsTree,
}

impl SavedTree {
    /// Encodes the tree in chunks: a header, and then one chunk for each district.
    pub fn encode(&self) -> impl Iterator<Item = Vec<u8>> {
        let header = [HEADER, &self.log, &self.index.to_be_bytes(), &self.tree.root()].concat();
        let districts = self.tree.districts().map(|(contest, district, table)| {
            let mut bytes = contest.bytes().to_vec();
            put_varint(&mut bytes, district.number());
            put_varint(&mut bytes, to_u64(table.len()));
            bytes.extend_from_slice(table);
            bytes
        });
        std::iter::once(header).chain(districts)
    }

    /// `None` if the bytes are damaged or of another version.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes.strip_prefix(HEADER)?;
        let log = take(rest)?;
        let index = u64::from_be_bytes(take(rest)?);
        let root: Hash = take(rest)?;
        let mut tables = BTreeMap::new();
        while !rest.is_empty() {
            let contest = ContestId::from_bytes(take(rest)?)?;
            let district = RegionCode::new(Level::District, take_varint(rest)?)?;
            let length = usize::try_from(take_varint(rest)?).ok()?;
            tables.insert((contest, district), rest.split_off(..length)?);
        }
        let mut tree = TotalsTree::default();
        let districts = tables.keys().copied().collect::<Vec<_>>();
        let mut saved = |district, _| tables.get(&district).copied().and_then(table::decode).ok_or(());
        tree.update(&districts, &mut saved).ok()?;
        (tree.root() == root).then_some(Self { log, index, tree })
    }
}
