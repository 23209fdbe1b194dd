//! Writes an attachment.
//!
//! Invariant: a file gets its final name only after its bytes and record are durable. The name is durable when
//! [`AttachmentWriter::finish`] returns. A dropped writer leaves nothing behind.

use std::sync::atomic::Ordering;

use sha2::{Digest as _, Sha256};
use tally::ids::{AttachmentId, LogTime, hex};
use tally::units;

use super::record;
use super::totals::Change;
use super::{
    AttachmentFiles, Condition, STAGING, check_metadata, failed, path_of, quarantine_path, shard_of,
};
use crate::engine::Disk;
use crate::error::StoreError;
use crate::records::{AttachmentMetadata, AttachmentRecord};

const BUFFER_BYTES: usize = 256 * 1024;

/// Writes one attachment. Every call may block on the disk.
#[derive(Debug)]
pub struct AttachmentWriter<F: Disk> {
    attachment_files: AttachmentFiles<F>,
    path: String,
    hasher: Sha256,
    buffer: Vec<u8>,
    written: u64,
    size: u64,
    bytes_max: u64,
    /// Whether there may be a staged file.
    touched: bool,
    /// Whether the staged file is gone, for example because it was renamed to its final name.
    settled: bool,
}

impl<F: Disk> AttachmentWriter<F> {
    pub(super) fn new(attachment_files: AttachmentFiles<F>, bytes_max: u64) -> Result<Self, StoreError> {
        attachment_files.prepare()?;
        let number = attachment_files.shared.staged.fetch_add(1, Ordering::Relaxed);
        let path = format!("{STAGING}/{number}");
        Ok(Self {
            attachment_files,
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

    /// Appends bytes. Fails if the attachment would exceed its size limit; the writer is then unusable.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), StoreError> {
        self.size += units::to_u64(bytes.len());
        if self.size > self.bytes_max {
            return Err(StoreError::AttachmentRefused(format!("it is larger than {} bytes", self.bytes_max)));
        }
        self.hasher.update(bytes);
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() >= BUFFER_BYTES { self.write_out() } else { Ok(()) }
    }

    fn write_out(&mut self) -> Result<(), StoreError> {
        self.touched = true;
        let files = &self.attachment_files.shared.files;
        files.write_at(&self.path, self.written, &self.buffer).map_err(failed("writing", &self.path))?;
        self.written += units::to_u64(self.buffer.len());
        self.buffer.clear();
        Ok(())
    }

    /// Stores the attachment durably and returns its record. If an intact copy exists, keeps it and records that it is
    /// still needed at log time `at`. A damaged copy is replaced.
    pub fn finish(self, about: &AttachmentMetadata, at: LogTime) -> Result<AttachmentRecord, StoreError> {
        self.finish_as(None, about, at)
    }

    /// Like [`Self::finish`], but fails if `expected` is given and differs from the content's SHA-256.
    pub fn finish_as(
        mut self,
        expected: Option<AttachmentId>,
        about: &AttachmentMetadata,
        at: LogTime,
    ) -> Result<AttachmentRecord, StoreError> {
        check_metadata(about)?;
        let id = AttachmentId(std::mem::take(&mut self.hasher).finalize().into());
        if expected.is_some_and(|expected| expected != id) {
            return Err(StoreError::AttachmentRefused(format!("its SHA-256 is {}", hex(&id.0))));
        }
        let record =
            AttachmentRecord { generation: 1, id, size: self.size, stored_at: at, about: about.clone() };
        let trailer = record::trailer(&record).map_err(failed("writing", &self.path))?;
        self.buffer.extend_from_slice(&trailer);
        self.write_out()?;
        self.attachment_files.shared.files.sync_file(&self.path).map_err(failed("flushing", &self.path))?;
        self.commit(&record)
    }

    fn commit(&mut self, record: &AttachmentRecord) -> Result<AttachmentRecord, StoreError> {
        let attachment_files = self.attachment_files.clone();
        let id = record.id;
        let path = path_of(id);
        attachment_files.flush_directory(id)?;
        if attachment_files.check(id)? == Condition::Whole && attachment_files.renew(id, record.stored_at)? {
            return attachment_files
                .record(id)?
                .ok_or_else(|| StoreError::AttachmentRefused("it was removed".to_owned()));
        }
        let shard = shard_of(id);
        let _held = attachment_files.shard(shard);
        // The rename may replace a file. If another writer stored the same bytes first, disk usage does not change. A
        // replaced file of a different length is damaged, and the change to the tracked disk usage is then unknown.
        let replaced =
            if attachment_files.contains(id)? { Some(attachment_files.size(&path)?) } else { None };
        let change = match replaced {
            None => Some(Change::Added(record.size)),
            Some(size) if size == record.size => Some(Change::None),
            Some(_) => None,
        };
        let files = &attachment_files.shared.files;
        let tracker = &attachment_files.shared.tracker;
        tracker.begin(files)?;
        let renamed = files.rename(&self.path, &path);
        tracker.end(shard, change.filter(|_| renamed.is_ok()));
        self.settled = renamed.is_ok();
        renamed.map_err(failed("renaming", &path))?;
        remove_quarantined(&attachment_files, id);
        Ok(record.clone())
    }
}

/// Removes the quarantined copy, if there is one.
pub(super) fn remove_quarantined<F: Disk>(attachment_files: &AttachmentFiles<F>, id: AttachmentId) {
    let files = &attachment_files.shared.files;
    let path = quarantine_path(id);
    if attachment_files.quarantined_count() > 0
        && files.exists(&path).unwrap_or(false)
        && files.remove_tree(&path).is_ok()
    {
        attachment_files
            .shared
            .damaged
            .update(Ordering::AcqRel, Ordering::Acquire, |count| count.saturating_sub(1));
    }
}

impl<F: Disk> Drop for AttachmentWriter<F> {
    fn drop(&mut self) {
        if self.settled || !self.touched {
            return;
        }
        if let Err(error) = self.attachment_files.shared.files.remove_tree(&self.path) {
            // The staged file will be removed at the next startup.
            tracing::warn!(%error, path = self.path, "an unfinished attachment could not be removed");
        }
    }
}
