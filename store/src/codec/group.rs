//! A group is the data that one flush adds to a log segment. `docs/developing/data-format.md` has the layout.
//!
//! Invariant: the checksums of header and body are salted with the node's incarnation and the segment's number. So
//! neither the old content of a recycled segment nor text inside an entry can be mistaken for a group.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use std::ops::Range;

use bytes::{Buf as _, BufMut as _};

use super::entry::{append_entry, entry_bytes};
use super::frame::{CodecError, Format};
use super::meta::{LogPositions, decode_positions, encode_positions};
use crate::entry::LogEntry;

/// Size of a group's header. Its fields are: format byte, header checksum, sequence number, length of the entries,
/// length of the body, body checksum.
const HEADER_BYTES: usize = 1 + 4 + 8 + 8 + 8 + 4;
/// Offset at which the checksummed part of the header begins.
const COVERED_FROM: usize = 5;
/// Size of the prefix before each entry: its index and length.
const ENTRY_PREFIX_BYTES: usize = 8 + 4;
/// Group sequence numbers start just above this value, which `RocksDB`'s own sequence numbers never reach. So a higher
/// number in the `SYNCED` file proves that the log has segments.
pub(crate) const SEQUENCE_BEFORE_FIRST: u64 = 1 << 48;
/// Upper bound on the number of groups (one per log flush). A node does not write this many in thirty years.
const GROUPS_MAX: u64 = 1 << 44;

/// The initial CRC value for every checksum in one log segment.
#[derive(Clone, Copy)]
pub(crate) struct Salt(u32);

impl Salt {
    pub(crate) fn of(incarnation: &[u8; 16], segment: u64) -> Self {
        Self(crc32c::crc32c_append(crc32c::crc32c(incarnation), &segment.to_be_bytes()))
    }

    fn checksum(self, bytes: &[u8]) -> u32 {
        crc32c::crc32c_append(self.0, bytes)
    }
}

/// A group that is being built: entries can still be added.
pub(crate) struct OpenGroup(Vec<u8>);

impl OpenGroup {
    pub(crate) fn new() -> Self {
        let mut bytes = Vec::with_capacity(4_096);
        bytes.resize(HEADER_BYTES, 0);
        Self(bytes)
    }

    /// Adds an entry. Returns where its value lies in the group.
    pub(crate) fn push(&mut self, entry: &LogEntry) -> Range<usize> {
        self.0.put_u64(entry.id.index);
        // The length fits in a `u32`, because the protocol between nodes limits an entry to 4 MiB.
        self.0.put_u32(u32::try_from(entry_bytes(entry)).unwrap_or(u32::MAX));
        let begin = self.0.len();
        append_entry(entry, &mut self.0);
        begin..self.0.len()
    }

    /// Adds the header and `positions` to the entries, and returns the encoded group.
    pub(crate) fn seal(self, salt: Salt, sequence: u64, positions: &LogPositions) -> Vec<u8> {
        let mut bytes = self.0;
        let entries_bytes = bytes.len().saturating_sub(HEADER_BYTES);
        bytes.extend_from_slice(&encode_positions(positions));
        with_header(bytes, salt, sequence, entries_bytes)
    }
}

/// Fills in the header, in the space reserved at the start of `bytes`.
fn with_header(mut bytes: Vec<u8>, salt: Salt, sequence: u64, entries_bytes: usize) -> Vec<u8> {
    let (header, body) = bytes.split_at_mut(HEADER_BYTES);
    let (mut front, covered) = header.split_at_mut(COVERED_FROM);
    let mut fields = &mut *covered;
    fields.put_u64(sequence);
    fields.put_u64(tally::units::to_u64(entries_bytes));
    fields.put_u64(tally::units::to_u64(body.len()));
    fields.put_u32(salt.checksum(body));
    front.put_u8(Format::GroupV1.byte());
    front.put_u32(salt.checksum(covered));
    bytes
}

/// A decoded group (the data of one flush) whose checksums are valid.
#[derive(Debug, Eq, PartialEq)]
pub(crate) struct Group {
    pub(crate) sequence: u64,
    /// The index of each entry, and where its value lies in the group.
    pub(crate) entries: Vec<(u64, Range<usize>)>,
    pub(crate) positions: LogPositions,
    pub(crate) bytes: usize,
}

/// Verifies the header at the start of `bytes` and returns its checksummed fields. `None` if there is no valid header.
fn header(salt: Salt, bytes: &[u8]) -> Option<&[u8]> {
    let (mut front, covered) = bytes.first_chunk::<HEADER_BYTES>()?.split_at(COVERED_FROM);
    (front.get_u8() == Format::GroupV1.byte() && front.get_u32() == salt.checksum(covered)).then_some(covered)
}

/// Whether `bytes` contains a valid group header at any offset other than 0. Such a later group proves that the group
/// at offset 0 was flushed.
pub(crate) fn has_later_group(salt: Salt, bytes: &[u8]) -> bool {
    let starts = bytes.iter().enumerate().skip(1).filter(|(_, byte)| **byte == Format::GroupV1.byte());
    let mut headers = starts.filter_map(|(start, _)| header(salt, &bytes[start..]));
    // A recycled segment holds megabytes of old data, so a checksum can match by chance. Check the sequence number too.
    headers.any(|mut fields| fields.get_u64().wrapping_sub(SEQUENCE_BEFORE_FIRST) < GROUPS_MAX)
}

/// Reads the group at the start of `bytes`. `None` if there is none or its checksum is wrong.
pub(crate) fn decode_group(salt: Salt, bytes: &[u8]) -> Result<Option<Group>, CodecError> {
    let Some(mut fields) = header(salt, bytes) else { return Ok(None) };
    let sequence = fields.get_u64();
    let mut end = || usize::try_from(fields.get_u64()).unwrap_or(usize::MAX).saturating_add(HEADER_BYTES);
    let entries_end = end();
    let group_end = end();
    if bytes.get(HEADER_BYTES..group_end).is_none_or(|body| salt.checksum(body) != fields.get_u32()) {
        return Ok(None);
    }
    let positions = decode_positions(bytes.get(entries_end..group_end).ok_or(CodecError::Short)?)?;
    let mut entries = Vec::new();
    let mut offset = HEADER_BYTES;
    while offset != entries_end {
        let begin = offset.saturating_add(ENTRY_PREFIX_BYTES);
        let mut prefix =
            bytes.get(offset..begin).filter(|_| begin <= entries_end).ok_or(CodecError::Short)?;
        let index = prefix.get_u64();
        offset = begin.saturating_add(usize::try_from(prefix.get_u32()).unwrap_or(usize::MAX));
        entries.push((index, begin..offset));
    }
    Ok(Some(Group { sequence, entries, positions, bytes: group_end }))
}

/// Fuzzes the decoding of a group's body. The checksums are always valid. The first input byte gives the total length
/// of the entries, and the rest is the body.
#[cfg(any(test, fuzzing))]
pub(crate) fn fuzz(data: &[u8]) {
    let Some((entries_bytes, body)) = data.split_first() else { return };
    let salt = Salt(0);
    let bytes = [&[0; HEADER_BYTES], body, &encode_positions(&LogPositions::default())].concat();
    let bytes = with_header(bytes, salt, 1, usize::from(*entries_bytes));
    if let Ok(Some(group)) = decode_group(salt, &bytes) {
        assert!(group.entries.into_iter().all(|(_, value)| bytes.get(value).is_some()));
    }
}
