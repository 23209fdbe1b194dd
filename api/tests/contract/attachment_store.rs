//! An in-memory attachment store, quarantine and scanner, with fault injection.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use api_contract::dto::attachments::LostAttachments;
use api_contract::dto::storage::{StorageStatus, TakeOver};
use api_contract::media::MediaType;
use api_reads::ports::{
    AttachmentError, AttachmentInfo, Attachments, Content, Finding, OpenAttachment, OperationError, Scanner,
    ScannerError, Scratch, ScratchFile,
};
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use sha2::{Digest as _, Sha256};
use tally::attachment::Scan;
use tally::ids::AttachmentId;

/// The bytes that the test scanner reports as a virus.
pub(crate) const BAD: &[u8] = b"jahat sekali";

type AttachmentMap = Arc<Mutex<BTreeMap<AttachmentId, (AttachmentInfo, Bytes)>>>;

/// In-memory implementation of the attachment, scratch and scanner ports.
#[derive(Default)]
pub(crate) struct MemoryAttachments {
    pub(crate) stored: AttachmentMap,
    /// Whether scans fail.
    pub(crate) scanner_gone: AtomicBool,
    pub(crate) disk_full: AtomicBool,
    /// Number of uploads in quarantine.
    pub(crate) waiting: Arc<AtomicUsize>,
}

impl MemoryAttachments {
    /// Stores an attachment without a virus scan, as if it had been uploaded before the scanner could detect the virus
    /// in it.
    pub(crate) fn put(&self, bytes: &[u8]) -> AttachmentInfo {
        put(&self.stored, MediaType::Jpeg, Bytes::copy_from_slice(bytes), None)
    }
}

fn put(stored: &AttachmentMap, media_type: MediaType, bytes: Bytes, scan: Option<Scan>) -> AttachmentInfo {
    let id = AttachmentId(Sha256::digest(&bytes).into());
    let info = AttachmentInfo { id, size: u64::try_from(bytes.len()).unwrap(), media_type, scan };
    stored.lock().unwrap().insert(id, (info.clone(), bytes));
    info
}

fn part(bytes: &[u8], offset: u64, length: usize) -> Bytes {
    let first = usize::try_from(offset).unwrap().min(bytes.len());
    Bytes::copy_from_slice(&bytes[first..first + length.min(bytes.len() - first)])
}

struct Upload(Vec<u8>, Arc<AtomicUsize>);

impl Content for Upload {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        async move { Ok(part(&self.0, offset, length)) }.boxed()
    }
}

impl ScratchFile for Upload {
    fn write(&mut self, bytes: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>> {
        self.0.extend_from_slice(&bytes);
        async { Ok(()) }.boxed()
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        self.1.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Scratch for MemoryAttachments {
    fn begin(&self) -> BoxFuture<'_, Result<Box<dyn ScratchFile>, AttachmentError>> {
        self.waiting.fetch_add(1, Ordering::Relaxed);
        let waiting: Box<dyn ScratchFile> = Box::new(Upload(Vec::new(), Arc::clone(&self.waiting)));
        async { Ok(waiting) }.boxed()
    }
}

impl Scanner for MemoryAttachments {
    fn scan<'a>(&'a self, content: &'a dyn Content) -> BoxFuture<'a, Result<Finding, ScannerError>> {
        async move {
            if self.scanner_gone.load(Ordering::Relaxed) {
                return Err(ScannerError("gone".to_owned()));
            }
            let bytes = content.read(0, 20_000_000).await.map_err(|error| ScannerError(error.to_string()))?;
            let bad = bytes.windows(BAD.len()).any(|window| window == BAD);
            Ok(Finding { engine: "Uji 1.0".to_owned(), found: bad.then(|| "Uji.Jahat".to_owned()) })
        }
        .boxed()
    }
}

impl Attachments for MemoryAttachments {
    fn lost(&self, _after: Option<AttachmentId>) -> BoxFuture<'_, Result<LostAttachments, AttachmentError>> {
        async { Ok(LostAttachments::default()) }.boxed()
    }

    fn admit(&self) -> Result<(), AttachmentError> {
        if self.disk_full.load(Ordering::Relaxed) { Err(AttachmentError::DiskFull) } else { Ok(()) }
    }

    fn store(
        &self,
        bytes: Bytes,
        media_type: MediaType,
        scan: Scan,
    ) -> BoxFuture<'_, Result<AttachmentInfo, AttachmentError>> {
        async move { Ok(put(&self.stored, media_type, bytes, Some(scan))) }.boxed()
    }

    fn cdn_url(&self, _: AttachmentId) -> BoxFuture<'_, Option<String>> {
        async { None }.boxed()
    }

    fn status(&self) -> BoxFuture<'_, Result<StorageStatus, AttachmentError>> {
        async { Ok(StorageStatus { storage: "nodes".to_owned(), ..StorageStatus::default() }) }.boxed()
    }

    fn check_bucket(&self) -> BoxFuture<'_, Result<(), OperationError>> {
        async { Err(OperationError::Precondition(texts::bucket_failing("there is none"))) }.boxed()
    }

    fn choose(
        &self,
        _: tally::storage::Storage,
        _: Option<TakeOver>,
    ) -> BoxFuture<'_, Result<(), OperationError>> {
        self.check_bucket()
    }

    fn open(&self, id: AttachmentId) -> BoxFuture<'_, Result<OpenAttachment, AttachmentError>> {
        let found = self.stored.lock().unwrap().get(&id).cloned();
        async move {
            let (info, bytes) = found.ok_or(AttachmentError::Unknown)?;
            Ok(OpenAttachment { info, content: Box::new(bytes) })
        }
        .boxed()
    }

    fn describe(
        &self,
        ids: Vec<AttachmentId>,
    ) -> BoxFuture<'_, Result<Vec<Option<AttachmentInfo>>, AttachmentError>> {
        let stored = self.stored.lock().unwrap();
        let known = ids.iter().map(|id| stored.get(id).map(|(info, _)| info.clone())).collect();
        async { Ok(known) }.boxed()
    }

    fn list(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> BoxFuture<'_, Result<Vec<AttachmentId>, AttachmentError>> {
        let stored = self.stored.lock().unwrap();
        let later = stored.keys().filter(|id| after.is_none_or(|after| **id > after));
        let page = later.take(limit).copied().collect();
        async { Ok(page) }.boxed()
    }

    fn rescanned(&self, info: AttachmentInfo) -> BoxFuture<'_, Result<(), AttachmentError>> {
        self.stored.lock().unwrap().entry(info.id).and_modify(|(known, _)| *known = info);
        async { Ok(()) }.boxed()
    }
}
