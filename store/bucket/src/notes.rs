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
        let Some(object) = self.read(N::KEY, false).await? else { return Ok(None) };
        let note = serde_json::from_slice(&object.bytes).map_err(|_| self.damaged(N::KEY))?;
        Ok(Some((note, object.meta.last_modified.timestamp())))
    }

    pub async fn write_note<N: Note>(&self, note: &N) -> Result<(), BucketError> {
        let bytes = serde_json::to_vec(note).map_err(|error| BucketError::Unavailable(error.to_string()))?;
        self.write(N::KEY, bytes.into(), Attributes::new()).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round_trip<N: Note>(golden: &str) {
        assert_eq!(serde_json::to_string(&serde_json::from_str::<N>(golden).unwrap()).unwrap(), golden);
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
