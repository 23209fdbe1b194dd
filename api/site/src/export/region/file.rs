//! An export file, which clients may read while it is being generated.
//!
//! Invariant: a reader gets the end of the file only if the file is whole. The file's size counts against the disk budget
//! until the file has left the cache and its last download has ended.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use api_reads::ports::{AttachmentError, ConfirmationTime, Content, ScratchFile};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::units;
use tokio::sync::{RwLock, watch};

/// The state that a file shows.
#[derive(Clone, Copy, Debug, Default)]
pub struct Moment {
    /// The version of the region's sums.
    pub(super) version: u64,
    pub index: u64,
    /// When that state was last confirmed to be current.
    pub confirmed: ConfirmationTime,
}

#[derive(Default)]
struct Extent {
    bytes: u64,
    /// The `ETag`, once the file is whole.
    tag: Option<String>,
}

pub struct ExportFile {
    content: RwLock<Box<dyn ScratchFile>>,
    extent: watch::Receiver<Extent>,
    /// The total size of all export files.
    disk_usage: Arc<AtomicU64>,
    pub moment: Moment,
}

impl ExportFile {
    /// The bytes written so far.
    pub fn size(&self) -> u64 {
        self.extent.borrow().bytes
    }

    /// The `ETag`, including its quotes. `None` until the file is whole.
    pub fn tag(&self) -> Option<String> {
        self.extent.borrow().tag.clone()
    }
}

impl Drop for ExportFile {
    fn drop(&mut self) {
        self.disk_usage.fetch_sub(self.size(), Ordering::Relaxed);
    }
}

impl Content for ExportFile {
    /// Waits for bytes that are not written yet, at most until generation times out.
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        Box::pin(async move {
            let is_known = |extent: &Extent| extent.bytes > offset || extent.tag.is_some();
            if self.extent.clone().wait_for(is_known).await.is_err() {
                return Err(AttachmentError::Store("the export was not finished".to_owned()));
            }
            self.content.read().await.read(offset, length).await
        })
    }
}

/// Appends to an export file. If it is dropped before [`Self::finish`], all downloads of the file fail.
pub(super) struct FileWriter {
    pub(super) file: Arc<ExportFile>,
    extent: watch::Sender<Extent>,
    digest: Sha256,
}

impl FileWriter {
    pub(super) fn new(content: Box<dyn ScratchFile>, moment: Moment, disk_usage: Arc<AtomicU64>) -> Self {
        let (sender, extent) = watch::channel(Extent::default());
        let file = Arc::new(ExportFile { content: RwLock::new(content), extent, disk_usage, moment });
        Self { file, extent: sender, digest: Sha256::new() }
    }

    pub(super) async fn write(&mut self, bytes: Bytes) -> Result<(), AttachmentError> {
        let length = units::to_u64(bytes.len());
        self.digest.update(&bytes);
        self.file.content.write().await.write(bytes).await?;
        self.grow(length);
        Ok(())
    }

    pub(super) fn grow(&self, bytes: u64) {
        self.file.disk_usage.fetch_add(bytes, Ordering::Relaxed);
        self.extent.send_modify(|extent| extent.bytes += bytes);
    }

    pub(super) fn finish(self) -> Arc<ExportFile> {
        let tag = format!("\"{}\"", hex(self.digest.finalize().get(..16).unwrap_or_default()));
        self.extent.send_modify(|extent| extent.tag = Some(tag));
        self.file
    }
}
