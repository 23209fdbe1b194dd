//! Writes an attachment.
//!
//! Invariant: a file gets its final name only after its bytes and record are durable. The name is durable when
//! [`BlobWriter::finish`] returns. A dropped writer leaves nothing behind.

use std::sync::atomic::Ordering;

use sha2::{Digest as _, Sha256};
use tally::ids::{AttachmentId, LogTime, hex};
use tally::units;

use super::files::BlobFiles;
use super::record;
use super::totals::Change;
use super::{Blobs, Condition, STAGING, check_metadata, failed, path_of, quarantine_path, shard_of};
use crate::error::StoreError;
use crate::records::{AttachmentMetadata, BlobRecord};

const BUFFER_BYTES: usize = 256 * 1024;

/// Writes one attachment. Every call may block on the disk.
#[derive(Debug)]
pub struct BlobWriter<F: BlobFiles> {
    blobs: Blobs<F>,
    path: String,
    hasher: Sha256,
    buffer: Vec<u8>,
    written: u64,
    size: u64,
    bytes_max: u64,
    /// Whether there may be a staged file.
    touched: bool,
    /// Whether the staged file has its final name or is otherwise gone.
    settled: bool,
}

impl<F: BlobFiles> BlobWriter<F> {
    pub(super) fn new(blobs: Blobs<F>, bytes_max: u64) -> Result<Self, StoreError> {
        blobs.prepare()?;
        let number = blobs.shared.staged.fetch_add(1, Ordering::Relaxed);
        let path = format!("{STAGING}/{number}");
        Ok(Self {
            blobs,
            path,
            hasher: Sha256::new(),
            buffer: Vec::new(),
            written: 0,
            size: 0,
            bytes_max,
            touched: false,
            settled: false,
        })
    }

    /// Bytes written so far.
    pub const fn size(&self) -> u64 {
        self.size
    }

    /// Appends bytes. Fails beyond the size limit, after which the writer is unusable.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), StoreError> {
        self.size += units::to_u64(bytes.len());
        if self.size > self.bytes_max {
            return Err(StoreError::BlobRefused(format!("it is larger than {} bytes", self.bytes_max)));
        }
        self.hasher.update(bytes);
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() >= BUFFER_BYTES { self.write_out() } else { Ok(()) }
    }

    fn write_out(&mut self) -> Result<(), StoreError> {
        self.touched = true;
        let files = &self.blobs.shared.files;
        files.write_at(&self.path, self.written, &self.buffer).map_err(failed("writing", &self.path))?;
        self.written += units::to_u64(self.buffer.len());
        self.buffer.clear();
        Ok(())
    }

    /// Stores the attachment durably and returns its record. An intact existing copy is kept and renewed; a damaged one
    /// is replaced.
    pub fn finish(self, about: &AttachmentMetadata, at: LogTime) -> Result<BlobRecord, StoreError> {
        self.finish_as(None, about, at)
    }

    /// Like [`Self::finish`], but fails if an expected name is given and the content does not match it.
    pub fn finish_as(
        mut self,
        expected: Option<AttachmentId>,
        about: &AttachmentMetadata,
        at: LogTime,
    ) -> Result<BlobRecord, StoreError> {
        check_metadata(about)?;
        let id = AttachmentId(std::mem::take(&mut self.hasher).finalize().into());
        if expected.is_some_and(|expected| expected != id) {
            return Err(StoreError::BlobRefused(format!("its SHA-256 is {}", hex(&id.0))));
        }
        let record = BlobRecord { generation: 1, id, size: self.size, stored_at: at, about: about.clone() };
        let trailer = record::trailer(&record).map_err(failed("writing", &self.path))?;
        self.buffer.extend_from_slice(&trailer);
        self.write_out()?;
        self.blobs.shared.files.sync_file(&self.path).map_err(failed("flushing", &self.path))?;
        self.commit(&record)
    }

    fn commit(&mut self, record: &BlobRecord) -> Result<BlobRecord, StoreError> {
        let blobs = self.blobs.clone();
        let (id, path) = (record.id, path_of(record.id));
        blobs.flush_directory(id)?;
        if blobs.check(id)? == Condition::Whole && blobs.renew(id, record.stored_at)? {
            return blobs.record(id)?.ok_or_else(|| StoreError::BlobRefused("it was removed".to_owned()));
        }
        let shard = shard_of(id);
        let _held = blobs.shard(shard);
        // Another writer of the same bytes may have finished first; either file is good. A file of another length is
        // damaged, and its share of the totals is unknown.
        let replaced = if blobs.contains(id)? { Some(blobs.size(&path)?) } else { None };
        let change = match replaced {
            None => Some(Change::Added(record.size)),
            Some(size) if size == record.size => Some(Change::None),
            Some(_) => None,
        };
        let (files, tracker) = (&blobs.shared.files, &blobs.shared.tracker);
        tracker.begin(files)?;
        let renamed = files.rename(&self.path, &path);
        tracker.end(shard, change.filter(|_| renamed.is_ok()));
        self.settled = renamed.is_ok();
        renamed.map_err(failed("renaming", &path))?;
        remove_quarantined(&blobs, id);
        Ok(record.clone())
    }
}

/// Removes the quarantined copy once an intact one has arrived.
fn remove_quarantined<F: BlobFiles>(blobs: &Blobs<F>, id: AttachmentId) {
    let files = &blobs.shared.files;
    let path = quarantine_path(id);
    if blobs.set_aside_count() > 0 && files.exists(&path).unwrap_or(false) && files.remove_tree(&path).is_ok()
    {
        blobs.shared.damaged.update(Ordering::AcqRel, Ordering::Acquire, |count| count.saturating_sub(1));
    }
}

impl<F: BlobFiles> Drop for BlobWriter<F> {
    fn drop(&mut self) {
        if self.settled || !self.touched {
            return;
        }
        if let Err(error) = self.blobs.shared.files.remove_tree(&self.path) {
            // The next start removes it.
            tracing::warn!(%error, path = self.path, "an unfinished attachment could not be removed");
        }
    }
}
