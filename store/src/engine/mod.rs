//! The database interface of the store: an ordered map of bytes, written in batches.
//!
//! Invariant: a batch is atomic, also across a crash. There is no write-ahead log: only writes before a successful
//! [`Engine::flush`] survive a crash. Both engines pass the tests in `contract`.

#[cfg(test)]
mod contract;
pub mod disk;
pub mod memory;
pub mod memory_disk;
mod memory_engine;
pub mod memory_faults;
mod memory_file;
#[cfg(feature = "rocks")]
pub mod rocks;
#[cfg(feature = "rocks")]
pub mod rocks_disk;
#[cfg(feature = "rocks")]
mod rocks_options;
#[cfg(feature = "rocks")]
mod rocks_read;

use std::any::Any;
use std::ops::ControlFlow;
use std::sync::Weak;

use bytes::Bytes;

pub use disk::{Disk, OpenMode};

/// The database failed. After this error its data cannot be trusted.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the database failed: {operation}: {message}")]
pub struct EngineError {
    pub operation: &'static str,
    pub message: String,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Direction {
    Forward,
    Reverse,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Change {
    Put(Vec<u8>, Vec<u8>),
    Delete(Vec<u8>),
    /// Remove all keys from the first (included) to the second (excluded).
    DeleteRange(Vec<u8>, Vec<u8>),
}

/// Changes that are written together, in order.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Batch {
    changes: Vec<Change>,
}

impl Batch {
    pub const fn new() -> Self {
        Self { changes: Vec::new() }
    }

    pub fn put(&mut self, key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) {
        self.changes.push(Change::Put(key.into(), value.into()));
    }

    pub fn delete(&mut self, key: impl Into<Vec<u8>>) {
        self.changes.push(Change::Delete(key.into()));
    }

    /// Adds a delete of all keys from `first` (included) to `end` (excluded).
    pub fn delete_range(&mut self, first: impl Into<Vec<u8>>, end: impl Into<Vec<u8>>) {
        self.changes.push(Change::DeleteRange(first.into(), end.into()));
    }

    /// The changes, in order.
    pub fn changes(&self) -> &[Change] {
        &self.changes
    }

    pub(crate) fn retain(&mut self, keep: impl FnMut(&Change) -> bool) {
        self.changes.retain(keep);
    }
}

/// A key with its value, or with `None` if it is deleted.
pub type SortedRow<'a> = (&'a [u8], Option<&'a [u8]>);

/// The callback of a scan. It gets each key and value, and may end the scan.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// A range of keys: its start (included) and its end (excluded).
pub type KeyRange = (Vec<u8>, Vec<u8>);

/// The callback of a scan that always runs to its end.
pub type VisitAll<'a> = &'a mut dyn FnMut(&[u8], &[u8]);

pub(crate) fn without_break(visit: VisitAll<'_>) -> impl FnMut(&[u8], &[u8]) -> ControlFlow<()> {
    |key, value| {
        visit(key, value);
        ControlFlow::Continue(())
    }
}

/// Read access to a snapshot or to the newest state.
pub trait Reader: Send + Sync {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError>;

    /// Visits the rows from `lower` (included) to `upper` (excluded), in ascending or descending key order. Both bounds
    /// are required, so that no scan walks over tombstones outside them.
    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError>;

    /// Visits the rows of many ranges, which must be in order and must not overlap.
    fn scan_ranges(&self, ranges: &[KeyRange], visit: VisitAll<'_>) -> Result<(), EngineError> {
        let mut visit = without_break(visit);
        ranges.iter().try_for_each(|(lower, upper)| self.scan(lower, upper, Direction::Forward, &mut visit))
    }

    /// Visits all rows from `lower` (included) to `upper` (excluded) in order, bypassing the caches. For a long range
    /// that is read once, and to verify that the data on disk is readable.
    fn survey(&self, lower: &[u8], upper: &[u8], visit: Visit<'_>) -> Result<(), EngineError> {
        self.scan(lower, upper, Direction::Forward, visit)
    }
}

/// An ordered map of bytes on some disk. Clones are the same database; it closes with its last clone.
pub trait Engine: Reader + Clone + Send + Sync + 'static {
    type Disk: Disk<Engine = Self>;
    /// A reader that never changes, whatever is written after it was taken.
    type Snapshot: Reader + Send + Sync + 'static;

    /// Writes a batch. It is readable on return, but survives a crash only after `flush`.
    fn write(&self, batch: &Batch) -> Result<(), EngineError>;

    /// Moves all earlier writes to table files, durably.
    fn flush(&self) -> Result<(), EngineError>;

    /// Stores rows durably and atomically. The rows must be sorted by key, without duplicate keys. Calls must not run
    /// concurrently.
    fn ingest(&self, rows: &mut dyn Iterator<Item = SortedRow<'_>>) -> Result<(), EngineError>;

    /// Frees the space of deleted rows now. Slow.
    fn compact(&self) {}

    fn snapshot(&self) -> Self::Snapshot;

    /// A sequence number that grows with each change. After a crash, it is the sequence number of the last change that
    /// survived.
    fn sequence(&self) -> u64;

    /// A weak reference that expires when the database closes, after its last clone and snapshot are dropped.
    fn life(&self) -> Weak<dyn Any + Send + Sync>;
}

/// Number of rows that [`walk`] copies at a time before visiting them.
const PAGE_ROWS: usize = 1_000;

/// Scans forward from `lower` (included) to `upper` (excluded), copying a page of rows at a time before visiting them.
/// The callback may therefore be slow and may read the same database. `reader` must not change during the scan.
pub(crate) fn walk<R: Reader>(
    reader: &R,
    lower: &[u8],
    upper: &[u8],
    visit: Visit<'_>,
) -> Result<(), EngineError> {
    let mut lower = lower.to_vec();
    loop {
        let mut page: Vec<(Vec<u8>, Vec<u8>)> = Vec::new();
        let scanned = reader.scan(&lower, upper, Direction::Forward, &mut |key, value| {
            page.push((key.to_vec(), value.to_vec()));
            if page.len() < PAGE_ROWS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        for (key, value) in &page {
            if visit(key, value).is_break() {
                return Ok(());
            }
        }
        // If the scan failed, return its error only after visiting the rows that it did read.
        scanned?;
        match page.pop() {
            Some((last, _)) if page.len() + 1 == PAGE_ROWS => lower = crate::keys::after(last),
            Some(_) | None => return Ok(()),
        }
    }
}
