//! Implements the attachment port of `api` for both kinds of storage.

use std::time::Duration;

use api_contract::dto::attachments::{LostAttachment, LostAttachments};
use api_contract::dto::storage::{StorageStatus, TakeOver};
use api_contract::media::MediaType;
use api_reads::ports::{
    AttachmentError, AttachmentInfo, Attachments, Content, OpenAttachment, OperationError,
};
use bucket::{Attachment, BucketError, Folder};
use bytes::Bytes;
use cluster::{AttachmentFailure, DiskLevel};
use futures_util::future::{BoxFuture, join_all};
use store::{AttachmentFileReader, AttachmentMetadata, RocksDisk, Scan, ScanResult};
use tally::ids::{AttachmentId, hex};
use tally::query::StateQueries as _;
use tally::storage::{Storage, StorageChoice};
use tally::units;
use tokio::sync::SemaphorePermit;
use tokio::time::{Instant, timeout};

use super::convert::{from_bucket, from_nodes, info};
use super::find::{FETCH_DEADLINE, read_whole};
use super::{AttachmentStore, unavailable};

/// Longest wait until a majority of the voters has stored an uploaded attachment.
const FINISH_DEADLINE: Duration = Duration::from_secs(30);
/// Timeout for looking up an attachment's kind and size on the nodes.
const DESCRIBE_DEADLINE: Duration = Duration::from_secs(2);
/// Timeout for looking up an attachment's kind and size in the bucket. It is short, because a form's page waits for the
/// lookup, and the shipped proxies time out after two seconds.
const HEAD_DEADLINE: Duration = Duration::from_secs(1);
/// Timeout for reading the stored scan result before an upload. It delays the refusal of an upload if the store hangs.
const VERDICT_DEADLINE: Duration = Duration::from_secs(3);
/// How long metadata lookups skip the bucket after a failed read. During an outage, each failed background read
/// restarts this period before it ends. So lookups skip the bucket for the whole outage.
const SKIP_TIME: Duration = Duration::from_secs(20);
/// Longest time that a download from the bucket waits for a permit.
const PERMIT_DEADLINE: Duration = Duration::from_secs(5);
/// After the bucket refuses an upload, further uploads fail immediately for this long.
const REFUSAL_TIME: Duration = Duration::from_secs(5);
/// Attachments from the bucket that exceed this size are buffered in a temporary file instead of memory.
const IN_MEMORY_BYTES_MAX: usize = 256 * 1024;

struct InFile(AttachmentFileReader<RocksDisk>);

impl Content for InFile {
    fn read(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        let reader = self.0.clone();
        Box::pin(async move {
            let read = tokio::task::spawn_blocking(move || reader.read(offset, length)).await;
            let read = read.map_err(|error| AttachmentError::Store(error.to_string()))?;
            read.map_err(|error| AttachmentError::Store(error.to_string()))
        })
    }
}

fn verdict(about: &AttachmentMetadata) -> Option<ScanResult> {
    about.scan.as_ref().map(|scan| scan.verdict)
}

impl AttachmentStore {
    async fn store_in_bucket(
        &self,
        choice: &StorageChoice,
        bytes: Bytes,
        about: AttachmentMetadata,
    ) -> Result<AttachmentInfo, BucketError> {
        let (began, bucket) = (Instant::now(), self.verified_bucket(choice).await?);
        let id = bucket.id_of(bytes.clone()).await?;
        // A repeated upload must not undo a rescan's finding. If the lookup fails, the upload goes ahead with its own
        // verdict, because it may be the repair of that object. Only the owner may take that risk.
        let about = match timeout(VERDICT_DEADLINE, bucket.head(Folder::Photos, id)).await {
            Ok(Ok(Some((_, stored)))) if verdict(&stored) == Some(ScanResult::Infected) => stored,
            Ok(Err(BucketError::Unavailable(_))) | Err(_) if self.restriction().is_some() => {
                return Err(unavailable("the store does not report the photo's verdict"));
            }
            _ => about,
        };
        let info = info(id, units::to_u64(bytes.len()), &about);
        bucket.put(Folder::Photos, &Attachment { id, bytes, about }).await?;
        self.confirm_upload(&bucket).await?;
        self.state.lock().confirmed.insert(choice, id, began);
        Ok(info)
    }

    async fn store_on_nodes(
        &self,
        bytes: &[u8],
        about: AttachmentMetadata,
    ) -> Result<AttachmentInfo, AttachmentFailure> {
        let mut upload = self.cluster.begin_attachment().await?;
        for part in bytes.chunks(cluster::settings::ATTACHMENT_PART_BYTES) {
            upload.write(part).await?;
        }
        let record = upload.finish(about, FINISH_DEADLINE).await?.record;
        Ok(info(record.id, record.size, &record.about))
    }

    async fn open_on_nodes(
        &self,
        id: AttachmentId,
        storage: Storage,
    ) -> Result<OpenAttachment, AttachmentError> {
        let file = self.cluster.open_attachment(id, FETCH_DEADLINE).await.map_err(from_nodes)?;
        if storage.writes_to_bucket() {
            // Read the whole file now, because the move to the bucket may delete the file before the client has
            // downloaded it.
            let _permit = self.download_permit().await?;
            return self.reader(self.on_disk(move |_| read_whole(&file)).await.map_err(from_bucket)?).await;
        }
        let info = info(id, file.record().size, &file.record().about);
        Ok(OpenAttachment { info, content: Box::new(InFile(file)) })
    }

    async fn download_permit(&self) -> Result<SemaphorePermit<'_>, AttachmentError> {
        let permit = timeout(PERMIT_DEADLINE, self.downloads.acquire()).await.ok().and_then(Result::ok);
        permit.ok_or_else(|| AttachmentError::Bucket("too many downloads".to_owned()))
    }

    async fn open_anywhere(
        &self,
        choice: &StorageChoice,
        id: AttachmentId,
    ) -> Result<OpenAttachment, AttachmentError> {
        let _permit = self.download_permit().await?;
        self.reader(self.find(choice, id).await.map_err(from_bucket)?.ok_or(AttachmentError::Unknown)?).await
    }

    async fn reader(
        &self,
        Attachment { id, bytes, about }: Attachment,
    ) -> Result<OpenAttachment, AttachmentError> {
        let info = info(id, units::to_u64(bytes.len()), &about);
        if bytes.len() <= IN_MEMORY_BYTES_MAX {
            return Ok(OpenAttachment { info, content: Box::new(bytes) });
        }
        if self.cluster.disk_pressure() != DiskLevel::Plenty {
            return Err(AttachmentError::Bucket("too little disk space for a temporary file".to_owned()));
        }
        let mut file = self.scratch.begin().await?;
        file.write(bytes).await?;
        Ok(OpenAttachment { info, content: file })
    }

    /// An attachment's size and metadata from the bucket; `None` if it is missing, or the bucket fails or is slow.
    async fn describe_in_bucket(&self, choice: &StorageChoice, id: AttachmentId) -> Option<AttachmentInfo> {
        let bucket = self.bucket(choice).ok().filter(|bucket| bucket.read_failure(SKIP_TIME).is_none())?;
        let head = async {
            let _permit = self.lookups.acquire().await.map_err(unavailable)?;
            bucket.head(Folder::Photos, id).await
        };
        let (size, about) = timeout(HEAD_DEADLINE, head).await.ok()?.ok()??;
        Some(info(id, size, &about))
    }

    /// Lists the next page of attachment ids in the bucket, starting after `after`. An empty result means that no ids
    /// remain.
    async fn list_bucket(
        &self,
        choice: &StorageChoice,
        after: Option<AttachmentId>,
    ) -> Result<Vec<AttachmentId>, BucketError> {
        let bucket = &self.bucket(choice)?;
        let mut page = self.verified_page(bucket, Folder::Photos, after).await?;
        while page.objects.is_empty() && page.next().is_some() {
            page = self.verified_page(bucket, Folder::Photos, page.next()).await?;
        }
        Ok(page.objects.iter().map(|object| object.id).collect())
    }

    /// Stores a virus scan's verdict. An unchanged verdict is skipped, so that a rescan does not rewrite every object
    /// in the bucket.
    async fn set_verdict(
        &self,
        choice: &StorageChoice,
        id: AttachmentId,
        about: AttachmentMetadata,
    ) -> Result<(), BucketError> {
        let bucket = self.verified_bucket(choice).await?;
        let Some((_, before)) = bucket.head(Folder::Photos, id).await? else { return Ok(()) };
        let (before, after) = (verdict(&before), verdict(&about));
        // A drill leaves a lost verdict to the owner, and need not fail over it.
        let is_left = before.is_none() && after == Some(ScanResult::Clean) && self.restriction().is_some();
        if before == after || is_left {
            return Ok(());
        }
        self.require_sole_owner().await?;
        if let Some(stored) = bucket.get(Folder::Photos, id).await? {
            bucket.put(Folder::Photos, &Attachment { about, ..stored }).await?;
        }
        if before == Some(ScanResult::Infected) {
            bucket.remove_finding(id).await?;
        }
        Ok(())
    }
}

impl Attachments for AttachmentStore {
    fn admit(&self) -> Result<(), AttachmentError> {
        if self.cluster.disk_pressure() != DiskLevel::Plenty {
            return Err(AttachmentError::DiskFull);
        }
        let choice = self.choice();
        if !choice.storage.writes_to_bucket() {
            return Ok(());
        }
        let failure = self.bucket(&choice).map_err(from_bucket)?.write_failure(REFUSAL_TIME);
        let failure = failure.or_else(|| self.ownership(&choice)?.refusal());
        failure.map_or(Ok(()), |cause| Err(AttachmentError::Bucket(cause)))
    }

    fn store(
        &self,
        bytes: Bytes,
        media_type: MediaType,
        scan: Scan,
    ) -> BoxFuture<'_, Result<AttachmentInfo, AttachmentError>> {
        Box::pin(async move {
            let choice = self.choice();
            let about = AttachmentMetadata { media_type, scan: Some(scan) };
            if choice.storage.writes_to_bucket() {
                let info =
                    self.store_in_bucket(&choice, bytes.clone(), about.clone()).await.map_err(from_bucket)?;
                // Check the storage choice again. A migration from the bucket to the nodes may have started during the
                // upload and missed this object.
                if self.choice().storage.writes_to_bucket() {
                    return Ok(info);
                }
            }
            self.store_on_nodes(&bytes, about).await.map_err(from_nodes)
        })
    }

    fn cdn_url(&self, id: AttachmentId) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            let base = self.cdn_url.as_ref()?;
            let choice = Some(self.choice()).filter(|choice| choice.storage.writes_to_bucket())?;
            let is_clean =
                self.describe_in_bucket(&choice, id).await?.scan.is_none_or(|scan| scan.is_clean());
            is_clean.then(|| format!("{base}/{}", Folder::Photos.key(id)))
        })
    }

    fn open(&self, id: AttachmentId) -> BoxFuture<'_, Result<OpenAttachment, AttachmentError>> {
        Box::pin(async move {
            let mut opened = Err(AttachmentError::Unknown);
            let is_here = async || self.on_disk(move |files| files.contains(id)).await == Ok(true);
            let storage = self.choice().storage;
            if !storage.writes_to_bucket() || (storage == Storage::MovingToBucket && is_here().await) {
                opened = self.open_on_nodes(id, storage).await;
            }
            // A move to the bucket may have begun meanwhile, so read the cluster's choice of storage again.
            let choice = self.choice();
            if opened.is_err() && choice.storage != Storage::Nodes {
                opened = self.open_anywhere(&choice, id).await;
            }
            opened
        })
    }

    fn describe(
        &self,
        ids: Vec<AttachmentId>,
    ) -> BoxFuture<'_, Result<Vec<Option<AttachmentInfo>>, AttachmentError>> {
        Box::pin(async move {
            let choice = self.choice();
            let mut found = match choice.storage {
                Storage::Nodes => vec![None; ids.len()],
                Storage::MovingToBucket | Storage::Bucket | Storage::MovingToNodes => {
                    join_all(ids.iter().map(|id| self.describe_in_bucket(&choice, *id))).await
                }
            };
            let unknown = ids.iter().zip(&found).filter(|(_, info)| info.is_none()).map(|(id, _)| *id);
            let unknown: Vec<AttachmentId> = unknown.collect();
            if choice.storage != Storage::Bucket && !unknown.is_empty() {
                let records = self
                    .cluster
                    .describe_attachments(unknown, DESCRIBE_DEADLINE)
                    .await
                    .map_err(from_nodes)?;
                for (place, record) in found.iter_mut().filter(|info| info.is_none()).zip(records) {
                    *place = record.map(|record| info(record.id, record.size, &record.about));
                }
            }
            Ok(found)
        })
    }

    fn list(
        &self,
        after: Option<AttachmentId>,
        limit: usize,
    ) -> BoxFuture<'_, Result<Vec<AttachmentId>, AttachmentError>> {
        Box::pin(async move {
            let (mut ids, choice) =
                (self.cluster.list_attachments(after, limit).await.map_err(from_nodes)?, self.choice());
            if choice.storage != Storage::Nodes {
                let in_bucket = self.list_bucket(&choice, after).await.map_err(from_bucket)?;
                // The nodes and the bucket each returned one page of ids. Cut the merged page where the first of these
                // two pages ends, because ids beyond that point could be missing.
                let end = ids.last().into_iter().chain(in_bucket.last()).min().copied();
                ids.extend(in_bucket);
                ids.retain(|id| Some(*id) <= end);
                ids.sort_unstable();
                ids.dedup();
            }
            Ok(ids)
        })
    }

    fn lost(&self, after: Option<AttachmentId>) -> BoxFuture<'_, Result<LostAttachments, AttachmentError>> {
        Box::pin(async move {
            let (mut page, choice) =
                (self.cluster.lost_attachments(after).await.map_err(from_nodes)?, self.choice());
            if choice.storage != Storage::Nodes {
                page.lost = self.missing_from_bucket(&choice, page.lost).await.map_err(from_bucket)?;
                page.silent.retain(|_| choice.storage != Storage::Bucket);
            }
            let (view, mut lost) = (self.cluster.view(), Vec::new());
            for id in page.lost {
                let form = view.attachment(id).map_err(|error| AttachmentError::Store(error.to_string()))?;
                lost.extend(form.map(|form| LostAttachment {
                    sha256: hex(&id.0),
                    contest: form.contest.to_string(),
                    station: form.station.to_string(),
                }));
            }
            let unanswered = page.silent.iter().map(|node| node.0).collect();
            Ok(LostAttachments { lost, unanswered, next: page.next.map(|id| hex(&id.0)) })
        })
    }

    fn rescanned(&self, info: AttachmentInfo) -> BoxFuture<'_, Result<(), AttachmentError>> {
        Box::pin(async move {
            let choice = self.choice();
            let about = AttachmentMetadata { media_type: info.media_type, scan: info.scan };
            self.cluster.set_attachment_metadata(info.id, about.clone()).await.map_err(from_nodes)?;
            if choice.storage == Storage::Nodes {
                return Ok(());
            }
            self.set_verdict(&choice, info.id, about).await.map_err(from_bucket)
        })
    }

    fn status(&self) -> BoxFuture<'_, Result<StorageStatus, AttachmentError>> {
        Box::pin(async { self.report().await.map_err(|error| AttachmentError::Store(error.to_string())) })
    }

    fn check_bucket(&self) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(self.check())
    }

    fn choose(
        &self,
        storage: Storage,
        take_over: Option<TakeOver>,
    ) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(self.set_storage(storage, take_over))
    }
}
