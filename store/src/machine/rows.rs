//! Reads rows: first the pending ones, then the cache, then the database.
//!
//! Invariant: the database that a caller passes has the content of `generation`.

use std::ops::ControlFlow;
use std::sync::Arc;

use tally::row::{Row, RowKey};

use super::cache::RowCache;
use super::hash::contribution;
use super::pending::{PendingRows, Slot};
use crate::engine::{Direction, Reader};
use crate::error::StoreError;
use crate::{codec, keys};

/// What memory holds of the state at one log index. Cheap to clone.
#[derive(Clone)]
pub(super) struct Rows {
    pub(super) pending: PendingRows,
    pub(super) cache: Arc<RowCache>,
    /// The number of write-backs so far.
    pub(super) generation: u64,
}

fn decode(key: &RowKey, value: &[u8]) -> Result<Row, StoreError> {
    codec::decode_row(key, value)
        .map_err(|source| StoreError::Damaged { what: format!("row {key:?}"), source })
}

impl Rows {
    pub(super) fn new(cached_rows_max: usize) -> Self {
        Self {
            pending: PendingRows::default(),
            cache: Arc::new(RowCache::new(cached_rows_max)),
            generation: 0,
        }
    }

    pub(super) fn slot<R: Reader>(&self, database: &R, key: &RowKey) -> Result<Slot, StoreError> {
        if let Some(slot) = self.pending.get(key).cloned().or_else(|| self.cache.get(key, self.generation)) {
            return Ok(slot);
        }
        let key_bytes = keys::row(key);
        let Some(value) = database.get(&key_bytes)? else { return Ok(Slot::default()) };
        let mut scratch = Vec::with_capacity(key_bytes.len().saturating_add(value.len()));
        let stored_hash = contribution(&mut scratch, &key_bytes, &value);
        let slot = Slot { row: Some(Arc::new(decode(key, &value)?)), stored_hash };
        self.cache.offer(key, &slot, self.generation);
        Ok(slot)
    }

    /// Like [`Self::slot`], for a reader that needs no hash.
    pub(super) fn row<R: Reader>(&self, database: &R, key: &RowKey) -> Result<Option<Row>, StoreError> {
        if self.cache.takes(key) || self.pending.get(key).is_some() {
            return Ok(self.slot(database, key)?.row.map(Arc::unwrap_or_clone));
        }
        database.get(&keys::row(key))?.map(|value| decode(key, &value)).transpose()
    }

    /// Visits the rows from `first` to `last`, both included, in key order.
    pub(super) fn between<R: Reader>(
        &self,
        database: &R,
        (first, last): (&RowKey, &RowKey),
        mut visit: impl FnMut(RowKey, Row) -> ControlFlow<()>,
    ) -> Result<(), StoreError> {
        let mut pending = self.pending.between(first, last).into_iter().peekable();
        // Takes a stored row, or `None` after the last one, and visits the pending rows up to it first.
        let mut step = |mut stored: Option<(RowKey, Row)>| {
            let end = stored.as_ref().map_or(last, |(key, _)| key).clone();
            while let Some((key, slot)) = pending.next_if(|(key, _)| *key <= end) {
                stored.take_if(|(hidden, _)| *hidden == key);
                if let Some(row) = slot.row {
                    visit(key, Arc::unwrap_or_clone(row))?;
                }
            }
            stored.map_or(ControlFlow::Continue(()), |(key, row)| visit(key, row))
        };
        let mut flow = ControlFlow::Continue(());
        stored_between(database, &keys::row(first), &keys::after(keys::row(last)), |key, row| {
            flow = step(Some((key, row)));
            flow
        })?;
        if flow.is_continue() {
            _ = step(None);
        }
        Ok(())
    }
}

/// Visits the decoded rows that a database has between two keys. Stops at the first unreadable row.
pub(super) fn stored_between<R: Reader>(
    reader: &R,
    lower: &[u8],
    upper: &[u8],
    mut visit: impl FnMut(RowKey, Row) -> ControlFlow<()>,
) -> Result<(), StoreError> {
    let mut broken = None;
    reader.scan(lower, upper, Direction::Forward, &mut |key, value| {
        let Some(parsed) = keys::parse_row(key) else {
            let source = codec::CodecError::Value("key");
            broken = Some(StoreError::Damaged { what: format!("the key {key:02x?}"), source });
            return ControlFlow::Break(());
        };
        match decode(&parsed, value) {
            Ok(row) => visit(parsed, row),
            Err(error) => {
                broken = Some(error);
                ControlFlow::Break(())
            }
        }
    })?;
    broken.map_or(Ok(()), Err)
}
