//! Ports for taking backups and for reading the epoch history.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tally::epoch::EpochRecord;
use tally::ids::{AttachmentId, LogTime};

use super::errors::OperationError;

/// A backup that a node offers for download for a limited time.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OfferedBackup {
    pub id: String,
    /// Its manifest, as the store encoded it.
    pub manifest: Bytes,
    /// Age of the backup's state in milliseconds, counted from when this node asked the leader to confirm that the
    /// state is current. `None` if no leader confirmed it.
    pub confirmed_age_ms: Option<u64>,
}

/// A follower's report of what a restore from its backup would reach.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FollowerReport {
    pub cluster: [u8; 16],
    pub epoch: u64,
    pub log_time: LogTime,
    /// `None` from a follower of 0.5.0.
    pub name: Option<String>,
    /// Time since it last had the whole log, by its monotonic clock.
    pub behind_ms: u64,
    /// How long it has lacked photos.
    pub photos_ms: u64,
    pub failure: Option<String>,
    pub device: Option<String>,
}

/// Serves backups on the ops listener.
pub trait Backups: Send + Sync + 'static {
    /// Offers a backup of the current state. Returns quickly: `None` means that the backup is still being prepared, so
    /// poll again. Unless `may_be_stale` is true, the call fails if no leader confirms that the state is current.
    fn offer(&self, may_be_stale: bool) -> BoxFuture<'_, Result<Option<OfferedBackup>, OperationError>>;
    fn offered(&self, id: &str) -> Option<OfferedBackup>;
    /// Records that a client has finished storing the backup `id`. Returns false if the offer of that backup has
    /// expired.
    fn note_stored(&self, id: &str, device: Option<String>) -> bool;
    /// Reads at most `length` bytes of a backup object from an offset, and returns them with the object's total size.
    /// `None` if the offer has expired or has no such object. Waits for the backup rate limit.
    fn object(
        &self,
        id: &str,
        sha256: [u8; 32],
        offset: u64,
        length: usize,
    ) -> BoxFuture<'_, Result<Option<(Bytes, u64)>, OperationError>>;
    /// The next applied log entries after the index `after`, as the store encoded them, and the chain hash at `after`.
    /// Does not wait for new entries.
    fn log(&self, after: u64) -> BoxFuture<'_, Result<(Bytes, Option<u64>), OperationError>>;
    /// Records how far a continuous backup has come. Fails for a report about another cluster or epoch.
    fn note_follower(&self, report: FollowerReport) -> BoxFuture<'_, Result<(), OperationError>>;
    /// Stops expecting one follower, or all.
    fn forget_follower(&self, name: Option<String>) -> BoxFuture<'_, Result<(), OperationError>>;
    /// This node's settings, encoded for a backup.
    fn settings(&self) -> BoxFuture<'_, Result<Bytes, OperationError>>;
    /// The next attachments that forms name, in order. Empty at the end.
    fn attachment_ids(
        &self,
        after: Option<AttachmentId>,
    ) -> BoxFuture<'_, Result<Vec<AttachmentId>, OperationError>>;
    /// An attachment's file with its metadata. `None` if neither a node nor the bucket has it. Waits for the backup rate limit.
    fn attachment_file(&self, id: AttachmentId) -> BoxFuture<'_, Result<Option<Bytes>, OperationError>>;
    /// Returns each epoch's number, with the `EpochRecord` that describes how the epoch began. The first epoch is left
    /// out.
    fn epochs(&self) -> Result<Vec<(u64, EpochRecord)>, OperationError>;
}
