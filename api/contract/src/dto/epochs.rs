//! Wire types for the origin of each cluster epoch.

use serde::{Deserialize, Serialize};
use tally::epoch::EpochRecord;
use tally::ids::hex;
use utoipa::ToSchema;

use super::sets;
use super::text::time;

/// Response of `GET /cluster/epochs`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Epochs {
    /// One entry per epoch, oldest first. The cluster's first epoch has no entry.
    pub epochs: Vec<Epoch>,
}

/// How an epoch began.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Epoch {
    /// Its number.
    pub epoch: u64,
    /// `restored` from a backup, or `recovered` from one node after quorum loss.
    #[schema(value_type = sets::EpochCause)]
    pub cause: String,
    /// When the epoch began, by the clock of the recovering machine.
    pub at: String,
    /// ID of the cluster whose data this epoch started from.
    pub from_cluster: String,
    /// The epoch that ended.
    pub from_epoch: u64,
    /// The node whose data this epoch started from.
    pub from_node: u64,
    /// Index of the last log entry carried over into this epoch.
    pub from_index: u64,
    /// Raft term of the entry at `from_index`.
    pub from_term: u64,
    /// Last index that the source node knew to be committed.
    pub from_committed: u64,
    /// State hash at `from_index`, 32 hexadecimal digits.
    pub from_hash: String,
    /// The Raft voters that were declared lost during the recovery.
    pub given_up: Vec<u64>,
    /// Indexes of the log entries that the recovery skipped.
    #[serde(default)]
    pub skipped: Vec<u64>,
    /// If the recovery stopped early: the last index of the old log. Entries after `from_index` were dropped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped_through: Option<u64>,
}

impl Epochs {
    pub fn of(records: Vec<(u64, EpochRecord)>) -> Self {
        let epoch = |(epoch, record): (u64, EpochRecord)| Epoch {
            epoch,
            cause: record.cause.name().to_owned(),
            at: time(record.at),
            from_cluster: hex(&record.cluster),
            from_epoch: record.epoch,
            from_node: record.node.0,
            from_index: record.index,
            from_term: record.term,
            from_committed: record.committed,
            from_hash: hex(&record.hash.to_be_bytes()),
            given_up: record.given_up.iter().map(|node| node.0).collect(),
            skipped: record.omitted.skipped,
            dropped_through: record.omitted.dropped_through,
        };
        Self { epochs: records.into_iter().map(epoch).collect() }
    }
}
