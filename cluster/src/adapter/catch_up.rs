//! Answers openraft's request to send a snapshot by sending log entries instead, if the log still has every entry that
//! the peer lacks. This happens after an earlier leader has sent the peer an older snapshot.
//!
//! openraft never falls back to log replication by itself. It repeats a snapshot call until the call succeeds, and then
//! assumes that the peer has the snapshot's last entry.
//!
//! Invariant: only committed entries are sent, and success is reported only after the peer has accepted the last one.

use futures_util::{StreamExt as _, stream};
use openraft::RaftLogReader as _;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, AppendError, SnapshotResponse};
use store::{Engine, Log, LogId};

use super::log_store::LogReader;
use crate::rpc::append::{self, Session};
use crate::types::{RaftVote, TypeConfig, raft_log_id};

/// Sends the entries that follow the peer's `applied` index, up to and including `last`. Returns `None` if this log
/// does not reach back that far. The peer then needs the snapshot.
pub(super) async fn send<E: Engine>(
    session: &Session,
    log: &Log<E>,
    vote: RaftVote,
    applied: u64,
    last: LogId,
    progressed: impl Fn(u64) + Send,
) -> Result<Option<SnapshotResponse<TypeConfig>>, RPCError<TypeConfig>> {
    let start = if applied >= last.index { Some(last) } else { id_at(log, applied) };
    let Some(start) = start else { return Ok(None) };
    let mut previous = raft_log_id(start);
    // Send at least one append request, even if the peer has all entries. The response shows whether the peer accepts
    // this leader.
    loop {
        progressed(previous.index);
        let entries =
            LogReader(log.clone()).limited_get_log_entries(previous.index + 1, last.index + 1).await;
        let Ok(entries) = entries else { return Ok(None) };
        let through = match (entries.first(), entries.last()) {
            (Some(first), Some(through)) if first.log_id.index == previous.index + 1 => through.log_id,
            (None, _) if previous.index == last.index => previous,
            _ => return Ok(None),
        };
        let request =
            AppendEntriesRequest { vote, prev_log_id: Some(previous), entries, leader_commit: Some(through) };
        let mut responses = append::pipelined(session.clone(), Box::pin(stream::iter([request]))).await?;
        let mut matched = None;
        while let Some(response) = responses.next().await {
            match response? {
                Ok(id) => matched = id,
                Err(AppendError::HigherVote(higher)) => return Ok(Some(SnapshotResponse::new(higher))),
                Err(AppendError::Conflict { .. }) => return Ok(None),
            }
        }
        if matched < Some(through) {
            return Ok(None);
        }
        if through.index == last.index {
            return Ok(Some(SnapshotResponse::new(vote)));
        }
        previous = through;
    }
}

/// The id of the entry at `index`, if that entry is in the log or was the last one purged. `None` for index 0, because
/// a peer at that index has no state.
fn id_at<E: Engine>(log: &Log<E>, index: u64) -> Option<LogId> {
    if index == 0 {
        return None;
    }
    if let Some(purged) = log.state().purged
        && purged.index >= index
    {
        return (purged.index == index).then_some(purged);
    }
    let id = log.read(index, index + 1, 1).ok()?.first()?.id;
    (id.index == index).then_some(id)
}
