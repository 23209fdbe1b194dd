//! Reads rows. A row comes from a cache if possible, and otherwise from the database.
//!
//! Invariant: the `database` argument must hold the state at exactly the log index in the `index` argument.

use std::ops::ControlFlow;
use std::sync::Arc;

use parking_lot::Mutex;
use tally::row::{Row, RowKey};

use super::cache::{RowCache, Slot};
use super::filter::KeyFilter;
use super::hash::contribution;
use super::stations::StationTable;
use crate::engine::{Direction, EngineError, KeyRange, Reader};
use crate::error::StoreError;
use crate::options::StateMemory;
use crate::{codec, keys};

/// The caches of one database. The apply thread and all views share them.
pub(super) struct Lookup {
    pub(super) cache: RowCache,
    pub(super) stations: StationTable,
    pub(super) filter: KeyFilter,
    /// The first key that was not preloaded yet.
    pub(super) unread: Mutex<Option<Vec<u8>>>,
}

fn decode(key: &RowKey, value: &[u8]) -> Result<Row, StoreError> {
    codec::decode_row(key, value)
        .map_err(|source| StoreError::Damaged { what: format!("row {key:?}"), source })
}

/// Reads a row without a cache.
pub(crate) fn read_row<R: Reader>(database: &R, key: &RowKey) -> Result<Option<Row>, StoreError> {
    database.get(&keys::row(key))?.map(|value| decode(key, &value)).transpose()
}

/// Decodes a stored row and hashes it.
pub(super) fn slot_of(key: &RowKey, key_bytes: &[u8], value: &[u8]) -> Result<Slot, StoreError> {
    let stored_hash = contribution(&mut Vec::with_capacity(key_bytes.len() + value.len()), key_bytes, value);
    Ok(Slot { row: Some(Arc::new(decode(key, value)?)), stored_hash })
}

impl Lookup {
    pub(super) fn new(memory: StateMemory) -> Self {
        Self {
            cache: RowCache::new(memory.cached_rows_max),
            stations: StationTable::default(),
            filter: KeyFilter::new(memory.filter_bytes),
            unread: Mutex::new(Some(Vec::new())),
        }
    }

    /// Records that a row has changed at a log index. Call it before anything reads the state at that index.
    pub(super) fn change(&self, key: &RowKey, slot: &Slot, index: u64) {
        self.cache.change(key, slot, index);
        if let RowKey::Station(code) = key {
            let station =
                if let Some(Row::Station(station)) = slot.row.as_deref() { Some(station) } else { None };
            self.stations.change(*code, station, index);
        }
    }

    /// Reads a row and its hash, using the cache.
    pub(super) fn slot<R: Reader>(&self, database: &R, index: u64, key: &RowKey) -> Result<Slot, StoreError> {
        if let Some(slot) = self.cache.get(key, index) {
            return Ok(slot);
        }
        let key_bytes = keys::row(key);
        let Some(value) = database.get(&key_bytes)? else { return Ok(Slot::default()) };
        let slot = slot_of(key, &key_bytes, &value)?;
        self.cache.offer(key, &slot, index);
        Ok(slot)
    }

    /// Like [`Self::slot`], for a reader that needs no hash.
    pub(super) fn row<R: Reader>(
        &self,
        database: &R,
        index: u64,
        key: &RowKey,
    ) -> Result<Option<Row>, StoreError> {
        if let RowKey::Station(code) = key
            && let Some(station) = self.stations.get(*code, index)
        {
            return Ok(Some(Row::Station(station)));
        }
        if self.cache.takes(key) {
            return Ok(self.slot(database, index, key)?.row.map(Arc::unwrap_or_clone));
        }
        read_row(database, key)
    }
}

fn key_range(first: &RowKey, last: &RowKey) -> KeyRange {
    (keys::row(first), keys::after(keys::row(last)))
}

fn parse(key: &[u8], value: &[u8]) -> Result<(RowKey, Row), StoreError> {
    let parsed = keys::parse_row(key).ok_or_else(|| StoreError::Damaged {
        what: format!("the key {key:02x?}"),
        source: codec::CodecError::Value("key"),
    })?;
    decode(&parsed, value).map(|row| (parsed, row))
}

/// Visits the rows from `first` to `last`, both included, in key order. Stops at the first unreadable row.
pub(super) fn between<R: Reader>(
    reader: &R,
    first: &RowKey,
    last: &RowKey,
    mut visit: impl FnMut(RowKey, Row) -> ControlFlow<()>,
) -> Result<(), StoreError> {
    let (lower, upper) = key_range(first, last);
    let mut result = Ok(());
    reader.scan(&lower, &upper, Direction::Forward, &mut |key, value| match parse(key, value) {
        Ok((key, row)) => visit(key, row),
        Err(error) => {
            result = Err(error);
            ControlFlow::Break(())
        }
    })?;
    result
}

/// Like [`between`], but for several ranges, which must be in key order.
pub(super) fn within<R: Reader>(
    reader: &R,
    ranges: &[(RowKey, RowKey)],
    visit: &mut dyn FnMut(RowKey, Row),
) -> Result<(), StoreError> {
    let ranges: Vec<KeyRange> = ranges.iter().map(|(first, last)| key_range(first, last)).collect();
    if !ranges.iter().flat_map(|(lower, upper)| [lower, upper]).is_sorted() {
        return Err(
            EngineError { operation: "scan", message: "the ranges are not in order".to_owned() }.into()
        );
    }
    let mut result = Ok(());
    reader.scan_ranges(&ranges, &mut |key, value| {
        if result.is_ok() {
            result = parse(key, value).map(|(key, row)| visit(key, row));
        }
    })?;
    result
}
