//! Forwards a write from any node to the leader, in one hop.
//!
//! Invariant: items travel without a timestamp, and the receiver never forwards them again. A lost response means that
//! the outcome is unknown, never that nothing was written.

use futures_util::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver as _;
use store::Engine;
use tally::command::Proposal;
use tally::ids::NodeId;
use tracing::Instrument as _;

use super::Proposals;
use super::attempt::Attempt;
use crate::dial::Purpose;
use crate::error::ProposeError;
use crate::rpc::connection::PeerError;
use crate::rpc::wire;
use crate::runtime::{self, Instant};

impl<E: Engine> Proposals<E> {
    /// Sends a proposal to the leader. Gives up as soon as another leader is known, because the old leader may be
    /// partitioned and never answer.
    pub(super) async fn forward(
        &self,
        leader: NodeId,
        proposal: &mut Proposal,
        deadline: Instant,
    ) -> Attempt {
        if self.node.settings().edge {
            return Attempt::Refused(ProposeError::NoLeader);
        }
        let Some(member) = self.node.member(leader) else { return Attempt::NotWritten };
        for request in proposal.items.iter().filter_map(|item| item.request.as_ref()) {
            tracing::debug!(
                key = tally::ids::hex(&request.key.0),
                leader = leader.0,
                "forwarded to the leader"
            );
        }
        let link = self.node.peers().link(&member, Purpose::Forward);
        let frame = wire::forward::encode_request(proposal);
        let timeout = runtime::remaining(deadline);
        let call = self.forwarding.call(&link, frame, self.group_wait(leader), timeout);
        let call = std::pin::pin!(call.instrument(tracing::debug_span!("forward", leader = leader.0)));
        let leader_changed = std::pin::pin!(self.leader_changed(leader));
        let answer = match select(call, leader_changed).await {
            Either::Left((answer, _)) => answer,
            Either::Right(((), _)) => return Attempt::Unknown,
        };
        match answer {
            Ok(frame) => match wire::forward::decode_response(frame) {
                Ok(results) => attempt_outcome(results),
                Err(error) => {
                    tracing::warn!(%error, leader = leader.0, "the leader's answers cannot be read");
                    Attempt::Unknown
                }
            },
            Err(error) if error.not_sent() => {
                if matches!(error, PeerError::Refused(_)) && self.node.reminders().due((leader, "forward")) {
                    tracing::warn!(%error, leader = leader.0, "the leader refused forwarded items");
                }
                Attempt::NotWritten
            }
            Err(_) => Attempt::Unknown,
        }
    }

    /// Resolves when another node is known to lead.
    async fn leader_changed(&self, leader: NodeId) {
        let mut metrics = self.node.watch_server_metrics();
        loop {
            if self.node.leader().is_some_and(|now| now != leader) || metrics.changed().await.is_err() {
                return;
            }
        }
    }
}

fn attempt_outcome(results: wire::forward::Results) -> Attempt {
    let mut errors = results.iter().filter_map(|result| result.as_ref().err());
    let Some(first) = errors.next().copied() else {
        return Attempt::Answered(results.into_iter().flatten().collect());
    };
    // If the results differ, some items may have been written, so the overall outcome is unknown.
    if results.iter().any(|result| *result != Err(first)) {
        return Attempt::Unknown;
    }
    match first {
        ProposeError::NoLeader => Attempt::NotWritten,
        ProposeError::Unknown => Attempt::Unknown,
        ProposeError::Overloaded
        | ProposeError::TooLarge
        | ProposeError::DiskFull
        | ProposeError::AttachmentUnknown
        | ProposeError::AttachmentNotHeld => Attempt::Refused(first),
    }
}
