//! What an operator should do about a member. `rakit health` and the console give the same advice.

use texts::Message;

use crate::dto::cluster::{Cluster, Member};
use crate::dto::roles::{DiskState, NodeRole};

/// A certificate needs attention once it expires in fewer than this many days.
pub const CERTIFICATE_DAYS_MIN: i64 = 14;

/// Whether the answering node reaches a majority of the voters. `cluster.leader` does not show that, because a leader
/// that has lost its majority still reports itself as leader.
pub fn has_majority(cluster: &Cluster) -> bool {
    let voters = || cluster.nodes.iter().filter(|member| member.role == NodeRole::Voter);
    voters().filter(|member| member.reachable).count() > voters().count() / 2
}

/// Advice for a member that the answering node cannot reach.
pub fn unreachable(member: &Member, cluster: &Cluster) -> Message {
    let (id, address) = (member.id, &member.peer_address);
    match (member.role, has_majority(cluster)) {
        (NodeRole::Voter, true) => texts::voter_unreachable(id, address),
        (NodeRole::Voter, false) => texts::majority_unreachable(id, address),
        _ => texts::reader_unreachable(id, address),
    }
}

/// Advice for a certificate that expires in `days` days; negative if it has expired.
pub fn certificate(node: u64, name: &str, days: i64) -> Message {
    if days < 0 { texts::certificate_ended(node, name) } else { texts::certificate_ends(node, name, days) }
}

/// Advice for a disk that is short of space.
pub fn disk(node: u64, state: DiskState) -> Message {
    match state {
        DiskState::Plenty | DiskState::NoUploads => texts::disk_takes_no_photos(node),
        DiskState::Scarce | DiskState::Critical => texts::disk_nearly_full(node),
    }
}
