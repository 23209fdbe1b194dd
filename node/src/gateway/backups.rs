//! Serves backups at a limited rate.
//!
//! Invariant: a backup is "confirmed" if a linearizable read preceded it. A confirmed backup has every write that was
//! acknowledged before the backup was requested. An abandoned backup releases its files. Backup files are read one
//! chunk at a time, on low-priority threads. The total read rate of all backups is at most [`BYTES_PER_SECOND_MAX`],
//! and so is that of the log.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_contract::conditions::BACKUP_LAG_MS_MAX;
use api_contract::dto::cluster::Follower;
use api_reads::ports::{Backups, FollowerReport, OfferedBackup, OperationError};
use bytes::Bytes;
use cluster::ReadMode;
use futures_util::future::BoxFuture;
use node_setup::settings_copy::SettingsCopy;
use parking_lot::Mutex;
use store::backup::{BackupSource, LogBatch};
use store::{RocksEngine, StoreError};
use tally::epoch::EpochRecord;
use tally::followers::FOLLOWERS_LEVEL;
use tally::ids::{AttachmentId, LogTime};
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
/// Attachment ids in one response.
const IDS_MAX: usize = 1_000;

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
    turn: Arc<Semaphore>,
    /// Like `turn`, for the log. It does not wait for a full backup, so that a continuous one stays current.
    log_turn: Arc<Semaphore>,
    /// The time at which the leader confirmed that the last offered backup is current, in milliseconds since 1970. It
    /// is 0 if this node has offered no confirmed backup since it started.
    pub(super) offered_ms: AtomicU64,
    /// Like `offered_ms`, but for the last backup that a client reported as stored.
    pub(super) stored_ms: AtomicU64,
    /// The device that holds that backup.
    pub(super) stored_on: Mutex<Option<String>>,
}

impl Default for Offers {
    fn default() -> Self {
        Self {
            state: Mutex::default(),
            prepared: Notify::new(),
            turn: Arc::new(Semaphore::new(1)),
            log_turn: Arc::new(Semaphore::new(1)),
            offered_ms: AtomicU64::new(0),
            stored_ms: AtomicU64::new(0),
            stored_on: Mutex::default(),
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
        self.refuse_quarantine()?;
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

    fn refuse_quarantine(&self) -> Result<(), OperationError> {
        let refusal = |reason| Err(OperationError::Precondition(texts::backup_quarantined(reason)));
        self.cluster.quarantine().map_or(Ok(()), refusal)
    }

    /// The continuous backups that this node expects. No follower reports to an edge.
    pub(super) fn followers(&self) -> Vec<Follower> {
        let expected = if self.cluster.settings().edge { Vec::new() } else { self.expected_followers() };
        let named = self.followers.describe(&expected, self.log_time());
        match self.backup_progress.lag_ms(self.log_time()) {
            Some(lag_ms) if named.is_empty() => {
                vec![Follower { reported: true, lag_ms, ..Follower::default() }]
            }
            Some(_) | None => named,
        }
    }

    fn expected_followers(&self) -> Vec<String> {
        self.cluster.view().followers().unwrap_or_default().names
    }

    /// The greatest lag among them, in milliseconds. A node that has just started waits for their reports.
    pub(super) fn backup_lag_ms(&self) -> Option<u64> {
        let known = self.followers().into_iter().filter(|one| one.reported || one.lag_ms > BACKUP_LAG_MS_MAX);
        known.map(|one| one.lag_ms).max()
    }

    /// Keeps the time of a follower that the state does not name. `None` forgets it.
    async fn save_progress(&self, time: Option<LogTime>) -> Result<(), OperationError> {
        let progress = Arc::clone(&self.backup_progress);
        if time.is_none() && progress.lag_ms(LogTime(0)).is_none() {
            return Ok(());
        }
        let save = move || time.map_or_else(|| progress.forget(), |time| progress.advance(time));
        tokio::task::spawn_blocking(save).await.map_err(failed)?.map_err(failed)
    }

    /// Age of the last full backup that a client has stored, in milliseconds. `None` if none since the node started.
    pub(super) fn backup_age_ms(&self) -> Option<u64> {
        let stored_ms = self.offers.stored_ms.load(Ordering::Relaxed);
        (stored_ms > 0).then(|| self.cluster.now().0.saturating_sub(stored_ms))
    }

    fn log_time(&self) -> LogTime {
        self.cluster.view().ledger().unwrap_or_default().log_time
    }
}

/// Waits for `turn`, and reads on a thread that may block. The turn stays taken as long as the rate limit demands.
/// Meanwhile the client receives and stores the bytes.
async fn read_in_turn(
    turn: &Arc<Semaphore>,
    read: impl FnOnce() -> Result<Bytes, StoreError> + Send + 'static,
) -> Result<Bytes, OperationError> {
    let busy = || OperationError::Unavailable(texts::backups_busy());
    let turn = tokio::time::timeout(TURN_MAX, Arc::clone(turn).acquire_owned()).await;
    let turn = turn.map_err(|_| busy())?.map_err(|_| busy())?;
    let began = Instant::now();
    let read = tokio::task::spawn_blocking(read).await;
    let bytes = read.map_err(failed)?.map_err(|error| operation_error(&error))?;
    let microseconds = units::to_u64(bytes.len()) * 1_000_000 / BYTES_PER_SECOND_MAX;
    tokio::spawn(async move {
        tokio::time::sleep_until(began + Duration::from_micros(microseconds)).await;
        drop(turn);
    });
    Ok(bytes)
}

fn failed(error: impl std::fmt::Display) -> OperationError {
    OperationError::Failed(error.to_string())
}

impl Backups for Gateway {
    fn offer(&self, may_be_stale: bool) -> BoxFuture<'_, Result<Option<OfferedBackup>, OperationError>> {
        Box::pin(self.offer_new(may_be_stale))
    }

    fn note_stored(&self, id: &str, device: Option<String>) -> bool {
        let note = |offer: &Offer| {
            offer.record_confirmation(&self.offers.stored_ms);
            *self.offers.stored_on.lock() = device;
        };
        self.offers.find(id, note).is_some()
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
            let read = move || source.read(&sha256, offset, length);
            Ok(Some((read_in_turn(&self.offers.turn, read).await?, size)))
        })
    }

    fn log(&self, after: u64) -> BoxFuture<'_, Result<(Bytes, Option<u64>), OperationError>> {
        let cluster = self.cluster.clone();
        let read =
            move || LogBatch::read(cluster.log(), cluster.machine(), after).map(|batch| batch.encode());
        Box::pin(async move {
            self.refuse_quarantine()?;
            let batch = read_in_turn(&self.offers.log_turn, read).await?;
            Ok((batch, self.cluster.view().chain(after).map_err(failed)?))
        })
    }

    fn note_follower(&self, mut report: FollowerReport) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move {
            let own = self.cluster.settings();
            if report.cluster != own.cluster || report.epoch != own.epoch {
                return Err(OperationError::Precondition(texts::backup_of_other_history()));
            }
            // A time in the future would silence the alarm until then.
            report.log_time = report.log_time.min(self.log_time());
            let time = report.log_time;
            let Some(name) = report.name.take() else { return self.save_progress(Some(time)).await };
            let is_expected = self.expected_followers().contains(&name);
            self.followers.note(name.clone(), report, is_expected);
            self.save_progress(if is_expected { None } else { Some(time) }).await?;
            if !is_expected
                && self.cluster.view().ledger().is_ok_and(|ledger| ledger.level >= FOLLOWERS_LEVEL)
            {
                // The next report tries again.
                self.cluster.expect_follower(name, true).await.ok();
            }
            Ok(())
        })
    }

    fn forget_follower(&self, name: Option<String>) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move {
            for expected in self.expected_followers() {
                if name.as_ref().is_none_or(|name| *name == expected) {
                    let ended = self.cluster.expect_follower(expected, false).await;
                    ended.map_err(|error| OperationError::Unavailable(texts::verbatim(error)))?;
                }
            }
            self.followers.forget(name.as_deref());
            self.save_progress(None).await
        })
    }

    fn settings(&self) -> BoxFuture<'_, Result<Bytes, OperationError>> {
        let settings = Arc::clone(&self.settings);
        Box::pin(async move {
            let copy = tokio::task::spawn_blocking(move || SettingsCopy::of(&settings)).await;
            Ok(serde_json::to_vec(&copy.map_err(failed)?.map_err(failed)?).map_err(failed)?.into())
        })
    }

    fn attachment_ids(
        &self,
        after: Option<AttachmentId>,
    ) -> BoxFuture<'_, Result<Vec<AttachmentId>, OperationError>> {
        let cluster = self.cluster.clone();
        let list = move || cluster.view().attachments(after, IDS_MAX);
        Box::pin(async move { tokio::task::spawn_blocking(list).await.map_err(failed)?.map_err(failed) })
    }

    fn attachment_file(&self, id: AttachmentId) -> BoxFuture<'_, Result<Option<Bytes>, OperationError>> {
        Box::pin(async move {
            let found = self.attachments.file(id, self.log_time()).await;
            let found = found.map_err(|cause| OperationError::Unavailable(texts::verbatim(cause)))?;
            let Some(file) = found else { return Ok(None) };
            read_in_turn(&self.offers.turn, move || Ok(file)).await.map(Some)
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
