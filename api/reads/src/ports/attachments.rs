//! Ports for uploading, scanning and serving attachments.
//!
//! Invariant: bytes are streamed in chunks. An upload stays in a temporary file until the scanner has read all of it.
//! It is acknowledged once the bucket or a majority of the nodes has it. Downloads serve only bytes that were verified
//! against their hash.

use api_contract::dto::attachments::LostAttachments;
use api_contract::dto::storage::{StorageStatus, TakeOver};
use api_contract::media::MediaType;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use tally::attachment::Scan;
use tally::ids::AttachmentId;
use tally::storage::Storage;

use super::errors::OperationError;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AttachmentInfo {
    /// SHA-256 of its bytes.
    pub id: AttachmentId,
    /// Size in bytes.
    pub size: u64,
    /// The detected type.
    pub media_type: MediaType,
    /// The last scan; `None` before the first.
    pub scan: Option<Scan>,
}

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum AttachmentError {
    /// No reachable node has the attachment.
    #[error("no node has the attachment")]
    Unknown,
    /// The attachment exceeds the size limit or is otherwise unacceptable.
    #[error("{0}")]
    Refused(String),
    /// Too few nodes stored the attachment, or none answered in time. A retry may succeed.
    #[error("{0}")]
    Unavailable(String),
    /// The bucket returned corrupt data, and there is no other copy of the attachment.
    #[error("the attachment is damaged")]
    Damaged,
    /// A request to the bucket failed. A retry may succeed.
    #[error("{0}")]
    Bucket(String),
    #[error("too little disk space for attachments")]
    DiskFull,
    /// The disk of this node failed.
    #[error("the attachment store failed: {0}")]
    Store(String),
}

/// A source of bytes that the caller reads in chunks.
pub trait Content: Send + Sync {
    /// Reads up to `length` bytes from `offset`, at most 1 MiB. Empty at the end.
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>>;
}

impl Content for Bytes {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        let rest = self.slice(usize::try_from(offset).unwrap_or(usize::MAX).min(self.len())..);
        Box::pin(async move { Ok(rest.slice(..length.min(rest.len()))) })
    }
}

/// A complete attachment, verified against its hash when opened.
pub struct OpenAttachment {
    pub info: AttachmentInfo,
    pub content: Box<dyn Content>,
}

/// A temporary file. It disappears when dropped or when the process ends.
pub trait ScratchFile: Content {
    fn write(&mut self, bytes: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>>;
}

/// Temporary storage for two kinds of file: uploads that await their virus scan, and exports that are being downloaded.
pub trait Scratch: Send + Sync + 'static {
    /// Creates a temporary file.
    fn begin(&self) -> BoxFuture<'_, Result<Box<dyn ScratchFile>, AttachmentError>>;
}

/// The result of a complete scan.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Finding {
    /// The scanner's name and signature version.
    pub engine: String,
    /// The scanner's name for the malware; `None` if clean.
    pub found: Option<String>,
}

/// The scan did not complete. The upload must then be refused.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{0}")]
pub struct ScannerError(pub String);

/// A virus scanner.
pub trait Scanner: Send + Sync + 'static {
    /// Scans all of the content, within a deadline.
    fn scan<'a>(&'a self, content: &'a dyn Content) -> BoxFuture<'a, Result<Finding, ScannerError>>;
    /// Like [`Self::scan`], for a small test file. It waits behind no upload, and neither raises nor ends an alarm.
    fn trial<'a>(&'a self, content: &'a dyn Content) -> BoxFuture<'a, Result<Finding, ScannerError>> {
        self.scan(content)
    }
}

/// Photos and scans of forms, on the nodes or in a bucket.
pub trait Attachments: Send + Sync + 'static {
    /// Fails if an upload would be refused at this moment. Call it first, to avoid receiving a body in vain.
    fn admit(&self) -> Result<(), AttachmentError>;
    /// Stores an upload. Resolves once a majority has it on disk, or the bucket has confirmed it.
    fn store(
        &self,
        bytes: Bytes,
        media_type: MediaType,
        scan: Scan,
    ) -> BoxFuture<'_, Result<AttachmentInfo, AttachmentError>>;
    /// The attachment's CDN URL. `None` if no CDN is configured, or if the bucket has no copy that may be served.
    fn cdn_url(&self, id: AttachmentId) -> BoxFuture<'_, Option<String>>;
    /// Opens an attachment, fetching it from another node if it is missing here. Does not check whether an accepted
    /// form refers to the attachment; the caller must check that with [`super::StateView`].
    fn open(&self, id: AttachmentId) -> BoxFuture<'_, Result<OpenAttachment, AttachmentError>>;
    /// Returns the metadata of the given attachments, in order. Metadata that this node lacks is fetched from another
    /// node. An entry is `None` if it was not available in time.
    fn describe(
        &self,
        ids: Vec<AttachmentId>,
    ) -> BoxFuture<'_, Result<Vec<Option<AttachmentInfo>>, AttachmentError>>;
    /// Lists the attachments on this node or in the bucket, in ID order, starting after `after`. `limit` is
    /// approximate.
    fn list(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> BoxFuture<'_, Result<Vec<AttachmentId>, AttachmentError>>;
    /// Finds lost attachments, one page per call. For each attachment that an accepted form refers to, asks all nodes
    /// whether they have a copy.
    fn lost(&self, after: Option<AttachmentId>) -> BoxFuture<'_, Result<LostAttachments, AttachmentError>>;
    /// Stores a new virus scan result on this node. If the bucket holds a different verdict (clean or infected),
    /// updates the bucket too.
    fn rescanned(&self, info: AttachmentInfo) -> BoxFuture<'_, Result<(), AttachmentError>>;
    /// Where attachments are stored, and this node's progress in moving them to or from the bucket.
    fn status(&self) -> BoxFuture<'_, Result<StorageStatus, AttachmentError>>;
    /// Checks that this node can use its configured bucket.
    fn check_bucket(&self) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Sets where the whole cluster stores attachments. This begins or ends a migration to or from the bucket.
    fn choose(
        &self,
        storage: Storage,
        take_over: Option<TakeOver>,
    ) -> BoxFuture<'_, Result<(), OperationError>>;
}
