//! Wire types for where attachments are stored, and for the progress of moving them between the nodes and a bucket.

use serde::{Deserialize, Serialize};
use tally::storage::Storage;
use utoipa::ToSchema;

use super::description::body;
use super::sets::closed_sets;

/// The JSON name of a storage mode for attachments.
pub const fn storage_name(storage: Storage) -> &'static str {
    match storage {
        Storage::Nodes => "nodes",
        Storage::MovingToBucket => "moving-to-bucket",
        Storage::Bucket => "bucket",
        Storage::MovingToNodes => "moving-to-nodes",
    }
}

const ALL: [Storage; 4] = [Storage::Nodes, Storage::MovingToBucket, Storage::Bucket, Storage::MovingToNodes];

closed_sets! {
    /// Where attachments are stored.
    AttachmentStorage = ALL.map(storage_name);
}

body! {
    /// Body of `PUT /attachments/storage`.
    #[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
    pub struct StorageBody {
        /// `moving-to-bucket` and `moving-to-nodes` begin moving the attachments. `bucket` and `nodes` end the move,
        /// without checking that all attachments have moved.
        #[schema(value_type = AttachmentStorage)]
        pub storage: String => one_of(ALL, storage_name, texts::storage_unknown()),
        /// Whether to claim the bucket even if it belongs to another cluster or epoch, or is a copy of this cluster's
        /// bucket.
        #[serde(default)]
        pub take_over: bool => optional().flag(),
        /// With `take_over`: go ahead even if the bucket's owner is running.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub from_living_owner: bool => optional().flag(),
        /// With `take_over`: go ahead even if the bucket lacks photos that forms name.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub accept_missing: bool => optional().flag(),
    }

    fn build(body) -> Option<(Storage, Option<TakeOver>)> {
        let waived = TakeOver {
            from_living_owner: from_living_owner.unwrap_or(false),
            accept_missing: accept_missing.unwrap_or(false),
        };
        Some((storage?, take_over.unwrap_or(false).then_some(waived)))
    }
}

/// The checks that an operator waives when taking a bucket over. [`StorageBody`] describes them.
#[derive(Clone, Copy, Debug)]
pub struct TakeOver {
    pub from_living_owner: bool,
    pub accept_missing: bool,
}

/// Response of `GET /attachments/storage`: the view of one node.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct StorageStatus {
    /// The node that answers.
    pub node: u64,
    /// `nodes`, `moving-to-bucket`, `bucket` or `moving-to-nodes`.
    #[schema(value_type = AttachmentStorage)]
    pub storage: String,
    /// Log index at which `storage` was set.
    pub index: u64,
    /// The URL of the cluster's bucket. Null while the field `storage` has the value `nodes`.
    #[schema(required)]
    pub url: Option<String>,
    /// The bucket in this node's settings.
    #[schema(required)]
    pub configured_url: Option<String>,
    /// Attachments on this node's disk.
    pub local: u64,
    /// Attachments that this node has moved since its start.
    pub moved: u64,
    /// Whether this node has no attachments left to move.
    pub done: bool,
    /// Why this node cannot use the bucket.
    #[schema(required)]
    pub failure: Option<String>,
    /// Results of the bucket scrub; null until the scrub first starts.
    #[schema(required)]
    pub scrub: Option<BucketScrub>,
}

/// Results of the bucket scrub. Each count comes from the last complete pass or from the running pass, whichever is
/// higher.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct BucketScrub {
    /// Number of completed passes.
    pub passes: u64,
    /// Progress of the running scrub pass, in percent; null between passes.
    #[schema(required)]
    pub percent: Option<u8>,
    /// Number of intact attachments that forms reference.
    pub intact: u64,
    /// Total size of the intact attachments, in bytes.
    pub bytes: u64,
    /// Number of referenced attachments that have no copy at all.
    pub missing: u64,
    /// Number of referenced attachments that have only damaged or unreadable copies.
    pub damaged: u64,
    /// Number of intact attachments without a verdict of the virus scanner. Only the node that scrubs reports them.
    pub unscanned: u64,
}
