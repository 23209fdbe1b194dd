//! The chain: for each log entry, a hash of that entry and of all before it. It outlives the log, so it proves whether a
//! backup is an earlier state of this cluster, or of a clone.
//!
//! Invariant: the chain depends only on the entries, so all nodes have the same. It begins with the entry that brings
//! feature level 11, and a new epoch continues it from a random value. It costs 8 bytes an entry.

use xxhash_rust::xxh3::xxh3_64;

use super::buffer::Chunk;
use crate::engine::Reader;
use crate::entry::{LogId, Payload};
use crate::error::StoreError;
use crate::keys;

/// The hashes of this many consecutive indexes share a row. A zero stands for an index without one.
const BLOCK_ENTRIES: u64 = 32;

/// XXH3-64 of an entry's payload.
pub(crate) fn fingerprint(payload: &Payload) -> u64 {
    match payload {
        Payload::Blank => xxh3_64(&[]),
        Payload::Proposal(frame) | Payload::Membership(frame) => xxh3_64(frame),
    }
}

/// The hash of an entry that follows the one with the hash `previous`.
pub(crate) fn next(previous: u64, id: LogId, fingerprint: u64) -> u64 {
    xxh3_64([previous, id.term, id.index, fingerprint].map(u64::to_be_bytes).as_flattened()).max(1)
}

/// The hash of the entry at `index`. `None` if the state does not include that entry, or it is older than the chain.
pub(crate) fn read<R: Reader>(rows: &R, index: u64) -> Result<Option<u64>, StoreError> {
    Ok(Block::read(rows, index)?.get(index))
}

/// The key and value that give the entry at `index` the hash of `seed`.
pub(crate) fn seed<R: Reader>(rows: &R, index: u64, seed: &[u8]) -> Result<(Vec<u8>, Vec<u8>), StoreError> {
    let mut block = Block::read(rows, index)?;
    block.set(index, xxh3_64(seed).max(1));
    Ok((keys::chain_block(block.number), block.hashes.into_flattened()))
}

struct Block {
    number: u64,
    hashes: Vec<[u8; 8]>,
}

fn position(index: u64) -> usize {
    usize::try_from(index % BLOCK_ENTRIES).unwrap_or_default()
}

impl Block {
    fn read<R: Reader>(rows: &R, index: u64) -> Result<Self, StoreError> {
        let number = index / BLOCK_ENTRIES;
        let value = rows.get(&keys::chain_block(number))?.unwrap_or_default();
        Ok(Self { number, hashes: value.as_chunks().0.to_vec() })
    }

    fn get(&self, index: u64) -> Option<u64> {
        self.hashes.get(position(index)).copied().map(u64::from_be_bytes).filter(|hash| *hash != 0)
    }

    fn set(&mut self, index: u64, hash: u64) {
        self.hashes.resize(position(index), [0; 8]);
        self.hashes.push(hash.to_be_bytes());
    }
}

/// Extends the chain during one apply round.
#[derive(Default)]
pub(super) struct ChainWriter {
    last: Option<u64>,
    blocks: Vec<Block>,
}

impl ChainWriter {
    pub(super) fn after<R: Reader>(rows: &R, index: u64) -> Result<Self, StoreError> {
        let block = Block::read(rows, index)?;
        Ok(Self { last: block.get(index), blocks: vec![block] })
    }

    pub(super) const fn has_begun(&self) -> bool {
        self.last.is_some()
    }

    pub(super) fn push(&mut self, id: LogId, fingerprint: u64) {
        let hash = next(self.last.unwrap_or(0), id, fingerprint);
        let number = id.index / BLOCK_ENTRIES;
        let block = self.blocks.pop_if(|block| block.number == number);
        let mut block = block.unwrap_or_else(|| Block { number, hashes: Vec::new() });
        block.set(id.index, hash);
        self.blocks.push(block);
        self.last = Some(hash);
    }

    pub(super) fn finish(self, chunk: &mut Chunk) {
        for block in self.blocks.iter().filter(|block| !block.hashes.is_empty()) {
            chunk.add(&keys::chain_block(block.number), Some(block.hashes.as_flattened()));
        }
    }
}
