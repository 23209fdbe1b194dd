//! Reads entries, concurrently with purging.
//!
//! Invariant: entries are contiguous. One that is missing is an error, unless it was purged during the read.

use std::ops::{ControlFlow, Range};

use bytes::Bytes;

use super::Log;
use super::segments::DiskRead;
use crate::engine::Engine;
use crate::entry::{LogEntry, LogId};
use crate::error::StoreError;
use crate::{codec, keys};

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
            let read = disk_read
                .visit(&self.shared.engine, &self.shared.disk, &mut |key, value| found.add(key, value));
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
            if found.begins_anywhere && found.entries.is_empty() && !disk_read.entries.is_empty() {
                found.next = disk_read.entries.end;
            } else if !whole {
                break;
            }
        }
        Ok(found.entries)
    }

    /// Plans the next disk read. If no more entries must come from disk, adds the rest to `found` from memory and
    /// returns `None`.
    fn next_disk_read(&self, source: Source, end: u64, found: &mut ReadBatch) -> Option<DiskRead> {
        let ends = self.shared.ends.lock();
        let kept = ends.state.purged.map_or(0, LogId::next_index);
        if found.next < kept {
            *found = ReadBatch::new(kept, found.bytes_max);
        }
        found.truncations = ends.truncations;
        // Even if the log was never purged, its first entry may have a higher index than the caller asked for.
        found.begins_anywhere = ends.state.purged.is_none();
        let end = end.min(ends.state.last.map_or(0, LogId::next_index));
        let unflushed =
            |index: &u64| ends.segments.as_ref().is_some_and(|segments| !segments.is_flushed(*index));
        let in_memory = match source {
            Source::Memory => ends.tail.first(),
            Source::Disk => (kept..end).rev().take_while(unflushed).last(),
        };
        let disk_end = in_memory.map_or(end, |first| first.min(end));
        if found.next < disk_end {
            let index = ends.segments.as_ref().map(|segments| &segments.index);
            return Some(DiskRead::of(index, found.next..disk_end));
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
    begins_anywhere: bool,
    /// The value of the log's truncation counter when the last disk read was planned.
    truncations: u64,
    error: Option<StoreError>,
}

impl ReadBatch {
    const fn new(next: u64, bytes_max: usize) -> Self {
        Self {
            entries: Vec::new(),
            bytes: 0,
            bytes_max,
            next,
            begins_anywhere: false,
            truncations: 0,
            error: None,
        }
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

    fn add(&mut self, key: &[u8], value: &[u8]) -> ControlFlow<()> {
        match self.decode(key, value) {
            Ok(entry) => self.push(entry),
            Err(error) => {
                self.error = Some(error);
                ControlFlow::Break(())
            }
        }
    }

    fn decode(&mut self, key: &[u8], value: &[u8]) -> Result<LogEntry, StoreError> {
        let index = keys::entry_index(key);
        if self.begins_anywhere && self.entries.is_empty() {
            self.next = index.unwrap_or(self.next);
        }
        if index != Some(self.next) {
            return Err(StoreError::LogBroken { index: self.next, detail: "an entry is missing" });
        }
        codec::decode_entry(self.next, &Bytes::copy_from_slice(value))
            .map_err(StoreError::damaged(format!("log entry {}", self.next)))
    }
}
