//! Cluster members, and the changes that an operator can request.
//!
//! Invariant: a node id is allocated once and identifies one incarnation of one node's log.

use tally::ids::NodeId;

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum MemberRole {
    /// The member may accept writes from officers and may become the leader. It starts voting once it is promoted from
    /// learner.
    #[default]
    Voter,
    /// Read-only: never votes or forwards writes.
    Edge,
}

/// A member as recorded in the Raft membership.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Member {
    pub id: NodeId,
    pub role: MemberRole,
    /// The incarnation of this member's log. Peers refuse the member if it presents a different incarnation.
    pub incarnation: [u8; 16],
    pub peer_address: String,
    pub officer_url: String,
    pub public_url: String,
    pub ops_url: String,
}

/// A change that an operator requests.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Change {
    /// Add a non-voting member.
    Add(Member),
    Promote(NodeId),
    Remove {
        id: NodeId,
        /// Remove the member even if the remaining voters cannot tolerate a failure.
        forced: bool,
    },
    /// Replace a voter with a learner in one joint change.
    Replace {
        old: NodeId,
        new: NodeId,
    },
    /// Change a member's addresses. Id, role and incarnation stay.
    Move(Member),
    /// Transfer leadership to the given voter. `None` selects an eligible voter by site, then by log length.
    Transfer(Option<NodeId>),
}
