//! Backups: a snapshot stored as content-addressed objects, in a directory that many backups share.
//!
//! ```text
//! DIR/FORMAT                     `rakit backup format N`
//! DIR/objects/AB/SHA256          an object; AB is the beginning of its hash
//! DIR/backups/ID.manifest        what a backup consists of, written when all its objects are there
//! DIR/backups/ID.sha256          SHA-256 of the manifest, as sha256sum writes it
//! DIR/partial/SHA256             an object of which a part has arrived
//! DIR/partial/MANIFEST           the manifest of the unfinished backup
//! ```
//!
//! The crate `node-backup` adds the log, the attachments and the records of histories.
//!
//! Invariant: a backup exists if and only if its manifest does. An object gets its name only after its bytes were read
//! back and matched the hash. Shared objects are stored once, so backups are incremental.

mod directory;
mod log;
mod manifest;
mod rows;
mod source;
mod verify;

pub use crate::records::{BackupManifest, BackupObject, BatchEntry, LogBatch, LogLink, ObjectKind};
pub use directory::{BackupDirectory, ObjectProgress, format_line, object_path};
pub use log::BATCH_BYTES_MAX;
pub use rows::StoredRows;
pub use source::BackupSource;
pub(crate) use verify::founded_ledger;
pub use verify::{Fault, VerifiedBackup};

/// The format of a directory that has only full backups.
pub const BACKUP_FORMAT: u32 = 1;
/// The format once a history has a log. A release that would overlook that log refuses the directory.
pub const BACKUP_FORMAT_WITH_LOG: u32 = 2;

pub const FORMAT: &str = "FORMAT";
const FORMAT_PREFIX: &str = "rakit backup format ";
const OBJECTS: &str = "objects";
const BACKUPS: &str = "backups";
/// Directory of incomplete objects.
const PARTIAL: &str = "partial";
/// Name of the manifest of the backup in progress.
const MANIFEST: &str = "MANIFEST";
const MANIFEST_SUFFIX: &str = ".manifest";
const HASH_SUFFIX: &str = ".sha256";
