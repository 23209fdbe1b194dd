//! Checks that the attachments of a form are stored, before the form is proposed.
//!
//! Invariant: an attachment seen in the bucket's photos folder stays readable for at least `bucket.keep_unnamed_s`,
//! because the scrub keeps it in the trash for that time. The form is committed long before that time is over.

use std::collections::BTreeMap;
use std::time::Duration;

use bucket::{BucketError, Folder};
use cluster::ProposeError;
use cluster::attachments::{BucketChecks, referenced_by};
use futures_util::{StreamExt as _, stream};
use tally::command::Item;
use tally::ids::AttachmentId;
use tally::query::StateQueries as _;
use tally::storage::{Storage, StorageChoice};
use tokio::time::{Instant, timeout_at};

use super::{AttachmentStore, HOLDS_MAX, unavailable};

/// Timeout for all attachment checks of one request. A retry of the request checks only the attachments that are not
/// confirmed yet.
const HOLD_DEADLINE: Duration = Duration::from_secs(2);
/// Capacity of each of the two maps of [`ConfirmationCache`].
const CONFIRMED_MAX: usize = 50_000;

/// Attachments recently confirmed to be in the bucket. A form can reference them without a request to the bucket. Such
/// a form is therefore accepted even during a bucket outage.
#[derive(Default)]
pub(super) struct ConfirmationCache {
    /// The log index at which the cluster's storage setting last changed. The cache is valid only for this index.
    index: u64,
    newer: BTreeMap<AttachmentId, Instant>,
    older: BTreeMap<AttachmentId, Instant>,
}

impl ConfirmationCache {
    /// Records that an attachment is in the bucket. `at` is the start time of the request that confirmed this.
    pub(super) fn insert(&mut self, choice: &StorageChoice, id: AttachmentId, at: Instant) {
        if self.index != choice.index {
            *self = Self { index: choice.index, ..Self::default() };
        }
        if self.newer.len() >= CONFIRMED_MAX {
            self.older = std::mem::take(&mut self.newer);
        }
        self.newer.insert(id, at);
    }

    fn has(&self, choice: &StorageChoice, id: AttachmentId, age_max: Duration) -> bool {
        let at = self.newer.get(&id).or_else(|| self.older.get(&id));
        self.index == choice.index && at.is_some_and(|at| at.elapsed() < age_max)
    }
}

impl AttachmentStore {
    /// Checks that the bucket has the attachments that `items` reference. The result omits attachments that the voters
    /// must check on their own disks instead.
    pub async fn hold(&self, items: &[Item]) -> BucketChecks {
        let ids = referenced_by(items);
        if ids.is_empty() {
            return BucketChecks::new();
        }
        let (choice, deadline) = (&self.choice(), Instant::now() + HOLD_DEADLINE);
        if choice.storage == Storage::Nodes {
            return BucketChecks::new();
        }
        let checks = stream::iter(ids).map(|id| async move {
            let check = timeout_at(deadline, Box::pin(self.hold_one(choice, id))).await;
            if check.is_err() {
                self.state.lock().slow_at = Some(Instant::now());
            }
            let check = check.ok().and_then(Result::ok).unwrap_or_else(|| {
                // The bucket check failed or timed out. Accept the attachment anyway if a stored form references it,
                // because the scrub never removes referenced attachments.
                let is_named = matches!(self.cluster.view().attachment(id), Ok(Some(_)));
                Some(if is_named && choice.storage.writes_to_bucket() {
                    Ok(())
                } else {
                    Err(ProposeError::AttachmentNotHeld)
                })
            });
            check.map(|check| (id, check))
        });
        checks.buffer_unordered(HOLDS_MAX).filter_map(std::future::ready).collect().await
    }

    /// Checks that one attachment is stored. Returns `None` if the voters must still check their own disks for it.
    async fn hold_one(
        &self,
        choice: &StorageChoice,
        id: AttachmentId,
    ) -> Result<Option<Result<(), ProposeError>>, BucketError> {
        let began = Instant::now();
        // A withdrawn attachment needs no copy, and must not get one.
        let is_withdrawn = self.cluster.view().is_withdrawn(id).map_err(unavailable)?;
        if is_withdrawn || self.state.lock().confirmed.has(choice, id, self.keep_unnamed / 4) {
            return Ok(Some(Ok(())));
        }
        if !choice.storage.writes_to_bucket() {
            return self.copy_to_nodes(choice, id).await.map(|()| None);
        }
        let _permit = self.holds.acquire().await.map_err(unavailable)?;
        let bucket = self.verified_bucket(choice).await?;
        if bucket.head(Folder::Photos, id).await?.is_none() {
            let Some(attachment) = self.find(choice, id).await? else {
                return Ok(Some(Err(ProposeError::AttachmentUnknown)));
            };
            bucket.put(Folder::Photos, &attachment).await?;
            self.confirm_upload(&bucket).await?;
        }
        self.state.lock().confirmed.insert(choice, id, began);
        Ok(Some(Ok(())))
    }

    /// Copies an attachment to this node if only the bucket has it, so that voters can fetch it. Used while attachments
    /// are being moved from the bucket to the nodes.
    async fn copy_to_nodes(&self, choice: &StorageChoice, id: AttachmentId) -> Result<(), BucketError> {
        let on_nodes =
            self.cluster.describe_attachments(vec![id], HOLD_DEADLINE / 2).await.map_err(unavailable)?;
        if on_nodes.iter().all(Option::is_some) {
            return Ok(());
        }
        let _permit = self.holds.acquire().await.map_err(unavailable)?;
        match self.find_in_own_bucket(choice, id).await? {
            Some(attachment) => self.store_locally(attachment).await,
            None => Ok(()),
        }
    }
}
