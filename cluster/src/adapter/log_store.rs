//! openraft's log storage traits, implemented on the store's log.
//!
//! Invariant: a vote or truncation is durable when its call returns. An append is durable when its callback runs.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use store::restore::LEADER_LACKS_ENTRY;
use store::{Engine, FlushCallback, Log, LogId, Machine, StoreError};
use tokio::sync::oneshot;

use super::entry::{raft_entry, store_entry};
use crate::latency::Latency;
use crate::runtime;
use crate::settings::APPEND_BYTES_MAX;
use crate::types::{
    RaftEntry, RaftLogId, RaftVote, TypeConfig, raft_log_id, raft_vote, store_log_id, store_vote,
};

pub(crate) struct LogStore<E: Engine> {
    pub(crate) log: Log<E>,
    /// Keeps the fence, if Raft is about to break this node's history.
    pub(crate) machine: Machine<E>,
    pub(crate) latency: Arc<Latency>,
}

pub(crate) struct LogReader<E: Engine>(pub(crate) Log<E>);

impl<E: Engine> LogReader<E> {
    fn read(&self, first: u64, end: u64, bytes_max: usize) -> io::Result<Vec<RaftEntry>> {
        if first >= end {
            return Ok(Vec::new());
        }
        let entries = self.0.read(first, end, bytes_max).map_err(io::Error::other)?;
        entries.into_iter().map(|entry| raft_entry(entry).map_err(io::Error::other)).collect()
    }
}

/// Returns a flush callback for the store and a future that resolves with its result.
fn flush_waiter() -> (FlushCallback, impl Future<Output = io::Result<()>>) {
    let (sender, receiver) = oneshot::channel();
    let flushed: FlushCallback = Box::new(move |result| {
        // The receiver is dropped only when the node is stopping.
        drop(sender.send(result));
    });
    let wait = async { receiver.await.unwrap_or_else(|_| Err(io::Error::other("the log was closed"))) };
    (flushed, wait)
}

impl<E: Engine> RaftLogReader<TypeConfig> for LogReader<E> {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<RaftEntry>> {
        let first = match range.start_bound() {
            Bound::Included(first) => *first,
            Bound::Excluded(before) => before.saturating_add(1),
            Bound::Unbounded => self.0.state().purged.map_or(0, LogId::next_index),
        };
        let end = match range.end_bound() {
            Bound::Included(last) => last.saturating_add(1),
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };
        self.read(first, end, usize::MAX)
    }

    async fn read_vote(&mut self) -> io::Result<Option<RaftVote>> {
        Ok(self.0.vote().map_err(io::Error::other)?.map(raft_vote))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<RaftEntry>> {
        self.read(start, end, APPEND_BYTES_MAX)
    }
}

impl<E: Engine> RaftLogStorage<TypeConfig> for LogStore<E> {
    type LogReader = LogReader<E>;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let state = self.log.state();
        Ok(LogState {
            last_purged_log_id: state.purged.map(raft_log_id),
            last_log_id: state.last.map(raft_log_id),
        })
    }

    async fn get_log_reader(&mut self) -> LogReader<E> {
        LogReader(self.log.clone())
    }

    async fn save_vote(&mut self, vote: &RaftVote) -> io::Result<()> {
        let (flushed, wait) = flush_waiter();
        self.log.save_vote(store_vote(vote), flushed).map_err(io::Error::other)?;
        wait.await
    }

    async fn save_committed(&mut self, committed: Option<RaftLogId>) -> io::Result<()> {
        let committed = committed.map(store_log_id);
        // openraft keeps an earlier leader's commit position, and assumes that every later leader has that entry.
        if let Some((lost, _)) =
            committed.zip(self.log.state().last).filter(|(id, last)| id.contradicts(*last))
        {
            let reason = format!(
                "entry {} {LEADER_LACKS_ENTRY}: keep this data, stop all nodes, and follow \
                 docs/operating/rolled-back.md",
                lost.index
            );
            self.machine.set_fence(&reason);
            return Err(io::Error::other(reason));
        }
        self.log.save_committed(committed).map_err(io::Error::other)
    }

    async fn read_committed(&mut self) -> io::Result<Option<RaftLogId>> {
        Ok(self.log.committed().map_err(io::Error::other)?.map(raft_log_id))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries = entries.into_iter().map(store_entry).collect();
        let (latency, began) = (Arc::clone(&self.latency), runtime::now());
        let flushed: FlushCallback = Box::new(move |result| {
            callback.io_completed(result);
            latency.record_flush(runtime::since(began));
        });
        self.log.append(entries, flushed).map_err(io::Error::other)
    }

    async fn truncate_after(&mut self, last_log_id: Option<RaftLogId>) -> io::Result<()> {
        let (flushed, wait) = flush_waiter();
        let truncated = self.log.truncate_after(last_log_id.map(store_log_id), flushed);
        if let Err(error @ StoreError::HistoryDiffers { .. }) = &truncated {
            self.machine.set_fence(&error.to_string());
        }
        truncated.map_err(io::Error::other)?;
        wait.await
    }

    async fn purge(&mut self, log_id: RaftLogId) -> io::Result<()> {
        self.log.purge(store_log_id(log_id)).map_err(io::Error::other)
    }
}
