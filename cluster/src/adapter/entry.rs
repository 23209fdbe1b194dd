//! Converts log entries between openraft and the store.
//!
//! Invariant: a proposal is encoded once, by the proposer. openraft's entry and the store's entry share its bytes.

use store::{LogEntry, Payload};

use crate::rpc::wire::{self, WireError};
use crate::types::{ProposalBytes, RaftEntry, raft_log_id, store_log_id};

/// Converts to the store's entry. Only memberships, which are rare, need encoding.
pub(crate) fn store_entry(entry: RaftEntry) -> LogEntry {
    let payload = match entry.payload {
        openraft::EntryPayload::Blank => Payload::Blank,
        openraft::EntryPayload::Normal(proposal) => Payload::Proposal(proposal.0),
        openraft::EntryPayload::Membership(membership) => {
            Payload::Membership(wire::membership::encode(&membership))
        }
    };
    LogEntry { id: store_log_id(entry.log_id), payload }
}

/// Converts to openraft's entry. Fails only when a stored membership cannot be read.
pub(crate) fn raft_entry(entry: LogEntry) -> Result<RaftEntry, WireError> {
    let payload = match entry.payload {
        Payload::Blank => openraft::EntryPayload::Blank,
        Payload::Proposal(bytes) => openraft::EntryPayload::Normal(ProposalBytes(bytes)),
        Payload::Membership(bytes) => openraft::EntryPayload::Membership(wire::membership::decode(&bytes)?),
    };
    Ok(RaftEntry { log_id: raft_log_id(entry.id), payload })
}
