//! The store's errors.
//!
//! Invariant: the message of an error that an operator has to act on says what is wrong and what to do.

use crate::codec::CodecError;
use crate::engine::EngineError;

#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error(
        "the data in {dir} has format {found}, this release reads up to {known}; start the release that wrote it, or a newer one"
    )]
    Newer { dir: String, found: u32, known: u32 },
    /// The active feature level is too new for this build.
    #[error(
        "{what} needs feature level {found}, this release knows levels up to {known}; nothing was changed: start the release that the rest of the cluster runs, or a newer one"
    )]
    LevelNewer {
        /// Names the data directory, snapshot or log entry that needs feature level `found`.
        what: String,
        found: u32,
        known: u32,
    },
    #[error(
        "there is no data in {dir}; create it with `rakit init` or `rakit join`, or correct the data directory in the settings"
    )]
    Missing { dir: String },
    #[error("{dir} is not empty: it holds {names}; move that away, or choose an empty directory")]
    NotEmpty {
        dir: String,
        /// The first few names in the directory.
        names: String,
    },
    #[error(
        "the data in {dir} was never completely created and holds nothing: remove the directory and create it again"
    )]
    Incomplete { dir: String },
    #[error(
        "the {which} database in {dir} is missing; this node's data cannot be trusted: remove the node from the cluster, delete the directory, and let it join again under a new number"
    )]
    HalfMissing {
        dir: String,
        /// `log` or `state`.
        which: &'static str,
    },
    #[error(
        "{dir}/{file} is missing; this node's data cannot be trusted: remove the node from the cluster, delete the directory, and let it join again under a new number"
    )]
    FileMissing { dir: String, file: &'static str },
    #[error(
        "the state in {dir} ends at entry {applied}, but the log begins after entry {purged}: the disk lost flushed data; remove the node from the cluster, delete the directory, and let it join again under a new number"
    )]
    StateBehind { dir: String, applied: u64, purged: u64 },
    #[error(
        "the {which} database in {dir} cannot be opened ({source}); if the disk is healthy, remove the node from the cluster, delete the directory, and let it join again under a new number"
    )]
    Unopenable {
        dir: String,
        /// `log` or `state`.
        which: &'static str,
        source: EngineError,
    },
    #[error(
        "the log and state databases in {dir} do not belong together; put the directory back as it was, or remove the node from the cluster and let it join again under a new number"
    )]
    IdentitiesDiffer { dir: String },
    #[error(
        "the data in {dir} belongs to cluster {found}, not to {expected}; correct the data directory or the certificate in the settings"
    )]
    OtherCluster { dir: String, found: String, expected: String },
    #[error(
        "the data in {dir} belongs to node {found}, not to node {expected}; correct the data directory or the certificate in the settings"
    )]
    OtherNode { dir: String, found: u64, expected: u64 },
    #[error("another process has the data in {dir} open; stop it first")]
    Locked { dir: String },
    #[error(
        "the log in {dir} ends before what this node has acknowledged ({detail}): the disk lost flushed data; never start this node again with it: remove node {node} from the cluster, delete the directory, and let it join again under a new number"
    )]
    AcknowledgedLost { dir: String, node: u64, detail: String },
    #[error(
        "committed entry {index} cannot be read by this release ({source}); start the release that the rest of the cluster runs"
    )]
    Undecodable { index: u64, source: CodecError },
    #[error(
        "{what} is damaged: {source}; remove the node from the cluster, delete its data, and let it join again under a new number"
    )]
    Damaged {
        /// Which row, entry or file.
        what: String,
        source: CodecError,
    },
    /// The log has a hole or an entry out of order.
    #[error(
        "the log is broken at index {index}: {detail}; remove the node from the cluster, delete its data, and let it join again under a new number"
    )]
    LogBroken { index: u64, detail: &'static str },
    /// The other nodes hold a history without an entry that this node has committed.
    #[error(
        "this node has committed entry {index}, but {evidence}: other nodes have lost committed entries, probably because they were put back to an older copy; this node may hold the only copy of some forms: keep its data, stop all nodes, and follow docs/operating/rolled-back.md"
    )]
    HistoryDiffers { index: u64, evidence: &'static str },
    /// The tally rules failed to process a log entry. The cause is a bug, or rows that contradict each other.
    #[error(
        "entry {index} cannot be applied (if all nodes stop here, follow docs/operating/bad-entry.md): {source}"
    )]
    Rules { index: u64, source: tally::DecideError },
    /// The rules panicked on a log entry, or the entry passed a recovery's limit of memory.
    #[error(
        "entry {index} cannot be applied (if all nodes stop here, follow docs/operating/bad-entry.md): {cause}"
    )]
    EntryAborted { index: u64, cause: String },
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error("{what}: {source}")]
    File {
        /// The operation and the file.
        what: String,
        source: std::io::Error,
    },
    /// The disk failed to flush a received snapshot. A later flush may report success although the data is lost.
    #[error("flushing {path} failed: {cause}; check the disk before starting this node again")]
    FlushFailed { path: String, cause: String },
    #[error("attachment {0} is damaged on this node; it will be fetched again from another node")]
    AttachmentDamaged(String),
    #[error("the attachment is refused: {0}")]
    AttachmentRefused(String),
    #[error("snapshot {0} has been removed; ask for the current one")]
    SnapshotGone(String),
    /// A backup cannot be taken, or fails verification.
    #[error("the backup is refused: {0}")]
    BackupRefused(String),
    /// A received snapshot does not match its manifest, or is not for this node.
    #[error("the received snapshot is refused: {0}")]
    SnapshotRefused(String),
}

impl StoreError {
    /// Wraps an I/O error with a description of the operation.
    pub(crate) fn file(what: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        let what = what.into();
        move |source| Self::File { what, source }
    }

    /// Wraps a decoding error with the name of the row, entry or file.
    pub(crate) fn damaged(what: impl Into<String>) -> impl FnOnce(CodecError) -> Self {
        let what = what.into();
        move |source| Self::Damaged { what, source }
    }
}
