//! The tiles of one tree at one site.
//!
//! Invariant: a returned tile has exactly `width` items. They are unverified until they hash to a signed root.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::text;
use tlog::proof;
use tlog::tile::{self, FULL_WIDTH, Tile, TileKind};
use tlog::tree::{Hash, TreeHead};
use transparency::forms;

use super::finding::{AuditError, Finding, FindingKind};
use super::site::Site;

/// Maximum number of attempts to fetch a missing tile, and the pause between them. A lagging node behind a load
/// balancer may not have the tile yet.
const MISSING_ATTEMPTS_MAX: u32 = 8;
const MISSING_PAUSE: Duration = Duration::from_millis(250);
const HASH_BYTES: usize = size_of::<Hash>();
/// Number of tile levels in the largest possible tree.
const LEVELS: u32 = 8;

/// A file of the transparency log whose path is derived from a `Tile`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum TileFile {
    Tile(Tile),
    /// The forms of this entry bundle.
    Forms(Tile),
}

impl TileFile {
    const fn tile(self) -> Tile {
        let (Self::Tile(tile) | Self::Forms(tile)) = self;
        tile
    }

    pub fn path(self) -> String {
        match self {
            Self::Tile(tile) => format!("/log/{}", tile.path()),
            Self::Forms(tile) => format!("/log/{}", forms::path(tile)),
        }
    }

    pub(crate) const fn is_full(self) -> bool {
        self.tile().width == FULL_WIDTH
    }

    const fn full(self) -> Self {
        let tile = Tile { width: FULL_WIDTH, ..self.tile() };
        match self {
            Self::Tile(_) => Self::Tile(tile),
            Self::Forms(_) => Self::Forms(tile),
        }
    }

    /// How many leading bytes of `bytes` this tile's items take up. `None` if `bytes` holds too few items.
    fn length_in(self, bytes: &[u8]) -> Option<usize> {
        let Tile { kind, width, .. } = self.tile();
        let length = match kind {
            TileKind::Hashes(_) => usize::from(width) * HASH_BYTES,
            TileKind::Entries => (0..width).try_fold(0_usize, |start, _| {
                let length = u16::from_be_bytes(*bytes.get(start..)?.first_chunk()?);
                Some(start + 2 + usize::from(length))
            })?,
        };
        (length <= bytes.len()).then_some(length)
    }

    pub fn all(size: u64) -> impl Iterator<Item = Self> {
        let row = move |kind| (0..=u64::MAX).map_while(move |index| Tile::in_tree(kind, index, size));
        let bundles = row(TileKind::Entries).flat_map(|tile| [Self::Tile(tile), Self::Forms(tile)]);
        bundles.chain((0..LEVELS).flat_map(move |level| row(TileKind::Hashes(level)).map(Self::Tile)))
    }

    /// The files at the right edge of a tree of `size` leaves. Their tiles are not full yet.
    pub fn edge(size: u64) -> impl Iterator<Item = Self> {
        let last = move |kind, level: u32| {
            let index = size.checked_shr((level + 1) * 8).unwrap_or(0);
            Tile::in_tree(kind, index, size)
        };
        let bundles = last(TileKind::Entries, 0).map(|tile| [Self::Tile(tile), Self::Forms(tile)]);
        let hashes = (0..LEVELS).filter_map(move |level| last(TileKind::Hashes(level), level));
        bundles.into_iter().flatten().chain(hashes.map(Self::Tile))
    }

    /// Downloads the file. If a partial tile is gone, downloads the full tile and truncates it to the partial tile's
    /// width.
    pub async fn fetch(self, site: &Site) -> Result<Bytes, AuditError> {
        let (name, path) = (site.name(), self.path());
        let kind = if matches!(self, Self::Forms(_)) { FindingKind::Form } else { FindingKind::Tile };
        let malformed = || {
            let text = text!("{path} terpotong atau terlalu panjang", "{path} is cut short or too long");
            AuditError::from(Finding::new(kind, name, text))
        };
        for _ in 0..MISSING_ATTEMPTS_MAX {
            if let Some(bytes) = site.get(&path).await? {
                return (self.length_in(&bytes) == Some(bytes.len())).then_some(bytes).ok_or_else(malformed);
            }
            if !self.is_full()
                && let Some(bytes) = site.get(&self.full().path()).await?
            {
                return self.length_in(&bytes).map(|length| bytes.slice(..length)).ok_or_else(malformed);
            }
            if !site.is_live() {
                return Err(Finding::new(kind, name, text!("{path} tidak ada", "{path} is missing")).into());
            }
            tokio::time::sleep(MISSING_PAUSE).await;
        }
        Err(Failure::unavailable(text!(
            "{name}: {path} tidak ada; ulangi nanti",
            "{name}: {path} is missing; try again later"
        ))
        .into())
    }
}

pub struct Tiles<'s> {
    pub(crate) site: &'s Site,
    pub(crate) head: TreeHead,
    /// The partial tiles at the tree's right edge. They are fetched first, because a static site deletes them when it
    /// publishes its next version.
    edge: BTreeMap<TileFile, Bytes>,
}

impl<'s> Tiles<'s> {
    pub async fn open(site: &'s Site, head: TreeHead) -> Result<Self, AuditError> {
        let mut edge = BTreeMap::new();
        for file in TileFile::edge(head.size) {
            edge.insert(file, file.fetch(site).await?);
        }
        Ok(Self { site, head, edge })
    }

    pub(crate) async fn get(&self, file: TileFile) -> Result<Bytes, AuditError> {
        match self.edge.get(&file) {
            Some(bytes) => Ok(bytes.clone()),
            None => file.fetch(self.site).await,
        }
    }

    /// Whether `old` is a prefix of this tree. If the tiles do not hash to this tree's signed root, returns an error.
    /// So `false` proves that the two trees conflict.
    pub async fn extends(&self, old: &TreeHead) -> Result<bool, AuditError> {
        let size = self.head.size;
        if old.size >= size {
            return Ok(*old == self.head);
        }
        let mut ranges = proof::consistency_ranges(old.size, size).unwrap_or_default();
        ranges.push(0..old.size);
        // First compute the hashes from zero-filled tiles, only to learn which tiles must be fetched.
        let mut needed = BTreeSet::new();
        for range in &ranges {
            tile::subtree_hash(size, range.clone(), &mut |tile| {
                needed.insert(tile);
                Some(vec![0; usize::from(tile.width) * HASH_BYTES])
            });
        }
        let mut tiles = BTreeMap::new();
        for tile in needed {
            tiles.insert(tile, self.get(TileFile::Tile(tile)).await?);
        }
        let hash = |range| tile::subtree_hash(size, range, &mut |tile| tiles.get(&tile));
        let hashes: Vec<Hash> = ranges.into_iter().map(hash).collect::<Option<_>>().unwrap_or_default();
        match hashes.split_last() {
            Some((root, path)) if proof::extends(&self.head, &TreeHead { root: *root, ..*old }, path) => {
                Ok(*root == old.root)
            }
            _ => Err(Finding::new(
                FindingKind::Tile,
                self.site.name(),
                text!(
                    "ubin hash tidak menghasilkan akar yang ditandatangani untuk {size} entri",
                    "the hash tiles do not lead to the signed root of {size} entries"
                ),
            )
            .into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn right_edge_of_merkle_tree_consists_of_all_partial_tiles() {
        for size in [0, 1, 255, 256, 257, 65_536, 65_537, 70_000] {
            let partial: BTreeSet<_> = TileFile::all(size).filter(|file| !file.is_full()).collect();
            assert_eq!(TileFile::edge(size).collect::<BTreeSet<_>>(), partial, "{size}");
        }
        let paths: Vec<_> = TileFile::edge(300).map(TileFile::path).collect();
        let expected = ["tile/entries/001.p/44", "forms/001.p/44", "tile/0/001.p/44", "tile/1/000.p/1"];
        assert_eq!(paths, expected.map(|path| format!("/log/{path}")));
    }
}
