//! Attachment replication. A majority stores an attachment before a command references it. Every voter stores it
//! eventually.
//!
//! Invariant: a node reports that it holds an attachment only when the whole file is durable. A command that references
//! attachments is proposed only if the nodes that hold them are a majority of each Raft configuration (see `rule`).
//! Content is verified against its id before a client gets it, and before a peer stores it. Transfers use the bulk
//! connections, with limited concurrency.

mod backlog;
mod describe;
mod fetch;
mod hold;
mod inventory;
pub(crate) mod lane;
mod pull;
pub(crate) mod rule;
mod scrub;
mod serve;
mod upload;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::type_config::TypeConfigExt as _;
use parking_lot::Mutex;
use store::attachments::AttachmentFiles;
use store::{AttachmentFileReader, Engine, StoreError};
use tally::ids::{AttachmentId, LogTime, NodeId};
use tally::query::StateQueries as _;
use tokio::sync::{Semaphore, watch};

use self::backlog::Backlog;
use self::lane::Lane;
use crate::disk::DiskMonitor;
use crate::local::LocalNode;
use crate::runtime;
use crate::settings::ATTACHMENT_ANSWERS_MAX;
use crate::types::TypeConfig;

pub(crate) use hold::Holders;
pub use inventory::LostAttachmentPage;
pub(crate) use inventory::MissingAttachments;
pub use rule::{BucketChecks, referenced_by};
pub use upload::{AttachmentUpload, StoredAttachment};

/// Longest uninterrupted sleep of a background task, so that shutdown is not delayed.
const SLEEP_STEP_MAX: Duration = Duration::from_millis(250);

#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum AttachmentFailure {
    #[error("no reachable node has the attachment")]
    Unknown,
    /// The attachment or the request is invalid. The text says why.
    #[error("{0}")]
    Refused(String),
    /// Only the listed nodes store the attachment durably, and they are no majority. They keep it for a retry.
    #[error("the attachment is not on a majority yet, only on {0:?}")]
    NotHeld(Vec<NodeId>),
    /// No peer delivered the attachment in time, or this node cannot fetch now.
    #[error("{0}")]
    Unavailable(String),
    /// The local disk failed.
    #[error("storage: {0}")]
    Storage(String),
}

impl From<StoreError> for AttachmentFailure {
    fn from(error: StoreError) -> Self {
        if let StoreError::AttachmentRefused(text) = error {
            return Self::Refused(text);
        }
        Self::Storage(error.to_string())
    }
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct AttachmentStatus {
    pub count: u64,
    pub bytes: u64,
    /// Whether `count` and `bytes` are exact. After a crash they are recounted in the background.
    pub exact: bool,
    /// Number of attachments that are referenced by accepted forms but not stored here yet.
    pub missing: u64,
    /// Whether `missing` is only 0 because the first scan has not found anything yet.
    pub is_missing_unknown: bool,
    /// Number of missing attachments that no member stores, as of the last full scan.
    pub lost: u64,
    /// Number of local copies that were found damaged and are not replaced yet.
    pub damaged: u64,
    pub scrubbed_total: u64,
    /// Number of damaged copies found since startup.
    pub scrub_errors_total: u64,
    pub fetched_total: u64,
}

/// Yields the attachment's size.
type PendingFetch = watch::Receiver<Option<Result<u64, AttachmentFailure>>>;

fn increment(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

/// Stores, replicates and scrubs the attachments of this node.
pub(crate) struct Attachments<E: Engine> {
    node: Arc<LocalNode<E>>,
    disk: Arc<DiskMonitor<E>>,
    /// Limits the fetches that a caller is waiting for.
    foreground: Lane,
    background: Lane,
    /// Limits how many attachment reads this node serves to its peers at once.
    answers: Semaphore,
    pending: Mutex<BTreeMap<AttachmentId, PendingFetch>>,
    /// Uploads that this node has just stored, and is replicating to a majority.
    replicating: Mutex<BTreeSet<AttachmentId>>,
    backlog: Mutex<Backlog>,
    scrubbed: AtomicU64,
    damaged: AtomicU64,
    fetched: AtomicU64,
}

impl<E: Engine> Attachments<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, disk: Arc<DiskMonitor<E>>) -> Self {
        Self {
            node,
            disk,
            foreground: Lane::foreground(),
            background: Lane::background(),
            answers: Semaphore::new(ATTACHMENT_ANSWERS_MAX),
            pending: Mutex::default(),
            replicating: Mutex::default(),
            backlog: Mutex::new(Backlog::new()),
            scrubbed: AtomicU64::new(0),
            damaged: AtomicU64::new(0),
            fetched: AtomicU64::new(0),
        }
    }

    /// Starts background replication, scrubbing and counting.
    pub(crate) fn spawn(self: &Arc<Self>) {
        runtime::supervise("pull", Arc::clone(self), |own| async move { own.pull_attachments().await });
        runtime::supervise("scrub", Arc::clone(self), |own| async move { own.scrub_attachments().await });
        runtime::supervise("count", Arc::clone(self), |own| async move { own.count_attachments().await });
    }

    pub(crate) fn status(&self) -> AttachmentStatus {
        let files = self.node.machine().attachment_files();
        let totals = files.totals();
        let backlog = self.backlog.lock();
        AttachmentStatus {
            count: totals.count,
            bytes: totals.bytes,
            exact: totals.exact,
            missing: backlog.missing(),
            is_missing_unknown: backlog.lacking(1).is_none(),
            lost: backlog.lost(),
            damaged: files.quarantined_count(),
            scrubbed_total: self.scrubbed.load(Ordering::Relaxed),
            scrub_errors_total: self.damaged.load(Ordering::Relaxed),
            fetched_total: self.fetched.load(Ordering::Relaxed),
        }
    }

    /// Opens an attachment after verifying its hash. A withdrawn one is unknown.
    pub(crate) async fn open(
        self: &Arc<Self>,
        id: AttachmentId,
        deadline: Duration,
    ) -> Result<AttachmentFileReader<E::Disk>, AttachmentFailure> {
        if self.is_withdrawn(id) {
            return Err(AttachmentFailure::Unknown);
        }
        if let Some(reader) = self.open_here(id).await? {
            return Ok(reader);
        }
        self.fetch(id, None, runtime::now() + deadline).await?;
        self.open_here(id).await?.ok_or(AttachmentFailure::Unknown)
    }

    /// False if the state is unreadable; the readiness check reports that error.
    fn is_withdrawn(&self, id: AttachmentId) -> bool {
        self.node.machine().view().is_withdrawn(id).unwrap_or(false)
    }

    /// Opens the local copy if it is intact. Quarantines a damaged copy.
    async fn open_here(
        &self,
        id: AttachmentId,
    ) -> Result<Option<AttachmentFileReader<E::Disk>>, AttachmentFailure> {
        let opened = self
            .on_disk(move |files| match files.open_checked(id) {
                Err(StoreError::AttachmentDamaged(_)) => Ok(None),
                opened => opened.map(Some),
            })
            .await?;
        if let Some(opened) = opened {
            return Ok(opened);
        }
        self.quarantine(id).await?;
        Ok(None)
    }

    async fn quarantine(&self, id: AttachmentId) -> Result<(), AttachmentFailure> {
        if self.on_disk(move |files| files.quarantine(id)).await? {
            increment(&self.damaged);
            if !self.node.settings().edge && !self.node.storage().writes_to_bucket() {
                self.backlog.lock().add(id);
            }
            tracing::error!(
                attachment = tally::ids::hex(&id.0),
                "an attachment on this disk is damaged; it is quarantined and fetched again from \
                 another node: check the disk"
            );
        }
        Ok(())
    }

    /// Runs `work` on the attachment store, on the blocking pool.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&AttachmentFiles<E::Disk>) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, AttachmentFailure> {
        let machine = self.node.machine().clone();
        blocking(move || work(machine.attachment_files())).await
    }

    /// The timestamp for a new attachment: log time or this node's clock, whichever is later. Log time alone would be
    /// stale on a node that lags.
    fn storing_time(&self) -> LogTime {
        let ledger = self.node.machine().view().ledger().unwrap_or_default();
        ledger.log_time.max(self.node.now())
    }

    /// Sleeps. Returns `false` if the node stopped meanwhile.
    async fn sleep(&self, duration: Duration) -> bool {
        let end = runtime::now() + duration;
        while !self.node.should_stop() {
            let left = runtime::remaining(end);
            if left.is_zero() {
                return true;
            }
            runtime::sleep(left.min(SLEEP_STEP_MAX)).await;
        }
        false
    }
}

fn unavailable(why: impl std::fmt::Display) -> AttachmentFailure {
    AttachmentFailure::Unavailable(why.to_string())
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
) -> Result<T, AttachmentFailure> {
    let done = TypeConfig::spawn_blocking(work).await;
    Ok(done.map_err(|error| AttachmentFailure::Storage(error.to_string()))??)
}

fn transfer_time(bytes: u64, bytes_per_s: u64) -> Duration {
    Duration::from_micros(bytes * 1_000_000 / bytes_per_s.max(1))
}
