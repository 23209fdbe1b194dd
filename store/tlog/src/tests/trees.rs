//! Tests of proofs built from tiles. They cover golden values, damaged proofs and rewritten logs.

use alloc::string::{String, ToString as _};
use alloc::vec::Vec;
use core::ops::Range;
use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use proptest::prelude::*;
use sha2::{Digest as _, Sha256};

use crate::proof::{consistency_ranges, extends, includes, inclusion_ranges};
use crate::tile::{Tile, TileKind, append_entry, entries, subtree_hash};
use crate::tree::{Frontier, Hash, TreeHead, leaf_hash};

/// A log stored as files. Its entries are "0", "1" and so on.
struct Log {
    leaves: Vec<Hash>,
    files: BTreeMap<String, Vec<u8>>,
}

fn head(leaves: &[Hash]) -> TreeHead {
    leaves.iter().copied().collect::<Frontier>().head()
}

impl Log {
    fn of(size: u64) -> Self {
        let leaves: Vec<Hash> = (0..size).map(|number| leaf_hash(number.to_string().as_bytes())).collect();
        let mut hashes = leaves.clone();
        let mut files = BTreeMap::new();
        for level in 0..3 {
            for (index, chunk) in (0..).zip(hashes.chunks(256)) {
                let tile = Tile::in_tree(TileKind::Hashes(level), index, size).unwrap();
                files.insert(tile.path(), chunk.concat());
            }
            hashes = hashes.chunks_exact(256).map(|full| head(full).root).collect();
        }
        Self { leaves, files }
    }

    fn leaf(&self, index: u64) -> Hash {
        self.leaves[usize::try_from(index).unwrap()]
    }

    fn head(&self, size: u64) -> TreeHead {
        head(&self.leaves[..usize::try_from(size).unwrap()])
    }

    fn hash(&self, range: Range<u64>) -> Option<Hash> {
        subtree_hash(self.leaves.len().try_into().unwrap(), range, &mut |tile| self.files.get(&tile.path()))
    }

    fn proof(&self, ranges: Option<Vec<Range<u64>>>) -> Vec<Hash> {
        ranges.unwrap().into_iter().map(|range| self.hash(range).unwrap()).collect()
    }
}

/// Damaged copies of the proof: each hash in turn is changed or removed, and one copy has an extra hash at the end.
fn damaged(proof: &[Hash]) -> Vec<Vec<Hash>> {
    let mut all = std::vec![[proof, &[[0; 32]]].concat()];
    for place in 0..proof.len() {
        let mut changed = proof.to_vec();
        let mut shorter = proof.to_vec();
        changed[place][0] ^= 1;
        shorter.remove(place);
        all.extend([changed, shorter]);
    }
    all
}

#[test]
fn merkle_tree_matches_go_implementation() {
    const SIZE: u64 = 70_000;
    let log = Log::of(SIZE);
    let mut files = Sha256::new();
    let mut proofs = Sha256::new();
    for (path, bytes) in &log.files {
        files.update(path);
        files.update(bytes);
    }
    for index in (0..SIZE).step_by(997).chain([255, 256, 65_535, 65_536, SIZE - 1]) {
        proofs.update(log.proof(inclusion_ranges(index, SIZE)).concat());
        proofs.update(log.proof(consistency_ranges(index + 1, SIZE)).concat());
    }
    assert_eq!(STANDARD.encode(log.head(SIZE).root), "Gkzfy2Y3SgwNy+9JrL1JdtE+6GT7PLJB/JQ8rQTwL34=");
    assert_eq!(STANDARD.encode(files.finalize()), "49lLiZDcKB8HEetdOCCO43Bq79SntWTE1rWaWTzMNCU=");
    assert_eq!(STANDARD.encode(proofs.finalize()), "uEz1kXvBE5L8zy6XIeeAdSRyDG+MuZYA38Wi8zErv1I=");
}

#[test]
fn small_trees_accept_only_undamaged_proofs() {
    for size in 0..=20 {
        let log = Log::of(size);
        let new = log.head(size);
        assert_eq!(log.hash(0..size), Some(new.root));
        for index in 0..size {
            let leaf = log.leaf(index);
            let proof = log.proof(inclusion_ranges(index, size));
            let places: Vec<_> = (0..=size).filter(|place| includes(&new, *place, &leaf, &proof)).collect();
            assert_eq!(places, [index]);
            assert!(!includes(&new, index, &leaf_hash(b"other"), &proof));
            assert!(damaged(&proof).iter().all(|proof| !includes(&new, index, &leaf, proof)));
        }
        for old in (0..=size).map(|old_size| log.head(old_size)) {
            let proof = log.proof(consistency_ranges(old.size, size));
            assert!(extends(&new, &old, &proof), "{} to {size}", old.size);
            assert_eq!(extends(&old, &new, &proof), old == new, "a log never shrinks");
            assert!(!extends(&new, &TreeHead { root: [7; 32], ..old }, &proof));
            assert!(damaged(&proof).iter().all(|proof| !extends(&new, &old, proof)));
        }
    }
}

#[test]
fn missing_or_truncated_tile_gives_no_hash() {
    let mut log = Log::of(300);
    assert_eq!([log.hash(1..3), log.hash(256..301)], [None; 2], "no subtrees");
    log.files.get_mut("tile/0/001.p/44").unwrap().pop();
    log.files.remove("tile/1/000.p/1").unwrap();
    assert_eq!([log.hash(256..257), log.hash(0..256)], [None; 2]);
    assert_eq!(log.hash(3..4), Some(log.leaf(3)));
}

#[test]
fn tile_rejects_non_canonical_paths() {
    let tile = Tile { kind: TileKind::Entries, index: 4_000_019, width: 5 };
    assert_eq!(Tile::parse("tile/entries/x004/x000/019.p/5"), Some(tile));
    let others =
        "0/1 00/001 +0/001 64/001 0/x000/001 0/001/002 0/x001 0/001.p/0 0/001.p/256 0/001.p/05 0/../001";
    for path in others.split(' ') {
        assert_eq!(Tile::parse(&["tile/", path].concat()), None, "{path}");
    }
}

#[test]
fn bundle_decodes_only_with_the_right_number_of_entries() {
    let mut bundle = Vec::new();
    let written = [b"ab".as_slice(), b"", b"c"];
    for entry in written {
        append_entry(&mut bundle, entry).unwrap();
    }
    assert_eq!(append_entry(&mut bundle, &std::vec![0; 65_536]), None);
    assert_eq!(bundle, b"\0\x02ab\0\0\0\x01c");
    assert_eq!(entries(&bundle, 3).unwrap(), written);
    assert_eq!([entries(&bundle, 2), entries(&bundle, 4), entries(&bundle[..8], 3)], [None, None, None]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn replaced_entry_breaks_consistency_proof(replaced in 0..300_u64, later in 1..300_u64, added in 0..300_u64) {
        let old_size = replaced + later;
        let size = replaced + later + added;
        let log = Log::of(size);
        let proof = log.proof(consistency_ranges(old_size, size));
        prop_assert!(extends(&log.head(size), &log.head(old_size), &proof));
        let mut other = Log::of(size);
        other.leaves[usize::try_from(replaced).unwrap()] = leaf_hash(b"other");
        prop_assert!(!extends(&other.head(size), &log.head(old_size), &proof));
        prop_assert!(!extends(&log.head(size), &other.head(old_size), &proof));
    }

    #[test]
    fn proof_lengths_are_bounded_and_tile_paths_round_trip(index: u64, size: u64, width in 1..=256_u16) {
        prop_assert_eq!(inclusion_ranges(index, size).is_some_and(|ranges| ranges.len() <= 64), index < size);
        prop_assert_eq!(consistency_ranges(index, size).is_some_and(|ranges| ranges.len() <= 65), index <= size);
        let tile = Tile { kind: TileKind::Hashes(2), index, width };
        prop_assert_eq!(Tile::parse(&tile.path()), Some(tile));
    }
}
