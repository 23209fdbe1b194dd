//! Finds an attachment while the cluster uses a bucket: in its photos folder, in its trash, or still on a node.
//!
//! Invariant: a move writes the new copy before it removes the old one. So a search checks the new place, the old
//! place, and the new place again, and cannot miss an attachment that is being moved.

use std::collections::BTreeSet;
use std::time::Duration;

use bucket::{Attachment, Bucket, BucketError, Folder};
use bytes::{Bytes, BytesMut};
use cluster::AttachmentFailure;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use store::attachments::PART_BYTES_MAX;
use store::{AttachmentFileReader, RocksDisk, StoreError};
use tally::ids::{AttachmentId, LogTime, hex};
use tally::storage::{Storage, StorageChoice};
use tokio::time::{Instant, timeout, timeout_at};

use super::{AttachmentStore, BACKGROUND_MAX, unavailable};

pub(super) const FETCH_DEADLINE: Duration = Duration::from_secs(15);
/// Timeout for fetching an attachment from another node after all attachments have moved to the bucket. A node then
/// holds an attachment only if the form was submitted just as that move began.
const LEFTOVER_DEADLINE: Duration = Duration::from_secs(1);
/// Timeout for checking whether the damaged objects of one page of lost attachments have been repaired.
const RECHECK_DEADLINE: Duration = Duration::from_secs(3);

type Lookup = Result<Option<Attachment>, BucketError>;

/// Reads a whole attachment file whose hash is already verified. This call blocks on the disk.
pub(super) fn read_whole(reader: &AttachmentFileReader<RocksDisk>) -> Result<Attachment, StoreError> {
    let (record, mut bytes) = (reader.record(), BytesMut::new());
    for offset in (0..record.size).step_by(PART_BYTES_MAX) {
        bytes.extend_from_slice(&reader.read(offset, PART_BYTES_MAX)?);
    }
    Ok(Attachment { id: record.id, bytes: bytes.freeze(), about: record.about.clone() })
}

/// The id that is one less than this id; `None` if this id is all zeros.
fn predecessor(AttachmentId(mut id): AttachmentId) -> Option<AttachmentId> {
    for byte in id.iter_mut().rev() {
        *byte = byte.wrapping_sub(1);
        if *byte != u8::MAX {
            return Some(AttachmentId(id));
        }
    }
    None
}

/// An intact copy from the photos folder or the trash.
pub(super) async fn find_in_bucket(bucket: &Bucket, id: AttachmentId) -> Lookup {
    let mut outcome = Ok(None);
    for folder in [Folder::Photos, Folder::Trash, Folder::Photos] {
        match bucket.get(folder, id).await {
            Ok(None) => {}
            damaged @ Err(BucketError::Damaged(_)) => outcome = damaged,
            found => return found,
        }
    }
    outcome
}

impl AttachmentStore {
    /// Like [`find_in_bucket`], but `None` counts only from the cluster's own bucket. A wrong endpoint answers 404 too.
    pub(super) async fn find_in_own_bucket(&self, choice: &StorageChoice, id: AttachmentId) -> Lookup {
        let found = find_in_bucket(&self.bucket(choice)?, id).await?;
        if found.is_none() {
            self.verified_bucket(choice).await?;
        }
        Ok(found)
    }

    /// An intact copy from the bucket or any node. `None` only if the bucket has confirmed that it has no copy.
    pub(super) async fn find(&self, choice: &StorageChoice, id: AttachmentId) -> Lookup {
        let first = self.find_in_own_bucket(choice, id).await;
        if matches!(first, Ok(Some(_))) {
            return first;
        }
        let has_moved = choice.storage == Storage::Bucket;
        let on_nodes =
            self.find_on_nodes(id, if has_moved { LEFTOVER_DEADLINE } else { FETCH_DEADLINE }).await;
        if matches!(on_nodes, Ok(Some(_))) {
            return on_nodes;
        }
        first?;
        match self.find_in_own_bucket(choice, id).await? {
            None if !has_moved => on_nodes,
            found => Ok(found),
        }
    }

    /// An attachment as a node's disk would have it, wherever it is stored. `None` if there is no intact copy.
    pub(crate) async fn file(&self, id: AttachmentId, now: LogTime) -> Result<Option<Bytes>, BucketError> {
        let choice = self.choice();
        let _permit = timeout(FETCH_DEADLINE, self.downloads.acquire()).await.map_err(unavailable)?;
        let found = if choice.storage == Storage::Nodes {
            self.find_on_nodes(id, FETCH_DEADLINE).await
        } else {
            self.find(&choice, id).await
        };
        let Attachment { bytes, about, .. } = match found {
            Ok(Some(attachment)) => attachment,
            Ok(None) | Err(BucketError::Damaged(_)) => return Ok(None),
            Err(error) => return Err(error),
        };
        Ok(Some(store::attachments::file_of(&bytes, id, about, now).map_err(unavailable)?.into()))
    }

    async fn find_on_nodes(&self, id: AttachmentId, deadline: Duration) -> Lookup {
        match self.cluster.open_attachment(id, deadline).await {
            Ok(reader) => self.on_disk(move |_| read_whole(&reader)).await.map(Some),
            Err(AttachmentFailure::Unknown) => Ok(None),
            Err(error) => Err(unavailable(error)),
        }
    }

    /// The attachments among `ids` that have no intact copy in the bucket. `ids` must be sorted. An object in the
    /// bucket's listing is assumed intact, and is read only if the scrub found it damaged.
    pub(super) async fn missing_from_bucket(
        &self,
        choice: &StorageChoice,
        ids: Vec<AttachmentId>,
    ) -> Result<Vec<AttachmentId>, BucketError> {
        let bucket = &self.verified_bucket(choice).await?;
        let (mut listed, mut through) = (BTreeSet::new(), None);
        for id in &ids {
            while through.is_none_or(|through| through < *id) {
                let page = bucket.page(Folder::Photos, through.max(predecessor(*id))).await?;
                listed.extend(
                    page.objects.iter().map(|object| object.id).filter(|id| ids.binary_search(id).is_ok()),
                );
                through = Some(page.through);
            }
        }
        let damaged = self.state.lock().scrub.as_ref().map(|scrub| scrub.damaged.clone()).unwrap_or_default();
        let suspects = ids.into_iter().filter(|id| !listed.contains(id) || damaged.contains(&hex(&id.0)));
        let (damaged, deadline) = (&damaged, Instant::now() + RECHECK_DEADLINE);
        let checks = stream::iter(suspects.collect::<Vec<_>>()).map(|id| async move {
            if damaged.contains(&hex(&id.0)) {
                // The store may fail or hang on such an object. The scrub's finding holds until a read succeeds.
                let read = timeout_at(deadline, find_in_bucket(bucket, id)).await;
                return Ok((!matches!(read, Ok(Ok(Some(_))))).then_some(id));
            }
            match find_in_bucket(bucket, id).await {
                Ok(Some(_)) => Ok(None),
                Ok(None) | Err(BucketError::Damaged(_)) => Ok(Some(id)),
                Err(error) => Err(error),
            }
        });
        let lacking: BTreeSet<_> = checks.buffer_unordered(BACKGROUND_MAX).try_collect().await?;
        Ok(lacking.into_iter().flatten().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn predecessor_decrements_the_id_across_byte_boundaries() {
        let (mut id, mut before) = ([0; 32], [0xff; 32]);
        (id[0], before[0]) = (8, 7);
        assert_eq!(predecessor(AttachmentId(id)), Some(AttachmentId(before)));
        assert_eq!(predecessor(AttachmentId([0; 32])), None);
    }
}
