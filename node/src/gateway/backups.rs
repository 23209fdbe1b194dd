//! Serves backups at a limited rate.
//!
//! Invariant: a backup is "confirmed" if a linearizable read preceded it. A confirmed backup has every write that was
//! acknowledged before the backup was requested. An abandoned backup releases its files. Backup files are read one
//! chunk at a time, on low-priority threads. The total read rate of all backups is at most [`BYTES_PER_SECOND_MAX`].

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_reads::ports::{Backups, OfferedBackup, OperationError};
use bytes::Bytes;
use cluster::ReadMode;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use store::backup::BackupSource;
use store::{RocksEngine, StoreError};
use tally::epoch::EpochRecord;
use tally::ids::LogTime;
use tally::query::StateQueries as _;
use tally::units;
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;

use super::Gateway;

/// Read rate limit for backups. It leaves half of a slow disk's bandwidth for normal work.
const BYTES_PER_SECOND_MAX: u64 = 64 * 1024 * 1024;
/// Chunks are read one at a time. A read waits at most this long for its turn, which is less than a request's deadline.
const TURN_MAX: Duration = Duration::from_secs(20);
/// How long a request waits for a new backup before the client must retry.
const PREPARING_MAX: Duration = Duration::from_secs(5);
/// Maximum number of backups offered at the same time. Each backup pins files that would otherwise be deleted.
const OFFERS_MAX: usize = 2;
/// A backup is released after this long without a fetch.
const UNUSED_MAX: Duration = Duration::from_mins(30);
/// A prepared backup that no client has claimed is released after this long, so that a later client gets a fresh one.
const READY_MAX: Duration = Duration::from_mins(1);
/// Interval for checking for expired backups.
const POLL_INTERVAL: Duration = Duration::from_mins(1);
/// Niceness of the thread that prepares a backup, which reads all files once.
const NICENESS: i32 = 15;

struct Offer {
    source: Arc<BackupSource<RocksEngine>>,
    manifest: Bytes,
    used: Instant,
    /// The time at which a linearizable read confirmed that the backup's state was current.
    confirmed_at: Option<(LogTime, Instant)>,
}

#[derive(Default)]
struct State {
    preparing: bool,
    /// The time at which a linearizable read confirmed that a backup's state was current. That backup is either being
    /// prepared or waiting in `ready`.
    confirmed_at: Option<(LogTime, Instant)>,
    /// The prepared backup that no client has claimed yet, and when it became ready.
    ready: Option<(Result<BackupSource<RocksEngine>, OperationError>, Instant)>,
    offers: VecDeque<Offer>,
    /// Whether the task that releases unused backups is running.
    watched: bool,
}

pub(super) struct Offers {
    state: Mutex<State>,
    prepared: Notify,
    turn: Semaphore,
    /// The time at which the leader confirmed that the last offered backup is current, in milliseconds since 1970. It
    /// is 0 if this node has offered no confirmed backup since it started.
    pub(super) offered_ms: AtomicU64,
    /// Like `offered_ms`, but for the last backup that a client reported as stored.
    pub(super) stored_ms: AtomicU64,
}

impl Default for Offers {
    fn default() -> Self {
        Self {
            state: Mutex::default(),
            prepared: Notify::new(),
            turn: Semaphore::new(1),
            offered_ms: AtomicU64::new(0),
            stored_ms: AtomicU64::new(0),
        }
    }
}

impl Offer {
    fn summary(&self) -> OfferedBackup {
        let (id, manifest) = (self.source.manifest().id.clone(), self.manifest.clone());
        OfferedBackup {
            id,
            manifest,
            confirmed_age_ms: self.confirmed_at.map(|(_, at)| units::millis(at.elapsed())),
        }
    }

    fn record_confirmation(&self, newest_ms: &AtomicU64) {
        newest_ms.fetch_max(self.confirmed_at.map_or(0, |(at, _)| at.0), Ordering::Relaxed);
    }
}

impl Offers {
    /// Takes the prepared backup, if any. Discards it if it is older than `READY_MAX`. Also discards a backup that the
    /// leader has not confirmed, unless `may_be_stale` is set.
    fn take_ready(&self, may_be_stale: bool) -> Option<Result<OfferedBackup, OperationError>> {
        let mut state = self.state.lock();
        let (ready, at) = state.ready.take()?;
        let confirmed_at = state.confirmed_at;
        if at.elapsed() > READY_MAX || (confirmed_at.is_none() && !may_be_stale) {
            return None;
        }
        let source = match ready {
            Ok(source) => source,
            Err(error) => return Some(Err(error)),
        };
        let manifest = source.manifest().encode();
        let offer = Offer { source: Arc::new(source), manifest, used: Instant::now(), confirmed_at };
        offer.record_confirmation(&self.offered_ms);
        let summary = offer.summary();
        state.offers.retain(|other| other.source.manifest().id != summary.id);
        state.offers.push_back(offer);
        while state.offers.len() > OFFERS_MAX {
            state.offers.pop_front();
        }
        Some(Ok(summary))
    }

    /// Finds the backup with this id, resets its idle timer and passes it to `show`.
    fn find<T>(&self, id: &str, show: impl FnOnce(&Offer) -> T) -> Option<T> {
        let mut state = self.state.lock();
        let offer = state.offers.iter_mut().find(|offer| offer.source.manifest().id == id)?;
        offer.used = Instant::now();
        Some(show(offer))
    }

    /// Releases expired backups. Returns whether any remain.
    fn release_expired(&self) -> bool {
        let mut state = self.state.lock();
        state.offers.retain(|offer| offer.used.elapsed() < UNUSED_MAX);
        state.ready.take_if(|(_, at)| at.elapsed() > READY_MAX);
        state.watched = state.preparing || state.ready.is_some() || !state.offers.is_empty();
        state.watched
    }
}

impl Gateway {
    /// Begins to prepare a backup, unless one is being prepared.
    async fn prepare(&self, may_be_stale: bool) -> Result<(), OperationError> {
        if self.offers.state.lock().preparing {
            return Ok(());
        }
        let asked_at = (self.cluster.now(), Instant::now());
        let confirmed_at = self.cluster.read(ReadMode::Linearizable, None).await.ok().map(|_| asked_at);
        if confirmed_at.is_none() && !may_be_stale {
            return Err(OperationError::Unavailable(texts::backup_unconfirmed()));
        }
        {
            let mut state = self.offers.state.lock();
            if state.preparing || state.ready.is_some() {
                return Ok(());
            }
            (state.preparing, state.confirmed_at) = (true, confirmed_at);
        }
        let gateway = self.clone();
        let prepare = move || {
            if rustix::process::setpriority_process(None, NICENESS).is_err() {
                tracing::warn!(niceness = NICENESS, "cannot lower the thread's priority");
            }
            // After an uncaught panic, `preparing` would stay set and block all later backups.
            let work = || gateway.cluster.machine().build_backup().map_err(|error| operation_error(&error));
            let built = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work))
                .unwrap_or_else(|_| Err(OperationError::Failed("building the backup panicked".to_owned())));
            {
                let mut state = gateway.offers.state.lock();
                state.preparing = false;
                state.ready = Some((built, Instant::now()));
            }
            gateway.offers.prepared.notify_waiters();
        };
        let started = std::thread::Builder::new().name("rakit-backup".to_owned()).spawn(prepare);
        started.map(drop).map_err(|error| {
            self.offers.state.lock().preparing = false;
            OperationError::Failed(error.to_string())
        })
    }

    async fn offer_new(&self, may_be_stale: bool) -> Result<Option<OfferedBackup>, OperationError> {
        if let Some(reason) = self.cluster.quarantine() {
            return Err(OperationError::Precondition(texts::backup_quarantined(reason)));
        }
        if !std::mem::replace(&mut self.offers.state.lock().watched, true) {
            let offers = Arc::clone(&self.offers);
            tokio::spawn(api_http::supervise("backup offers", offers, |offers| async move {
                tokio::time::sleep(POLL_INTERVAL).await;
                while offers.release_expired() {
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            }));
        }
        let waiting = async {
            loop {
                let prepared = self.offers.prepared.notified();
                tokio::pin!(prepared);
                // Register before checking, so that a notification between check and wait is not lost.
                prepared.as_mut().enable();
                if let Some(ready) = self.offers.take_ready(may_be_stale) {
                    return ready;
                }
                self.prepare(may_be_stale).await?;
                prepared.await;
            }
        };
        tokio::time::timeout(PREPARING_MAX, waiting).await.ok().transpose()
    }

    async fn read_chunk(
        &self,
        source: Arc<BackupSource<RocksEngine>>,
        sha256: [u8; 32],
        offset: u64,
        length: usize,
    ) -> Result<Bytes, OperationError> {
        let busy = || OperationError::Unavailable(texts::backups_busy());
        let turn = tokio::time::timeout(TURN_MAX, self.offers.turn.acquire()).await;
        let _turn = turn.map_err(|_| busy())?.map_err(|_| busy())?;
        let read = tokio::task::spawn_blocking(move || source.read(&sha256, offset, length)).await;
        let bytes = read
            .map_err(|error| OperationError::Failed(error.to_string()))?
            .map_err(|error| operation_error(&error))?;
        let microseconds = units::to_u64(bytes.len()) * 1_000_000 / BYTES_PER_SECOND_MAX;
        tokio::time::sleep(Duration::from_micros(microseconds)).await;
        Ok(bytes)
    }
}

impl Backups for Gateway {
    fn offer(&self, may_be_stale: bool) -> BoxFuture<'_, Result<Option<OfferedBackup>, OperationError>> {
        Box::pin(self.offer_new(may_be_stale))
    }

    fn note_stored(&self, id: &str) -> bool {
        self.offers.find(id, |offer| offer.record_confirmation(&self.offers.stored_ms)).is_some()
    }

    fn offered(&self, id: &str) -> Option<OfferedBackup> {
        self.offers.find(id, Offer::summary)
    }

    fn object(
        &self,
        id: &str,
        sha256: [u8; 32],
        offset: u64,
        length: usize,
    ) -> BoxFuture<'_, Result<Option<(Bytes, u64)>, OperationError>> {
        let found = self.offers.find(id, |offer| {
            let object = offer.source.manifest().object(&sha256)?;
            Some((Arc::clone(&offer.source), object.size))
        });
        Box::pin(async move {
            let Some((source, size)) = found.flatten() else { return Ok(None) };
            Ok(Some((self.read_chunk(source, sha256, offset, length).await?, size)))
        })
    }

    fn epochs(&self) -> Result<Vec<(u64, EpochRecord)>, OperationError> {
        self.cluster.view().epochs().map_err(|error| operation_error(&error))
    }
}

fn operation_error(error: &StoreError) -> OperationError {
    let text = error.to_string();
    if matches!(error, StoreError::BackupRefused(_)) {
        return OperationError::Precondition(texts::verbatim(text));
    }
    OperationError::Failed(text)
}
