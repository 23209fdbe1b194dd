//! The trailer of an attachment's file: the attachment's identity and metadata.
//!
//! Invariant: a file is the content followed by two slots of [`SLOT_BYTES`]. The newest intact slot holds the current
//! record. An update writes the other slot, so a crash leaves either the old record or the new one.

use sha2::{Digest as _, Sha256};
use tally::ids::{AttachmentId, LogTime};

use crate::codec;
use crate::engine::Disk;
use crate::records::{AttachmentMetadata, AttachmentRecord};

/// Size of a slot, in bytes. A slot holds a frame's length (2 bytes), the frame, then zero padding.
const SLOT_BYTES: usize = 256;
/// Size of the trailer that follows the content.
pub const TRAILER_BYTES: u64 = 512;

const _: () = assert!(TRAILER_BYTES == 2 * 256 && SLOT_BYTES == 256);

fn slot(record: &AttachmentRecord) -> std::io::Result<Vec<u8>> {
    let frame = codec::encode_attachment_record(record);
    let mut bytes = u16::try_from(frame.len()).map_err(std::io::Error::other)?.to_be_bytes().to_vec();
    bytes.extend_from_slice(&frame);
    if bytes.len() > SLOT_BYTES {
        return Err(std::io::Error::other("the record is larger than its slot"));
    }
    bytes.resize(SLOT_BYTES, 0);
    Ok(bytes)
}

/// The file of an attachment that is stored elsewhere than on a node.
pub fn file_of(
    content: &[u8],
    id: AttachmentId,
    about: AttachmentMetadata,
    stored_at: LogTime,
) -> std::io::Result<Vec<u8>> {
    let record =
        AttachmentRecord { generation: 1, id, size: tally::units::to_u64(content.len()), stored_at, about };
    Ok([content, &trailer(&record)?].concat())
}

/// Whether a file has the content that `id` names, and a record that a node can read.
pub fn is_intact(id: AttachmentId, file: &[u8]) -> bool {
    let Some((content, trailer)) = file.split_last_chunk::<{ 2 * SLOT_BYTES }>() else { return false };
    let fits =
        |record: AttachmentRecord| record.id == id && record.size == tally::units::to_u64(content.len());
    trailer.chunks(SLOT_BYTES).filter_map(parse).any(fits) && Sha256::digest(content)[..] == id.0
}

/// The trailer of a new file: the record in the first slot, and an empty second slot.
pub(super) fn trailer(record: &AttachmentRecord) -> std::io::Result<Vec<u8>> {
    let mut bytes = slot(record)?;
    bytes.resize(SLOT_BYTES * 2, 0);
    Ok(bytes)
}

fn parse(slot: &[u8]) -> Option<AttachmentRecord> {
    let (length, rest) = slot.split_first_chunk::<2>()?;
    codec::decode_attachment_record(rest.get(..usize::from(u16::from_be_bytes(*length)))?).ok()
}

/// Reads the record from a file's trailer, with the number of the slot that holds it. Returns `None` unless the record
/// matches `id` and the file's length.
pub(super) fn read<F: Disk>(
    files: &F,
    path: &str,
    id: AttachmentId,
) -> std::io::Result<Option<(AttachmentRecord, usize)>> {
    let Some(size) = files.size(path)?.checked_sub(TRAILER_BYTES) else { return Ok(None) };
    let bytes = files.read_at(path, size, SLOT_BYTES * 2)?;
    let slots = bytes.chunks(SLOT_BYTES).enumerate();
    let whole = slots.filter_map(|(place, slot)| parse(slot).map(|record| (record, place)));
    let newest = whole.max_by_key(|(record, _)| record.generation);
    Ok(newest.filter(|(record, _)| record.id == id && record.size == size))
}

/// Writes a newer record into the slot that does not hold the current record.
pub(super) fn write<F: Disk>(
    files: &F,
    path: &str,
    record: &AttachmentRecord,
    present: usize,
) -> std::io::Result<()> {
    let other = if present == 0 { tally::units::to_u64(SLOT_BYTES) } else { 0 };
    files.write_at(path, record.size + other, &slot(record)?)?;
    files.sync_file(path)
}
