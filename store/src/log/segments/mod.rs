//! The segment files that hold the log. A flush writes the new entries as one group into preallocated space, and calls
//! `fdatasync` once.
//!
//! Invariant: groups are numbered without gaps, and a group is written only after the previous one is durable. Each
//! group repeats the vote and the log's positions, so a segment can be removed once none of its entries is needed.

mod files;
mod first;
mod index;
mod recovery;

pub(super) use files::{SegmentWriter, Spares, has_free_space};
pub(super) use first::FirstSegment;
pub(super) use index::{DiskRead, Place, SegmentIndex};
pub(super) use recovery::{RecoveredSegments, recover};

use crate::codec::group::{OpenGroup, Salt};
use crate::codec::{LogPositions, Mark};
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
}

impl SealedGroup {
    /// What `SYNCED` records once this group is durable.
    pub(super) const fn mark(&self) -> Mark {
        Mark { generation: 0, sequence: self.sequence, vote: self.positions.vote, last: self.positions.last }
    }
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
    /// Creates an appender that writes after the recovered data.
    pub(super) fn after(found: RecoveredSegments, incarnation: [u8; 16], segment_bytes: u32) -> Self {
        let segment_bytes = u64::from(segment_bytes);
        let place = found.end.or_next_segment(segment_bytes);
        Self { index: found.index, ..Self::at(place, found.sequence, incarnation, segment_bytes) }
    }

    /// Creates an appender without entries, whose first group lies at `place` and follows the group `sequence`.
    fn at(place: Place, sequence: u64, incarnation: [u8; 16], segment_bytes: u64) -> Self {
        let index = SegmentIndex::default();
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
        SealedGroup { place, bytes, sequence: self.sequence, positions }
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
