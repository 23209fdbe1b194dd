//! Confirms for a linearizable read that a majority still follows this leader.
//!
//! Invariant: a response counts only if its request was sent after the read arrived.
//!
//! openraft's own check cannot ensure this, because it also counts responses to appends. It matches them by index and
//! assumes one response per request. But `rpc::pacing` drops requests and `rpc::batch` splits them. So a leader that
//! was deposed during a pause could resume, mistake old responses for new ones, and consider itself confirmed.

use std::collections::BTreeSet;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use openraft::raft::{AppendEntriesRequest, AppendError};
use store::Engine;
use tally::ids::NodeId;

use super::Reads;
use crate::dial::Purpose;
use crate::freshness::Pulse;
use crate::quorum::is_majority;
use crate::rpc::route::Route;
use crate::rpc::wire::append::{self, Append};
use crate::settings::LINEARIZABLE_DEADLINE_MS;
use crate::types::raft_vote;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Answer {
    Follows,
    /// The voter has voted for, or follows, a later leader.
    HigherVote,
    Silent,
}

impl<E: Engine> Reads<E> {
    /// Whether a majority currently follows this node as the leader of `term`.
    pub(crate) async fn is_followed(&self, term: u64) -> bool {
        let configurations = self.node.configurations();
        let myself = self.node.id().0;
        let mut following = BTreeSet::from([myself]);
        let others: BTreeSet<u64> = configurations.iter().flatten().copied().collect();
        let others = others.into_iter().filter(|voter| *voter != myself);
        let mut asked: FuturesUnordered<_> =
            others.map(|voter| async move { (voter, self.ask_voter(NodeId(voter), term).await) }).collect();
        while !is_majority(&configurations, &following) {
            match asked.next().await {
                Some((voter, Answer::Follows)) => {
                    following.insert(voter);
                }
                Some((_, Answer::Silent)) => {}
                Some((_, Answer::HigherVote)) | None => return false,
            }
        }
        true
    }

    /// Sends an extra heartbeat to a voter. openraft's own heartbeats never complete on a slow link, because openraft
    /// drops a response that arrives after the next heartbeat is due.
    async fn ask_voter(&self, voter: NodeId, term: u64) -> Answer {
        // A voter that lost acknowledged entries is fenced. It may have lost its vote too, so it cannot confirm a
        // leader.
        let member = self.node.member(voter).filter(|member| self.fence.lost(member).is_none());
        let Some(member) = member else { return Answer::Silent };
        let vote = raft_vote(store::Vote { term, node: self.node.id().0, committed: true });
        let request =
            AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
        let frame = append::encode_request(&Append { request, pulse: Pulse::default() });
        let link = self.node.peers().link(&member, Purpose::Control);
        let deadline = std::time::Duration::from_millis(LINEARIZABLE_DEADLINE_MS);
        let Ok(answer) = link.ask(Route::Heartbeat, frame, deadline).await else { return Answer::Silent };
        match append::decode_response(answer) {
            Ok((Ok(_) | Err(AppendError::Conflict { .. }), _)) => Answer::Follows,
            Ok((Err(AppendError::HigherVote(_)), _)) => Answer::HigherVote,
            Err(_) => Answer::Silent,
        }
    }
}
