//! An in-memory index that locates each log entry in the segments. It takes 24 bytes per entry.
//!
//! Invariant: the indexed entries are contiguous.

use std::collections::VecDeque;
use std::ops::{ControlFlow, Range};

use tally::units;

use super::path;
use crate::engine::{Disk, Visit};
use crate::error::StoreError;
use crate::keys;

/// Maximum number of bytes in one read from a segment, unless a single entry is larger.
const READ_BYTES_MAX: u64 = 1024 * 1024;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(in crate::log) struct Place {
    pub(super) segment: u64,
    pub(super) offset: u64,
}

impl Place {
    pub(super) fn after(self, bytes: usize) -> Self {
        Self { offset: self.offset + units::to_u64(bytes), ..self }
    }

    /// Returns this position, or the start of the next segment if the offset has reached `segment_bytes`. The limit
    /// applies only to where a group of entries starts, so a segment's last group may extend beyond it.
    pub(super) const fn or_next_segment(self, segment_bytes: u64) -> Self {
        if self.offset < segment_bytes {
            self
        } else {
            Self { segment: self.segment.saturating_add(1), offset: 0 }
        }
    }
}

#[derive(Clone, Copy, Debug)]
struct Location {
    place: Place,
    bytes: usize,
}

#[derive(Debug, Default)]
pub(in crate::log) struct SegmentIndex {
    first: u64,
    locations: VecDeque<Location>,
}

impl SegmentIndex {
    pub(in crate::log) fn first(&self) -> Option<u64> {
        (!self.locations.is_empty()).then_some(self.first)
    }

    /// The log index that follows the last entry in this `SegmentIndex`.
    pub(in crate::log) fn end(&self) -> u64 {
        self.first.saturating_add(units::to_u64(self.locations.len()))
    }

    fn count_before(&self, index: u64) -> usize {
        usize::try_from(index.saturating_sub(self.first)).unwrap_or(usize::MAX).min(self.locations.len())
    }

    pub(super) fn place_of(&self, index: u64) -> Option<Place> {
        self.locations.get(self.count_before(index)).filter(|_| index >= self.first).map(|found| found.place)
    }

    /// Adds an entry, replacing any entries from `index` on. `group` is the position of the group that contains the
    /// entry. `value` is the byte range of the encoded entry within that group.
    pub(super) fn push(&mut self, index: u64, group: Place, value: Range<usize>) {
        self.cut_from(index);
        if self.locations.is_empty() || index != self.end() {
            self.locations.clear();
            self.first = index;
        }
        self.locations.push_back(Location { place: group.after(value.start), bytes: value.len() });
    }

    pub(in crate::log) fn cut_from(&mut self, index: u64) {
        self.locations.truncate(self.count_before(index));
    }

    pub(in crate::log) fn cut_through(&mut self, index: u64) {
        let count = self.count_before(index.saturating_add(1));
        self.locations.drain(..count);
        self.first += units::to_u64(count);
    }
}

/// A range of entries that is fetched with one disk read.
pub(in crate::log) struct DiskRead {
    pub(in crate::log) entries: Range<u64>,
    /// The locations of the entries, all in one segment.
    locations: Vec<Location>,
}

impl DiskRead {
    /// Plans one disk read that begins at the first index in `entries`. The read may end before the range does.
    pub(in crate::log) fn of(index: &SegmentIndex, entries: Range<u64>) -> Self {
        let begin = index.place_of(entries.start);
        let near = |found: &&Location| {
            begin.is_some_and(|begin| {
                found.place.segment == begin.segment
                    && found.place.offset.saturating_sub(begin.offset) < READ_BYTES_MAX
            })
        };
        let wanted = index.count_before(entries.start)..index.count_before(entries.end.max(entries.start));
        let locations: Vec<Location> = index.locations.range(wanted).take_while(near).copied().collect();
        Self { entries: entries.start..entries.start + units::to_u64(locations.len()), locations }
    }

    /// Visits the key and value of each entry. A value that is truncated on disk is passed as empty, so that
    /// decoding it fails and names the entry.
    pub(in crate::log) fn visit<D: Disk>(&self, disk: &D, visit: Visit<'_>) -> Result<(), StoreError> {
        let (Some(first), Some(last)) = (self.locations.first(), self.locations.last()) else {
            return Ok(());
        };
        let within = |found: &Location| {
            let begin =
                usize::try_from(found.place.offset.saturating_sub(first.place.offset)).unwrap_or(usize::MAX);
            begin..begin + found.bytes
        };
        let file = path(first.place.segment);
        let bytes = disk.read_at(&file, first.place.offset, within(last).end);
        let bytes = bytes.map_err(StoreError::file(format!("reading {file}")))?;
        for (index, found) in self.entries.clone().zip(&self.locations) {
            let value = bytes.get(within(found)).unwrap_or_default();
            if visit(&keys::entry(index), value) == ControlFlow::Break(()) {
                break;
            }
        }
        Ok(())
    }
}
