//! Wire types for the public cluster status.

use super::cluster::Cluster;
use super::roles::NodeRole;
use serde::{Deserialize, Serialize};
use tally::epoch::ResentCounts;
use utoipa::ToSchema;

/// Response of `/status`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Status {
    /// Identifier of the cluster.
    pub cluster: String,
    /// The cluster's epoch. It rises with each restore or recovery.
    pub epoch: u64,
    /// Names the restore or recovery that began this epoch. Two recoveries of the same data differ only in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<String>,
    /// Identifiers of the clusters whose backups this cluster continues, oldest first. Present only after a restore.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_clusters: Vec<String>,
    /// The lost writes that phones sent again in this epoch. Present from the second epoch on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resent: Option<Resent>,
    /// Active feature level.
    pub level: u32,
    /// Leader, if known.
    #[schema(required)]
    pub leader: Option<u64>,
    /// The members.
    pub nodes: Vec<Node>,
    /// Log index this node has applied.
    pub index: u64,
    /// Log index at which the master data last changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub master_data_index: Option<u64>,
    /// Log index at which the rehearsal began. Present until the rehearsal's last form is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal: Option<u64>,
    /// When the last rehearsal ended. A form with an earlier `observed_at` is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal_ended_at: Option<String>,
    /// When the earliest poll day of the open contests begins. Earlier forms are practice, and a rehearsal ends then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll_begins_at: Option<String>,
    /// Whether only the back office reads results.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
    /// A notice that the numbers are synthetic. Present only in a demo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub demo: Option<String>,
    /// The URL at which the public reads results. Present only on the officers' listener.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_url: Option<String>,
    /// The common URL at which officers can reach any node, if one is set. Present only on the officers' listener.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub common_url: Option<String>,
}

/// Counts of resent writes.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Resent {
    /// First forms.
    pub forms: u64,
    /// Corrections.
    pub corrections: u64,
    /// Photos.
    pub photos: u64,
}

impl From<ResentCounts> for Resent {
    fn from(ResentCounts { forms, corrections, photos }: ResentCounts) -> Self {
        Self { forms, corrections, photos }
    }
}

/// A member of the cluster.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Node {
    /// Its number.
    pub id: u64,
    /// `voter`, `learner` or `edge`.
    pub role: NodeRole,
    /// Whether it responded recently.
    pub reachable: bool,
    /// The node's last known log index.
    #[schema(required)]
    pub index: Option<u64>,
    /// Number of log entries by which the node lags.
    #[schema(required)]
    pub lag: Option<u64>,
    /// The release that the node runs.
    #[schema(required)]
    pub release: Option<String>,
}

impl From<Cluster> for Status {
    fn from(status: Cluster) -> Self {
        let nodes = status.nodes.into_iter().map(|node| Node {
            id: node.id,
            role: node.role,
            reachable: node.reachable,
            index: node.index,
            lag: node.lag,
            release: node.release,
        });
        Self {
            cluster: status.cluster,
            epoch: status.epoch,
            history: None,
            earlier_clusters: Vec::new(),
            resent: None,
            level: status.level,
            leader: status.leader,
            nodes: nodes.collect(),
            index: status.index,
            master_data_index: None,
            rehearsal: None,
            rehearsal_ended_at: None,
            poll_begins_at: None,
            private: false,
            demo: None,
            public_url: None,
            common_url: None,
        }
    }
}
