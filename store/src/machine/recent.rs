//! A cache of the most recently changed aggregates and village summaries, in encoded form. Only the apply thread uses
//! it.
//!
//! Invariant: every write of such a row updates the cache, so a cached row is never stale.

use tally::row::{RowKey, RowMap};

const ENTRY_BYTES: usize = 112;

/// A cache with two generations. When `young` is full, `old` is dropped and `young` takes its place.
pub(super) struct RecentSums {
    young: RowMap<Box<[u8]>>,
    old: RowMap<Box<[u8]>>,
    young_bytes: usize,
    bytes_max: usize,
}

impl RecentSums {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { young: RowMap::default(), old: RowMap::default(), young_bytes: 0, bytes_max }
    }

    /// Whether the cache stores rows with this kind of key.
    pub(super) const fn takes(key: &RowKey) -> bool {
        matches!(key, RowKey::Aggregate(..) | RowKey::Neighbourhood(..))
    }

    pub(super) fn get(&self, key: &RowKey) -> Option<&[u8]> {
        self.young.get(key).or_else(|| self.old.get(key)).map(|value| &**value)
    }

    pub(super) fn change(&mut self, key: &RowKey, value: Option<&[u8]>) {
        let replaced = if let Some(value) = value {
            self.young_bytes += ENTRY_BYTES + value.len();
            self.young.insert(key.clone(), value.into())
        } else {
            self.old.swap_remove(key);
            self.young.swap_remove(key)
        };
        self.young_bytes -= replaced.map_or(0, |value| ENTRY_BYTES + value.len());
        if self.young_bytes > self.bytes_max / 2 {
            self.old = std::mem::take(&mut self.young);
            self.young_bytes = 0;
        }
    }
}
