//! Inclusion and consistency proofs (RFC 6962, sections 2.1.1 and 2.1.2).
//!
//! A proof is a list of hashes, and each hash covers one range of leaves. The prover and the verifier derive the ranges
//! from the sizes alone, so a proof with the wrong number of hashes never passes.
#![warn(clippy::arithmetic_side_effects)]

use alloc::vec::Vec;
use core::ops::Range;

use crate::tree::{Hash, TreeHead, empty_root, node_hash};

/// The index of the first leaf in a subtree's right child; `None` if the subtree has fewer than two leaves.
fn middle(leaves: &Range<u64>) -> Option<u64> {
    let height = leaves.end.checked_sub(leaves.start)?.checked_sub(1)?.checked_ilog2()?;
    leaves.start.checked_add(1_u64.checked_shl(height)?)
}

/// Descends from the root towards a leaf until `stop` returns true. Returns the subtree reached, and the siblings on
/// the path from that subtree up to the root.
fn descend(size: u64, leaf: u64, stop: impl Fn(&Range<u64>) -> bool) -> (Range<u64>, Vec<Range<u64>>) {
    let mut subtree = 0..size;
    let mut siblings = Vec::new();
    while let Some(middle) = middle(&subtree).filter(|_| !stop(&subtree)) {
        let left = subtree.start..middle;
        let right = middle..subtree.end;
        let (own, sibling) = if leaf < middle { (left, right) } else { (right, left) };
        siblings.push(sibling);
        subtree = own;
    }
    siblings.reverse();
    (subtree, siblings)
}

/// The ranges of leaves whose hashes prove the inclusion of the leaf at `index`; `None` unless `index < size`.
pub fn inclusion_ranges(index: u64, size: u64) -> Option<Vec<Range<u64>>> {
    (index < size).then(|| descend(size, index, |_| false).1)
}

/// The ranges of leaves whose hashes prove that a tree extends an older one; `None` if the older one is larger.
pub fn consistency_ranges(old_size: u64, size: u64) -> Option<Vec<Range<u64>>> {
    let Some(last) = old_size.checked_sub(1) else { return Some(Vec::new()) };
    (old_size <= size).then(|| {
        let (shared, mut ranges) = descend(size, last, |subtree| subtree.end == old_size);
        // If `shared` begins at leaf 0, it is the whole old tree. The proof omits it, because the verifier already has
        // the old tree's root.
        if shared.start > 0 {
            ranges.insert(0, shared);
        }
        ranges
    })
}

/// Whether the proof leads from a leaf hash at `index` to the head's root.
pub fn includes(head: &TreeHead, index: u64, leaf: &Hash, proof: &[Hash]) -> bool {
    let Some(ranges) = inclusion_ranges(index, head.size) else { return false };
    let step = |hash: Hash, (range, sibling): (&Range<u64>, &Hash)| {
        if range.start > index { node_hash(&hash, sibling) } else { node_hash(sibling, &hash) }
    };
    ranges.len() == proof.len() && ranges.iter().zip(proof).fold(*leaf, step) == head.root
}

/// Whether the proof shows that the tree `new` starts with all leaves of the tree `old`, unchanged and in order.
pub fn extends(new: &TreeHead, old: &TreeHead, proof: &[Hash]) -> bool {
    if consistency_ranges(old.size, new.size).is_none_or(|ranges| ranges.len() != proof.len()) {
        return false;
    }
    let Some(last) = old.size.checked_sub(1) else {
        return old.root == empty_root() && (new.size > 0 || new.root == old.root);
    };
    let (shared, siblings) = descend(new.size, last, |subtree| subtree.end == old.size);
    let parts = if shared.start > 0 { proof.split_first() } else { Some((&old.root, proof)) };
    let Some((first, hashes)) = parts else { return false };
    let mut old_root = *first;
    let mut new_root = *first;
    for (range, sibling) in siblings.iter().zip(hashes) {
        if range.start > last {
            new_root = node_hash(&new_root, sibling);
        } else {
            old_root = node_hash(sibling, &old_root);
            new_root = node_hash(sibling, &new_root);
        }
    }
    old_root == old.root && new_root == new.root
}
