//! The stored metadata and totals of attachments.

use tally::attachment::AttachmentMetadata;
use tally::ids::{AttachmentId, LogTime};

/// An attachment's metadata record. The attachment's file ends with two slots, and each slot holds one such record.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AttachmentRecord {
    /// Grows with each update, and so identifies the newer slot.
    pub generation: u64,
    /// SHA-256 of the bytes.
    pub id: AttachmentId,
    pub size: u64,
    /// When the attachment was stored on this node, or last marked as still needed. The time comes from the Raft log.
    pub stored_at: LogTime,
    pub about: AttachmentMetadata,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Totals {
    pub count: u64,
    pub bytes: u64,
    /// Whether `count` and `bytes` are exact. If not, the attachments are being counted again.
    pub exact: bool,
}
