//! The segment files that hold the log from feature level 6 on. A flush writes the new entries as one group into
//! preallocated space, and calls `fdatasync` once. Entries from before the first segment stay in the log database until
//! they are purged.
//!
//! Invariant: groups are numbered without gaps, and a group is written only after the previous one is durable. Each
//! group repeats the vote and the log's positions, so a segment can be removed once none of its entries is needed.

mod files;
mod index;
mod recovery;

pub(super) use files::{SegmentWriter, Spares, has_free_space};
pub(super) use index::{DiskRead, Place, SegmentIndex};
pub(super) use recovery::{RecoveredSegments, recover};

use crate::codec::LogPositions;
use crate::codec::group::{OpenGroup, SEQUENCE_BEFORE_FIRST, Salt};
pub(super) use crate::directory::SEGMENTS as DIRECTORY;
use crate::entry::LogEntry;

fn path(segment: u64) -> String {
    format!("{DIRECTORY}/log-{segment:010}")
}

/// A complete group of entries that is ready to be written and flushed.
pub(super) struct SealedGroup {
    pub(super) place: Place,
    pub(super) bytes: Vec<u8>,
    pub(super) sequence: u64,
    pub(super) positions: LogPositions,
    /// If true, the log database holds only obsolete entries once this `SealedGroup` is durable.
    pub(super) frees_database: bool,
}

/// Collects appended entries into groups and assigns their positions in the segments. Does no disk I/O.
pub(super) struct Appender {
    pub(super) index: SegmentIndex,
    group: OpenGroup,
    /// The segment and offset at which the entries collected in `group` will be written.
    place: Place,
    /// Everything before this position is on disk.
    flushed: Place,
    sequence: u64,
    incarnation: [u8; 16],
    segment_bytes: u64,
}

impl Appender {
    /// Creates an appender that writes after the recovered data. If nothing was recovered, it starts at segment 1.
    pub(super) fn new(
        recovered: Option<RecoveredSegments>,
        incarnation: [u8; 16],
        segment_bytes: u32,
    ) -> Self {
        let first = || (SegmentIndex::default(), Place { segment: 1, offset: 0 }, SEQUENCE_BEFORE_FIRST);
        let (index, end, sequence) =
            recovered.map_or_else(first, |found| (found.index, found.end, found.sequence));
        let segment_bytes = u64::from(segment_bytes);
        let place = end.or_next_segment(segment_bytes);
        Self { index, group: OpenGroup::new(), place, flushed: place, sequence, incarnation, segment_bytes }
    }

    pub(super) fn push(&mut self, entry: &LogEntry) {
        self.index.push(entry.id.index, self.place, self.group.push(entry));
    }

    /// Whether an entry can be read from disk.
    pub(super) fn is_flushed(&self, index: u64) -> bool {
        self.index.place_of(index).is_none_or(|place| place < self.flushed)
    }

    /// Closes the open group so that it can be written. Ignores `positions.first_segment` and computes that value.
    pub(super) fn seal(&mut self, positions: LogPositions) -> SealedGroup {
        let place = self.place;
        let first = self.index.first();
        let first_segment = first.and_then(|first| self.index.place_of(first)).unwrap_or(place).segment;
        let positions = LogPositions { first_segment, ..positions };
        self.sequence = self.sequence.saturating_add(1);
        let salt = Salt::of(&self.incarnation, place.segment);
        let bytes =
            std::mem::replace(&mut self.group, OpenGroup::new()).seal(salt, self.sequence, &positions);
        self.place = place.after(bytes.len()).or_next_segment(self.segment_bytes);
        let frees_database = positions.purged.is_some_and(|purged| match first {
            Some(first) => first <= purged.next_index(),
            None => positions.last == Some(purged),
        });
        SealedGroup { place, bytes, sequence: self.sequence, positions, frees_database }
    }

    /// The paths of the segments that are on disk and still needed.
    pub(super) fn needed_files(&self) -> Vec<String> {
        let Place { segment, offset } = self.flushed;
        let last = if offset == 0 { segment - 1 } else { segment };
        let first = self.index.first().and_then(|first| self.index.place_of(first));
        (first.map_or(last, |place| place.segment.min(last)).max(1)..=last).map(path).collect()
    }

    /// Records that all groups of log entries sealed so far have been flushed to disk.
    pub(super) const fn note_flushed(&mut self) {
        self.flushed = self.place;
    }
}
