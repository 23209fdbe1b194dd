//! The Raft log, with a synchronous interface that does not depend on the consensus library.
//!
//! Invariant: a write's callback gets `Ok` only after a flush that began after that write. Callbacks run in write
//! order. The log has no gaps: it starts after `purged` and ends at `last`. The in-memory tail holds every entry that
//! cannot be read from disk yet. One call truncates both the tail and the stored entries.

mod database;
mod durations;
mod mark;
mod open;
mod presence;
mod read;
mod scrub;
mod segments;
mod stored;
mod sync;
mod tail;
mod upkeep;
mod worker;

use std::sync::Arc;

use crate::engine::{Disk, Engine};
use crate::entry::{FlushCallback, LogEntry, LogId, Vote};
use crate::error::StoreError;
use crate::identity::Identity;

pub use crate::options::{Fatal, Flusher};
pub use durations::FSYNC_BOUNDS_US;
use durations::FSYNC_BUCKETS;
pub(crate) use mark::MarkFile;
pub(crate) use open::{create, inspect, open};
use parking_lot::Mutex;
use segments::{Appender, SegmentWriter, Spares};
pub(crate) use stored::StoredLog;
use tail::Tail;
use upkeep::Upkeep;
use worker::Worker;

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LogState {
    pub purged: Option<LogId>,
    /// The last entry, or the last purged entry if the log is empty.
    pub last: Option<LogId>,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LogStatistics {
    pub fsyncs: u64,
    /// Number of flushes by duration: one bucket per bound of [`FSYNC_BOUNDS_US`] (not cumulative), and one for flushes
    /// above the last bound.
    pub fsync_counts: [u64; FSYNC_BUCKETS],
    pub fsync_total_us: u64,
    pub fsync_last_us: u64,
    /// Age of the oldest write that no flush has covered, in milliseconds; 0 for none.
    pub oldest_unsynced_ms: u64,
}

/// The log's positions and its newest entries, under one lock. The lock is held only for in-memory work.
struct Ends {
    state: LogState,
    vote: Option<Vote>,
    committed: Option<LogId>,
    /// The number of truncations, so that a read can detect a concurrent one.
    truncations: u64,
    tail: Tail,
    segments: Appender,
}

struct Shared<E: Engine> {
    disk: E::Disk,
    identity: Identity,
    ends: Mutex<Ends>,
    segment_bytes: u32,
    writer: Mutex<SegmentWriter>,
    spares: Spares,
    upkeep: Mutex<Upkeep>,
    worker: Worker,
    /// The lock on the data directory, held until the last clone of the log is dropped.
    _lock: Arc<<E::Disk as Disk>::Lock>,
}

/// A handle to the log. Clones share one log, which is flushed and closed when the last clone is dropped.
pub struct Log<E: Engine> {
    shared: Arc<Shared<E>>,
    /// Stops the threads when the last clone is dropped.
    threads: Arc<sync::Threads<E>>,
}

impl<E: Engine> Clone for Log<E> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared), threads: Arc::clone(&self.threads) }
    }
}

impl<E: Engine> Log<E> {
    pub fn identity(&self) -> Identity {
        self.shared.identity
    }

    /// The last purged and the last stored log id.
    pub fn state(&self) -> LogState {
        self.shared.ends.lock().state
    }

    pub fn vote(&self) -> Result<Option<Vote>, StoreError> {
        Ok(self.shared.ends.lock().vote)
    }

    pub fn committed(&self) -> Result<Option<LogId>, StoreError> {
        Ok(self.shared.ends.lock().committed)
    }

    /// Appends entries after the last one. They are readable when this returns; `flushed` is called when they are on
    /// disk. Fails with `LogBroken` if an entry does not directly follow the previous one.
    pub fn append(&self, entries: Vec<LogEntry>, flushed: FlushCallback) -> Result<(), StoreError> {
        self.change(flushed, |ends| {
            let mut last = ends.state.last;
            for entry in &entries {
                if last.is_some_and(|last| last.index.checked_add(1) != Some(entry.id.index)) {
                    let detail = "an appended entry does not follow the last one";
                    return Err(StoreError::LogBroken { index: entry.id.index, detail });
                }
                last = Some(entry.id);
            }
            ends.state.last = last;
            for entry in entries {
                ends.segments.push(&entry);
                ends.tail.push(entry);
            }
            ends.tail.trim(|index| ends.segments.is_flushed(index));
            Ok(())
        })
    }

    /// Saves the vote; `flushed` is called when it is on disk.
    pub fn save_vote(&self, vote: Vote, flushed: FlushCallback) -> Result<(), StoreError> {
        self.change(flushed, |ends| {
            ends.vote = Some(vote);
            Ok(())
        })
    }

    /// Sets the commit position in memory. The next flush saves it, so it never becomes durable before the committed
    /// entries do.
    pub fn save_committed(&self, committed: Option<LogId>) -> Result<(), StoreError> {
        self.shared.ends.lock().committed = committed;
        Ok(())
    }

    /// Removes all entries after `last_kept`, or every entry if it is `None`. `flushed` is called when the truncation
    /// is on disk. Fails with `HistoryDiffers`, and removes nothing, if one of those entries is committed.
    pub fn truncate_after(&self, last_kept: Option<LogId>, flushed: FlushCallback) -> Result<(), StoreError> {
        let first_removed = last_kept.map_or(0, LogId::next_index);
        self.change(flushed, |ends| {
            if ends.state.last.is_some_and(|last| last.index >= first_removed) {
                if let Some(LogId { index, .. }) = ends.committed.filter(|id| id.index >= first_removed) {
                    return Err(StoreError::HistoryDiffers { index, evidence: "the leader removes it" });
                }
                ends.segments.index.cut_from(first_removed);
                ends.tail.cut_from(first_removed);
                ends.truncations = ends.truncations.wrapping_add(1);
                let purged = ends.state.purged.filter(|purged| purged.index >= first_removed);
                ends.state.last = purged.or(last_kept);
            }
            Ok(())
        })
    }

    /// Purges all entries up to and including `through`, which may lie beyond the last entry. They cannot be read after
    /// this returns, and their segments are recycled later.
    pub fn purge(&self, through: LogId) -> Result<(), StoreError> {
        // A segment may be removed only after the purge is durable, so this starts a flush.
        self.change(Box::new(drop), |ends| {
            if ends.state.purged.is_some_and(|purged| purged.index >= through.index) {
                return Ok(());
            }
            ends.segments.index.cut_through(through.index);
            ends.tail.cut_through(through.index);
            ends.state.purged = Some(through);
            if ends.state.last.is_none_or(|last| last.index <= through.index) {
                ends.state.last = Some(through);
            }
            Ok(())
        })
    }

    /// Numbers for metrics and the watchdog. Never blocks on the disk.
    pub fn statistics(&self) -> LogStatistics {
        self.shared.worker.statistics()
    }

    /// Age of the oldest write that no flush has covered, in milliseconds; 0 for none.
    pub fn oldest_unsynced_ms(&self) -> u64 {
        self.statistics().oldest_unsynced_ms
    }

    /// Treats the disk as failed: calls [`Options::fatal`](crate::Options::fatal), and acknowledges no further write.
    /// Takes no lock.
    pub fn fail(&self, what: &str) {
        self.shared.worker.fail(what);
    }

    /// For [`Flusher::Driven`]: runs one flush, its callbacks, and any upkeep that is due.
    pub fn drive(&self) {
        sync::flush_once(&self.shared);
        upkeep::run_once(&self.shared, false);
    }

    /// Changes the log and starts a flush.
    fn change(
        &self,
        flushed: FlushCallback,
        change: impl FnOnce(&mut Ends) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        {
            let mut ends = self.shared.ends.lock();
            change(&mut ends)?;
            // Enqueue under the lock, so that callbacks are in the order of the writes.
            self.shared.worker.enqueue(flushed);
        }
        self.shared.worker.wake();
        Ok(())
    }
}
