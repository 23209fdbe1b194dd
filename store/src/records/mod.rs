//! Plain data types for attachments, the state, snapshots and backups. `codec` encodes them.
//!
//! They are defined here so that `codec` does not depend on the modules that call it. Those modules re-export the
//! types.

mod attachment;
mod log_batch;
mod manifest;
mod sums;

pub use attachment::{AttachmentRecord, Totals};
pub use log_batch::{BatchEntry, LogBatch, LogLink};
pub use manifest::{BackupManifest, BackupObject, Manifest, ManifestFile, ObjectKind, SnapshotMeta};
pub use sums::{BUCKETS, StateSums};
pub use tally::attachment::{AttachmentMetadata, ENGINE_BYTES_MAX, MediaType, Scan, ScanResult};

/// The amount by which the log index jumps ahead at the start of a new epoch.
pub const INDEX_LEAP: u64 = 1_000_000_000;
