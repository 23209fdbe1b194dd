//! Writes a whole log as one new segment: the empty log of a new node, or the copy of a log from its database.
//!
//! Invariant: the segment gets its name only when all of it is durable. Its groups continue the sequence of the earlier
//! segments, and its entries replace theirs. So a crash leaves either the old log or the new one.

use std::io;

use super::files::FILL_BYTES;
use super::{Appender, DIRECTORY, Place, RecoveredSegments, has_free_space, path};
use crate::codec::group::SEQUENCE_BEFORE_FIRST;
use crate::codec::{LogPositions, Mark};
use crate::engine::Disk;
use crate::entry::LogEntry;

/// The segment's name while it is written.
const UNFINISHED: &str = "segments/unfinished";

/// A segment that is being written, and will be the oldest one that the log needs.
pub(in crate::log) struct FirstSegment<'a, D: Disk> {
    disk: &'a D,
    appender: Appender,
    positions: LogPositions,
}

impl<'a, D: Disk> FirstSegment<'a, D> {
    /// Begins the segment that follows those in `before`. `positions` describe the whole log.
    pub(in crate::log) fn begin(
        disk: &'a D,
        incarnation: [u8; 16],
        before: Option<&RecoveredSegments>,
        positions: LogPositions,
    ) -> io::Result<Self> {
        disk.make_directory(DIRECTORY)?;
        disk.write_whole(UNFINISHED, &[])?;
        let place = Place { segment: before.map_or(0, |before| before.end.segment) + 1, offset: 0 };
        let sequence = before.map_or(SEQUENCE_BEFORE_FIRST, |before| before.sequence);
        Ok(Self { disk, appender: Appender::at(place, sequence, incarnation, u64::MAX), positions })
    }

    /// Writes the next entries as one group.
    pub(in crate::log) fn write(&mut self, entries: &[LogEntry]) -> io::Result<Mark> {
        for entry in entries {
            self.appender.push(entry);
        }
        let group = self.appender.seal(self.positions);
        self.disk.write_at(UNFINISHED, group.place.offset, &group.bytes)?;
        Ok(group.mark())
    }

    /// Prefills the rest of the segment, and makes it part of the log. Returns the mark for `SYNCED`.
    pub(in crate::log) fn finish(mut self, segment_bytes: u32) -> io::Result<Mark> {
        // A log without entries needs a group too, for its positions.
        let mark = self.write(&[])?;
        let Place { segment, offset: end } = self.appender.place;
        if has_free_space(self.disk) {
            let file = self.disk.open_file(UNFINISHED)?;
            for offset in (end..segment_bytes.into()).step_by(FILL_BYTES) {
                file.write_at(offset, &[0; FILL_BYTES])?;
            }
        }
        self.disk.sync_file(UNFINISHED)?;
        self.disk.rename(UNFINISHED, &path(segment))?;
        Ok(mark)
    }

    /// Frees the space of a segment that could not be finished.
    pub(in crate::log) fn discard(disk: &D) -> io::Result<()> {
        disk.remove_tree(UNFINISHED)
    }
}
