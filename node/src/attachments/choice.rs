//! Changes where the cluster stores attachments (on nodes or in a bucket), and reports the state of the bucket.

use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::storage::{BucketScrub, StorageStatus, storage_name};
use api_reads::ports::OperationError;
use bucket::{Bucket, BucketError, Folder, ScrubProgress};
use cluster::{AttachmentStatus, ReadMode};
use tally::command::{Command, Item, Principal};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::storage::{BUCKET_LEVEL, Storage, StorageChoice};

use super::{AttachmentStore, OwnerNote};

/// Interval for reading the bucket's notes: the objects that record its owner and the scrub's progress. The reads also
/// detect an outage while there are no uploads.
const WATCH_INTERVAL: Duration = Duration::from_secs(5);

/// How long the alarm stays on after a timeout while checking that a form's attachment is stored.
const SLOW_ALARM_TIME: Duration = Duration::from_mins(1);

pub(super) const OWNER_MISSING: &str =
    "the bucket has no owner-v1.json: bucket.url or bucket.endpoint is wrong, or the bucket was emptied";

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
fn bucket_error(cause: impl ToString) -> OperationError {
    OperationError::Precondition(texts::bucket_failing(cause.to_string()))
}

pub(super) fn summary(progress: &ScrubProgress) -> BucketScrub {
    let (running, last) = (progress.running, progress.last);
    // Ids are uniformly distributed. So the scrub's progress can be estimated from the first byte of the id that it
    // checked last.
    let shard = progress.after.as_deref().and_then(store::attachments::parse_name).map_or(0, |id| id.0[0]);
    let percent = u8::try_from(u16::from(shard) * 100 / 256).unwrap_or_default();
    BucketScrub {
        passes: progress.passes,
        percent: progress.folder.map(|folder| if folder == Folder::Photos { percent } else { 0 }),
        intact: last.intact.max(running.intact),
        bytes: last.bytes.max(running.bytes),
        missing: last.missing.max(running.missing),
        damaged: last.damaged.max(running.damaged),
        unscanned: 0,
    }
}

/// The number of attachments without an intact copy. The sum saturates, because counts from the bucket are untrusted.
pub(super) const fn lost_count(scrub: &BucketScrub) -> u64 {
    scrub.missing.saturating_add(scrub.damaged)
}

impl AttachmentStore {
    /// Tests access to the configured bucket. An edge needs no write permission.
    pub(super) async fn check(&self) -> Result<(), OperationError> {
        let bucket = self.bucket.as_ref().map_err(bucket_error)?;
        bucket.check(!self.cluster.settings().edge).await.map_err(bucket_error)
    }

    /// Begins or ends a move of the attachments between the nodes and the bucket.
    pub(super) async fn set_storage(&self, storage: Storage, take_over: bool) -> Result<(), OperationError> {
        let no_leader = || OperationError::Unavailable(texts::no_leader());
        let view = self.cluster.read(ReadMode::Linearizable, None).await.map_err(|_| no_leader())?;
        let read = view.ledger().and_then(|ledger| Ok((ledger.level, view.storage()?)));
        drop(view);
        let (level, before) = read.map_err(|error| OperationError::Failed(error.to_string()))?;
        if level < BUCKET_LEVEL {
            return Err(OperationError::Precondition(texts::bucket_needs_level(BUCKET_LEVEL)));
        }
        let url = if storage == Storage::MovingToBucket {
            self.claim(&before, take_over).await?
        } else {
            before.url
        };
        let item = Item { request: None, command: Command::SetStorage { storage, url } };
        let answer = self.cluster.propose(Principal::Operator, vec![item]).await.pop();
        if answer.and_then(Result::ok).ok_or_else(no_leader)?.outcome != Outcome::Done {
            return Err(OperationError::Precondition(texts::storage_out_of_order(storage_name(
                before.storage,
            ))));
        }
        // Wait until this node has applied the change, because the response reports this node's state.
        self.cluster.read(ReadMode::Linearizable, None).await.map(drop).map_err(|_| no_leader())
    }

    /// Records this cluster and epoch as the bucket's owner, and returns the bucket's address.
    async fn claim(&self, before: &StorageChoice, take_over: bool) -> Result<String, OperationError> {
        let bucket = self.bucket.as_ref().map_err(bucket_error)?;
        let (url, own) = (bucket.url().to_string(), self.own_identity());
        let is_in_use = before.storage != Storage::Nodes;
        if is_in_use && before.url != url && !take_over {
            return Err(OperationError::Precondition(texts::bucket_differs(&before.url)));
        }
        match self.read_owner(bucket).await {
            // A bucket that is in use has an object that names its owner, and so does any copy of that bucket. This
            // bucket has no such object, so its address must be wrong. Fail even with `take_over`.
            Ok(None) if is_in_use => return Err(bucket_error(OWNER_MISSING)),
            Ok(Some(owner)) if owner != own && !take_over => {
                return Err(OperationError::Precondition(texts::bucket_has_other_owner(
                    owner.cluster,
                    owner.epoch,
                )));
            }
            Err(BucketError::Damaged(_)) if take_over => {}
            read => drop(read.map_err(bucket_error)?),
        }
        bucket.write_note(&own).await.map_err(bucket_error)?;
        self.state.lock().owner = OwnerNote::Found(own);
        Ok(url)
    }

    pub(super) async fn watch_bucket(self: Arc<Self>) {
        loop {
            let choice = self.choice();
            if let (Ok(bucket), true) = (self.bucket(&choice), choice.storage != Storage::Nodes) {
                // The bucket client records and logs failures itself.
                drop(self.read_notes(bucket).await);
            }
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }

    async fn read_notes(&self, bucket: &Bucket) -> Result<(), BucketError> {
        self.read_owner(bucket).await?;
        let progress = bucket.read_note::<ScrubProgress>().await?;
        self.state.lock().scrub = progress.map(|(progress, _)| progress);
        Ok(())
    }

    /// Why this node cannot use the cluster's bucket, or what an operator must repair there.
    pub fn failure(&self) -> Option<String> {
        let choice = Some(self.choice()).filter(|choice| choice.storage != Storage::Nodes)?;
        let failure = self.bucket(&choice).map_or_else(|error| Some(error.to_string()), Bucket::failure);
        let state = self.state.lock();
        let owner = match &state.owner {
            OwnerNote::Missing => Some(OWNER_MISSING.to_owned()),
            OwnerNote::Found(owner) if *owner != self.own_identity() && choice.storage.writes_to_bucket() => {
                Some(texts::bucket_not_scrubbed(&owner.cluster, owner.epoch).text(texts::Language::English))
            }
            OwnerNote::Found(_) | OwnerNote::Unread => None,
        };
        let slow = state.slow_at.filter(|at| at.elapsed() < SLOW_ALARM_TIME);
        let slow = slow.map(|_| "the store answers too slowly to check the photos of forms".to_owned());
        [failure, owner, state.move_failure.clone(), state.scrub_failure.clone(), slow]
            .into_iter()
            .flatten()
            .next()
    }

    /// The result of the bucket's scrub. `None` if there is none, or if attachments are not written to the bucket.
    pub fn scrub_summary(&self) -> Option<BucketScrub> {
        let in_bucket = self.choice().storage.writes_to_bucket();
        self.state.lock().scrub.as_ref().filter(|_| in_bucket).map(summary)
    }

    /// This node's statistics. While a bucket is in use, the number of lost attachments comes from the bucket's scrub.
    pub fn statistics(&self) -> AttachmentStatus {
        let local = self.cluster.attachment_status();
        if self.choice().storage == Storage::Nodes {
            return local;
        }
        let lost = self.scrub_summary().as_ref().map_or(0, lost_count);
        AttachmentStatus { lost, missing: local.missing.max(lost), ..local }
    }

    /// Number of attachments that this node has moved since it started.
    pub fn moved(&self) -> u64 {
        self.state.lock().moved
    }

    pub(super) async fn report(&self) -> Result<StorageStatus, BucketError> {
        let choice = self.choice();
        let done = match choice.storage {
            Storage::Nodes => true,
            Storage::MovingToBucket | Storage::Bucket => {
                self.on_disk(|files| files.list(None, 1)).await?.is_empty()
            }
            Storage::MovingToNodes => {
                self.cluster.settings().edge || self.state.lock().copied_index == Some(choice.index)
            }
        };
        Ok(StorageStatus {
            node: self.cluster.settings().node.0,
            storage: storage_name(choice.storage).to_owned(),
            index: choice.index,
            url: Some(choice.url).filter(|_| choice.storage != Storage::Nodes),
            configured_url: self.bucket.as_ref().ok().map(|bucket| bucket.url().to_string()),
            local: self.cluster.attachment_status().count,
            moved: self.moved(),
            done,
            failure: self.failure(),
            scrub: self.scrub_summary(),
        })
    }
}
