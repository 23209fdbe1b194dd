//! The export cache. It generates files in the background. All requests for the same export share one file.
//!
//! One file is generated at a time, with a bounded queue. Generation continues after a request times out, and a file
//! stays cached until a newer one is ready. A retry therefore gets a file even if more forms have arrived meanwhile.
//! A file that takes long is sent while it grows.
//! There is one size limit for the cached files, and one for all open files.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, oneshot, watch};
use tokio::time::Instant;

use super::file::ExportFile;
use super::generate::{ExportSlot, Failure, Outcome};
use super::order::Order;

/// Maximum exports running or queued.
const JOBS_MAX: usize = 16;
/// Maximum number and total size of cached files.
const FILES_MAX: usize = 64;
const CACHE_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// Limit for all export files, including evicted ones still being downloaded. No new export starts above it.
const BYTES_MAX: u64 = 2 * CACHE_BYTES_MAX;
/// Age at which a file is regenerated even if its sums are unchanged, because region names may have changed.
const RENEWED_AFTER: Duration = Duration::from_mins(5);
/// Timeouts for waiting in the queue and for generating a file. `GENERATION_MAX` also limits how long an export keeps a
/// state view open.
const QUEUE_MAX: Duration = Duration::from_mins(5);
const GENERATION_MAX: Duration = Duration::from_mins(1);
/// How long a file stays cached: long enough for its replacement to be generated in the worst case.
const LIFETIME: Duration = RENEWED_AFTER.saturating_add(QUEUE_MAX).saturating_add(GENERATION_MAX);
/// How long a request waits for its export file. Generation of the file continues after this timeout.
const WAIT_MAX: Duration = Duration::from_secs(25);
/// A file that is not whole this long after its turn began is sent while it grows, and so without its length.
const WHOLE_WITHIN: Duration = Duration::from_secs(2);

/// A future that generates one export file. It holds its resources until it finishes or is dropped.
type ExportJob = BoxFuture<'static, Outcome>;

#[derive(Clone, Copy, Debug)]
pub struct ExportFreshness {
    /// The cluster's current epoch, which disaster recovery changes. Files cached in another epoch are discarded.
    pub epoch: u64,
    /// The current version of the region's results. An older file is acceptable if a current one is not ready in time.
    pub version: u64,
    /// The minimum log index. A file generated at a lower index is never served, not even as a fallback.
    pub index: u64,
    /// Whether the client accepts a file that is still being generated.
    pub may_grow: bool,
}

impl ExportFreshness {
    fn met_by(self, file: &ExportFile) -> bool {
        file.moment.version >= self.version && file.moment.index >= self.index
    }
}

#[derive(Clone)]
struct CachedExport {
    file: Arc<ExportFile>,
    since: Instant,
    /// Whether queueing and generating this file took longer than [`WAIT_MAX`].
    late: bool,
}

impl CachedExport {
    fn age(&self, now: Instant) -> Duration {
        now.duration_since(self.since)
    }
}

#[derive(Clone)]
enum Stage {
    Waiting,
    /// The file has been growing for [`WHOLE_WITHIN`].
    Growing(Arc<ExportFile>),
    Ended(Result<CachedExport, Failure>),
}

type JobReceiver = watch::Receiver<Stage>;

/// The cache entry for one contest, region and format.
struct Entry {
    order: Order,
    epoch: u64,
    used: u64,
    /// The newest finished file.
    finished: Option<CachedExport>,
    /// The job that is generating the next file, if any.
    next: Option<JobReceiver>,
    /// Whether the last job failed.
    has_failed: bool,
}

enum ExportLookup {
    Done(Arc<ExportFile>),
    /// The file is still being generated. `older` is a previous version that can be served instead, if one exists.
    Pending {
        next: JobReceiver,
        older: Option<Arc<ExportFile>>,
        /// False if the last job failed and `older` exists: a growing file might break off again.
        may_grow: bool,
    },
}

impl Entry {
    /// Stores the result of the export job if the job has finished. Drops the cached file if it has expired.
    fn settle(&mut self, now: Instant) {
        if let Some(next) = &self.next {
            // Check whether the task has ended before reading its result. In the opposite order, a result sent between
            // the two steps would be lost.
            let gone = next.has_changed().is_err();
            let stage = next.borrow().clone();
            if gone || matches!(stage, Stage::Ended(_)) {
                self.next = None;
                self.has_failed = !matches!(stage, Stage::Ended(Ok(_)));
            }
            if let Stage::Ended(Ok(finished)) = stage {
                self.finished = Some(finished);
            }
        }
        if self.finished.as_ref().is_some_and(|finished| finished.age(now) >= LIFETIME) {
            self.finished = None;
        }
    }

    /// Returns a suitable cached file, or else the export job to wait for. Starts a job if needed.
    fn find(
        &mut self,
        wanted: ExportFreshness,
        now: Instant,
        begin: impl FnOnce() -> Result<JobReceiver, Failure>,
    ) -> Result<ExportLookup, Failure> {
        let recent_enough =
            self.finished.as_ref().filter(|finished| finished.file.moment.index >= wanted.index);
        let young = recent_enough.filter(|finished| finished.age(now) < RENEWED_AFTER);
        if let Some(finished) = young.filter(|finished| wanted.met_by(&finished.file)) {
            return Ok(ExportLookup::Done(Arc::clone(&finished.file)));
        }
        let late = young.is_some_and(|finished| finished.late);
        let older = recent_enough.map(|finished| Arc::clone(&finished.file));
        let next = if let Some(next) = &self.next {
            next.clone()
        } else {
            match begin() {
                Ok(next) => self.next.insert(next).clone(),
                Err(failure) => return older.map(ExportLookup::Done).ok_or(failure),
            }
        };
        let may_grow = wanted.may_grow && !(self.has_failed && older.is_some());
        Ok(match older {
            // Generating this export takes longer than a request may wait. Serve the older file, because a client that
            // waits for the new file would always time out.
            Some(file) if late => ExportLookup::Done(file),
            older => ExportLookup::Pending { next, older, may_grow },
        })
    }
}

#[derive(Default)]
struct ExportCache {
    clock: u64,
    entries: Vec<Entry>,
}

impl ExportCache {
    fn settle(&mut self, now: Instant) {
        for entry in &mut self.entries {
            entry.settle(now);
        }
        self.entries.retain(|entry| entry.finished.is_some() || entry.next.is_some());
    }

    /// Removes and returns the entry for `order`, or a new one. An entry from another epoch is discarded.
    fn take(&mut self, order: Order, epoch: u64) -> Entry {
        self.clock += 1;
        let place = self.entries.iter().position(|entry| entry.order == order);
        let known = place.map(|place| self.entries.swap_remove(place)).filter(|entry| entry.epoch == epoch);
        let entry =
            known.unwrap_or(Entry { order, epoch, used: 0, finished: None, next: None, has_failed: false });
        Entry { used: self.clock, ..entry }
    }

    fn running(&self) -> usize {
        self.entries.iter().filter(|entry| entry.next.is_some()).count()
    }

    /// Evicts the least recently used files until the cache is within its size limit and has a free slot. Downloads of
    /// evicted files continue.
    fn evict(&mut self, now: Instant) {
        self.settle(now);
        loop {
            let finished = self.entries.iter().filter_map(|entry| entry.finished.as_ref());
            let sizes: Vec<u64> = finished.map(|finished| finished.file.size()).collect();
            let bytes: u64 = sizes.iter().sum();
            if sizes.len() < FILES_MAX && bytes <= CACHE_BYTES_MAX {
                return;
            }
            let finished = self.entries.iter_mut().filter(|entry| entry.finished.is_some());
            let Some(oldest) = finished.min_by_key(|entry| entry.used) else { return };
            oldest.finished = None;
        }
    }
}

/// The export cache of one node. Clones share it.
#[derive(Clone)]
pub struct Exports {
    cache: Arc<Mutex<ExportCache>>,
    generator: Arc<Semaphore>,
    /// Total size of all files, whether cached or only being downloaded.
    bytes: Arc<AtomicU64>,
}

impl Default for Exports {
    fn default() -> Self {
        Self { cache: Arc::default(), generator: Arc::new(Semaphore::new(1)), bytes: Arc::default() }
    }
}

impl Exports {
    /// Returns an up-to-date export file if one is ready in time. Otherwise falls back to the file that is growing, or to
    /// the newest cached file, provided that its log index is at least `wanted.index`. `begin` creates the export job. It
    /// runs once per generated file, however many requests wait for that file.
    pub async fn get(
        &self,
        requested: Order,
        wanted: ExportFreshness,
        begin: impl Fn(ExportSlot) -> Result<ExportJob, Failure>,
    ) -> Outcome {
        let until = Instant::now() + WAIT_MAX;
        loop {
            let (next, older, may_grow) = match self.find(requested, wanted, &begin)? {
                ExportLookup::Done(file) => return Ok(file),
                ExportLookup::Pending { next, older, may_grow } => (next, older, may_grow),
            };
            match stage_for(ExportFreshness { may_grow, ..wanted }, next, until).await {
                Stage::Growing(file) => return Ok(file),
                Stage::Ended(Ok(finished)) if wanted.met_by(&finished.file) => return Ok(finished.file),
                // This file is older than `wanted`. Loop to generate a newer one.
                Stage::Ended(Ok(_)) => {}
                Stage::Ended(Err(failure)) => return older.ok_or(failure),
                Stage::Waiting => return older.ok_or(Failure::NotYet),
            }
        }
    }

    fn find(
        &self,
        order: Order,
        wanted: ExportFreshness,
        begin: &impl Fn(ExportSlot) -> Result<ExportJob, Failure>,
    ) -> Result<ExportLookup, Failure> {
        let now = Instant::now();
        let mut cache = self.cache.lock();
        cache.settle(now);
        let mut entry = cache.take(order, wanted.epoch);
        let full = cache.running() >= JOBS_MAX;
        let lookup = entry.find(wanted, now, || {
            if full {
                return Err(Failure::Overloaded);
            }
            let (sender, file) = oneshot::channel();
            Ok(self
                .spawn(begin(ExportSlot { disk_usage: Arc::clone(&self.bytes), file_sender: sender })?, file))
        });
        cache.entries.push(entry);
        lookup
    }

    /// Spawns an export job, which runs even if no request waits for it.
    fn spawn(&self, job: ExportJob, file: oneshot::Receiver<Arc<ExportFile>>) -> JobReceiver {
        let (stage, next) = watch::channel(Stage::Waiting);
        let (own, began) = (self.clone(), Instant::now());
        tokio::spawn(async move {
            let outcome = own.generate_queued(offering(job, file, &stage)).await;
            let since = Instant::now();
            let late = since.duration_since(began) >= WAIT_MAX;
            stage.send_replace(Stage::Ended(outcome.map(|file| CachedExport { file, since, late })));
        });
        next
    }

    /// Waits in the queue, then generates the file. A waiting job holds no state view open.
    async fn generate_queued(&self, job: impl Future<Output = Outcome>) -> Outcome {
        let turn = tokio::time::timeout(QUEUE_MAX, self.generator.acquire()).await;
        let Ok(Ok(_turn)) = turn else { return Err(Failure::Overloaded) };
        self.cache.lock().evict(Instant::now());
        if self.bytes.load(Ordering::Relaxed) >= BYTES_MAX {
            return Err(Failure::Unread);
        }
        let file = tokio::time::timeout(GENERATION_MAX, job).await;
        file.unwrap_or(Err(Failure::Overloaded))
    }
}

/// Runs a job, and offers its file to the waiting requests after [`WHOLE_WITHIN`].
async fn offering(
    mut job: ExportJob,
    file: oneshot::Receiver<Arc<ExportFile>>,
    stage: &watch::Sender<Stage>,
) -> Outcome {
    let growing = async {
        tokio::time::sleep(WHOLE_WITHIN).await;
        file.await
    };
    tokio::select! {
        biased;
        outcome = &mut job => return outcome,
        Ok(file) = growing => stage.send_replace(Stage::Growing(file)),
    };
    job.await
}

/// Waits until a job has ended, or has a growing file that the request accepts. [`Stage::Waiting`] if time runs out.
async fn stage_for(wanted: ExportFreshness, mut next: JobReceiver, until: Instant) -> Stage {
    let is_useful = |stage: &Stage| match stage {
        Stage::Waiting => false,
        Stage::Growing(file) => wanted.may_grow && file.moment.index >= wanted.index,
        Stage::Ended(_) => true,
    };
    match tokio::time::timeout_at(until, next.wait_for(is_useful)).await {
        Ok(Ok(stage)) => stage.clone(),
        Ok(Err(_)) => Stage::Ended(Err(Failure::Failed)),
        Err(_) => Stage::Waiting,
    }
}

#[cfg(test)]
mod tests;
