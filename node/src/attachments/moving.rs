//! Moves attachments between this node's disk and the bucket. Every node does its own part.
//!
//! Invariant: a local file is removed only after the bucket has returned the same bytes. Moving from the bucket to the
//! nodes removes nothing. No progress is stored: a pass skips the attachments that are already at the destination.

use std::sync::Arc;

use bucket::{Attachment, Bucket, BucketError, Folder};
use cluster::DiskLevel;
use cluster::settings::ATTACHMENT_BYTES_MAX;
use futures_util::future::try_join_all;
use store::StoreError;
use tally::ids::{AttachmentId, hex};
use tally::query::StateQueries as _;
use tally::storage::{Storage, StorageChoice};
use tally::units;

use super::find::{find_in_bucket, read_whole};
use super::{AttachmentStore, BACKGROUND_MAX, RETRY_PAUSE, TICK, throttle, unavailable};

/// Page size for listing this node's files.
const PAGE: usize = 1_024;

impl AttachmentStore {
    pub(super) async fn run_moves(self: Arc<Self>) {
        let mut drained_index = None;
        loop {
            let (choice, files) = (self.choice(), self.cluster.attachment_status());
            // Skip the directory scan while the file count is 0. The count misses files that an operator copied in, so
            // still scan once each time the storage setting changes.
            let has_files = files.count > 0 || !files.exact || drained_index != Some(choice.index);
            let must_copy =
                !self.cluster.settings().edge && self.state.lock().copied_index != Some(choice.index);
            let outcome = match choice.storage {
                Storage::MovingToBucket => self.drain(&choice).await,
                Storage::Bucket if has_files => {
                    self.drain(&choice).await.inspect(|()| drained_index = Some(choice.index))
                }
                Storage::MovingToNodes if must_copy => self.copy_back(&choice).await,
                Storage::Nodes | Storage::Bucket | Storage::MovingToNodes => Ok(()),
            };
            let failure = outcome.err().map(|error| error.to_string());
            let pause = if failure.is_some() { RETRY_PAUSE } else { TICK };
            if let (None, Some(cause)) =
                (std::mem::replace(&mut self.state.lock().move_failure, failure.clone()), failure)
            {
                tracing::warn!(cause, "attachments cannot be moved now; the node keeps trying");
            }
            tokio::time::sleep(pause).await;
        }
    }

    /// Counts moved attachments and applies the rate limit. Returns whether the move is still running.
    async fn record_moved(&self, choice: &StorageChoice, sizes: &[Option<u64>]) -> bool {
        let (count, bytes) = (sizes.iter().flatten().count(), sizes.iter().flatten().sum());
        if count > 0 {
            {
                let mut state = self.state.lock();
                state.moved += units::to_u64(count);
                state.move_failure = None;
            }
            throttle(count, bytes, self.cluster.settings().attachment_rates.pull_bytes_per_s).await;
        }
        self.choice() == *choice
    }

    /// Makes one pass over this node's attachment files, and moves each to the bucket.
    async fn drain(&self, choice: &StorageChoice) -> Result<(), BucketError> {
        let mut after = None;
        loop {
            let page = self.on_disk(move |files| files.list(after, PAGE)).await?;
            after = page.last().copied();
            if after.is_none() {
                return Ok(());
            }
            let bucket = &self.bucket(choice)?;
            self.require_right_bucket(bucket).await?;
            for ids in page.chunks(BACKGROUND_MAX) {
                let sizes = try_join_all(ids.iter().map(|id| self.drain_one(bucket, *id))).await?;
                if !self.record_moved(choice, &sizes).await {
                    return Ok(());
                }
            }
        }
    }

    async fn drain_one(&self, bucket: &Bucket, id: AttachmentId) -> Result<Option<u64>, BucketError> {
        // An edge node only caches attachments, so it removes its files without uploading them.
        let size =
            if self.cluster.settings().edge { Some(0) } else { self.copy_to_bucket(bucket, id).await? };
        self.on_disk(move |files| if size.is_some() { files.remove(id) } else { files.quarantine(id) })
            .await?;
        Ok(size)
    }

    /// Uploads an attachment if needed, and returns the size of the bucket's verified copy. `None` if neither the
    /// bucket nor this node has an intact copy.
    async fn copy_to_bucket(&self, bucket: &Bucket, id: AttachmentId) -> Result<Option<u64>, BucketError> {
        let local = self.on_disk(move |files| {
            match files.open_checked(id).and_then(|file| file.as_ref().map(read_whole).transpose()) {
                Err(StoreError::AttachmentDamaged(_)) => Ok(None),
                read => read,
            }
        });
        let local = local.await?;
        let mut stored = match bucket.get(Folder::Photos, id).await {
            Err(BucketError::Damaged(_)) => None,
            stored => stored?,
        };
        // Nodes may have different scan verdicts. An infected verdict from any node replaces a clean one.
        let is_needed = |local: &Attachment| {
            stored.as_ref().is_none_or(|stored| local.is_infected() && !stored.is_infected())
        };
        if let Some(local) = local.filter(is_needed) {
            if local.is_infected() {
                self.require_sole_owner().await?;
            }
            bucket.put(Folder::Photos, &local).await?;
            let read = bucket.get(Folder::Photos, id).await?;
            stored =
                Some(read.ok_or_else(|| unavailable("the store lacks an object that it has confirmed"))?);
            self.confirm_upload(bucket).await?;
        }
        Ok(stored.map(|stored| units::to_u64(stored.bytes.len())))
    }

    /// Copies all attachments from the bucket to this node in one pass, even those that no form references yet.
    async fn copy_back(&self, choice: &StorageChoice) -> Result<(), BucketError> {
        let (bucket, mut fault) = (&self.bucket(choice)?, None);
        for folder in [Folder::Photos, Folder::Trash] {
            if !self.copy_folder(bucket, folder, choice, &mut fault).await? {
                return Ok(());
            }
        }
        fault.map_or(Ok(()), Err)?;
        self.state.lock().copied_index = Some(choice.index);
        Ok(())
    }

    /// Copies one folder to this node. Returns `false` if the move was cancelled. Stores the first error about a
    /// single attachment in `fault`.
    async fn copy_folder(
        &self,
        bucket: &Bucket,
        folder: Folder,
        choice: &StorageChoice,
        fault: &mut Option<BucketError>,
    ) -> Result<bool, BucketError> {
        let mut next = Some(None);
        while let Some(after) = next {
            let page = self.verified_page(bucket, folder, after).await?;
            for objects in page.objects.chunks(BACKGROUND_MAX) {
                let copies =
                    try_join_all(objects.iter().map(|object| self.copy_one(bucket, object.id))).await?;
                *fault = fault.take().or_else(|| copies.iter().find_map(|copy| copy.clone().err()));
                let sizes: Vec<Option<u64>> = copies.into_iter().flatten().collect();
                if !self.record_moved(choice, &sizes).await {
                    return Ok(false);
                }
            }
            next = page.next().map(Some);
        }
        Ok(true)
    }

    /// Copies one attachment to this node, and returns its size if this call copied it. The inner error concerns only
    /// this attachment. The pass continues, but the move cannot end.
    async fn copy_one(
        &self,
        bucket: &Bucket,
        id: AttachmentId,
    ) -> Result<Result<Option<u64>, BucketError>, BucketError> {
        if self.on_disk(move |files| files.contains(id)).await? {
            return Ok(Ok(None));
        }
        let fault = match self.try_object(bucket, || find_in_bucket(bucket, id)).await? {
            Ok(Some(attachment)) => {
                let size = units::to_u64(attachment.bytes.len());
                return self.store_locally(attachment).await.map(|()| Ok(Some(size)));
            }
            Ok(None) => {
                self.require_right_bucket(bucket).await?;
                unavailable(format!("the store lists {}, but does not return it", hex(&id.0)))
            }
            Err(damage @ BucketError::Damaged(_)) => damage,
            Err(error) => {
                // The object may be intact, and a form may yet reference it.
                let fault = unavailable(format!("the store does not return {}: {error}", hex(&id.0)));
                bucket.report(&fault);
                return Ok(Err(fault));
            }
        };
        let is_named = self.cluster.view().attachment(id).map_err(unavailable)?.is_some();
        Ok(if is_named { Err(fault) } else { Ok(None) })
    }

    /// Stores an attachment durably on this node.
    pub(super) async fn store_locally(&self, attachment: Attachment) -> Result<(), BucketError> {
        if self.cluster.disk_pressure() != DiskLevel::Plenty {
            return Err(unavailable("this node has too little disk space for attachments"));
        }
        let at = self.cluster.now();
        self.on_disk(move |files| {
            let mut writer = files.begin(ATTACHMENT_BYTES_MAX)?;
            writer.write(&attachment.bytes)?;
            writer.finish_as(Some(attachment.id), &attachment.about, at).map(drop)
        })
        .await
    }
}
