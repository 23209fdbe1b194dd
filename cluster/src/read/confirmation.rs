//! Confirms for a linearizable read that a majority still follows this leader.
//!
//! Invariant: a response counts only if its request was sent after the read arrived.
//!
//! openraft's own check cannot ensure this. `rpc::heartbeats` reports earlier answers to it, and it matches responses to
//! appends that `rpc::pacing` drops and `rpc::batch` splits. So a leader that was deposed during a pause could resume,
//! mistake old responses for new ones, and consider itself confirmed.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use openraft::raft::{AppendEntriesRequest, AppendError};
use store::Engine;
use tally::ids::NodeId;

use super::Reads;
use crate::dial::Purpose;
use crate::freshness::Pulse;
use crate::quorum::is_majority;
use crate::rpc::connection::Link;
use crate::rpc::route::Route;
use crate::rpc::wire::append::{self, Append};
use crate::runtime;
use crate::settings::LINEARIZABLE_DEADLINE_MS;
use crate::types::{RaftVote, raft_vote};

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
        // A voter that lost acknowledged entries is fenced. It may have lost its vote too, so it cannot confirm a
        // leader.
        let others = others.filter_map(|voter| self.node.member(NodeId(voter)));
        let links = others
            .filter(|member| self.fence.lost(member).is_none())
            .map(|member| self.node.peers().link(&member, Purpose::Control));
        let vote = raft_vote(store::Vote { term, node: myself, committed: true });
        let mut asked: FuturesUnordered<_> =
            links.map(|link| async move { (link.peer().id.0, ask_voter(&link, vote).await) }).collect();
        while !is_majority(&configurations, &following) {
            match asked.next().await {
                Some((voter, Answer::Follows)) => {
                    following.insert(voter);
                }
                Some((_, Answer::Silent)) => {}
                Some((_, Answer::HigherVote)) | None => return false,
            }
        }
        // A cancelled request resets its stream. After a lost packet many resets arrive together, and HTTP/2's flood
        // protection would close the connection.
        if self.node.peers().latency().distance().is_some()
            && let Ok(slot) = Arc::clone(&self.leftovers).try_acquire_owned()
        {
            runtime::spawn(async move {
                asked.count().await;
                drop(slot);
            });
        }
        true
    }
}

/// Sends an extra heartbeat to a voter.
async fn ask_voter(link: &Link, vote: RaftVote) -> Answer {
    let request = AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
    let frame = append::encode_request(&Append { request, pulse: Pulse::default() });
    let deadline = std::time::Duration::from_millis(LINEARIZABLE_DEADLINE_MS);
    let Ok(answer) = link.ask(Route::Heartbeat, frame, deadline).await else { return Answer::Silent };
    match append::decode_response(answer) {
        Ok((Ok(_) | Err(AppendError::Conflict { .. }), _)) => Answer::Follows,
        Ok((Err(AppendError::HigherVote(_)), _)) => Answer::HigherVote,
        Err(_) => Answer::Silent,
    }
}
