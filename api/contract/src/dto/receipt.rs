//! Receipts on the wire.

use serde::{Deserialize, Serialize};
use tally::ids::hex;
use tally::station;
use utoipa::ToSchema;

use super::text::time;

/// Proof that a form is stored.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Receipt {
    /// The contest.
    pub contest: String,
    /// The station.
    pub station: String,
    /// Revision of the form.
    pub revision: u32,
    /// Index of this write in the Raft log.
    pub index: u64,
    /// Raft term of the log entry at `index`.
    pub term: u64,
    /// Timestamp of the Raft log entry that holds this write.
    pub at: String,
    /// Digest of the form, hexadecimal.
    pub digest: String,
    /// Position among all accepted revisions, from 0.
    pub leaf_index: u64,
    /// Always null, because the checkpoint is signed after the response is sent. `/log/receipts/` has the checkpoint
    /// and the proof.
    #[schema(required)]
    pub checkpoint: Option<String>,
    /// The node that proposed this write to Raft.
    pub node: u64,
}

impl From<&station::Receipt> for Receipt {
    fn from(receipt: &station::Receipt) -> Self {
        Self {
            contest: receipt.contest.to_string(),
            station: receipt.station.to_string(),
            revision: receipt.revision,
            index: receipt.index,
            term: receipt.term,
            at: time(receipt.at),
            digest: hex(&receipt.digest.0),
            leaf_index: receipt.leaf_index,
            checkpoint: None,
            node: receipt.node.0,
        }
    }
}
