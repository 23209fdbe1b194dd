//! The operator commands of `Cluster`: bootstrap, membership, leadership, feature level and snapshots.

use store::Engine;
use tally::command::Item;
use tally::ids::NodeId;
use tally::sites::{Sites, SitesChange};

use super::Cluster;
use super::features::Features;
use crate::error::OperateError;
use crate::fitness::Obstacle;
use crate::member::{Change, Member};
use crate::{bootstrap, level, membership};

impl<E: Engine> Cluster<E> {
    /// Transfers leadership away and keeps this node from leading until [`Cluster::resume`]. Returns the node that
    /// leads afterwards.
    pub async fn drain(&self) -> Result<NodeId, OperateError> {
        self.features().drain.drain().await
    }

    /// Ends a drain, so that this node may lead again.
    pub fn resume(&self) {
        self.features().drain.resume();
    }

    pub fn is_draining(&self) -> bool {
        self.features().fitness.has(Obstacle::Draining)
    }

    /// Makes `members` the first voters, then writes the cluster's name and `items` in one log entry. Call this on one
    /// node only. `items` may hold only a few commands, all of feature level 1. Give the members the lowest ids,
    /// because nodes that join later get ids above the highest member id.
    pub async fn initialize(
        &self,
        members: Vec<Member>,
        name: String,
        items: Vec<Item>,
    ) -> Result<(), OperateError> {
        let Features { raft, node, proposals, .. } = self.features();
        bootstrap::initialize(raft, node, proposals, members, name, items).await
    }

    /// Allocates the next node id. An id is consumed even if the node never joins.
    pub async fn allocate_node(&self) -> Result<NodeId, OperateError> {
        bootstrap::allocate_node(&self.features().proposals).await
    }

    /// Raises the feature level by one, to `level`. Returns the active level.
    pub async fn raise_level(&self, level: u32) -> Result<u32, OperateError> {
        let Features { node, greetings, reads, proposals, .. } = self.features();
        level::raise(node, greetings, reads, proposals, level).await
    }

    /// Adds a non-voting member, with an id from [`Cluster::allocate_node`]. Idempotent.
    pub async fn add_member(&self, member: Member) -> Result<(), OperateError> {
        self.features().membership.change(Change::Add(member)).await.map(drop)
    }

    /// Promotes a learner once it has caught up. Waits at most 30 seconds.
    pub async fn promote(&self, id: NodeId) -> Result<(), OperateError> {
        self.features().membership.change(Change::Promote(id)).await.map(drop)
    }

    /// Removes a voter or learner. Refused if fewer than three voters would remain, unless `forced`. Always refused if
    /// the remaining voters have no live majority.
    pub async fn remove(&self, id: NodeId, forced: bool) -> Result<(), OperateError> {
        self.features().membership.change(Change::Remove { id, forced }).await.map(drop)
    }

    /// Replaces a voter, dead or alive, with a caught-up learner in one joint change.
    pub async fn replace(&self, old: NodeId, new: NodeId) -> Result<(), OperateError> {
        self.features().membership.change(Change::Replace { old, new }).await.map(drop)
    }

    /// Changes a member's addresses. Its id and incarnation must match.
    pub async fn move_member(&self, member: Member) -> Result<(), OperateError> {
        self.features().membership.change(Change::Move(member)).await.map(drop)
    }

    /// The sites as this node has applied them. Empty if the state is unreadable.
    pub fn sites(&self) -> Sites {
        self.features().node.sites()
    }

    /// Changes the sites of members, or the sites that should lead.
    pub async fn set_sites(&self, change: SitesChange) -> Result<(), OperateError> {
        let Features { raft, reads, proposals, .. } = self.features();
        membership::sites::set(raft, reads, proposals, change).await
    }

    /// Adds a continuous backup to those that all nodes expect, or removes one.
    pub async fn expect_follower(&self, name: String, is_expected: bool) -> Result<(), OperateError> {
        let command = tally::command::Command::ExpectFollower { name, is_expected };
        self.features().proposals.system(command).await.map(drop)
    }

    /// Records a report of a rollout, or its end. Leadership does not return to a preferred site during a rollout.
    pub fn note_rollout(&self, is_running: bool) {
        self.features().preference.note_rollout(is_running);
    }

    /// Transfers leadership to `to`. The default is an eligible voter at the best site, and there the one with the
    /// longest log. Returns the new leader.
    pub async fn transfer(&self, to: Option<NodeId>) -> Result<NodeId, OperateError> {
        self.features().membership.change(Change::Transfer(to)).await
    }

    /// Builds a snapshot of the current state and returns its index.
    pub async fn snapshot(&self) -> Result<u64, OperateError> {
        self.features().housekeeping.snapshot().await
    }
}
