//! Reads entries, concurrently with purging.
//!
//! Invariant: entries are contiguous. One that is missing is an error, unless it was purged during the read.

use std::ops::{ControlFlow, Range};

use bytes::Bytes;

use super::Log;
use super::segments::DiskRead;
use crate::codec;
use crate::engine::Engine;
use crate::entry::LogEntry;
use crate::error::StoreError;

/// Which copy to read when an entry is both in memory and on disk.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Source {
    Memory,
    Disk,
}

impl<E: Engine> Log<E> {
    /// Reads the entries in `first..end`, in order, and verifies their checksums. Purged entries are left out. Stops
    /// at the end of the log, or at `bytes_max` of payload. The first entry is returned even if it is larger.
    pub fn read(&self, first: u64, end: u64, bytes_max: usize) -> Result<Vec<LogEntry>, StoreError> {
        self.read_from(Source::Memory, first..end, bytes_max)
    }

    pub(super) fn read_from(
        &self,
        source: Source,
        range: Range<u64>,
        bytes_max: usize,
    ) -> Result<Vec<LogEntry>, StoreError> {
        let mut found = ReadBatch::new(range.start, bytes_max);
        while let Some(disk_read) = self.next_disk_read(source, range.end, &mut found) {
            let read = disk_read.visit(&self.shared.disk, &mut |_, value| found.add(value));
            let read = found.error.take().map_or(read, Err);
            let whole = found.next == disk_read.entries.end && !disk_read.entries.is_empty();
            // Entries can be purged and deleted during the read. Each retry begins at a higher index, so the loop ends.
            if !whole && self.state().purged.is_some_and(|purged| purged.index >= found.next) {
                continue;
            }
            // A concurrent truncation may have freed the segment and caused the error. If one ran, restart the read.
            if read.is_err() && self.shared.ends.lock().truncations != found.truncations {
                found = ReadBatch::new(range.start, bytes_max);
                continue;
            }
            read?;
            if !whole {
                break;
            }
        }
        Ok(found.entries)
    }

    /// Plans the next disk read. If no more entries must come from disk, adds the rest to `found` from memory and
    /// returns `None`.
    fn next_disk_read(&self, source: Source, end: u64, found: &mut ReadBatch) -> Option<DiskRead> {
        let ends = self.shared.ends.lock();
        let kept = ends.segments.index.first().unwrap_or(u64::MAX);
        if found.next < kept {
            *found = ReadBatch::new(kept, found.bytes_max);
        }
        found.truncations = ends.truncations;
        let end = end.min(ends.segments.index.end());
        let unflushed = |index: &u64| !ends.segments.is_flushed(*index);
        let in_memory = match source {
            Source::Memory => ends.tail.first(),
            Source::Disk => (kept..end).rev().take_while(unflushed).last(),
        };
        let disk_end = in_memory.map_or(end, |first| first.min(end));
        if found.next < disk_end {
            return Some(DiskRead::of(&ends.segments.index, found.next..disk_end));
        }
        let mut rest = ends.tail.from(found.next).take_while(|entry| entry.id.index < end);
        _ = rest.try_for_each(|entry| found.push(entry.clone()));
        None
    }
}

struct ReadBatch {
    entries: Vec<LogEntry>,
    bytes: usize,
    bytes_max: usize,
    next: u64,
    /// The value of the log's truncation counter when the last disk read was planned.
    truncations: u64,
    error: Option<StoreError>,
}

impl ReadBatch {
    const fn new(next: u64, bytes_max: usize) -> Self {
        Self { entries: Vec::new(), bytes: 0, bytes_max, next, truncations: 0, error: None }
    }

    /// Adds the next entry, unless the batch would exceed `bytes_max`. The first entry is always added.
    fn push(&mut self, entry: LogEntry) -> ControlFlow<()> {
        self.bytes += entry.payload.size();
        if self.bytes > self.bytes_max && !self.entries.is_empty() {
            return ControlFlow::Break(());
        }
        self.next += 1;
        self.entries.push(entry);
        ControlFlow::Continue(())
    }

    fn add(&mut self, value: &[u8]) -> ControlFlow<()> {
        match codec::decode_entry(self.next, &Bytes::copy_from_slice(value)) {
            Ok(entry) => self.push(entry),
            Err(source) => {
                self.error = Some(StoreError::Damaged { what: format!("log entry {}", self.next), source });
                ControlFlow::Break(())
            }
        }
    }
}
