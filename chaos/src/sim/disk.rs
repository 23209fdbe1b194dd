//! A node's simulated disk: flush latency and failures.
//!
//! Invariant: flushed writes survive a crash or power loss, unless a fault is planted. Some prefix of the unflushed
//! writes may survive too.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::Mutex;
use store::engine::disk::Space;
use store::engine::memory_faults::InjectedFault as StorePlant;
use store::{Flusher, Log, LogClock, MemoryDisk, MemoryEngine, Options, StateMemory};
use tokio::sync::Notify;

use super::moment::{sleep_ms, store_us};
use super::trace::{Kind, Trace};
use crate::chance::Chance;

/// A disk with plenty of free space.
const ROOM: Space = Space { free_bytes: 1 << 40, total_bytes: 1 << 41 };
/// The file that records the flushed position.
const MARKS: &str = "SYNCED";
/// Small segments, so that a run fills and recycles many.
const SEGMENT_BYTES: u32 = 8 * 1024;
/// Polling interval of a hanging flush.
const HANG_ROUND_MS: u64 = 20;

/// The current behaviour of a node's disk. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct DiskState {
    node: u64,
    content: Arc<Mutex<MemoryDisk>>,
    chance: Arc<Mutex<Chance>>,
    flush_ms: Arc<AtomicU64>,
    hangs: Arc<AtomicBool>,
    fails: Arc<AtomicBool>,
    marks_lie: bool,
    /// Whether a database has a planted fault. Nothing may then stand in front of the databases and hide it.
    planted: bool,
    trace: Trace,
}

impl DiskState {
    pub(super) fn new(node: u64, chance: Chance, trace: Trace) -> Self {
        Self {
            node,
            content: Arc::new(Mutex::new(MemoryDisk::new())),
            chance: Arc::new(Mutex::new(chance)),
            flush_ms: Arc::new(AtomicU64::new(2)),
            hangs: Arc::default(),
            fails: Arc::default(),
            marks_lie: false,
            planted: false,
            trace,
        }
    }

    pub(super) fn content(&self) -> MemoryDisk {
        self.content.lock().clone()
    }

    /// Decides which unflushed writes survive the death of the process.
    pub(super) fn settle(&self) {
        let mut content = self.content.lock();
        let left = content.copy_with(&mut |path, count| self.luck(path, count));
        *content = left;
    }

    /// How many of `count` unflushed writes or bytes survive.
    fn luck(&self, path: &str, count: usize) -> usize {
        // The state has no write-ahead log. Only a flush, which writes whole tables, persists it.
        if path.starts_with("state") || (path == MARKS && self.marks_lie) {
            return 0;
        }
        let mut chance = self.chance.lock();
        match chance.below(4) {
            0 => 0,
            1 => count,
            _ => chance.place(count + 1),
        }
    }

    /// Longest time a flush takes, in milliseconds.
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

    /// Sets the free space, in percent.
    pub(super) fn set_free_percent(&self, percent: u64) {
        let free_bytes = ROOM.total_bytes / 100 * percent;
        self.content.lock().set_space(Space { free_bytes, ..ROOM });
    }

    /// Restores the free space.
    pub(super) fn set_roomy(&self) {
        self.content.lock().set_space(ROOM);
    }

    /// Plants a fault into the databases whose names start with `begin`.
    pub(super) fn plant(&mut self, begin: &str, plant: &StorePlant) {
        self.planted = true;
        self.content.lock().plant(begin, plant);
    }

    /// Plants a fault: the file that records the flushed position is never flushed again.
    pub(super) fn plant_lying_marks(&mut self) {
        self.marks_lie = true;
        self.content.lock().plant_lying_file(MARKS);
    }

    /// Store options for this disk: [`DiskState::drive`] flushes, and a failed flush calls `fatal`.
    pub(super) fn options(&self, work: &Arc<Notify>, fatal: impl Fn() + Send + Sync + 'static) -> Options {
        let work = Arc::clone(work);
        // Each start draws other sizes. The states must still be equal.
        let rows = || match self.chance.lock().below(4) {
            _ if self.planted => 0,
            0 => 4,
            1 => 32,
            2 => 256,
            _ => 2_048,
        };
        Options {
            segment_bytes: (!self.planted).then_some(SEGMENT_BYTES),
            memory: StateMemory {
                buffer_bytes_max: rows() * 1024,
                cached_rows_max: rows(),
                recent_sums_bytes_max: rows() * 256,
                filter_bytes: rows(),
                preload_rows: rows(),
            },
            flusher: Flusher::Driven,
            fatal: Arc::new(move |_| fatal()),
            pace: LogClock { now_us: store_us, on_work: Arc::new(move || work.notify_one()) },
            ..Options::default()
        }
    }

    fn fail_next_flush(&self, log: &Log<MemoryEngine>) {
        if !self.planted && !log.can_begin_segments() {
            self.content().fail_next_file_sync("segments/log-");
        } else if let Some(database) = self.content().database("log") {
            database.fail_next_sync();
        }
    }

    /// Performs a log's flushes while its process lives.
    pub(super) async fn drive(self, log: Log<MemoryEngine>, work: Arc<Notify>) {
        loop {
            work.notified().await;
            let took_ms = self.chance.lock().between(1, self.flush_ms.load(Ordering::Relaxed));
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
