//! A node's simulated disk: flush latency and failures.
//!
//! Invariant: flushed writes survive a crash or power loss, unless a bug is injected. Some prefix of the unflushed
//! writes may survive too.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use chaos_checkers::rng::Rng;
use parking_lot::Mutex;
use store::engine::disk::Space;
use store::{Flusher, Log, LogClock, MemoryDisk, MemoryEngine, Options, StateMemory, StoreError, Vote};
use tokio::sync::Notify;

use super::bugs::InjectedBug;
use super::moment::{sleep_ms, store_us};
use super::trace::{Kind, Trace};

const AMPLE_SPACE: Space = Space { free_bytes: 1 << 40, total_bytes: 1 << 41 };
/// With [`InjectedBug::UnsyncedAcknowledgement`], only one in this many flushes reaches the disk.
const FLUSHES_PER_REAL_ONE: u64 = 200;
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
    bug: Option<InjectedBug>,
    /// The content at the last real flush. Set only if the other flushes do nothing.
    durable: Arc<Mutex<Option<MemoryDisk>>>,
    trace: Trace,
}

impl DiskState {
    pub(super) fn new(node: u64, rng: Rng, bug: Option<InjectedBug>, trace: Trace) -> Self {
        let content = MemoryDisk::new();
        if let Some(fault) = bug.and_then(|bug| bug.in_state(node)) {
            content.inject_fault("state", &fault);
        }
        Self {
            node,
            content: Arc::new(Mutex::new(content)),
            rng: Arc::new(Mutex::new(rng)),
            flush_ms: Arc::new(AtomicU64::new(2)),
            hangs: Arc::default(),
            fails: Arc::default(),
            bug,
            durable: Arc::default(),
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
        *content = self.durable.lock().take().unwrap_or(left);
    }

    /// Randomly chooses how much unflushed data at `path` survives a crash. `count` is the number of unflushed writes
    /// or bytes.
    fn surviving(&self, path: &str, count: usize) -> usize {
        // The state database has no write-ahead log. It is persisted only by a flush, which writes whole tables.
        if path.starts_with("state") {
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

    /// Injects [`InjectedBug::ForgottenVote`], if it is planned: clears the vote of a log that was just opened.
    pub(super) fn forget_vote(&self, log: &Log<MemoryEngine>) -> Result<(), StoreError> {
        if self.bug != Some(InjectedBug::ForgottenVote) {
            return Ok(());
        }
        log.save_vote(Vote::default(), Box::new(drop))
    }

    /// The store's options for this disk. Flushes are performed by [`DiskState::drive`]. A failed flush calls `fatal`.
    pub(super) fn options(&self, work: &Arc<Notify>, fatal: impl Fn() + Send + Sync + 'static) -> Options {
        let work = Arc::clone(work);
        // Choose random cache and buffer sizes at each node start, to check that the state does not depend on them.
        let rows = || match self.rng.lock().below(4) {
            // Caches and buffers would hide a bug in the database.
            _ if self.bug.is_some_and(|bug| bug.in_state(self.node).is_some()) => 0,
            0 => 4,
            1 => 32,
            2 => 256,
            _ => 2_048,
        };
        Options {
            segment_bytes: SEGMENT_BYTES,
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

    /// Performs the flushes that `log` requests, for as long as the node's process runs.
    pub(super) async fn drive(self, log: Log<MemoryEngine>, work: Arc<Notify>) {
        for flush in 0_u64.. {
            work.notified().await;
            let took_ms = self.rng.lock().between(1, self.flush_ms.load(Ordering::Relaxed));
            sleep_ms(took_ms).await;
            while self.hangs.load(Ordering::Relaxed) {
                sleep_ms(HANG_ROUND_MS).await;
            }
            if self.fails.swap(false, Ordering::Relaxed) {
                self.content().fail_next_file_sync("segments/log-");
            }
            log.drive();
            if self.bug == Some(InjectedBug::UnsyncedAcknowledgement)
                && flush.is_multiple_of(FLUSHES_PER_REAL_ONE)
            {
                *self.durable.lock() = Some(self.content().copy());
            }
            self.trace.add(Kind::Flushed, &[self.node, took_ms]);
        }
    }
}
