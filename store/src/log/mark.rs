//! The `SYNCED` file holds a `Mark`, which records how far the log is durable. The mark is stored outside the log, so
//! that lost flushes can be detected.
//!
//! Invariant: the mark never claims more than was flushed. The file has two slots. Writes go to one slot until it is
//! flushed, then to the other, so one slot is always intact.

use std::io;

use crate::clock::monotonic_us;
use crate::codec::{self, CodecError, Mark};
use crate::engine::Disk;

pub(crate) const MARK_FILE: &str = "SYNCED";
/// Bytes of a slot. Slots share no disk sector, so a torn write of one cannot damage the other.
const SLOT_BYTES: u64 = 4096;
/// Offset of the `Mark` within a slot. The mark of a log that has no segments yet is at offset 0.
const MARK_OFFSET: usize = 256;
/// Shortest time between two flushes of the file, in microseconds.
const FLUSH_INTERVAL_US: u64 = 1_000_000;

/// The writer of the `SYNCED` file.
#[derive(Debug)]
pub(crate) struct MarkFile {
    generation: u64,
    slot: u64,
    flushed_us: u64,
    now_us: fn() -> u64,
}

/// Reads a frame that has a 2-byte length prefix. Returns `None` if the length is 0 or missing, and an error if the
/// frame is truncated.
fn frame_in(bytes: &[u8]) -> Option<Result<&[u8], CodecError>> {
    let (length, rest) = bytes.split_first_chunk::<2>()?;
    let length = usize::from(u16::from_be_bytes(*length));
    (length > 0).then(|| rest.get(..length).ok_or(CodecError::Short))
}

fn read_slot<D: Disk>(disk: &D, slot: u64) -> io::Result<Option<Mark>> {
    let bytes = disk.read_at(MARK_FILE, slot * SLOT_BYTES, 4096)?;
    let frame = [MARK_OFFSET, 0].into_iter().find_map(|offset| frame_in(bytes.get(offset..)?));
    let mark = frame.unwrap_or(Err(CodecError::Short)).and_then(codec::decode_mark);
    if let Err(error) = &mark
        && bytes.iter().any(|byte| *byte != 0)
    {
        // This is only a warning, because a power loss during a write can damage one of the file's two slots.
        let file = disk.root().join(MARK_FILE).display().to_string();
        tracing::warn!(file, slot, %error, "one of the two slots of the sync mark is damaged; using the other");
    }
    Ok(mark.ok())
}

impl MarkFile {
    /// Creates the `SYNCED` file of a new node, and writes the first `Mark`.
    pub(crate) fn create<D: Disk>(disk: &D, mark: Mark) -> io::Result<()> {
        Self { generation: 0, slot: 0, flushed_us: 0, now_us: monotonic_us }.record(disk, mark, true)
    }

    /// Opens the `SYNCED` file and returns its newest intact `Mark`, or `None` if neither slot has one.
    pub(crate) fn open<D: Disk>(disk: &D) -> io::Result<(Self, Option<Mark>)> {
        let marks = [read_slot(disk, 0)?, read_slot(disk, 1)?];
        let newest = marks.iter().flatten().copied().max_by_key(|mark| mark.generation);
        let slot = u64::from(marks.first().copied().flatten() == newest);
        let generation = newest.map_or(0, |mark| mark.generation);
        Ok((Self { generation, slot, flushed_us: 0, now_us: monotonic_us }, newest))
    }

    pub(crate) fn with_clock(self, now_us: fn() -> u64) -> Self {
        Self { now_us, ..self }
    }

    /// Writes `mark` to the `SYNCED` file. Flushes the file if a flush is due or if `now` is true.
    pub(crate) fn record<D: Disk>(&mut self, disk: &D, mark: Mark, now: bool) -> io::Result<()> {
        self.generation = self.generation.saturating_add(1);
        let frame = codec::encode_mark(&Mark { generation: self.generation, ..mark });
        let length = u16::try_from(frame.len()).map_err(io::Error::other)?;
        let bytes = [&[0; MARK_OFFSET][..], &length.to_be_bytes(), &frame].concat();
        disk.write_at(MARK_FILE, self.slot * SLOT_BYTES, &bytes)?;
        let time = (self.now_us)();
        if now || self.flushed_us == 0 || time.saturating_sub(self.flushed_us) >= FLUSH_INTERVAL_US {
            disk.sync_file(MARK_FILE)?;
            self.flushed_us = time;
            self.slot = 1 - self.slot;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemoryDisk;

    #[test]
    fn sync_mark_matches_golden_bytes() {
        let disk = MemoryDisk::new();
        let sequence = codec::group::SEQUENCE_BEFORE_FIRST + 1;
        MarkFile::create(&disk, Mark { sequence, ..Mark::default() }).unwrap();
        let slot = tally::ids::hex(&disk.read(MARK_FILE).unwrap().unwrap());
        assert_eq!(slot, "00".repeat(256) + "001141b8a50f0f01fd01000000000001000000");
    }
}
