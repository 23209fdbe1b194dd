//! The changed rows that the database does not have yet. They are encoded and hashed only when they are written back,
//! so a row that every form changes is written once for hundreds of forms.
//!
//! Invariant: a layer is sorted and never changes, so views share layers without a lock. A newer layer hides the rows of
//! older ones. Small layers are merged, which keeps their number small.

use std::sync::Arc;

use tally::row::{Row, RowKey};

use super::hash::{bucket_of, contribution};
use super::key_hash::key_hash;
use crate::records::StateSums;
use crate::{codec, keys};

/// A row, or its absence.
#[derive(Clone, Debug, Default)]
pub(super) struct Slot {
    pub(super) row: Option<Arc<Row>>,
    /// What the database's row under this key adds to the state hash; 0 if it has none.
    pub(super) stored_hash: u128,
}

pub(super) type KeyedSlot = (RowKey, Slot);

/// Rows in key order, each key once.
pub(super) type Layer = Vec<KeyedSlot>;

/// Layers are merged up to this many rows. Copying more would cost more than looking through their filters.
const MERGED_ROWS_MAX: usize = 256;
/// Size of a layer's Bloom filter.
const FILTER_WORDS: usize = 64;

/// A key's word in a filter, and its bits there. `None` for keys that filters do not know.
fn filter_bits(key: &RowKey) -> Option<(usize, u64)> {
    let [word, first, second, ..] = key_hash(key)?.to_le_bytes();
    let bit = |place: u8| 1_u64.rotate_left(place.into());
    Some((usize::from(word) % FILTER_WORDS, bit(first) | bit(second)))
}

/// Most lookups are for rows that no layer has. The filter answers them without a search.
struct FilteredLayer {
    rows: Layer,
    filter: [u64; FILTER_WORDS],
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct PendingRows {
    /// Oldest first.
    layers: Vec<Arc<FilteredLayer>>,
}

impl PendingRows {
    /// The rows held; a key counts once for each layer that has it.
    pub(super) fn count(&self) -> usize {
        self.layers.iter().map(|layer| layer.rows.len()).sum()
    }

    pub(super) fn get(&self, key: &RowKey) -> Option<&Slot> {
        let (word, bits) = filter_bits(key).unwrap_or_default();
        let may_have =
            |layer: &&Arc<FilteredLayer>| layer.filter.get(word).is_some_and(|set| set & bits == bits);
        self.layers.iter().rev().filter(may_have).find_map(|layer| {
            let place = layer.rows.binary_search_by(|(held, _)| held.cmp(key)).ok()?;
            layer.rows.get(place).map(|(_, slot)| slot)
        })
    }

    /// Adds the changes of a round.
    pub(super) fn push(&mut self, mut rows: Layer) {
        if rows.is_empty() {
            return;
        }
        let mut filter = [0; FILTER_WORDS];
        for (word, bits) in rows.iter().filter_map(|(key, _)| filter_bits(key)) {
            filter.get_mut(word).into_iter().for_each(|set| *set |= bits);
        }
        let room =
            |rows: &Layer| rows.len().saturating_mul(2).min(MERGED_ROWS_MAX.saturating_sub(rows.len()));
        while let Some(older) = self.layers.pop_if(|older| older.rows.len() <= room(&rows)) {
            rows = merge(&older.rows, rows);
            filter.iter_mut().zip(older.filter).for_each(|(set, bits)| *set |= bits);
        }
        self.layers.push(Arc::new(FilteredLayer { rows, filter }));
    }

    /// The newest slot of each key from `first` to `last`, both included.
    pub(super) fn between(&self, first: &RowKey, last: &RowKey) -> Layer {
        let parts = self.layers.iter().rev().map(|layer| part_between(&layer.rows, first, last));
        newest(parts).into_iter().cloned().collect()
    }

    /// The newest slot of each key, with the changes in `newer` on top.
    pub(super) fn all_below<'a>(&'a self, newer: &'a [KeyedSlot]) -> Vec<&'a KeyedSlot> {
        newest(std::iter::once(newer).chain(self.layers.iter().rev().map(|layer| &*layer.rows)))
    }
}

/// The rows of a layer from `first` to `last`, both included.
pub(super) fn part_between<'a>(layer: &'a [KeyedSlot], first: &RowKey, last: &RowKey) -> &'a [KeyedSlot] {
    let begin = layer.partition_point(|(key, _)| key < first);
    let end = layer.partition_point(|(key, _)| key <= last);
    layer.get(begin..end).unwrap_or_default()
}

/// The first slot of each key in some layers, in key order.
fn newest<'a>(layers: impl Iterator<Item = &'a [KeyedSlot]>) -> Vec<&'a KeyedSlot> {
    let mut rows: Vec<&KeyedSlot> = layers.flatten().collect();
    // This sort is stable, and merges runs that are already sorted.
    rows.sort_by(|one, other| one.0.cmp(&other.0));
    rows.dedup_by(|later, first| later.0 == first.0);
    rows
}

fn merge(older: &[KeyedSlot], newer: Layer) -> Layer {
    let mut merged = Layer::with_capacity(older.len().saturating_add(newer.len()));
    let mut older = older.iter().peekable();
    for (key, slot) in newer {
        while let Some(row) = older.next_if(|(held, _)| *held < key) {
            merged.push(row.clone());
        }
        older.next_if(|(held, _)| *held == key);
        merged.push((key, slot));
    }
    merged.extend(older.cloned());
    merged
}

/// Encodes a changed row, and moves `sums` from the stored row to it. Returns the bytes of key and row, and its hash.
pub(super) fn encode(
    (key, slot): &KeyedSlot,
    sums: &mut StateSums,
    scratch: &mut Vec<u8>,
) -> (Vec<u8>, Option<Vec<u8>>, u128) {
    let (key_bytes, value) = (keys::row(key), slot.row.as_deref().map(codec::encode_row));
    let hash = value.as_ref().map_or(0, |value| contribution(scratch, &key_bytes, value));
    sums.exchange(bucket_of(key), slot.stored_hash, hash);
    (key_bytes, value, hash)
}

/// The sums of a database with `stored` sums, once it has these rows.
pub(super) fn sums_with(stored: &StateSums, rows: Vec<&KeyedSlot>) -> StateSums {
    let (mut sums, mut scratch) = (stored.clone(), Vec::new());
    for row in rows {
        encode(row, &mut sums, &mut scratch);
    }
    sums
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn numbers(layer: Layer) -> Vec<(RowKey, u128)> {
        layer.into_iter().map(|(key, slot)| (key, slot.stored_hash)).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn layers_are_a_map_and_clones_keep_their_rows(
            rounds in proptest::collection::vec(proptest::collection::btree_set(0..400_u64, 0..100), 1..30),
            (first, last) in (0..400_u64, 0..400_u64),
        ) {
            let (mut pending, mut model, mut clones) = (PendingRows::default(), BTreeMap::new(), Vec::new());
            for (round, stored_hash) in rounds.into_iter().zip(0..) {
                let slot = |key| (RowKey::RequestQueue(key), Slot { row: None, stored_hash });
                let layer: Layer = round.into_iter().map(slot).collect();
                model.extend(numbers(layer.clone()));
                pending.push(layer);
                clones.push((pending.clone(), model.clone()));
            }
            let range = RowKey::RequestQueue(first)..=RowKey::RequestQueue(last);
            for (pending, model) in clones {
                prop_assert!(pending.layers.len().saturating_sub(8) <= pending.count() / 64);
                for key in (0..400).map(RowKey::RequestQueue) {
                    prop_assert_eq!(pending.get(&key).map(|slot| &slot.stored_hash), model.get(&key));
                }
                let mut rows = Vec::from_iter(model);
                prop_assert_eq!(&numbers(pending.all_below(&[]).into_iter().cloned().collect()), &rows);
                rows.retain(|(key, _)| range.contains(key));
                prop_assert_eq!(numbers(pending.between(range.start(), range.end())), rows);
            }
        }
    }
}
