//! A log entry on disk: `{format, CRC-32C, kind, term, payload}`; its index is its key.
//!
//! Invariant: the checksum covers the index too, so an entry under the wrong key is detected. The payload is copied,
//! never parsed.

use bytes::Bytes;

use super::frame::{CodecError, Format};
use crate::entry::{LogEntry, LogId, Payload};

/// Size of the header: format byte, checksum, kind and term.
const HEADER_BYTES: usize = 1 + 4 + 1 + 8;
/// Where the checksummed part begins.
const COVERED_FROM: usize = 5;

const KIND_BLANK: u8 = 1;
const KIND_PROPOSAL: u8 = 2;
const KIND_MEMBERSHIP: u8 = 3;

fn checksum(index: u64, covered: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&index.to_be_bytes()), covered)
}

pub fn encode_entry(entry: &LogEntry) -> Vec<u8> {
    let mut value = Vec::with_capacity(entry_bytes(entry));
    append_entry(entry, &mut value);
    value
}

pub(super) fn entry_bytes(entry: &LogEntry) -> usize {
    HEADER_BYTES + entry.payload.size()
}

pub(super) fn append_entry(entry: &LogEntry, buffer: &mut Vec<u8>) {
    let (kind, payload): (u8, &[u8]) = match &entry.payload {
        Payload::Blank => (KIND_BLANK, &[]),
        Payload::Proposal(frame) => (KIND_PROPOSAL, frame),
        Payload::Membership(frame) => (KIND_MEMBERSHIP, frame),
    };
    let begin = buffer.len();
    buffer.extend_from_slice(&[Format::EntryV1.byte(), 0, 0, 0, 0, kind]);
    buffer.extend_from_slice(&entry.id.term.to_be_bytes());
    buffer.extend_from_slice(payload);
    let value = &mut buffer[begin..];
    let checksum = checksum(entry.id.index, &value[COVERED_FROM..]);
    value[1..COVERED_FROM].copy_from_slice(&checksum.to_be_bytes());
}

pub(crate) fn decode_entry(index: u64, value: &Bytes) -> Result<LogEntry, CodecError> {
    let (header, payload) = value.split_first_chunk::<HEADER_BYTES>().ok_or(CodecError::Short)?;
    let [format, c0, c1, c2, c3, kind, term @ ..] = *header;
    if format != Format::EntryV1.byte() {
        return Err(CodecError::UnknownFormat(format));
    }
    if checksum(index, &value[COVERED_FROM..]) != u32::from_be_bytes([c0, c1, c2, c3]) {
        return Err(CodecError::Checksum);
    }
    let frame = || value.slice(HEADER_BYTES..);
    let payload = match kind {
        KIND_BLANK if payload.is_empty() => Payload::Blank,
        KIND_PROPOSAL => Payload::Proposal(frame()),
        KIND_MEMBERSHIP => Payload::Membership(frame()),
        _ => return Err(CodecError::Value("kind of entry")),
    };
    Ok(LogEntry { id: LogId { term: u64::from_be_bytes(term), index }, payload })
}
