//! Checks that a leader's messages agree with the entries that this node has committed.
//!
//! Raft assumes that no node forgets a vote or an entry. Nodes that were put back to an older copy of their data forget
//! both, and a majority of them elects a leader that lacks committed entries. openraft would follow that leader.
//!
//! Invariant: a message that fails the check never reaches openraft.

use openraft::EntryPayload;
use openraft::raft::AppendEntriesRequest;
use store::{Engine, Log, LogId, Payload, StoreError};

use crate::local::LocalNode;
use crate::types::{RaftEntry, TypeConfig, store_log_id, store_vote};

/// Fails with `HistoryDiffers` if the request proves that its sender has another history than this node.
pub(super) fn check<E: Engine>(
    node: &LocalNode<E>,
    request: &AppendEntriesRequest<TypeConfig>,
) -> Result<(), StoreError> {
    let log = node.log();
    // Read the vote last: a node saves a leader's vote before that leader's entries and commits.
    let last_term = log.state().last.map(|last| last.term);
    let logged = log.committed()?;
    let Some(committed) = logged.max(node.machine().applied().id) else { return Ok(()) };
    let own = log.vote()?.unwrap_or_default();
    let sender = store_vote(&request.vote);
    if sender.term < own.term {
        // A deposed leader may lack committed entries, and Raft refuses it.
        return Ok(());
    }
    let differs = |index, evidence| Err(StoreError::HistoryDiffers { index, evidence });
    // Entries of a term prove an election too, even if the vote was saved without that mark.
    let was_elected = own.committed || last_term == Some(own.term);
    if sender.term == own.term && sender.node != own.node && sender.committed && was_elected {
        return differs(committed.index, "another leader was elected in the same term");
    }
    let entries = request.entries.iter().map(|entry| entry.log_id);
    let mut ids = entries.chain(request.prev_log_id).chain(request.leader_commit).map(store_log_id);
    if ids.any(|id| id.contradicts(committed)) {
        return differs(committed.index, "the leader's log lacks it");
    }
    match logged.and_then(|logged| first_replaced(log, &request.entries, logged)) {
        Some(index) => differs(index, "the leader sends another entry in its place"),
        None => Ok(()),
    }
}

/// The index of the first committed entry that the leader sends again with other content. A leader that was put back
/// together with its memory uses the same term and index twice.
fn first_replaced<E: Engine>(log: &Log<E>, entries: &[RaftEntry], committed: LogId) -> Option<u64> {
    let first = entries.first()?.log_id.index;
    let end = entries.last()?.log_id.index.min(committed.index).saturating_add(1);
    if first >= end {
        return None;
    }
    // Entries that are purged or unreadable prove nothing.
    let stored = log.read(first, end, usize::MAX).ok()?;
    let replaced = stored.iter().find(|own| {
        let place = own.id.index.checked_sub(first).and_then(|place| usize::try_from(place).ok());
        let Some(sent) = place.and_then(|place| entries.get(place)) else { return false };
        match (&own.payload, &sent.payload) {
            (Payload::Proposal(own), EntryPayload::Normal(sent)) => *own != sent.0,
            (Payload::Proposal(_), _) | (_, EntryPayload::Normal(_)) => true,
            _ => false,
        }
    });
    replaced.map(|own| own.id.index)
}
