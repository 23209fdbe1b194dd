//! Reading an attachment in parts.
//!
//! Invariant: only verified bytes are returned. A first pass checks the SHA-256 and records a checksum per block. Every
//! later read checks the blocks it touches.

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::units;

use crate::engine::Disk;
use crate::error::StoreError;
use crate::records::AttachmentRecord;

pub const PART_BYTES_MAX: usize = 1024 * 1024;
/// Bytes covered by one checksum.
const BLOCK_BYTES: usize = 64 * 1024;
/// Bytes per read while the SHA-256 of the whole file is checked.
const PASS_BYTES: usize = 4 * BLOCK_BYTES;

/// Reads an attachment that was intact when opened. Every call may block on the disk.
#[derive(Clone, Debug)]
pub struct AttachmentFileReader<F> {
    files: F,
    path: String,
    record: AttachmentRecord,
    checksums: Vec<u32>,
}

impl<F: Disk> AttachmentFileReader<F> {
    pub(super) fn check(files: F, path: String, record: AttachmentRecord) -> Result<Self, StoreError> {
        let mut hasher = Sha256::new();
        let mut checksums = Vec::new();
        let mut offset = 0;
        while offset < record.size {
            let length = (record.size - offset).min(units::to_u64(PASS_BYTES));
            let length = usize::try_from(length).unwrap_or(PASS_BYTES);
            let bytes =
                files.read_at(&path, offset, length).map_err(StoreError::file(format!("reading {path}")))?;
            if bytes.is_empty() {
                break;
            }
            hasher.update(&bytes);
            checksums.extend(bytes.chunks(BLOCK_BYTES).map(crc32c::crc32c));
            offset += units::to_u64(bytes.len());
        }
        let found: [u8; 32] = hasher.finalize().into();
        if offset != record.size || found != record.id.0 {
            return Err(StoreError::AttachmentDamaged(hex(&record.id.0)));
        }
        Ok(Self { files, path, record, checksums })
    }

    pub const fn record(&self) -> &AttachmentRecord {
        &self.record
    }

    /// The whole attachment with its trailer, as a data directory and a backup store it.
    pub fn file(&self) -> Result<Vec<u8>, StoreError> {
        let mut bytes = Vec::new();
        for offset in (0..self.record.size).step_by(PART_BYTES_MAX) {
            bytes.extend_from_slice(&self.read(offset, PART_BYTES_MAX)?);
        }
        let trailer = super::record::trailer(&self.record);
        bytes.extend(trailer.map_err(StoreError::file(format!("reading {}", self.path)))?);
        Ok(bytes)
    }

    /// Reads up to `length` bytes from `offset`, but never more than [`PART_BYTES_MAX`]. The result is empty at the end
    /// of the attachment.
    pub fn read(&self, offset: u64, length: usize) -> Result<Bytes, StoreError> {
        let block = units::to_u64(BLOCK_BYTES);
        let size = self.record.size;
        let end = offset.saturating_add(units::to_u64(length.min(PART_BYTES_MAX))).min(size);
        if offset >= end {
            return Ok(Bytes::new());
        }
        let first_block = offset / block;
        let first = first_block * block;
        let last = (end.div_ceil(block) * block).min(size);
        let number = |value: u64| {
            usize::try_from(value).map_err(|_| StoreError::AttachmentRefused("it is too large".to_owned()))
        };
        let bytes = self
            .files
            .read_at(&self.path, first, number(last - first)?)
            .map_err(StoreError::file(format!("reading {}", self.path)))?;
        let known = self.checksums.iter().skip(number(first_block)?);
        let found = bytes.chunks(BLOCK_BYTES).map(crc32c::crc32c);
        let whole = units::to_u64(bytes.len()) == last - first;
        if !whole || found.zip(known).any(|(found, known)| found != *known) {
            return Err(StoreError::AttachmentDamaged(hex(&self.record.id.0)));
        }
        Ok(bytes.slice(number(offset - first)?..number(end - first)?))
    }
}
