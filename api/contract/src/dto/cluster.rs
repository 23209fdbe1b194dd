//! Wire types for cluster status and operator requests.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tally::ids::NodeId;
use utoipa::ToSchema;

use super::description::{self, body};
use super::roles::{DiskState, NodeRole};
use super::rollout::Rollout;
use super::sets;
use crate::error::{Cause, Problem};

/// Response of `GET /cluster`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Cluster {
    /// The cluster's identifier.
    pub cluster: String,
    /// Name.
    pub name: String,
    /// Epoch.
    pub epoch: u64,
    /// Feature level.
    pub level: u32,
    /// The node that answers.
    pub node: u64,
    /// ID of this run of the process; it changes on each restart.
    pub run: String,
    /// Reasons why this node is not ready to serve the public or officers.
    pub not_ready: Vec<String>,
    /// One entry per reason in `not_ready`: the reason's code and the values in its message. Null if the reason has no
    /// code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_ready_causes: Vec<Option<Cause>>,
    /// Last rollout progress this node received.
    #[schema(required)]
    pub rollout: Option<Rollout>,
    /// The Raft term, as known to the node that answers.
    pub term: u64,
    /// Leader, if known.
    #[schema(required)]
    pub leader: Option<u64>,
    /// The members.
    pub nodes: Vec<Member>,
    /// The sites that should lead, the best first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub preferred_sites: Vec<String>,
    /// Log index this node has applied.
    pub index: u64,
    /// Last log index on this node.
    pub last_index: u64,
    /// Last log index known to be committed.
    pub committed: u64,
    /// Validity of this node's certificates.
    pub certificates: Vec<CertificateLife>,
    /// Whether the members' states are equal.
    pub equality: Equality,
    /// Whether this node cannot sign the transparency log because its key file is damaged.
    #[serde(default)]
    pub log_key_damaged: bool,
    /// Further facts about this node's health.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signals: Option<Signals>,
}

/// Facts about a node's health, from which its conditions are derived.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each a JSON field")]
pub struct Signals {
    /// Why this node cannot use the bucket, or what must be repaired there.
    pub bucket_failure: Option<String>,
    /// A virus scanner's error, if its last scan failed recently.
    pub scanner_failure: Option<String>,
    /// Whether officers send photos to this node although it has no virus scanner.
    pub scanner_missing: bool,
    /// Whether officers send photos to this node.
    pub takes_photos: bool,
    /// Attachments of accepted forms that have no intact copy.
    pub attachments_lost: u64,
    /// Attachments in the bucket that have no verdict of the virus scanner. Only the node that scrubs reports them.
    pub attachments_unscanned: u64,
    /// Attachments of accepted forms that this node has yet to fetch.
    pub attachments_to_fetch: u64,
    /// Whether attachments may be only in a bucket.
    pub bucket_in_use: bool,
    /// Whether a rehearsal is running.
    pub rehearsal: bool,
    /// This node's clock minus the median of the voters' clocks, in milliseconds. Includes `clock_step_ms`.
    pub clock_deviation_ms: Option<i64>,
    /// The step of the wall clock that this node does not follow, in milliseconds; 0 for none.
    pub clock_step_ms: i64,
    /// How far log time is ahead of this node's time, in milliseconds.
    pub log_time_ahead_ms: u64,
    /// Whether the last attempt to build a snapshot failed.
    pub snapshot_failing: bool,
    /// The greatest lag among `followers`, in milliseconds. Null if the node expects none.
    pub backup_lag_ms: Option<u64>,
    /// The continuous backups that this node expects.
    pub followers: Vec<Follower>,
    /// Identifies the device that holds this node's data.
    pub device: Option<String>,
    /// The device that holds the last full backup from this node. Null for a bucket.
    pub backup_device: Option<String>,
    /// Age of the last full backup that was taken from this node, in milliseconds. Null if none since its start.
    pub backup_age_ms: Option<u64>,
    /// Whether this node expects a certificate from an ACME authority, and has no valid one.
    pub certificate_missing: bool,
    /// Why the cluster could not get or renew that certificate.
    pub renewal_failure: Option<String>,
    /// Cached public pages whose last rendering failed.
    pub pages_failing: u64,
    /// Panics since the process started.
    pub panics: u64,
}

impl Signals {
    /// `followers`; or a nameless one, if a node of 0.5.0 reports only its lag.
    pub fn all_followers(&self) -> Vec<Follower> {
        match self.backup_lag_ms {
            Some(lag_ms) if self.followers.is_empty() => {
                vec![Follower { reported: true, lag_ms, ..Follower::default() }]
            }
            Some(_) | None => self.followers.clone(),
        }
    }
}

/// What a node knows of one continuous backup.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct Follower {
    /// Its name. Empty if the node does not know it.
    pub name: String,
    /// Whether the node has a report of it.
    pub reported: bool,
    /// How much a restore would lack, in milliseconds. Without a report, how long the node has waited for one.
    pub lag_ms: u64,
    /// How long it has lacked photos, in milliseconds.
    pub photos_lag_ms: u64,
    /// Why it cannot be restored, or takes no full backup.
    pub failure: Option<String>,
    /// Identifies the device that holds it. Null for a bucket.
    pub device: Option<String>,
}

/// Whether the members' state hashes agree, as far as this node knows.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Equality {
    /// Why this node is quarantined and serves no clients.
    #[schema(required)]
    pub quarantine: Option<String>,
    /// Members whose state differs from the majority's, or that report a mismatch themselves.
    pub differing: Vec<u64>,
    /// Newest index at which a majority of the voters have the same state.
    #[schema(required)]
    pub agreed: Option<u64>,
    /// A log index at which the voters' states differ, and no majority of the voters has the same state.
    #[schema(required)]
    pub split: Option<u64>,
    /// The log index that this node had applied when a scrub last found no damage.
    #[schema(required)]
    pub scrubbed: Option<u64>,
}

/// Validity of a node's certificate.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct CertificateLife {
    /// `authority`, `peer`, `server` or `common`.
    #[schema(value_type = sets::CertificateName)]
    pub name: String,
    /// Whole days left; negative once expired.
    pub days: i64,
    /// SHA-256 of the certificate, hexadecimal.
    pub sha256: String,
}

/// Range of feature levels that a release supports.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct KnownLevels {
    /// The oldest supported feature level.
    pub oldest: u32,
    /// The newest supported feature level.
    pub newest: u32,
}

/// A member of the cluster.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Member {
    /// The member's node ID.
    pub id: u64,
    /// Incarnation: the random ID of the member's Raft log, 32 hexadecimal digits.
    pub incarnation: String,
    /// `voter`, `learner` or `edge`.
    pub role: NodeRole,
    /// Whether it responded recently.
    pub reachable: bool,
    /// The members that it does not reach, although the node that answers hears both.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreached: Vec<u64>,
    /// The member's last known log index.
    #[schema(required)]
    pub index: Option<u64>,
    /// Number of log entries by which it lags.
    #[schema(required)]
    pub lag: Option<u64>,
    /// Release it runs.
    #[schema(required)]
    pub release: Option<String>,
    /// Feature levels it supports.
    #[schema(required)]
    pub levels: Option<KnownLevels>,
    /// Whether an operator drained it.
    pub draining: bool,
    /// Free disk space: `plenty`, `no-uploads`, `scarce` or `critical`.
    pub disk: DiskState,
    /// The index of an entry that the member acknowledged and then lost. Only the leader that fenced it knows this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_index: Option<u64>,
    /// Its data centre, if an operator has named one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// The round trip to it from the node that answers, in microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round_trip_us: Option<u64>,
    /// Address for peers.
    pub peer_address: String,
    /// URL for officers.
    pub officer_url: String,
    /// URL for the public.
    pub public_url: String,
}

body! {
    /// Body of `POST /cluster/members`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct MemberBody {
        /// The member's node number, from `POST /cluster/node-numbers`.
        pub id: u64 => positive(texts::not_a_node()),
        /// Incarnation: the random ID of the member's Raft log, 32 hexadecimal digits.
        pub incarnation: String => incarnation(),
        /// `voter`, `learner` or `edge`.
        pub role: NodeRole => one_of(NodeRole::ALL, NodeRole::name, texts::node_role_unknown()),
        /// Address for peers.
        pub peer_address: String => text(),
        /// URL for officers.
        pub officer_url: String => text(),
        /// URL for the public.
        pub public_url: String => text(),
    }

    fn build(body) -> Option<Self> {
        let (peer_address, officer_url, public_url) = (peer_address?, officer_url?, public_url?);
        Some(Self { id: id?, incarnation: incarnation?, role: role?, peer_address, officer_url, public_url })
    }
}

/// Response of `POST /cluster/node-numbers`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct NodeNumber {
    /// The node number. A number is never reused.
    pub id: u64,
}

body! {
    /// Body of `POST /cluster/members/{id}/replace`.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ReplacementBody {
        /// The learner that replaces the voter.
        pub by: u64 => positive(texts::not_a_node()),
    }

    fn build(body) -> Option<NodeId> {
        by.map(NodeId)
    }
}

/// Response of `POST /cluster/transfer` and `POST /cluster/drain`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Leader {
    /// The leader now.
    pub leader: u64,
}

/// Response of `POST /cluster/snapshot`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Snapshot {
    /// Log index of the snapshot.
    pub index: u64,
}

body! {
    /// Body and response of `POST /cluster/level`.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    pub struct Level {
        /// The feature level.
        pub level: u32 => count(u32::MAX),
    }

    fn build(body) -> Option<u32> {
        level
    }
}

/// Response of `GET /state-hash`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct StateHash {
    /// Log index.
    pub index: u64,
    /// Hash of the state at that index, 32 hexadecimal digits.
    pub hash: String,
}

/// Response of `GET /state-hash/points`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct HashPoints {
    /// The node.
    pub node: u64,
    /// The node's current state hash.
    pub now: StateHash,
    /// Retained hashes, oldest first.
    pub points: Vec<StateHash>,
    /// Agreement between members.
    pub equality: Equality,
}

impl Cluster {
    /// The responding node's own member entry.
    pub fn own(&self) -> Option<&Member> {
        self.nodes.iter().find(|member| member.id == self.node)
    }
}

/// Reads `{"to": n | null}`; an empty object leaves the choice to the cluster.
pub fn parse_transfer(value: &Value) -> Result<Option<NodeId>, Problem> {
    description::parse(value, "", |body| {
        body.object(&["to"])?;
        Some(body.get("to").optional().node().map(NodeId))
    })
}
