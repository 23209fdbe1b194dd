//! Frames for appends and their responses.
//!
//! Invariant: an entry's payload is sent as stored in the log. The follower stores a slice of the frame, without a
//! copy.

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult};

use super::fields::{Reader, WireError, Writer};
use super::frame::{Kind, decode, encode};
use super::membership;
use super::record::{Field as _, record};
use crate::freshness::Pulse;
use crate::types::{ProposalBytes, RaftEntry, RaftLogId, RaftVote, TypeConfig};

/// An AppendEntries request, plus the data from which the follower computes how stale its state may be.
#[derive(Debug)]
pub(crate) struct Append {
    pub(crate) request: AppendEntriesRequest<TypeConfig>,
    pub(crate) pulse: Pulse,
}

record!(impl Pulse { age_ms: u32, stamp: u64, held_ms: u32, applied: u64 });

/// Fewest bytes an entry takes: term, index, kind.
const ENTRY_BYTES_MIN: usize = 17;
const FIXED_BYTES: usize = 96;

/// The encoded size of an entry. For membership entries, which are rare, it is only an estimate.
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
        append.pulse.write(writer);
        request.vote.write(writer);
        request.prev_log_id.write(writer);
        request.leader_commit.write(writer);
        writer.length(request.entries.len());
        for entry in &request.entries {
            write_entry(writer, entry);
        }
    })
}

fn write_entry(writer: &mut Writer, entry: &RaftEntry) {
    entry.log_id.write(writer);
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
    let log_id = RaftLogId::read(reader)?;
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
    let pulse = Pulse::read(&mut reader)?;
    let vote = RaftVote::read(&mut reader)?;
    let prev_log_id = Option::<RaftLogId>::read(&mut reader)?;
    let leader_commit = Option::<RaftLogId>::read(&mut reader)?;
    let count = reader.length(ENTRY_BYTES_MIN)?;
    let mut entries = Vec::with_capacity(count);
    // Refuse index gaps, because openraft does not check for them. If there is no `prev_log_id`, the first entry must
    // have index 0.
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
                matching.write(writer);
            }
            // The frame has no field for openraft's conflict hint, so the leader takes it from the peer's vote, or
            // searches for the last entry that both logs share.
            Err(AppendError::Conflict { log_id, hint: _ }) => {
                writer.u8(1);
                Some(*log_id).write(writer);
            }
            Err(AppendError::HigherVote(vote)) => {
                writer.u8(2);
                vote.write(writer);
            }
        }
    })
}

/// The result of an append, and the responder's timestamp.
pub(crate) type StampedResult = (AppendResult<TypeConfig>, u64);

pub(crate) fn decode_response(frame: Bytes) -> Result<StampedResult, WireError> {
    let mut reader = decode(Kind::AppendResponse, frame)?;
    let stamp = reader.u64()?;
    let result = match reader.u8()? {
        0 => Ok(Option::<RaftLogId>::read(&mut reader)?),
        1 => Err(AppendError::Conflict {
            log_id: Option::<RaftLogId>::read(&mut reader)?.ok_or(WireError::Value)?,
            hint: None,
        }),
        2 => Err(AppendError::HigherVote(RaftVote::read(&mut reader)?)),
        _ => return Err(WireError::Value),
    };
    reader.end()?;
    Ok((result, stamp))
}
