//! The role and the disk state of a member, with their names on the wire.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The part that a member plays in consensus.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NodeRole {
    /// Votes, and may lead.
    Voter,
    /// Receives the log, but does not vote until it is promoted.
    Learner,
    /// Receives the log, and only serves reads.
    Edge,
}

impl NodeRole {
    pub const ALL: [Self; 3] = [Self::Voter, Self::Learner, Self::Edge];

    /// The name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Voter => "voter",
            Self::Learner => "learner",
            Self::Edge => "edge",
        }
    }
}

/// Which writes a member accepts, given its free disk space. Each state is more restrictive than the previous one.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiskState {
    /// The member accepts all writes.
    Plenty,
    /// The member accepts no new attachments.
    NoUploads,
    /// Once a majority of the voters is in this state, client writes fail.
    Scarce,
    /// As a follower, the member accepts no client data at all.
    Critical,
}

impl DiskState {
    /// The name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Plenty => "plenty",
            Self::NoUploads => "no-uploads",
            Self::Scarce => "scarce",
            Self::Critical => "critical",
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn node_roles_and_disk_states_serialize_as_their_names() {
        assert_eq!(json!(NodeRole::ALL), json!(NodeRole::ALL.map(NodeRole::name)));
        let states = [DiskState::Plenty, DiskState::NoUploads, DiskState::Scarce, DiskState::Critical];
        assert_eq!(json!(states), json!(states.map(DiskState::name)));
    }
}
