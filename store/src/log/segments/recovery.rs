//! Reads all segments when the log opens, and distinguishes a torn last write from lost data.
//!
//! Invariant: only the last group of entries can be torn, because each group was flushed before the next was written.
//! So data was lost if a segment is missing, or if an unreadable group is followed by another group. If groups are lost
//! at the end of the log, the `SYNCED` file reveals it.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::io;

use super::files::segments;
use super::{DIRECTORY, Place, SegmentIndex, path};
use crate::codec::group::{Group, Salt, decode_group, has_later_group};
use crate::codec::{CodecError, LogPositions};
use crate::directory::damaged_file;
use crate::engine::Disk;
use crate::entry::LogId;
use crate::error::StoreError;

/// The state of the log up to its last intact group. A group holds the entries of one flush.
pub(in crate::log) struct RecoveredSegments {
    pub(in crate::log) index: SegmentIndex,
    pub(in crate::log) positions: LogPositions,
    pub(in crate::log) sequence: u64,
    /// The start position and the length of the last intact group of entries.
    last_group: (Place, usize),
    /// Where the last intact write group (the data of one flush) ends.
    pub(super) end: Place,
    /// The number of the segment that holds the oldest recovered group of entries.
    first_segment: u64,
}

impl RecoveredSegments {
    /// The path of the segment file that holds the last intact group of log entries.
    pub(in crate::log) fn last_file(&self) -> String {
        path(self.end.segment)
    }

    /// Rewrites and flushes the last group, because Raft treats it as durable. After a kill or a failed flush the group
    /// may be only in the page cache. Calling [`Disk::evict`] is not enough, because a file system may ignore that
    /// call.
    pub(in crate::log) fn make_durable<D: Disk>(&self, disk: &D) -> io::Result<()> {
        let name = self.last_file();
        let (Place { offset, .. }, bytes) = self.last_group;
        let file = disk.open_file(&name)?;
        file.write_at(offset, &disk.read_at(&name, offset, bytes)?)?;
        file.sync()
    }

    fn after(before: Option<Self>, place: Place, group: Group) -> Self {
        let Group { sequence, entries, positions, bytes } = group;
        let first_segment = before.as_ref().map_or(place.segment, |before| before.first_segment);
        let mut index = before.map(|before| before.index).unwrap_or_default();
        for (entry, value) in entries {
            index.push(entry, place, value);
        }
        index.cut_from(positions.last.map_or(0, LogId::next_index));
        if let Some(purged) = positions.purged {
            index.cut_through(purged.index);
        }
        Self {
            index,
            positions,
            sequence,
            last_group: (place, bytes),
            end: place.after(bytes),
            first_segment,
        }
    }
}

/// Replays the segments without changing them. Returns `None` if they hold no flushed group of entries.
pub(in crate::log) fn recover<D: Disk>(
    disk: &D,
    incarnation: &[u8; 16],
) -> Result<Option<RecoveredSegments>, StoreError> {
    let failed = |file: &str| StoreError::file(format!("reading {}", disk.root().join(file).display()));
    let damaged = |segment: u64, source| damaged_file(disk, &path(segment), source);
    let mut found: Option<RecoveredSegments> = None;
    for segment in segments(disk).map_err(failed(DIRECTORY))? {
        let bytes = disk.read(&path(segment)).map_err(failed(&path(segment)))?.unwrap_or_default();
        let salt = Salt::of(incarnation, segment);
        let mut rest = &*bytes;
        let mut place = Place { segment, offset: 0 };
        while let Some(group) = decode_group(salt, rest).map_err(|source| damaged(segment, source))? {
            if let Some(before) =
                found.as_ref().filter(|before| before.sequence.checked_add(1) != Some(group.sequence))
            {
                // Either a whole segment is missing, or the previous segment has lost its end.
                let lacking = before.end.segment.saturating_add(1).min(segment.saturating_sub(1));
                return Err(damaged(lacking.max(before.end.segment), CodecError::Short));
            }
            rest = &rest[group.bytes..];
            let recovered = RecoveredSegments::after(found, place, group);
            place = recovered.end;
            found = Some(recovered);
        }
        if has_later_group(salt, rest) {
            return Err(damaged(segment, CodecError::Checksum));
        }
    }
    match found {
        Some(found) if found.first_segment > found.positions.first_segment => {
            Err(damaged(found.first_segment.saturating_sub(1), CodecError::Short))
        }
        found => Ok(found),
    }
}
