//! Frames for appends and their responses.
//!
//! Invariant: an entry's payload is sent as stored in the log. The follower stores a slice of the frame, without a
//! copy.

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};

use super::fields::{Reader, WireError, Writer};
use super::frame::{Kind, decode, encode};
use super::membership;
use crate::freshness::Pulse;
use crate::types::{ProposalBytes, RaftEntry, TypeConfig, raft_log_id, raft_vote, store_log_id, store_vote};

/// An append request with the leader's freshness data.
#[derive(Debug)]
pub(crate) struct Append {
    pub(crate) request: AppendEntriesRequest<TypeConfig>,
    pub(crate) pulse: Pulse,
}

/// Fewest bytes an entry takes: term, index, kind.
const ENTRY_BYTES_MIN: usize = 17;
const FIXED_BYTES: usize = 96;

/// The encoded size of an entry. An estimate for memberships, which are rare.
fn size_of(entry: &RaftEntry) -> usize {
    let payload = match &entry.payload {
        openraft::EntryPayload::Blank => 0,
        openraft::EntryPayload::Normal(proposal) => proposal.0.len(),
        openraft::EntryPayload::Membership(_) => 1024,
    };
    payload + ENTRY_BYTES_MIN + 4
}

pub(crate) fn encode_request(append: &Append) -> Bytes {
    let request = &append.request;
    let capacity = FIXED_BYTES + request.entries.iter().map(size_of).sum::<usize>();
    encode(Kind::AppendRequest, capacity, |writer| {
        writer.u32(append.pulse.age_ms);
        writer.u64(append.pulse.stamp);
        writer.u32(append.pulse.held_ms);
        writer.u64(append.pulse.applied);
        writer.vote(store_vote(&request.vote));
        writer.log_id(request.prev_log_id.map(store_log_id));
        writer.log_id(request.leader_commit.map(store_log_id));
        writer.length(request.entries.len());
        for entry in &request.entries {
            write_entry(writer, entry);
        }
    })
}

fn write_entry(writer: &mut Writer, entry: &RaftEntry) {
    let id = store_log_id(entry.log_id);
    writer.u64(id.term);
    writer.u64(id.index);
    match &entry.payload {
        openraft::EntryPayload::Blank => writer.u8(0),
        openraft::EntryPayload::Normal(proposal) => {
            writer.u8(1);
            writer.bytes(&proposal.0);
        }
        openraft::EntryPayload::Membership(membership) => {
            writer.u8(2);
            writer.bytes(&membership::encode(membership));
        }
    }
}

fn read_entry(reader: &mut Reader) -> Result<RaftEntry, WireError> {
    let log_id = raft_log_id(store::LogId { term: reader.u64()?, index: reader.u64()? });
    let payload = match reader.u8()? {
        0 => openraft::EntryPayload::Blank,
        1 => openraft::EntryPayload::Normal(ProposalBytes(reader.bytes()?)),
        2 => openraft::EntryPayload::Membership(membership::decode(&reader.bytes()?)?),
        _ => return Err(WireError::Value),
    };
    Ok(RaftEntry { log_id, payload })
}

#[warn(clippy::arithmetic_side_effects, clippy::as_conversions)]
pub(crate) fn decode_request(frame: Bytes) -> Result<Append, WireError> {
    let mut reader = decode(Kind::AppendRequest, frame)?;
    let pulse =
        Pulse { age_ms: reader.u32()?, stamp: reader.u64()?, held_ms: reader.u32()?, applied: reader.u64()? };
    let vote = raft_vote(reader.vote()?);
    let prev_log_id = reader.log_id()?.map(raft_log_id);
    let leader_commit = reader.log_id()?.map(raft_log_id);
    let count = reader.length(ENTRY_BYTES_MIN)?;
    let mut entries = Vec::with_capacity(count);
    // A leader that runs Rakit 0.3.0 or older can purge entries while it reads them. It then sends a gap, also before
    // the first entry of an empty log. openraft does not check for it.
    let mut next = prev_log_id.map_or(0, |id| id.index.saturating_add(1));
    for _ in 0..count {
        let entry = read_entry(&mut reader)?;
        if entry.log_id.index != next {
            return Err(WireError::Value);
        }
        next = next.saturating_add(1);
        entries.push(entry);
    }
    reader.end()?;
    let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit };
    Ok(Append { request, pulse })
}

/// Encodes the result of an append and the responder's time (see [`Pulse::stamp`]).
pub(crate) fn encode_response(result: &AppendResult<TypeConfig>, stamp: u64) -> Bytes {
    encode(Kind::AppendResponse, FIXED_BYTES, |writer| {
        writer.u64(stamp);
        match result {
            Ok(matching) => {
                writer.u8(0);
                writer.log_id(matching.map(store_log_id));
            }
            // The frame has no field for the hint. The leader then searches for the matching entry.
            Err(AppendError::Conflict { log_id, hint: _ }) => {
                writer.u8(1);
                writer.log_id(Some(store_log_id(*log_id)));
            }
            Err(AppendError::HigherVote(vote)) => {
                writer.u8(2);
                writer.vote(store_vote(vote));
            }
        }
    })
}

/// The result of an append and the responder's stamp.
pub(crate) type StampedResult = (AppendResult<TypeConfig>, u64);

pub(crate) fn decode_response(frame: Bytes) -> Result<StampedResult, WireError> {
    let mut reader = decode(Kind::AppendResponse, frame)?;
    let stamp = reader.u64()?;
    let result = match reader.u8()? {
        0 => Ok(reader.log_id()?.map(raft_log_id)),
        1 => Err(AppendError::Conflict {
            log_id: raft_log_id(reader.log_id()?.ok_or(WireError::Value)?),
            hint: None,
        }),
        2 => Err(AppendError::HigherVote(raft_vote(reader.vote()?))),
        _ => return Err(WireError::Value),
    };
    reader.end()?;
    Ok((result, stamp))
}
