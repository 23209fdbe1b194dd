//! Stores attachments either on the nodes, where `cluster` replicates them, or in a bucket. The cluster chooses which.
//!
//! Invariant: a copy is removed in three cases only: another copy is known to be intact, the attachment is withdrawn, or
//! no form has referenced it for twice `bucket.keep_unnamed_s`. A read checks every place that an attachment may have
//! been moved to, including by the scrub.

mod choice;
mod clones;
mod convert;
mod find;
mod hold;
mod key;
mod moving;
mod ownership;
mod port;
mod purge;
mod scrub;

use std::sync::Arc;
use std::time::Duration;

use api_reads::ports::{OperationError, Scratch};
use bucket::{Bucket, BucketError, Folder, Page, ScrubProgress};
use cluster::Cluster;
use node_setup::settings::Settings;
use parking_lot::Mutex;
use store::{AttachmentFiles, RocksDisk, RocksEngine, StoreError};
use tally::ids::AttachmentId;
use tally::query::StateQueries as _;
use tally::storage::StorageChoice;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

/// Limit for concurrent downloads from the bucket. The same limit applies separately to metadata lookups. A download
/// stays in memory until it is verified.
const READS_MAX: usize = 16;
/// Limit for concurrent checks of new forms' attachments. It is separate from the download limit, so that downloads
/// cannot delay forms.
const HOLDS_MAX: usize = 32;
/// Maximum number of attachments processed concurrently by the scrub, or by a move between disk and bucket.
const BACKGROUND_MAX: usize = 8;
/// Interval at which background tasks check whether the cluster stores attachments on nodes or in a bucket.
const TICK: Duration = Duration::from_secs(1);
/// Pause of a background task after a failure.
const RETRY_PAUSE: Duration = Duration::from_secs(5);
/// Interval for reading the bucket's notes and the file with its key. The reads also detect an outage while there are
/// no uploads.
const WATCH_INTERVAL: Duration = Duration::from_secs(5);
/// Time in which a running node reacts to a changed note: two rounds of its watch, and one to spare.
const REACTION_TIME: Duration = WATCH_INTERVAL.saturating_mul(3);
/// Longest interval for rewriting a note that keeps changing. A bucket with versioning keeps every write.
const REWRITE_INTERVAL_MAX: Duration = Duration::from_mins(5);

pub struct AttachmentStore {
    cluster: Cluster<RocksEngine>,
    scratch: Arc<dyn Scratch>,
    /// The configured bucket, or why there is none. A new access key replaces it.
    bucket: Mutex<Result<Bucket, String>>,
    /// The setting `bucket.cdn_url`, without a trailing slash.
    cdn_url: Option<String>,
    keep_unnamed: Duration,
    downloads: Semaphore,
    lookups: Semaphore,
    holds: Semaphore,
    state: Mutex<BucketState>,
}

/// What this process has learnt about the bucket.
#[derive(Default)]
struct BucketState {
    /// The result of the last read of the bucket's notes, and the identity that the state had for that read.
    ownership: Option<(Option<[u8; 16]>, ownership::Ownership)>,
    clones: clones::CloneCheck,
    scrub: Option<ScrubProgress>,
    /// Attachments without a verdict that this node's scrub has found.
    unscanned: u64,
    /// Why the node does not use the key that is in `bucket.credentials_file`.
    key_failure: Option<String>,
    confirmed: hold::ConfirmationCache,
    moved: u64,
    /// Why the last pass of moving attachments to or from the bucket did not finish.
    move_failure: Option<String>,
    /// Why the scrub cannot go on.
    scrub_failure: Option<String>,
    /// The time of the last timeout while checking that a form's attachment is in the bucket.
    slow_at: Option<tokio::time::Instant>,
    /// Set once this node has copied the whole bucket to its disk. Holds the log index of the command that started
    /// moving attachments from the bucket to the nodes.
    copied_index: Option<u64>,
}

impl AttachmentStore {
    /// Starts the background tasks on `runtime`. An unusable bucket is logged, and the node still starts.
    pub fn start(
        cluster: Cluster<RocksEngine>,
        scratch: Arc<dyn Scratch>,
        settings: &Settings,
        runtime: &Handle,
    ) -> Arc<Self> {
        let settings = &settings.bucket;
        // Read before connecting, so that no change of the file goes unnoticed.
        let key = key::read(settings);
        let bucket =
            node_setup::bucket::connect(settings, runtime.clone()).map_err(|failure| failure.to_string());
        if let (Err(cause), false) = (&bucket, settings.url.is_empty()) {
            tracing::error!(cause, "the bucket cannot be used; correct its settings and restart the node");
        }
        let cdn_origin = settings.cdn_origin().inspect(|origin| api_site::page::allow_photos_from(origin));
        let store = Arc::new(Self {
            cluster,
            scratch,
            bucket: Mutex::new(bucket),
            cdn_url: cdn_origin.map(|_| settings.cdn_url.trim_end_matches('/').to_owned()),
            keep_unnamed: Duration::from_secs(settings.keep_unnamed_s),
            downloads: Semaphore::new(READS_MAX),
            lookups: Semaphore::new(READS_MAX),
            holds: Semaphore::new(HOLDS_MAX),
            state: Mutex::default(),
        });
        runtime.spawn(api_http::supervise("photo purge", Arc::clone(&store), Self::run_purges));
        if !settings.url.is_empty() {
            runtime.spawn(api_http::supervise("bucket watch", Arc::clone(&store), Self::watch_bucket));
            runtime.spawn(api_http::supervise("photo moves", Arc::clone(&store), Self::run_moves));
            runtime.spawn(api_http::supervise("photo scrub", Arc::clone(&store), Self::run_scrubs));
            let state = (Arc::clone(&store), settings.clone(), key);
            runtime.spawn(api_http::supervise("bucket key", state, |(store, settings, key)| {
                store.watch_key(settings, key)
            }));
        }
        store
    }

    /// Where attachments are stored, according to this node's state. Returns the default if the state is unreadable;
    /// the readiness check reports that error.
    fn choice(&self) -> StorageChoice {
        self.cluster.view().storage().unwrap_or_default()
    }

    fn rewrite_interval(&self) -> Duration {
        (self.keep_unnamed / 4).clamp(WATCH_INTERVAL, REWRITE_INTERVAL_MAX)
    }

    fn configured_bucket(&self) -> Result<Bucket, BucketError> {
        self.bucket.lock().clone().map_err(BucketError::Unavailable)
    }

    /// The configured bucket. Fails unless it has the address that the cluster chose.
    fn bucket(&self, choice: &StorageChoice) -> Result<Bucket, BucketError> {
        let bucket = self.configured_bucket()?;
        if bucket.url().to_string() != choice.url {
            return Err(BucketError::Unavailable(format!("bucket.url must be {}", choice.url)));
        }
        Ok(bucket)
    }

    /// Lists one page, and then checks the bucket's identity. Otherwise a wrong, empty bucket would end a pass as complete.
    async fn verified_page(
        &self,
        bucket: &Bucket,
        folder: Folder,
        after: Option<AttachmentId>,
    ) -> Result<Page, BucketError> {
        let page = bucket.page(folder, after).await?;
        self.require_right_bucket(bucket).await.map(|()| page)
    }

    /// Runs requests for one object. The inner error concerns only that object: the requests were repeated, and the store
    /// answered before and after. So a short outage does not blame an intact object.
    async fn try_object<T, F: Future<Output = Result<T, BucketError>>>(
        &self,
        bucket: &Bucket,
        attempt: impl Fn() -> F,
    ) -> Result<Result<T, BucketError>, BucketError> {
        let mut outcome = attempt().await;
        if matches!(outcome, Err(BucketError::Unavailable(_))) {
            self.require_right_bucket(bucket).await?;
            outcome = attempt().await;
        }
        if outcome.is_err() {
            self.require_right_bucket(bucket).await?;
        }
        Ok(outcome)
    }

    /// Runs `work` on this node's files, on the blocking pool.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&AttachmentFiles<RocksDisk>) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, BucketError> {
        let files = self.cluster.machine().attachment_files().clone();
        tokio::task::spawn_blocking(move || work(&files)).await.map_err(unavailable)?.map_err(unavailable)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
fn unavailable(error: impl ToString) -> BucketError {
    BucketError::Unavailable(error.to_string())
}

/// Sleeps as long as a transfer of `bytes` would take at `bytes_per_s`. Each of the `count` attachments counts as 4 KiB
/// extra, to cover the cost of its request.
async fn throttle(count: usize, bytes: u64, bytes_per_s: u64) {
    let cost = bytes + 4_096 * tally::units::to_u64(count);
    tokio::time::sleep(Duration::from_micros(cost * 1_000_000 / bytes_per_s.max(1))).await;
}

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
fn bucket_error(cause: impl ToString) -> OperationError {
    OperationError::Precondition(texts::bucket_failing(cause.to_string()))
}
