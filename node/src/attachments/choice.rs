//! Changes where the cluster stores attachments (on nodes or in a bucket), and reports the state of the bucket.

use std::sync::Arc;
use std::time::Duration;

use api_contract::dto::storage::{BucketScrub, StorageStatus, TakeOver, storage_name};
use api_reads::ports::OperationError;
use bucket::{Bucket, BucketError, Folder, ScrubProgress};
use cluster::{AttachmentStatus, ReadMode};
use tally::command::{Command, Item, Principal};
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::storage::Storage;

use super::clones::CloneCheck;
use super::ownership::{Ownership, refuse_claim};
use super::{AttachmentStore, WATCH_INTERVAL, bucket_error};

/// How long the alarm stays on after a timeout while checking that a form's attachment is stored.
const SLOW_ALARM_TIME: Duration = Duration::from_mins(1);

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
        let bucket = self.configured_bucket().map_err(bucket_error)?;
        bucket.check(!self.cluster.settings().edge).await.map_err(bucket_error)
    }

    /// Begins or ends a move of the attachments between the nodes and the bucket.
    pub(super) async fn set_storage(
        &self,
        storage: Storage,
        take_over: Option<TakeOver>,
    ) -> Result<(), OperationError> {
        let no_leader = || OperationError::Unavailable(texts::no_leader());
        let view = self.cluster.read(ReadMode::Linearizable, None).await.map_err(|_| no_leader())?;
        if !self.cluster.has_reached_floor() {
            return Err(no_leader());
        }
        let before = view.storage().map_err(|error| OperationError::Failed(error.to_string()))?;
        drop(view);
        let mut commands = vec![Command::SetStorage { storage, url: before.url.clone() }];
        if storage == Storage::MovingToBucket {
            let bucket = self.configured_bucket().map_err(bucket_error)?;
            let after = self.claim(&bucket, &before, take_over).await?;
            commands = vec![
                Command::SetStorage { storage, url: bucket.url().to_string() },
                Command::SetBucketIdentity { before: before.identity, after },
            ];
        }
        let items = commands.into_iter().map(|command| Item { request: None, command }).collect();
        let answers: Result<Vec<_>, _> =
            self.cluster.propose(Principal::Operator, items).await.into_iter().collect();
        if answers.map_err(|_| no_leader())?.iter().any(|answer| answer.outcome != Outcome::Done) {
            return Err(OperationError::Precondition(texts::storage_out_of_order(storage_name(
                before.storage,
            ))));
        }
        // Wait until this node has applied the change, because the response reports this node's state.
        self.cluster.read(ReadMode::Linearizable, None).await.map(drop).map_err(|_| no_leader())
    }

    pub(super) async fn watch_bucket(self: Arc<Self>) {
        let process = uuid::Uuid::new_v4().simple().to_string();
        loop {
            let choice = self.choice();
            if let (Ok(bucket), true) = (self.bucket(&choice), choice.storage != Storage::Nodes) {
                // The bucket client records and logs failures itself.
                drop(self.read_notes(&bucket, &process).await);
            } else {
                let mut state = self.state.lock();
                state.ownership = None;
                state.clones = CloneCheck::Unannounced;
            }
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }

    async fn read_notes(&self, bucket: &Bucket, process: &str) -> Result<(), BucketError> {
        if self.read_ownership(bucket).await? == Ownership::Own && !self.cluster.settings().edge {
            // A failure of one must not skip the others. The next round repeats all.
            drop(tokio::join!(
                refuse_claim(bucket),
                self.check_for_clone(bucket, process),
                self.identify(bucket)
            ));
        } else {
            self.state.lock().clones = CloneCheck::Unannounced;
        }
        let progress = bucket.read_note::<ScrubProgress>().await?;
        self.state.lock().scrub = progress.map(|(progress, _)| progress);
        Ok(())
    }

    /// Why this node cannot use the cluster's bucket, or what an operator must repair there.
    pub fn failure(&self) -> Option<String> {
        let choice = Some(self.choice()).filter(|choice| choice.storage != Storage::Nodes)?;
        let failure =
            self.bucket(&choice).map_or_else(|error| Some(error.to_string()), |bucket| bucket.failure());
        let owner = if choice.storage.writes_to_bucket() {
            self.restriction()
        } else {
            self.ownership(&choice).and_then(|ownership| ownership.refusal())
        };
        let state = self.state.lock();
        let slow = state.slow_at.filter(|at| at.elapsed() < SLOW_ALARM_TIME);
        let slow = slow.map(|_| "the store answers too slowly to check the photos of forms".to_owned());
        [
            failure,
            owner,
            state.key_failure.clone(),
            state.move_failure.clone(),
            state.scrub_failure.clone(),
            slow,
        ]
        .into_iter()
        .flatten()
        .next()
    }

    /// The result of the bucket's scrub. `None` if there is none, or if attachments are not written to the bucket.
    pub fn scrub_summary(&self) -> Option<BucketScrub> {
        let in_bucket = self.choice().storage.writes_to_bucket();
        let state = self.state.lock();
        let progress = state.scrub.as_ref().filter(|_| in_bucket)?;
        Some(BucketScrub { unscanned: state.unscanned, ..summary(progress) })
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
            configured_url: self.configured_bucket().ok().map(|bucket| bucket.url().to_string()),
            local: self.cluster.attachment_status().count,
            moved: self.moved(),
            done,
            failure: self.failure(),
            scrub: self.scrub_summary(),
        })
    }
}
