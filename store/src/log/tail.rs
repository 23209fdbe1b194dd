//! The newest entries, in memory: replication reads them from here.
//!
//! Invariant: the entries are contiguous and end with the log's last entry, or there are none. Their payloads stay
//! within `bytes_max`, except for a single larger entry and for entries that wait for their flush.

use std::collections::VecDeque;

use crate::entry::LogEntry;

#[derive(Debug)]
pub(super) struct Tail {
    entries: VecDeque<LogEntry>,
    bytes: usize,
    bytes_max: usize,
}

/// Approximate memory overhead per entry in bytes, so that empty entries count too.
const ENTRY_BYTES: usize = 64;

fn size(entry: &LogEntry) -> usize {
    entry.payload.size() + ENTRY_BYTES
}

impl Tail {
    pub(super) const fn new(bytes_max: usize) -> Self {
        Self { entries: VecDeque::new(), bytes: 0, bytes_max }
    }

    pub(super) fn first(&self) -> Option<u64> {
        self.entries.front().map(|entry| entry.id.index)
    }

    pub(super) fn push(&mut self, entry: LogEntry) {
        if self.entries.back().is_some_and(|last| last.id.index.checked_add(1) != Some(entry.id.index)) {
            self.entries.clear();
            self.bytes = 0;
        }
        self.bytes += size(&entry);
        self.entries.push_back(entry);
    }

    /// Drops the oldest entries while the tail exceeds `bytes_max`. Keeps entries that are not on disk yet.
    pub(super) fn trim(&mut self, on_disk: impl Fn(u64) -> bool) {
        while self.bytes > self.bytes_max && self.entries.len() > 1 && self.first().is_some_and(&on_disk) {
            self.drop_first();
        }
    }

    fn drop_first(&mut self) {
        if let Some(entry) = self.entries.pop_front() {
            self.bytes -= size(&entry);
        }
    }

    pub(super) fn cut_from(&mut self, index: u64) {
        while self.entries.back().is_some_and(|entry| entry.id.index >= index) {
            if let Some(entry) = self.entries.pop_back() {
                self.bytes -= size(&entry);
            }
        }
    }

    pub(super) fn cut_through(&mut self, index: u64) {
        while self.entries.front().is_some_and(|entry| entry.id.index <= index) {
            self.drop_first();
        }
    }

    pub(super) fn from(&self, first: u64) -> impl Iterator<Item = &LogEntry> {
        let offset = self.first().and_then(|held| usize::try_from(first.checked_sub(held)?).ok());
        self.entries.iter().skip(offset.unwrap_or(usize::MAX))
    }
}
