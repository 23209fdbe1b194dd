//! An in-memory Bloom filter of stored keys. Applying a form often looks up keys that do not exist. The filter covers
//! only the key families in which such lookups happen (`keys::FILTERED`).
//!
//! Invariant: a key is added to the filter before it is written to the database. The filter reports no key as absent
//! until preloading has finished. It describes the newest state, so views do not use it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use xxhash_rust::xxh3::xxh3_64;

use crate::keys;

pub(super) struct KeyFilter {
    words: Box<[AtomicU64]>,
    is_complete: AtomicBool,
}

impl KeyFilter {
    pub(super) fn new(bytes: usize) -> Self {
        let words = std::iter::repeat_with(AtomicU64::default).take(bytes / 8).collect();
        Self { words, is_complete: AtomicBool::new(false) }
    }

    /// Returns the filter's 64-bit word for a key, and a mask of the key's four bits in that word. Using one word per
    /// key limits a lookup to one cache miss.
    fn place(&self, key: &[u8]) -> Option<(&AtomicU64, u64)> {
        key.first().filter(|family| keys::FILTERED.contains(family))?;
        let hash = xxh3_64(key);
        let word = usize::try_from(hash >> 24).ok()?.checked_rem(self.words.len())?;
        let bits = [0, 6, 12, 18].into_iter().fold(0, |bits, shift| bits | 1 << (hash >> shift & 63));
        Some((&self.words[word], bits))
    }

    pub(super) fn add(&self, key: &[u8]) {
        if let Some((word, bits)) = self.place(key) {
            word.fetch_or(bits, Ordering::Relaxed);
        }
    }

    /// Declares that all stored keys were added.
    pub(super) fn complete(&self) {
        self.is_complete.store(true, Ordering::Release);
    }

    pub(super) fn is_complete(&self) -> bool {
        self.is_complete.load(Ordering::Acquire)
    }

    /// Whether the database certainly has no such key.
    pub(super) fn excludes(&self, key: &[u8]) -> bool {
        self.is_complete()
            && self.place(key).is_some_and(|(word, bits)| word.load(Ordering::Relaxed) & bits != bits)
    }
}
