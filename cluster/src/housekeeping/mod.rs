//! Background maintenance: flushes the state, builds snapshots, purges the log, and stops a node that has failed.
//!
//! Invariant: the log is purged only up to entries that are both flushed in the state and covered by the current
//! snapshot. Both bounds are read from the store each time.

mod retention;

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::select;
use openraft::type_config::TypeConfigExt as _;
use parking_lot::Mutex;
use store::Engine;

use self::retention::Marks;
use crate::adapter::RaftHandle;
use crate::adapter::snapshot::SNAPSHOT_RETRY;
use crate::error::OperateError;
use crate::local::LocalNode;
use crate::rpc::transfers::Transfers;
use crate::runtime::{self, Instant};
use crate::settings::LogRetention;
use crate::types::{RaftLogId, RaftMetrics, TypeConfig};

/// The state is flushed when its write buffer reaches this size. A node may hold three write buffers: the active one,
/// one that is being flushed, and one that a long scan still reads.
const FLUSH_BYTES: u64 = 20 * 1024 * 1024;
/// Number of unflushed entries at which the state is flushed.
const FLUSH_ENTRIES: u64 = 20_000;
/// The state is flushed this long after the previous flush, if any entry was applied since.
const FLUSH_INTERVAL: Duration = Duration::from_secs(10);
const ROUND: Duration = Duration::from_secs(1);
const NOTES_PER_ROUND: u32 = 20;
const SNAPSHOT_DEADLINE: Duration = Duration::from_mins(10);

/// Decides when to flush, snapshot and purge.
pub(crate) struct Housekeeping<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    transfers: Arc<Transfers>,
    /// Total bytes of applied entries. The size of entries applied before this process started is estimated.
    applied_bytes: Arc<AtomicU64>,
    /// The value of `applied_bytes` at the last snapshot.
    snapshot_bytes: AtomicU64,
    /// When the last attempt to build a snapshot failed. `None` if it succeeded.
    snapshot_failed_at: Mutex<Option<Instant>>,
}

impl<E: Engine> Housekeeping<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        transfers: Arc<Transfers>,
        applied_bytes: Arc<AtomicU64>,
    ) -> Self {
        Self {
            raft,
            node,
            transfers,
            applied_bytes,
            snapshot_bytes: AtomicU64::new(0),
            snapshot_failed_at: Mutex::default(),
        }
    }

    pub(crate) async fn run(&self) {
        let mut marks = self.earlier_marks().await;
        while !self.node.is_stopping() {
            self.sample_for_one_round(&mut marks).await;
            let cloned = self.node.peers().runs().refused_by().is_some();
            let machine = self.node.machine();
            let is_unusable = machine.damage().is_some() || machine.fence().is_some();
            if cloned || is_unusable || self.node.newer_epoch().is_some() {
                self.stop_after_failure().await;
                return;
            }
            if self.node.should_stop() {
                return;
            }
            self.compact_log_when_due(&marks).await;
            self.preload().await;
        }
    }

    /// Estimates the size of the log written before this process started, and adds it to `applied_bytes`. Returns
    /// `Marks` that hold the estimated size at several log indexes.
    async fn earlier_marks(&self) -> Marks {
        let log = self.node.log().clone();
        let applied = self.node.applied_index();
        let earlier = TypeConfig::spawn_blocking(move || retention::estimate(&log, applied)).await;
        let snapshot = self.snapshot_index().unwrap_or_default();
        let mut marks = Marks::new(self.node.settings().log_retention.bytes_kept);
        let mut total = 0;
        for (index, bytes) in earlier.unwrap_or_default() {
            marks.note(index, bytes);
            total = bytes;
            if index <= snapshot {
                self.snapshot_bytes.store(bytes, Ordering::Relaxed);
            }
        }
        self.applied_bytes.fetch_add(total, Ordering::Relaxed);
        marks
    }

    /// Sleeps for `ROUND`. Meanwhile records the applied index and `applied_bytes` in `marks` several times, so that
    /// `marks` stays accurate during a burst of writes.
    async fn sample_for_one_round(&self, marks: &mut Marks) {
        let end = runtime::now() + ROUND;
        let mut applied = self.node.applied();
        while runtime::now() < end && self.node.pause(ROUND / NOTES_PER_ROUND).await {
            marks.note(*applied.borrow_and_update(), self.applied_bytes.load(Ordering::Relaxed));
            let changed = pin!(applied.changed());
            let stopped = pin!(self.node.stopped());
            runtime::timeout(runtime::remaining(end), select(changed, stopped)).await.ok();
        }
    }

    /// Stops this node because it is a clone, a newer epoch has begun, or its data is fenced or damaged. One
    /// damaged block is reason enough, because the same fault may have hit other blocks that still read without error.
    async fn stop_after_failure(&self) {
        tracing::error!(why = self.node.failure(), "this node stops");
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(%error, "raft did not stop");
        }
    }

    async fn preload(&self) {
        let machine = self.node.machine().clone();
        if !machine.is_preloaded()
            && let Ok(Err(error)) = TypeConfig::spawn_blocking(move || machine.preload()).await
            && self.node.reminders().due((self.node.id(), "preload"))
        {
            tracing::warn!(%error, "stations and keys cannot be read into memory; will retry");
        }
    }

    /// Flushes the state whenever that is due. A separate task, because `run` can wait minutes for a snapshot.
    pub(crate) async fn flush_regularly(&self) {
        let mut flushed_at = runtime::now();
        while self.node.pause(ROUND).await && !self.node.should_stop() {
            self.flush_when_due(&mut flushed_at).await;
        }
    }

    async fn flush_when_due(&self, flushed_at: &mut Instant) {
        let machine = self.node.machine();
        let entries = machine.entries_since_flush();
        let due = entries >= FLUSH_ENTRIES
            || machine.bytes_since_flush() >= FLUSH_BYTES
            || (entries > 0 && runtime::since(*flushed_at) >= FLUSH_INTERVAL);
        if due {
            self.flush().await;
            *flushed_at = runtime::now();
        }
    }

    /// Flushes the state. Stops this node if that fails, or if an earlier flush has failed.
    async fn flush(&self) {
        let machine = self.node.machine().clone();
        if let Ok(Err(error)) = TypeConfig::spawn_blocking(move || machine.flush()).await {
            tracing::error!(%error, "the state could not be flushed");
            self.node.fail(format!("{error}; check the disk before starting this node again"));
        }
    }

    async fn compact_log_when_due(&self, marks: &Marks) {
        let retention = self.node.settings().log_retention;
        let snapshot = self.snapshot_index();
        let entries = self.node.applied_index().saturating_sub(snapshot.unwrap_or_default());
        let all = self.applied_bytes.load(Ordering::Relaxed);
        let bytes = all.saturating_sub(self.snapshot_bytes.load(Ordering::Relaxed));
        let may_try = self.snapshot_failed_at.lock().is_none_or(|at| runtime::since(at) >= SNAPSHOT_RETRY);
        let is_due = entries >= retention.entries_max || bytes >= retention.bytes_max;
        if may_try
            && (is_due || self.is_snapshot_failing())
            && let Err(error) = self.snapshot().await
        {
            tracing::warn!(%error, "a snapshot could not be built; the log grows until one can");
        }
        self.purge(retention, marks.surplus_through(all)).await;
    }

    /// Whether the last attempt to build a snapshot failed.
    pub(crate) fn is_snapshot_failing(&self) -> bool {
        self.snapshot_failed_at.lock().is_some()
    }

    /// Builds a snapshot of the current state and returns its index.
    pub(crate) async fn snapshot(&self) -> Result<u64, OperateError> {
        let target = self.node.applied_index();
        let bytes = self.applied_bytes.load(Ordering::Relaxed);
        // openraft stops the node if a build of its own fails, so it gets only finished snapshots.
        let machine = self.node.machine().clone();
        let building = TypeConfig::spawn_blocking(move || machine.build_snapshot().map(drop));
        let built = building.await.map_err(OperateError::failed)?;
        *self.snapshot_failed_at.lock() = built.is_err().then(runtime::now);
        if let Err(error) = built {
            // The cause may be a failed flush, which must end the node.
            self.flush().await;
            return Err(OperateError::failed(error));
        }
        let reached = |id: Option<RaftLogId>| id.is_some_and(|id| id.index >= target);
        let metrics = loop {
            let before = self.node.metrics().snapshot;
            self.raft.trigger().snapshot().await.map_err(OperateError::failed)?;
            let ended = |metrics: &RaftMetrics| metrics.snapshot != before || reached(metrics.snapshot);
            let metrics = self.raft.wait(Some(SNAPSHOT_DEADLINE)).metrics(ended, "snapshot built").await;
            let metrics = metrics
                .map_err(|_| OperateError::failed("the snapshot was not built; see the node's log"))?;
            // Raft ignores a trigger while it handles an earlier one, whose snapshot may not reach `target`.
            if reached(metrics.snapshot) {
                break metrics;
            }
        };
        self.snapshot_bytes.store(bytes, Ordering::Relaxed);
        Ok(metrics.snapshot.map_or(0, |id| id.index))
    }

    /// Purges log entries that the snapshot covers, except those that `retention` keeps. `surplus` is the index up to
    /// which entries must be purged for the log to fit the byte limit of `retention`.
    async fn purge(&self, retention: LogRetention, surplus: u64) {
        let Some(snapshot) = self.snapshot_index() else { return };
        let persisted = self.node.machine().persisted_applied().map_or(0, |id| id.index);
        let metrics = self.node.metrics();
        // Only the leader has replication targets.
        let receivers = metrics.replication.iter().flatten();
        let receivers = receivers.map(|(id, matched)| (*id, matched.map_or(0, |id| id.index))).collect();
        self.transfers.follow(&receivers, snapshot);
        // The receiver of a snapshot needs the log entries that follow it.
        let held = self.transfers.held(self.node.applied_index()).unwrap_or(u64::MAX);
        let most = snapshot.min(persisted);
        let by_entries = most.saturating_sub(retention.entries_kept);
        let through = by_entries.max(surplus.min(most)).min(held);
        let purged = self.node.log().state().purged.map_or(0, |id| id.index);
        // Purge in large steps: each purge leaves a range tombstone that slows later reads.
        let step = if surplus > by_entries { 1 } else { (retention.entries_kept / 10).max(1) };
        if through >= purged.saturating_add(step)
            && let Err(error) = self.raft.trigger().purge_log(through).await
        {
            tracing::warn!(%error, "the log was not purged");
        }
    }

    fn snapshot_index(&self) -> Option<u64> {
        let snapshot = self.node.machine().current_snapshot()?;
        snapshot.manifest().meta.applied.map(|id| id.index)
    }
}
