//! A log as static files (C2SP `tlog-tiles`): paths, entry bundles, and subtree hashes read from tiles.
//!
//! Invariant: a tile has exactly one path. Hashes read from tiles are not authenticated, so the caller must verify any
//! proof built from them against a signed checkpoint.
#![warn(clippy::arithmetic_side_effects)]

use alloc::format;
use alloc::string::{String, ToString as _};
use alloc::vec::Vec;
use core::ops::Range;

use crate::tree::{Frontier, Hash, root_of};

/// The number of hashes or entries in a full tile.
pub const FULL_WIDTH: u16 = 256;
/// The tree levels that one tile spans.
const HEIGHT: u32 = 8;
/// The highest tile level that the specification allows.
const LEVEL_MAX: u32 = 63;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum TileKind {
    /// An entry bundle: the entries whose hashes form a tile of level 0.
    Entries,
    /// Hashes of subtrees. At level `n`, each subtree has `256^n` leaves.
    Hashes(u32),
}

/// The address of a tile or an entry bundle.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Tile {
    pub kind: TileKind,
    /// Its position within its level, from 0.
    pub index: u64,
    /// Its number of hashes or entries, from 1 to [`FULL_WIDTH`].
    pub width: u16,
}

impl Tile {
    /// The tile at this position in a tree of `size` leaves; `None` if the tree has none there.
    pub fn in_tree(kind: TileKind, index: u64, size: u64) -> Option<Self> {
        let items = match kind {
            TileKind::Entries => size,
            TileKind::Hashes(level) => size.checked_shr(level.checked_mul(HEIGHT)?)?,
        };
        let rest = items.checked_sub(index.checked_mul(FULL_WIDTH.into())?)?;
        let width = u16::try_from(rest).unwrap_or(FULL_WIDTH).min(FULL_WIDTH);
        (width > 0).then_some(Self { kind, index, width })
    }

    /// The path below the log's prefix, such as `tile/0/x001/234.p/17`.
    pub fn path(&self) -> String {
        let kind = match self.kind {
            TileKind::Entries => "entries".to_string(),
            TileKind::Hashes(level) => level.to_string(),
        };
        let mut digits = format!("{:03}", self.index % 1000);
        let mut rest = self.index / 1000;
        while rest > 0 {
            digits = format!("x{:03}/{digits}", rest % 1000);
            rest /= 1000;
        }
        let partial = if self.width < FULL_WIDTH { format!(".p/{}", self.width) } else { String::new() };
        format!("tile/{kind}/{digits}{partial}")
    }

    /// The inverse of [`Self::path`]; `None` for any other text.
    pub fn parse(path: &str) -> Option<Self> {
        let (kind, rest) = path.strip_prefix("tile/")?.split_once('/')?;
        let kind = match kind {
            "entries" => TileKind::Entries,
            level => TileKind::Hashes(level.parse().ok().filter(|level| *level <= LEVEL_MAX)?),
        };
        let (digits, width) = match rest.split_once(".p/") {
            Some((digits, width)) => (digits, width.parse().ok().filter(|width| *width > 0)?),
            None => (rest, FULL_WIDTH),
        };
        let tile = Self { kind, index: digits.replace(['x', '/'], "").parse().ok()?, width };
        (tile.path() == path).then_some(tile)
    }
}

/// Appends an entry to a bundle. Returns `None`, and changes nothing, for an entry above 65,535 bytes.
pub fn append_entry(bundle: &mut Vec<u8>, entry: &[u8]) -> Option<()> {
    bundle.extend(u16::try_from(entry.len()).ok()?.to_be_bytes());
    bundle.extend(entry);
    Some(())
}

/// Splits a bundle into its entries; `None` unless it consists of exactly `width` complete entries.
pub fn entries(mut bundle: &[u8], width: u16) -> Option<Vec<&[u8]>> {
    let mut entries = Vec::new();
    for _ in 0..width {
        let (length, rest) = bundle.split_first_chunk()?;
        let (entry, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
        entries.push(entry);
        bundle = rest;
    }
    bundle.is_empty().then_some(entries)
}

/// Computes the hash of the subtree over `leaves`, in a tree of `size` leaves. The range must be the whole tree or come
/// from [`crate::proof`]. Tiles are loaded through `read`. Returns `None` if the range is not a subtree, or if a tile
/// is missing or has the wrong length.
pub fn subtree_hash<B: AsRef<[u8]>>(
    size: u64,
    leaves: Range<u64>,
    read: &mut impl FnMut(Tile) -> Option<B>,
) -> Option<Hash> {
    let mut start = leaves.start;
    let mut parts = Vec::new();
    while let Some(height) = leaves.end.checked_sub(start)?.checked_ilog2() {
        if start.trailing_zeros() < height {
            return None;
        }
        let level = height / HEIGHT;
        let count = 1_usize.checked_shl(height % HEIGHT)?;
        let position = start.checked_shr(level.checked_mul(HEIGHT)?)?;
        let tile = Tile::in_tree(TileKind::Hashes(level), position / 256, size)?;
        let bytes = read(tile)?;
        let (hashes, rest) = bytes.as_ref().as_chunks::<32>();
        if hashes.len() != usize::from(tile.width) || !rest.is_empty() {
            return None;
        }
        let hashes = hashes.get(usize::try_from(position % 256).ok()?..)?.get(..count)?;
        parts.push(hashes.iter().copied().collect::<Frontier>().head().root);
        start = start.checked_add(1_u64.checked_shl(height)?)?;
    }
    Some(root_of(&parts))
}
