//! The manifests of snapshots and backups. `snapshot` and `backup` encode and validate them.

use bytes::Bytes;
use tally::ids::LogTime;

use crate::entry::LogId;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct SnapshotMeta {
    pub cluster: [u8; 16],
    pub epoch: u64,
    /// The last log entry that the snapshot includes.
    pub applied: Option<LogId>,
    pub membership_id: Option<LogId>,
    /// The membership, as the cluster layer encoded it.
    pub membership: Option<Bytes>,
    pub hash: u128,
    /// The state's feature level. A node must know this level to read the snapshot.
    pub level: u32,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ManifestFile {
    pub name: String,
    pub size: u64,
    pub sha256: [u8; 32],
}

/// The files of a snapshot and the state they hold.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Manifest {
    /// Name of the snapshot: the index and term of its last entry, plus a counter that makes the name unique on the
    /// node that built it.
    pub id: String,
    pub meta: SnapshotMeta,
    /// The snapshot's files, sorted by name.
    pub files: Vec<ManifestFile>,
}

/// The kind of a backup object. To add a kind, add a variant here, a number in the codec, and a source like
/// [`crate::backup::BackupSource`]. Then handle the kind in `restore`. All other code treats objects as bytes addressed
/// by hash.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ObjectKind {
    State,
}

/// One file of a backup, addressed by its SHA-256.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BackupObject {
    pub kind: ObjectKind,
    /// Its original file name.
    pub name: String,
    pub size: u64,
    pub sha256: [u8; 32],
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct BackupManifest {
    /// Name of the backup, taken from its snapshot: the index and term of the last entry, plus a counter.
    pub id: String,
    pub name: String,
    /// The node it was taken from.
    pub node: u64,
    /// The leader's timestamp on the last log entry in the backup.
    pub log_time: LogTime,
    /// Number of form revisions accepted so far.
    pub revisions: u64,
    pub meta: SnapshotMeta,
    pub objects: Vec<BackupObject>,
}
