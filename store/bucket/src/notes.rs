//! Small JSON objects that nodes keep in the bucket. Each object's name includes its format version.

use std::collections::BTreeSet;

use object_store::Attributes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::client::Bucket;
use crate::error::BucketError;
use crate::objects::Folder;

/// A JSON object that is stored in the bucket under a fixed key.
pub trait Note: Serialize + DeserializeOwned + Sync {
    /// The object's key, relative to the bucket's prefix.
    const KEY: &'static str;
}

/// Identifies the cluster and epoch that own the bucket's objects. Only this owner may remove objects, because only the
/// owner knows which objects its forms reference.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Owner {
    /// The cluster's identifier, hexadecimal.
    pub cluster: String,
    pub epoch: u64,
}

impl Note for Owner {
    const KEY: &'static str = "owner-v1.json";
}

/// Distinguishes a bucket from others with the same address. The cluster's state holds the same value.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Identity {
    /// 16 bytes, hexadecimal.
    pub id: String,
}

impl Note for Identity {
    const KEY: &'static str = "identity-v1.json";
}

/// A cluster that wants to take the bucket over writes this note. A running node of the owner sets `refused`.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Claim {
    pub refused: bool,
}

impl Note for Claim {
    const KEY: &'static str = "claim-v1.json";
}

/// The process that last announced itself as a certain node of the owner.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Presence {
    pub owner: Owner,
    /// One more than in the announcement that this one replaced.
    pub generation: u64,
    /// A random value for each start of the node.
    pub process: String,
    /// A log index that the node has applied.
    pub index: u64,
}

/// Records that two copies of one node have used the bucket.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct CloneReport {
    pub owner: Owner,
    pub node: u64,
}

impl Note for CloneReport {
    const KEY: &'static str = "clone-v1.json";
}

fn presence_key(node: u64) -> String {
    format!("presence-v1/{node}.json")
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ScrubCounts {
    /// Referenced attachments that are intact.
    pub intact: u64,
    pub bytes: u64,
    /// Referenced attachments that have no copy.
    pub missing: u64,
    /// Number of attachments that a form references but whose copies are all damaged.
    pub damaged: u64,
}

/// The position of the scrub, so that any node can continue it.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct ScrubProgress {
    pub passes: u64,
    /// The folder that the running pass is checking; `None` between passes.
    pub folder: Option<Folder>,
    /// The last id that the running scrub pass has checked in `folder`, in hexadecimal.
    pub after: Option<String>,
    pub running: ScrubCounts,
    /// The findings of the last completed pass.
    pub last: ScrubCounts,
    /// Ids of damaged attachments, up to a limit.
    pub damaged: BTreeSet<String>,
}

impl Note for ScrubProgress {
    const KEY: &'static str = "scrub-v1.json";
}

impl Bucket {
    /// Reads a `Note` object. Also returns when it was written, in Unix seconds by the object store's clock.
    pub async fn read_note<N: Note>(&self) -> Result<Option<(N, i64)>, BucketError> {
        self.read_json(N::KEY).await
    }

    pub async fn write_note<N: Note>(&self, note: &N) -> Result<(), BucketError> {
        self.write_json(N::KEY, note).await
    }

    pub async fn read_presence(&self, node: u64) -> Result<Option<Presence>, BucketError> {
        Ok(self.read_json(&presence_key(node)).await?.map(|(presence, _)| presence))
    }

    pub async fn write_presence(&self, node: u64, presence: &Presence) -> Result<(), BucketError> {
        self.write_json(&presence_key(node), presence).await
    }

    async fn read_json<T: DeserializeOwned>(&self, key: &str) -> Result<Option<(T, i64)>, BucketError> {
        let Some(object) = self.read(key, false).await? else { return Ok(None) };
        let note = serde_json::from_slice(&object.bytes).map_err(|_| self.damaged(key))?;
        Ok(Some((note, object.meta.last_modified.timestamp())))
    }

    async fn write_json(&self, key: &str, note: &(impl Serialize + Sync)) -> Result<(), BucketError> {
        let bytes = serde_json::to_vec(note).map_err(|error| BucketError::Unavailable(error.to_string()))?;
        self.write(key, bytes.into(), Attributes::new()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round_trip<N: Serialize + DeserializeOwned>(golden: &str) {
        assert_eq!(serde_json::to_string(&serde_json::from_str::<N>(golden).unwrap()).unwrap(), golden);
    }

    #[test]
    fn notes_about_ownership_match_golden_json() {
        round_trip::<Identity>(r#"{"id":"0b"}"#);
        round_trip::<Claim>(r#"{"refused":true}"#);
        round_trip::<Presence>(
            r#"{"owner":{"cluster":"0a","epoch":2},"generation":3,"process":"0c","index":4}"#,
        );
        round_trip::<CloneReport>(r#"{"owner":{"cluster":"0a","epoch":2},"node":3}"#);
        assert_eq!(presence_key(3), "presence-v1/3.json");
    }

    #[test]
    fn owner_and_scrub_progress_match_golden_json() {
        round_trip::<Owner>(r#"{"cluster":"0a","epoch":2}"#);
        round_trip::<ScrubProgress>(concat!(
            r#"{"passes":1,"folder":"trash","after":"0b","running":{"intact":1,"bytes":2,"missing":3,"damaged":4},"#,
            r#""last":{"intact":5,"bytes":6,"missing":7,"damaged":8},"damaged":["0c"]}"#,
        ));
    }
}
