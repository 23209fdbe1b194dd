//! Snapshots: a checkpoint of the state database and a manifest of its files. `machine` builds and installs them.
//!
//! Invariant: a snapshot directory is complete if and only if it has its manifest, which is written last.

mod directory;
mod manifest;

pub use crate::records::{Manifest, ManifestFile, SnapshotMeta};
pub(crate) use directory::SnapshotDirectory;
pub use directory::SnapshotHandle;
pub(crate) use manifest::{digest, is_info_log_or_lock, name_allowed};

pub const CHUNK_BYTES_MAX: usize = 8 * 1024 * 1024;

pub(crate) const STATE: &str = "state";
pub(crate) const MANIFEST: &str = "MANIFEST";
/// The directory of a snapshot that is not complete yet; removed at the next start.
pub(crate) const UNFINISHED: &str = "unfinished";

pub(crate) fn path(parts: &[&str]) -> String {
    parts.join("/")
}
