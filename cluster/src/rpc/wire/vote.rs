//! Frames for votes, pre-votes and leadership transfers.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`].
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use bytes::Bytes;
use openraft::raft::{
    TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};

use super::fields::WireError;
use super::frame::{Kind, decode, encode};
use crate::types::{RaftLogId, RaftVote, TypeConfig, raft_log_id, raft_vote, store_log_id, store_vote};

const CAPACITY: usize = 64;

/// A request for a vote or pre-vote as it is sent. It marks a leadership transfer, but does not name the leader that
/// authorised it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct VoteFrame {
    pub(crate) vote: RaftVote,
    pub(crate) last_log_id: Option<RaftLogId>,
    pub(crate) transfer: bool,
}

impl VoteFrame {
    pub(crate) const fn of(request: &VoteRequest<TypeConfig>) -> Self {
        let transfer = request.leadership_transfer_from.is_some();
        Self { vote: request.vote, last_log_id: request.last_log_id, transfer }
    }

    /// The request of an ordinary election, which a leader's lease blocks.
    pub(crate) fn request(self) -> VoteRequest<TypeConfig> {
        VoteRequest::new(self.vote, self.last_log_id)
    }

    /// The request for a receiver whose vote is `own`. A successor stands in the term after that of the leader that
    /// chose it, and a term has one leader. So a delayed transfer cannot override the lease of another leader.
    pub(crate) fn request_at(self, own: RaftVote) -> VoteRequest<TypeConfig> {
        let follows = own.leader_id.term.checked_add(1) == Some(self.vote.leader_id.term);
        let authorised = self.transfer && own.committed && follows;
        VoteRequest { leadership_transfer_from: authorised.then_some(own), ..self.request() }
    }
}

pub(crate) fn encode_request(request: &VoteFrame) -> Bytes {
    encode(Kind::VoteRequest, CAPACITY, |writer| {
        writer.vote(store_vote(&request.vote));
        writer.log_id(request.last_log_id.map(store_log_id));
        writer.flag(request.transfer);
    })
}

pub(crate) fn decode_request(frame: Bytes) -> Result<VoteFrame, WireError> {
    let mut reader = decode(Kind::VoteRequest, frame)?;
    let request = VoteFrame {
        vote: raft_vote(reader.vote()?),
        last_log_id: reader.log_id()?.map(raft_log_id),
        transfer: reader.flag()?,
    };
    reader.end()?;
    Ok(request)
}

pub(crate) fn encode_response(response: &VoteResponse<TypeConfig>) -> Bytes {
    encode(Kind::VoteResponse, CAPACITY, |writer| {
        writer.vote(store_vote(&response.vote));
        writer.flag(response.vote_granted);
        writer.log_id(response.last_log_id.map(store_log_id));
    })
}

pub(crate) fn decode_response(frame: Bytes) -> Result<VoteResponse<TypeConfig>, WireError> {
    let mut reader = decode(Kind::VoteResponse, frame)?;
    let response = VoteResponse {
        vote: raft_vote(reader.vote()?),
        vote_granted: reader.flag()?,
        last_log_id: reader.log_id()?.map(raft_log_id),
    };
    reader.end()?;
    Ok(response)
}

pub(crate) fn encode_transfer(request: &TransferLeaderRequest<TypeConfig>) -> Bytes {
    encode(Kind::TransferRequest, CAPACITY, |writer| {
        writer.vote(store_vote(request.from_leader()));
        writer.u64(*request.to_node_id());
        writer.log_id(request.last_log_id().copied().map(store_log_id));
    })
}

pub(crate) fn decode_transfer(frame: Bytes) -> Result<TransferLeaderRequest<TypeConfig>, WireError> {
    let mut reader = decode(Kind::TransferRequest, frame)?;
    let from = raft_vote(reader.vote()?);
    let to = reader.u64()?;
    let last = reader.log_id()?.map(raft_log_id);
    reader.end()?;
    Ok(TransferLeaderRequest::new(from, to, last))
}

pub(crate) fn encode_transfer_response(response: &TransferLeaderResponse<TypeConfig>) -> Bytes {
    encode(Kind::TransferResponse, CAPACITY, |writer| match response {
        Ok(()) => writer.u8(0),
        Err(TransferLeaderError::VoteChanged { expected, actual }) => {
            writer.u8(1);
            writer.vote(store_vote(expected));
            writer.vote(store_vote(actual));
        }
        Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
            writer.u8(2);
            writer.log_id(expected.map(store_log_id));
            writer.log_id(actual.map(store_log_id));
        }
    })
}

pub(crate) fn decode_transfer_response(
    frame: Bytes,
) -> Result<TransferLeaderResponse<TypeConfig>, WireError> {
    let mut reader = decode(Kind::TransferResponse, frame)?;
    let response = match reader.u8()? {
        0 => Ok(()),
        1 => Err(TransferLeaderError::VoteChanged {
            expected: raft_vote(reader.vote()?),
            actual: raft_vote(reader.vote()?),
        }),
        2 => Err(TransferLeaderError::LogNotFlushed {
            expected: reader.log_id()?.map(raft_log_id),
            actual: reader.log_id()?.map(raft_log_id),
        }),
        _ => return Err(WireError::Value),
    };
    reader.end()?;
    Ok(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transfer_flag_overrides_only_the_leader_of_the_previous_term() {
        let vote = |term, node, committed| raft_vote(store::Vote { term, node, committed });
        let leader = vote(7, 1, true);
        let sent = VoteRequest::<TypeConfig> {
            vote: vote(8, 2, false),
            last_log_id: None,
            leadership_transfer_from: Some(leader),
        };
        let frame = decode_request(encode_request(&VoteFrame::of(&sent))).unwrap();
        assert_eq!(frame.request_at(leader), sent);
        for own in [vote(6, 3, true), vote(7, 1, false), vote(8, 3, true), vote(u64::MAX, 3, true)] {
            assert_eq!(frame.request_at(own).leadership_transfer_from, None, "{own}");
        }
        assert_eq!(VoteFrame { transfer: false, ..frame }.request_at(leader).leadership_transfer_from, None);
    }
}
