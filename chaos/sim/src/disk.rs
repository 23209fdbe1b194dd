//! A node's simulated disk: flush latency and failures.
//!
//! Invariant: flushed writes survive a crash or power loss, unless a bug is injected. Some prefix of the unflushed
//! writes may survive too.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use chaos_checkers::rng::Rng;
use parking_lot::Mutex;
use store::engine::disk::Space;
use store::engine::memory_faults::InjectedFault as StoreBug;
use store::{Flusher, Log, LogClock, MemoryDisk, MemoryEngine, Options, StateMemory};
use tokio::sync::Notify;

use super::moment::{sleep_ms, store_us};
use super::trace::{Kind, Trace};

const AMPLE_SPACE: Space = Space { free_bytes: 1 << 40, total_bytes: 1 << 41 };
/// The file that records how far the Raft log has been flushed.
const MARKS: &str = "SYNCED";
/// Small segments, so that a run fills and recycles many.
const SEGMENT_BYTES: u32 = 8 * 1024;
/// Interval at which a hanging flush checks whether it may continue.
const HANG_ROUND_MS: u64 = 20;

/// The current behaviour of a node's disk. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct DiskState {
    node: u64,
    content: Arc<Mutex<MemoryDisk>>,
    rng: Arc<Mutex<Rng>>,
    flush_ms: Arc<AtomicU64>,
    hangs: Arc<AtomicBool>,
    fails: Arc<AtomicBool>,
    marks_lie: bool,
    /// Whether a database has an injected bug. Caches, buffers and log segments are then disabled, because they would
    /// hide the bug.
    injected: bool,
    trace: Trace,
}

impl DiskState {
    pub(super) fn new(node: u64, rng: Rng, trace: Trace) -> Self {
        Self {
            node,
            content: Arc::new(Mutex::new(MemoryDisk::new())),
            rng: Arc::new(Mutex::new(rng)),
            flush_ms: Arc::new(AtomicU64::new(2)),
            hangs: Arc::default(),
            fails: Arc::default(),
            marks_lie: false,
            injected: false,
            trace,
        }
    }

    pub(super) fn content(&self) -> MemoryDisk {
        self.content.lock().clone()
    }

    /// Puts another disk in this one's place.
    pub(super) fn replace(&self, content: MemoryDisk) {
        *self.content.lock() = content;
    }

    /// Simulates a crash of the process: keeps a random part of the unflushed writes and drops the rest.
    pub(super) fn settle(&self) {
        let mut content = self.content.lock();
        let left = content.copy_with(&mut |path, count| self.surviving(path, count));
        *content = left;
    }

    /// Randomly chooses how much unflushed data at `path` survives a crash. `count` is the number of unflushed writes
    /// or bytes.
    fn surviving(&self, path: &str, count: usize) -> usize {
        // The state database has no write-ahead log. It is persisted only by a flush, which writes whole tables.
        if path.starts_with("state") || (path == MARKS && self.marks_lie) {
            return 0;
        }
        let mut rng = self.rng.lock();
        match rng.below(4) {
            0 => 0,
            1 => count,
            _ => rng.index(count + 1),
        }
    }

    /// Sets the longest time that a flush takes, in milliseconds.
    pub(super) fn set_flush_ms(&self, flush_ms: u64) {
        self.flush_ms.store(flush_ms.max(1), Ordering::Relaxed);
    }

    /// Makes flushes hang, or releases them.
    pub(super) fn set_hangs(&self, hangs: bool) {
        self.hangs.store(hangs, Ordering::Relaxed);
    }

    /// Makes the next flush fail.
    pub(super) fn fail_next(&self) {
        self.fails.store(true, Ordering::Relaxed);
    }

    pub(super) fn set_free_percent(&self, percent: u64) {
        let free_bytes = AMPLE_SPACE.total_bytes / 100 * percent;
        self.content.lock().set_space(Space { free_bytes, ..AMPLE_SPACE });
    }

    pub(super) fn restore_space(&self) {
        self.content.lock().set_space(AMPLE_SPACE);
    }

    /// Injects a bug into the databases whose names start with `begin`.
    pub(super) fn inject(&mut self, begin: &str, bug: &StoreBug) {
        self.injected = true;
        self.content.lock().inject_fault(begin, bug);
    }

    /// Injects a bug: the `SYNCED` file, which records how far the log is durable, is itself never flushed again.
    pub(super) fn inject_lying_marks(&mut self) {
        self.marks_lie = true;
        self.content.lock().inject_lying_sync(MARKS);
    }

    /// The store's options for this disk. Flushes are performed by [`DiskState::drive`]. A failed flush calls `fatal`.
    pub(super) fn options(&self, work: &Arc<Notify>, fatal: impl Fn() + Send + Sync + 'static) -> Options {
        let work = Arc::clone(work);
        // Choose random cache and buffer sizes at each node start, to check that the state does not depend on them.
        let rows = || match self.rng.lock().below(4) {
            _ if self.injected => 0,
            0 => 4,
            1 => 32,
            2 => 256,
            _ => 2_048,
        };
        Options {
            segment_bytes: (!self.injected).then_some(SEGMENT_BYTES),
            memory: StateMemory {
                buffer_bytes_max: rows() * 1024,
                cached_rows_max: rows(),
                recent_sums_bytes_max: rows() * 256,
                filter_bytes: rows(),
                preload_rows: rows(),
            },
            flusher: Flusher::Driven,
            fatal: Arc::new(move |_| fatal()),
            clock: LogClock { now_us: store_us, on_work: Arc::new(move || work.notify_one()) },
            ..Options::default()
        }
    }

    fn fail_next_flush(&self, log: &Log<MemoryEngine>) {
        if !self.injected && !log.can_begin_segments() {
            self.content().fail_next_file_sync("segments/log-");
        } else if let Some(database) = self.content().database("log") {
            database.fail_next_sync();
        }
    }

    /// Performs the flushes that `log` requests, for as long as the node's process runs.
    pub(super) async fn drive(self, log: Log<MemoryEngine>, work: Arc<Notify>) {
        loop {
            work.notified().await;
            let took_ms = self.rng.lock().between(1, self.flush_ms.load(Ordering::Relaxed));
            sleep_ms(took_ms).await;
            while self.hangs.load(Ordering::Relaxed) {
                sleep_ms(HANG_ROUND_MS).await;
            }
            if self.fails.swap(false, Ordering::Relaxed) {
                self.fail_next_flush(&log);
            }
            log.drive();
            self.trace.add(Kind::Flushed, &[self.node, took_ms]);
        }
    }
}
