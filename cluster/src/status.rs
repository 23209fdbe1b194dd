//! The cluster as this node sees it.
//!
//! Unknown values are `None`.

use tally::Levels;
use tally::ids::NodeId;

use crate::member::Member;
use crate::space::DiskLevel;

/// A member's current role in Raft.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Role {
    Voter,
    /// A non-voting follower that may be promoted.
    Learner,
    /// A non-voting follower that serves only reads.
    Edge,
}

/// A member as this node sees it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MemberStatus {
    pub member: Member,
    pub role: Role,
    /// Whether this node has a connection to the member or a recent acknowledgement from it. Always true for this node.
    pub reachable: bool,
    /// The members that it does not reach, although this node hears both.
    pub unreached: Vec<NodeId>,
    /// The member's last known log index. This is the applied index in its last report, or the index that the leader
    /// knows from replication if that is higher.
    pub index: Option<u64>,
    /// The member's release. `None` until the member has reported it.
    pub release: Option<String>,
    /// The feature levels that the member supports. `None` until the member has reported them.
    pub levels: Option<Levels>,
    /// Whether the member was draining at its last report: see [`Cluster::drain`](crate::Cluster::drain).
    pub draining: bool,
    /// The disk space level that the member last reported.
    pub disk_pressure: DiskLevel,
    /// The index of an entry that the member acknowledged and then lost. Set only if this node detected the loss while
    /// it was the leader.
    pub lost_index: Option<u64>,
    pub site: Option<String>,
    /// The smoothed round trip from this node. `None` for this node, and until it is measured.
    pub round_trip: Option<std::time::Duration>,
}

/// The cluster as this node sees it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Status {
    pub node: NodeId,
    pub term: u64,
    pub leader: Option<NodeId>,
    /// All members, ordered by id.
    pub members: Vec<MemberStatus>,
    pub last_index: u64,
    pub committed: u64,
    pub applied: u64,
    pub purged: u64,
    pub snapshot: Option<u64>,
    /// See [`Cluster::leader_age_ms`](crate::Cluster::leader_age_ms).
    pub leader_age_ms: i64,
    /// See [`Cluster::clock_deviation_ms`](crate::Cluster::clock_deviation_ms).
    pub clock_deviation_ms: Option<i64>,
    /// Items waiting for an answer at this node.
    pub items_in_flight: usize,
    pub bytes_in_flight: usize,
}
