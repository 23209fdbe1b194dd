//! openraft's type configuration, and conversions between its types and the store's.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::Bytes;
use openraft::vote::RaftLeaderId as _;
use openraft::vote::leader_id_std;
use tally::ids::NodeId;
use tally::outcome::Answer;

use crate::member::Member;

pub(crate) use crate::executor::Runtime;

openraft::declare_raft_types!(
    /// openraft's type parameters. There is one leader per term, so a log id is a term and an index.
    pub(crate) TypeConfig:
        D = ProposalBytes,
        R = Answers,
        NodeId = u64,
        Node = Member,
        LeaderId = leader_id_std::LeaderId<u64, u64>,
        AsyncRuntime = Runtime,
);

/// A proposal encoded by `store::codec`.
#[derive(Clone, Eq, PartialEq)]
pub(crate) struct ProposalBytes(pub(crate) Bytes);

impl fmt::Debug for ProposalBytes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "proposal of {} bytes", self.0.len())
    }
}

impl fmt::Display for ProposalBytes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, formatter)
    }
}

/// One answer per item of a log entry, in item order. Empty for blank entries and membership entries.
#[derive(Debug, Default)]
pub(crate) struct Answers(pub(crate) Vec<Answer>);

pub(crate) type RaftVote = openraft::type_config::alias::VoteOf<TypeConfig>;
pub(crate) type RaftLogId = openraft::type_config::alias::LogIdOf<TypeConfig>;
pub(crate) type RaftEntry = openraft::type_config::alias::EntryOf<TypeConfig>;
pub(crate) type RaftMembership = openraft::Membership<u64, Member>;
pub(crate) type RaftStoredMembership = openraft::type_config::alias::StoredMembershipOf<TypeConfig>;
pub(crate) type RaftSnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<TypeConfig>;
pub(crate) type RaftState = openraft::RaftState<TypeConfig>;
pub(crate) type RaftMetrics = openraft::RaftMetrics<TypeConfig>;

pub(crate) fn raft_log_id(id: store::LogId) -> RaftLogId {
    RaftLogId { leader_id: leader_id_std::CommittedLeaderId::new(id.term), index: id.index }
}

pub(crate) fn store_log_id(id: RaftLogId) -> store::LogId {
    store::LogId { term: id.leader_id.term, index: id.index }
}

pub(crate) fn raft_vote(vote: store::Vote) -> RaftVote {
    RaftVote { leader_id: leader_id_std::LeaderId::new(vote.term, vote.node), committed: vote.committed }
}

pub(crate) fn store_vote(vote: &RaftVote) -> store::Vote {
    store::Vote { term: vote.leader_id.term, node: vote.leader_id.voted_for, committed: vote.committed }
}

/// All voters. During a joint membership change, this includes both the old and the new voters.
pub(crate) fn voters(membership: &RaftMembership) -> BTreeSet<u64> {
    membership.voter_ids().collect()
}

/// The voters of the last configuration. During a joint membership change, these are the new voters.
pub(crate) fn next_voters(membership: &RaftMembership) -> BTreeSet<u64> {
    membership.get_joint_config().last().cloned().unwrap_or_default()
}

pub(crate) fn members(membership: &RaftMembership) -> BTreeMap<u64, Member> {
    membership.nodes().map(|(id, member)| (*id, member.clone())).collect()
}

/// All members, ordered by id. Each member's `id` field is set from its key in the membership.
pub(crate) fn named_members(membership: &RaftMembership) -> Vec<Member> {
    membership.nodes().map(|(id, member)| Member { id: NodeId(*id), ..member.clone() }).collect()
}

/// The last log index that is known to be replicated to peer `id`.
pub(crate) fn matched(metrics: &RaftMetrics, id: u64) -> Option<u64> {
    metrics.replication.as_ref()?.get(&id).copied().flatten().map(|id| id.index)
}
