//! Membership changes. A node joins as a learner. Joint consensus promotes, replaces and removes voters.
//!
//! Invariant: a change is refused unless a majority of the new voters is online. A node id is never reused.

mod basis;
mod checks;
pub(crate) mod sites;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::ChangeMembers;
use store::Engine;
use tally::ids::NodeId;

use self::basis::Basis;
use crate::adapter::RaftHandle;
use crate::attachments::Attachments;
use crate::dial::Purpose;
use crate::error::OperateError;
use crate::greeting::Greetings;
use crate::leadership::LeaderTransfer;
use crate::local::LocalNode;
use crate::member::{Change, Member, MemberRole};
use crate::rpc::route::Route;
use crate::rpc::wire;
use crate::runtime;
use crate::settings::EDGES_MAX;
use crate::types::{members, next_voters, voters};

const CHANGE_DEADLINE: Duration = Duration::from_secs(30);
/// Minimum number of voters with which the cluster survives the loss of one voter.
const SAFE_VOTERS_MIN: usize = 3;

/// Executes an operator's changes on the leader, or forwards them to it.
pub(crate) struct Membership<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    greetings: Arc<Greetings<E>>,
    transfer: Arc<LeaderTransfer<E>>,
    attachments: Arc<Attachments<E>>,
}

impl<E: Engine> Membership<E> {
    pub(crate) const fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        greetings: Arc<Greetings<E>>,
        transfer: Arc<LeaderTransfer<E>>,
        attachments: Arc<Attachments<E>>,
    ) -> Self {
        Self { raft, node, greetings, transfer, attachments }
    }

    /// Executes a change through the current leader. Returns the leader afterwards.
    pub(crate) async fn change(&self, change: Change) -> Result<NodeId, OperateError> {
        let no_leader = || OperateError::Unavailable(texts::no_leader());
        let leader = self.node.leader().ok_or_else(no_leader)?;
        if leader == self.node.id() {
            return self.change_here(change).await;
        }
        let member = self.node.member(leader).ok_or_else(no_leader)?;
        let link = self.node.peers().link(&member, Purpose::Control);
        let answer = link.call(Route::Change, wire::change::encode_request(&change), CHANGE_DEADLINE).await;
        let answer =
            answer.map_err(|error| OperateError::Unavailable(texts::leader_unreachable(leader.0, error)))?;
        wire::change::decode_response(answer).map_err(OperateError::failed)?
    }

    /// A leader does not remove itself. It transfers leadership first, which avoids an election timeout, and its
    /// successor makes the change.
    fn change_at_successor(&self, change: Change) -> BoxFuture<'_, Result<(), OperateError>> {
        Box::pin(async move {
            self.transfer.transfer_here(None).await?;
            self.change(change).await.map(drop)
        })
    }

    /// Executes a membership change on this node. Fails unless this node is the leader.
    pub(crate) async fn change_here(&self, change: Change) -> Result<NodeId, OperateError> {
        let done = async {
            // A peer can learn of this node's election before this node's metrics show it, so ask Raft itself too.
            if !self.node.is_leader() && self.basis().await.is_err() {
                return Err(OperateError::Unavailable(texts::not_the_leader()));
            }
            let _change = self.transfer.begin_change();
            match change {
                Change::Add(member) => self.add_here(member).await,
                Change::Promote(id) => self.promote_here(id).await,
                Change::Remove { id, forced } => self.remove_here(id, forced).await,
                Change::Replace { old, new } => self.replace_here(old, new).await,
                Change::Move(member) => self.move_here(member).await,
                Change::Transfer(to) => return self.transfer.transfer_here(to).await,
            }?;
            Ok(self.node.id())
        };
        let out_of_time = || OperateError::Unavailable(texts::change_late());
        runtime::timeout(CHANGE_DEADLINE, done).await.unwrap_or_else(|_| Err(out_of_time()))
    }

    async fn add_here(&self, member: Member) -> Result<(), OperateError> {
        let basis = self.basis().await?;
        let known = members(basis.membership());
        if let Some(present) = known.get(&member.id.0) {
            if *present == member {
                return Ok(());
            }
            return Err(OperateError::Precondition(texts::member_exists(member.id.0)));
        }
        let edges = known.values().filter(|member| member.role == MemberRole::Edge).count();
        if member.role == MemberRole::Edge && edges >= EDGES_MAX {
            return Err(OperateError::Precondition(texts::too_many_edges(EDGES_MAX)));
        }
        self.refuse_unallocated_id(member.id)?;
        let change = ChangeMembers::AddNodes(BTreeMap::from([(member.id.0, member)]));
        self.change_members(&basis, change, true).await
    }

    async fn promote_here(&self, id: NodeId) -> Result<(), OperateError> {
        let basis = self.make_eligible(self.basis().await?, id).await?;
        let membership = basis.membership();
        let mut target = next_voters(membership);
        if !target.insert(id.0) && membership.get_joint_config().len() == 1 {
            return Ok(());
        }
        self.refuse_incompatible_release(id).await?;
        self.refuse_dead_quorum(&target).await?;
        self.wait_complete(id, &target).await?;
        self.change_members(&basis, ChangeMembers::ReplaceAllVoters(target), true).await
    }

    async fn replace_here(&self, old: NodeId, new: NodeId) -> Result<(), OperateError> {
        let basis = self.make_eligible(self.basis().await?, new).await?;
        let membership = basis.membership();
        if old == new {
            return Err(OperateError::Precondition(texts::replaced_by_itself(old.0)));
        }
        self.refuse_unallocated_id(old)?;
        let mut target = next_voters(membership);
        let removes_old = target.remove(&old.0);
        let adds_new = target.insert(new.0);
        if removes_old && !adds_new {
            return Err(OperateError::Precondition(texts::replacement_votes(new.0, old.0)));
        }
        if !removes_old && !adds_new && membership.get_joint_config().len() == 1 {
            // This request is a retry of a completed replacement. A later membership change may have left the old node
            // as a learner. If so, remove it.
            return self.remove_learner(&basis, old).await;
        }
        // Check all configurations: a voter whose removal was interrupted still votes, and may be replaced.
        if adds_new && !voters(membership).contains(&old.0) {
            return Err(OperateError::Precondition(texts::replaced_not_a_voter(old.0)));
        }
        self.refuse_incompatible_release(new).await?;
        self.refuse_dead_quorum(&target).await?;
        self.refuse_during_move(old)?;
        self.wait_complete(new, &target).await?;
        if old == self.node.id() {
            return self.change_at_successor(Change::Replace { old, new }).await;
        }
        self.change_members(&basis, ChangeMembers::ReplaceAllVoters(target), false).await
    }

    async fn move_here(&self, member: Member) -> Result<(), OperateError> {
        let basis = self.basis().await?;
        let known = basis.membership().get_node(&member.id.0).cloned();
        let known = known.ok_or_else(|| not_a_member(member.id))?;
        if known.incarnation != member.incarnation || known.role != member.role {
            return Err(OperateError::Precondition(texts::member_differs(member.id.0)));
        }
        if known == member {
            return Ok(());
        }
        let change = ChangeMembers::SetNodes(BTreeMap::from([(member.id.0, member)]));
        self.change_members(&basis, change, true).await
    }

    async fn remove_here(&self, id: NodeId, forced: bool) -> Result<(), OperateError> {
        let basis = self.basis().await?;
        let membership = basis.membership();
        if membership.get_node(&id.0).is_none() {
            // This may be a retry of a completed removal, so fail only if the id was never allocated.
            return self.refuse_unallocated_id(id);
        }
        if !voters(membership).contains(&id.0) {
            return self.remove_learner(&basis, id).await;
        }
        // If this request retries an interrupted removal, `next_voters` already lacks the node. The node still votes
        // until the removal completes, so continue in that case too.
        let mut target = next_voters(membership);
        target.remove(&id.0);
        if target.is_empty() {
            return Err(OperateError::Precondition(texts::last_voter()));
        }
        if target.len() < SAFE_VOTERS_MIN && !forced {
            return Err(OperateError::Precondition(texts::too_few_voters(id.0, target.len())));
        }
        self.refuse_dead_quorum(&target).await?;
        self.refuse_during_move(id)?;
        self.refuse_losing_copies(&target, forced).await?;
        if id == self.node.id() {
            return self.change_at_successor(Change::Remove { id, forced }).await;
        }
        self.change_members(&basis, ChangeMembers::ReplaceAllVoters(target), false).await
    }

    /// Removes a non-voter, if it is a member.
    async fn remove_learner(&self, basis: &Basis, id: NodeId) -> Result<(), OperateError> {
        if basis.membership().get_node(&id.0).is_none() {
            return Ok(());
        }
        self.change_members(basis, ChangeMembers::RemoveNodes(BTreeSet::from([id.0])), false).await
    }

    /// Prepares an edge node for promotion by setting its member role to `Voter`. Fails unless the node runs with a
    /// voter's certificate. Returns the committed membership after the change.
    async fn make_eligible(&self, basis: Basis, id: NodeId) -> Result<Basis, OperateError> {
        let member = basis.membership().get_node(&id.0).cloned().ok_or_else(|| not_a_member(id))?;
        if member.role == MemberRole::Voter {
            return Ok(basis);
        }
        // Ask the member for a fresh report, because its certificate may have changed since the last one.
        self.greetings.greet(&member).await;
        if self.greetings.reports().get(&id).is_none_or(|report| report.edge) {
            return Err(OperateError::Precondition(texts::member_is_edge(id.0)));
        }
        let member = Member { role: MemberRole::Voter, ..member };
        let change = ChangeMembers::SetNodes(BTreeMap::from([(id.0, member)]));
        self.change_members(&basis, change, true).await?;
        self.basis().await
    }
}

fn not_a_member(id: NodeId) -> OperateError {
    OperateError::Precondition(texts::member_not_added(id.0))
}
