//! Where the cluster keeps the bytes of attachments: on its nodes, or in a bucket of an object store.

use alloc::string::String;

/// The feature level from which attachments can be in a bucket.
pub const BUCKET_LEVEL: u32 = 9;
/// The feature level from which the state knows the identity of its bucket.
pub const BUCKET_IDENTITY_LEVEL: u32 = 10;
pub const BUCKET_URL_BYTES_MAX: usize = 256;

/// Whether attachments are on the nodes, in the bucket, or being moved from one to the other.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Storage {
    /// Every Raft voter stores every attachment.
    #[default]
    Nodes,
    /// New attachments go to the bucket. Older ones may still be on the nodes.
    MovingToBucket,
    /// All attachments are in the bucket.
    Bucket,
    /// New attachments go to the nodes. Older ones may still be only in the bucket.
    MovingToNodes,
}

impl Storage {
    pub const fn writes_to_bucket(self) -> bool {
        matches!(self, Self::MovingToBucket | Self::Bucket)
    }
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StorageChoice {
    pub storage: Storage,
    /// The `s3://` address of the current or last bucket; empty if there never was one.
    pub url: String,
    /// Log index of the last change.
    pub index: u64,
    /// Distinguishes the bucket from others with the same address. The bucket stores the same value.
    pub identity: Option<[u8; 16]>,
}

impl StorageChoice {
    /// Whether the storage may change to `next`. A move between the nodes and the bucket can be reversed at any time.
    /// `MovingToBucket` can finish only as `Bucket`, and `MovingToNodes` only as `Nodes`.
    pub fn allows(&self, next: Storage, url: &str) -> bool {
        let follows = match next {
            Storage::MovingToBucket => return !url.is_empty() && url.len() <= BUCKET_URL_BYTES_MAX,
            Storage::Bucket => self.storage.writes_to_bucket(),
            Storage::MovingToNodes => self.storage != Storage::Nodes,
            Storage::Nodes => !self.storage.writes_to_bucket(),
        };
        follows && url == self.url
    }
}

#[cfg(test)]
mod tests {
    use super::Storage::{Bucket, MovingToBucket, MovingToNodes, Nodes};
    use super::StorageChoice;

    #[test]
    fn attachment_storage_switch_cannot_skip_the_migration_state() {
        let all = [Nodes, MovingToBucket, Bucket, MovingToNodes];
        let after = |storage, url| {
            let choice = StorageChoice { storage, url: "s3://a".into(), index: 1, identity: None };
            all.map(|next| u8::from(choice.allows(next, url)))
        };
        let same_bucket = all.map(|storage| after(storage, "s3://a"));
        assert_eq!(same_bucket, [[1, 1, 0, 0], [0, 1, 1, 1], [0, 1, 1, 1], [1, 1, 0, 1]]);
        assert_eq!(all.map(|storage| after(storage, "s3://b")), [[0, 1, 0, 0]; 4]);
        assert_eq!(after(Nodes, ""), [0; 4]);
    }
}
