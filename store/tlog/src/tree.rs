//! The Merkle tree of RFC 6962, section 2.1: its hash functions, and an append-only tree that needs only logarithmic
//! memory.

use alloc::vec::Vec;

use sha2::{Digest as _, Sha256};

/// The SHA-256 of a leaf or a subtree.
pub type Hash = [u8; 32];

pub fn leaf_hash(entry: &[u8]) -> Hash {
    Sha256::new().chain_update([0]).chain_update(entry).finalize().into()
}

pub fn node_hash(left: &Hash, right: &Hash) -> Hash {
    Sha256::new().chain_update([1]).chain_update(left).chain_update(right).finalize().into()
}

pub fn empty_root() -> Hash {
    Sha256::digest([]).into()
}

/// Computes a tree's root from the hashes of its complete subtrees. `subtrees` lists the largest subtree first.
pub fn root_of(subtrees: &[Hash]) -> Hash {
    subtrees.iter().rev().copied().reduce(|right, left| node_hash(&left, &right)).unwrap_or_else(empty_root)
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct TreeHead {
    /// The number of leaves.
    pub size: u64,
    pub root: Hash,
}

/// The right edge of a tree: enough to append leaves and to compute the root.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Frontier {
    size: u64,
    /// One complete subtree for each set bit of `size`, the largest first.
    subtrees: Vec<Hash>,
}

impl Frontier {
    /// Appends a leaf hash, at the cost of one node hash on average.
    pub fn push(&mut self, leaf: Hash) {
        let mut hash = leaf;
        for _ in 0..self.size.trailing_ones() {
            hash = self.subtrees.pop().map_or(hash, |left| node_hash(&left, &hash));
        }
        self.subtrees.push(hash);
        self.size += 1;
    }

    /// The number of leaves.
    pub const fn size(&self) -> u64 {
        self.size
    }

    pub fn head(&self) -> TreeHead {
        TreeHead { size: self.size, root: root_of(&self.subtrees) }
    }
}

impl FromIterator<Hash> for Frontier {
    fn from_iter<I: IntoIterator<Item = Hash>>(leaves: I) -> Self {
        let mut frontier = Self::default();
        for leaf in leaves {
            frontier.push(leaf);
        }
        frontier
    }
}
