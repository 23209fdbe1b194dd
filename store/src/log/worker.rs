//! The queues between the log's callers and its two background threads. Also holds the flush statistics.
//!
//! Invariant: a caller signals a thread only if that thread is waiting, because each signal costs a system call.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

use super::durations::Durations;
use super::{Fatal, LogStatistics};
use crate::clock::LogClock;
use crate::codec::Mark;
use crate::entry::FlushCallback;

/// Pending background work. No writer waits for it.
#[derive(Default)]
pub(super) struct UpkeepTasks {
    /// The newest durable log position, to be written to the `SYNCED` file.
    pub(super) mark: Mark,
    /// The oldest segment that is still needed.
    pub(super) first_segment: u64,
    /// Whether to prepare a spare file. Set when a segment is opened, because that may have used the last spare.
    pub(super) refill: bool,
}

#[derive(Default)]
struct Queues {
    callbacks: Vec<FlushCallback>,
    tasks: Option<UpkeepTasks>,
    sync_waits: bool,
    upkeep_waits: bool,
    stopped: bool,
}

pub(super) struct Worker {
    queues: Mutex<Queues>,
    wake_sync: Condvar,
    wake_upkeep: Condvar,
    fatal: Fatal,
    clock: LogClock,
    failed: AtomicBool,
    fsyncs: Durations,
    fsync_total_us: AtomicU64,
    fsync_last_us: AtomicU64,
    /// These two fields hold the timestamp of the oldest write that waits for a flush (0 if there is none), and of the
    /// oldest write in the running flush.
    oldest_waiting_us: AtomicU64,
    oldest_flushing_us: AtomicU64,
}

impl Worker {
    pub(super) fn new(fatal: Fatal, clock: LogClock) -> Self {
        Self {
            queues: Mutex::default(),
            wake_sync: Condvar::new(),
            wake_upkeep: Condvar::new(),
            fatal,
            clock,
            failed: AtomicBool::new(false),
            fsyncs: Durations::default(),
            fsync_total_us: AtomicU64::new(0),
            fsync_last_us: AtomicU64::new(0),
            oldest_waiting_us: AtomicU64::new(0),
            oldest_flushing_us: AtomicU64::new(0),
        }
    }

    /// Queues a callback for the next flush. Call [`Self::wake`] next.
    pub(super) fn enqueue(&self, flushed: FlushCallback) {
        let mut queues = self.queues.lock();
        if queues.callbacks.is_empty() {
            // Set the timestamp under the lock. Otherwise a flush could take the callback first, and the timestamp
            // would stay set with no write waiting.
            self.oldest_waiting_us.store(self.now_us(), Ordering::Release);
        }
        queues.callbacks.push(flushed);
    }

    /// Starts the next flush. Call it without holding a lock that the flush needs.
    pub(super) fn wake(&self) {
        if std::mem::take(&mut self.queues.lock().sync_waits) {
            self.wake_sync.notify_one();
        }
        (self.clock.on_work)();
    }

    pub(super) fn add_tasks(&self, add: impl FnOnce(&mut UpkeepTasks)) {
        let waits = {
            let mut queues = self.queues.lock();
            add(queues.tasks.get_or_insert_default());
            std::mem::take(&mut queues.upkeep_waits)
        };
        if waits {
            self.wake_upkeep.notify_one();
        }
    }

    pub(super) fn take_tasks(&self) -> Option<UpkeepTasks> {
        self.queues.lock().tasks.take()
    }

    fn now_us(&self) -> u64 {
        (self.clock.now_us)()
    }

    /// Reports the first disk failure to the `fatal` hook, and ignores later ones.
    pub(super) fn fail(&self, what: &str) {
        if !self.failed.swap(true, Ordering::AcqRel) {
            (self.fatal)(what);
        }
    }

    pub(super) fn failed(&self) -> bool {
        self.failed.load(Ordering::Acquire)
    }

    /// Runs a flush and records its duration.
    pub(super) fn timed<T>(&self, flush: impl FnOnce() -> T) -> T {
        let begun = self.now_us();
        let result = flush();
        let took = self.now_us().saturating_sub(begun);
        self.fsyncs.record(took);
        self.fsync_total_us.fetch_add(took, Ordering::AcqRel);
        self.fsync_last_us.store(took, Ordering::Release);
        self.oldest_flushing_us.store(0, Ordering::Release);
        result
    }

    pub(super) fn statistics(&self) -> LogStatistics {
        let flushing = self.oldest_flushing_us.load(Ordering::Acquire);
        let oldest = if flushing == 0 { self.oldest_waiting_us.load(Ordering::Acquire) } else { flushing };
        let age_us = if oldest == 0 { 0 } else { self.now_us().saturating_sub(oldest) };
        let fsync_counts = self.fsyncs.counts();
        LogStatistics {
            fsyncs: fsync_counts.iter().sum(),
            fsync_counts,
            fsync_total_us: self.fsync_total_us.load(Ordering::Acquire),
            fsync_last_us: self.fsync_last_us.load(Ordering::Acquire),
            oldest_unsynced_ms: age_us / 1_000,
        }
    }

    /// Waits for callbacks; `false` once there are none and the log is closing.
    pub(super) fn wait_for_callbacks(&self) -> bool {
        let mut queues = self.queues.lock();
        while queues.callbacks.is_empty() && !queues.stopped {
            queues.sync_waits = true;
            self.wake_sync.wait(&mut queues);
        }
        !queues.callbacks.is_empty()
    }

    /// Sleeps for `pause`, then waits for tasks; `false` once the log is closing.
    pub(super) fn wait_for_tasks(&self, pause: Duration) -> bool {
        let mut queues = self.queues.lock();
        self.wake_upkeep.wait_while_for(&mut queues, |queues| !queues.stopped, pause);
        while queues.tasks.is_none() && !queues.stopped {
            queues.upkeep_waits = true;
            self.wake_upkeep.wait(&mut queues);
        }
        !queues.stopped
    }

    pub(super) fn take_callbacks(&self) -> Vec<FlushCallback> {
        let mut queues = self.queues.lock();
        self.oldest_flushing_us.store(self.oldest_waiting_us.swap(0, Ordering::AcqRel), Ordering::Release);
        std::mem::take(&mut queues.callbacks)
    }

    /// Ends both threads.
    pub(super) fn stop(&self) {
        self.queues.lock().stopped = true;
        self.wake_sync.notify_all();
        self.wake_upkeep.notify_all();
    }
}
