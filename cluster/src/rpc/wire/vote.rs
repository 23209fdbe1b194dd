//! Frames for votes, pre-votes and leadership transfers.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`].
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use openraft::raft::{
    TransferLeaderError, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};

use super::fields::{Reader, WireError, Writer};
use super::frame::{Codec, Kind};
use super::record::{Field, record};
use crate::types::{RaftLogId, RaftVote, TypeConfig};

pub(crate) const REQUEST: Codec<VoteFrame> = Codec::new(Kind::VoteRequest);
pub(crate) const RESPONSE: Codec<VoteResponse<TypeConfig>> = Codec::new(Kind::VoteResponse);
pub(crate) const TRANSFER_REQUEST: Codec<TransferLeaderRequest<TypeConfig>> =
    Codec::new(Kind::TransferRequest);
pub(crate) const TRANSFER_RESPONSE: Codec<TransferLeaderResponse<TypeConfig>> =
    Codec::new(Kind::TransferResponse);

record! {
    /// The wire form of a request for a vote or pre-vote. A flag marks a leadership transfer, but the frame does not
    /// name the leader that authorised the transfer.
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    struct VoteFrame {
        vote: RaftVote,
        last_log_id: Option<RaftLogId>,
        transfer: bool,
    }
}

record!(impl VoteResponse<TypeConfig> { vote: RaftVote, vote_granted: bool, last_log_id: Option<RaftLogId> });

impl VoteFrame {
    pub(crate) const fn of(request: &VoteRequest<TypeConfig>) -> Self {
        let transfer = request.leadership_transfer_from.is_some();
        Self { vote: request.vote, last_log_id: request.last_log_id, transfer }
    }

    /// Converts the frame into a vote request for an ordinary election. Voters refuse such a request during a leader's
    /// lease.
    pub(crate) fn request(self) -> VoteRequest<TypeConfig> {
        VoteRequest::new(self.vote, self.last_log_id)
    }

    /// Converts the frame into a vote request. `own` is the receiver's current vote. The receiver accepts the
    /// `transfer` flag only if it has a leader and the request is for the very next term. A term has only one leader,
    /// so the receiver's leader must have authorised that transfer. A delayed transfer therefore cannot override the
    /// lease of a later leader.
    pub(crate) fn request_at(self, own: RaftVote) -> VoteRequest<TypeConfig> {
        let follows = own.leader_id.term.checked_add(1) == Some(self.vote.leader_id.term);
        let authorised = self.transfer && own.committed && follows;
        VoteRequest { leadership_transfer_from: authorised.then_some(own), ..self.request() }
    }
}

impl Field for TransferLeaderRequest<TypeConfig> {
    fn write(&self, writer: &mut Writer) {
        self.from_leader().write(writer);
        writer.u64(*self.to_node_id());
        self.last_log_id().copied().write(writer);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Ok(Self::new(RaftVote::read(reader)?, reader.u64()?, Field::read(reader)?))
    }
}

impl Field for TransferLeaderResponse<TypeConfig> {
    fn write(&self, writer: &mut Writer) {
        match self {
            Ok(()) => writer.u8(0),
            Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                writer.u8(1);
                (*expected, *actual).write(writer);
            }
            Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
                writer.u8(2);
                (*expected, *actual).write(writer);
            }
        }
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Ok(match reader.u8()? {
            0 => Ok(()),
            1 => Err(TransferLeaderError::VoteChanged {
                expected: Field::read(reader)?,
                actual: Field::read(reader)?,
            }),
            2 => Err(TransferLeaderError::LogNotFlushed {
                expected: Field::read(reader)?,
                actual: Field::read(reader)?,
            }),
            _ => return Err(WireError::Value),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::raft_vote;

    #[test]
    fn leadership_transfer_is_honoured_only_for_the_next_term() {
        let vote = |term, node, committed| raft_vote(store::Vote { term, node, committed });
        let leader = vote(7, 1, true);
        let sent = VoteRequest::<TypeConfig> {
            vote: vote(8, 2, false),
            last_log_id: None,
            leadership_transfer_from: Some(leader),
        };
        let frame = REQUEST.decode(REQUEST.encode(&VoteFrame::of(&sent))).unwrap();
        assert_eq!(frame.request_at(leader), sent);
        for own in [vote(6, 3, true), vote(7, 1, false), vote(8, 3, true), vote(u64::MAX, 3, true)] {
            assert_eq!(frame.request_at(own).leadership_transfer_from, None, "{own}");
        }
        assert_eq!(VoteFrame { transfer: false, ..frame }.request_at(leader).leadership_transfer_from, None);
    }
}
