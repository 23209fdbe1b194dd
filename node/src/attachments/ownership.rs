//! Decides whether the configured bucket is the cluster's own, and which cluster may remove its objects.
//!
//! Invariant: a wrong `bucket.endpoint` can lead to another store with a bucket of the same address. So an upload counts
//! only if the bucket shows the right identity afterwards. A take-over gives the bucket a new identity, which excludes
//! the former owner and every copy of the bucket.

use std::collections::BTreeSet;
use std::time::Duration;

use api_contract::dto::storage::TakeOver;
use api_reads::ports::OperationError;
use bucket::{Bucket, BucketError, Claim, CloneReport, Identity, Note as _, Owner};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use tally::command::{Command, Item, Principal};
use tally::ids::{AttachmentId, hex, parse_hex};
use tally::query::StateQueries as _;
use tally::storage::{Storage, StorageChoice};
use texts::Language::English;
use tokio::time::{Instant, sleep, timeout};

use super::find::find_in_bucket;
use super::{AttachmentStore, BACKGROUND_MAX, REACTION_TIME, TICK, bucket_error, unavailable};

const OWNER_MISSING: &str =
    "the bucket has no owner-v1.json: bucket.url or bucket.endpoint is wrong, or the bucket was emptied";
/// A take-over reads one photo from each of this many ranges of ids. An interrupted copy lacks whole ranges.
const SAMPLE_RANGES: u8 = 32;
const SAMPLE_DEADLINE: Duration = Duration::from_secs(10);

#[derive(Clone, Eq, PartialEq)]
pub(super) enum Ownership {
    /// The bucket has no owner, so it is empty or wrong.
    Missing,
    /// The bucket is not the one with this cluster's photos, or another cluster has taken it over.
    Unrelated,
    /// The right bucket, which belongs to the cluster or epoch that this one was restored from, or to its successor.
    Guest(Owner),
    Own,
}

impl Ownership {
    /// Why the node must not store photos in the bucket.
    pub(super) fn refusal(&self) -> Option<String> {
        match self {
            Self::Missing => Some(OWNER_MISSING.to_owned()),
            Self::Unrelated => Some(texts::bucket_not_own().text(English)),
            Self::Guest(_) | Self::Own => None,
        }
    }

    /// Why the node must not remove photos or change their verdicts.
    pub(super) fn restriction(&self) -> Option<String> {
        let Self::Guest(owner) = self else { return self.refusal() };
        Some(texts::bucket_not_scrubbed(&owner.cluster, owner.epoch).text(English))
    }
}

async fn read_identity(bucket: &Bucket) -> Result<Option<[u8; 16]>, BucketError> {
    Ok(bucket.read_note::<Identity>().await?.and_then(|(identity, _)| parse_hex(&identity.id)))
}

/// Treats a damaged note as absent.
pub(super) fn if_intact<T>(read: Result<Option<T>, BucketError>) -> Result<Option<T>, BucketError> {
    if matches!(read, Err(BucketError::Damaged(_))) { Ok(None) } else { read }
}

/// Shows a cluster that wants to take the bucket over that the owner is running.
pub(super) async fn refuse_claim(bucket: &Bucket) -> Result<(), BucketError> {
    if if_intact(bucket.read_note::<Claim>().await)?.is_some_and(|(claim, _)| !claim.refused) {
        bucket.write_note(&Claim { refused: true }).await?;
    }
    Ok(())
}

impl AttachmentStore {
    pub(super) fn as_owner(&self) -> Owner {
        let settings = self.cluster.settings();
        Owner { cluster: hex(&settings.cluster), epoch: settings.epoch }
    }

    /// The result of the last successful [`Self::read_ownership`], which may predate an outage.
    pub(super) fn ownership(&self, choice: &StorageChoice) -> Option<Ownership> {
        let (identity, ownership) = self.state.lock().ownership.clone()?;
        (identity == choice.identity).then_some(ownership)
    }

    pub(super) async fn read_ownership(&self, bucket: &Bucket) -> Result<Ownership, BucketError> {
        let identity = self.choice().identity;
        let ownership = match bucket.read_note::<Owner>().await? {
            None => Ownership::Missing,
            Some((owner, _)) if !self.is_right_bucket(bucket, identity, &owner).await? => {
                Ownership::Unrelated
            }
            Some((owner, _)) if owner == self.as_owner() => Ownership::Own,
            Some((owner, _)) => Ownership::Guest(owner),
        };
        self.state.lock().ownership = Some((identity, ownership.clone()));
        Ok(ownership)
    }

    async fn is_right_bucket(
        &self,
        bucket: &Bucket,
        identity: Option<[u8; 16]>,
        owner: &Owner,
    ) -> Result<bool, BucketError> {
        if identity.is_some() {
            return Ok(read_identity(bucket).await? == identity);
        }
        // Until `identify` has run, only the owner shows whose photos the bucket has.
        let epochs = self.cluster.view().epochs().map_err(unavailable)?;
        let ancestors = epochs.iter().map(|(_, epoch)| epoch.cluster);
        Ok(ancestors.chain([self.cluster.settings().cluster]).any(|cluster| hex(&cluster) == owner.cluster))
    }

    /// Like [`Self::bucket`], but also fails unless the last read of its notes showed the right bucket.
    pub(super) async fn verified_bucket(&self, choice: &StorageChoice) -> Result<Bucket, BucketError> {
        let bucket = self.bucket(choice)?;
        if self.ownership(choice).is_none_or(|ownership| ownership.refusal().is_some()) {
            self.require_right_bucket(&bucket).await?;
        }
        Ok(bucket)
    }

    /// Fails unless the notes show the right bucket now. A store can come back from an outage with an empty bucket.
    pub(super) async fn require_right_bucket(&self, bucket: &Bucket) -> Result<(), BucketError> {
        self.read_ownership(bucket).await?.refusal().map_or(Ok(()), |cause| Err(unavailable(cause)))
    }

    /// Fails unless a photo that was just stored went to the right bucket. Usually takes one request.
    pub(super) async fn confirm_upload(&self, bucket: &Bucket) -> Result<(), BucketError> {
        let identity = self.choice().identity;
        if identity.is_some() && read_identity(bucket).await? == identity {
            return Ok(());
        }
        self.require_right_bucket(bucket).await
    }

    /// Gives an identity to a bucket that the cluster chose below feature level 10. The cluster must own the bucket.
    pub(super) async fn identify(&self, bucket: &Bucket) -> Result<(), BucketError> {
        if !self.cluster.has_reached_floor() || self.choice().identity.is_some() || !self.cluster.is_leader()
        {
            return Ok(());
        }
        // Not a random value, because a former leader may be doing the same.
        let after = read_identity(bucket).await?.unwrap_or_else(|| self.cluster.settings().cluster);
        bucket.write_note(&Identity { id: hex(&after) }).await?;
        let item = Item { request: None, command: Command::SetBucketIdentity { before: None, after } };
        // After a failure, the state still has no identity, and the next round repeats this.
        self.cluster.propose(Principal::System, vec![item]).await;
        Ok(())
    }

    /// Records this cluster and epoch as the bucket's owner, and returns the bucket's identity.
    pub(super) async fn claim(
        &self,
        bucket: &Bucket,
        before: &StorageChoice,
        take_over: Option<TakeOver>,
    ) -> Result<[u8; 16], OperationError> {
        let is_in_use = before.storage != Storage::Nodes;
        let owner = bucket.read_note::<Owner>().await;
        // A bucket that is in use has an owner, and so does any copy of it. Fail even with `take_over`.
        if is_in_use && matches!(owner, Ok(None)) {
            return Err(bucket_error(OWNER_MISSING));
        }
        let kept = if let Some(waived) = take_over {
            if is_in_use && !waived.accept_missing {
                self.check_sample(bucket, before).await?;
            }
            if if_intact(owner).map_err(bucket_error)?.is_some() && !waived.from_living_owner {
                self.check_owner_has_ended(bucket, before).await?;
            }
            None
        } else {
            self.check_claim(bucket, before, owner.map_err(bucket_error)?.map(|(owner, _)| owner)).await?
        };
        let identity = kept.unwrap_or_else(|| uuid::Uuid::new_v4().into_bytes());
        bucket.write_note(&Identity { id: hex(&identity) }).await.map_err(bucket_error)?;
        bucket.write_note(&self.as_owner()).await.map_err(bucket_error)?;
        if take_over.is_some() {
            bucket.remove(CloneReport::KEY).await.map_err(bucket_error)?;
        }
        self.state.lock().ownership = None;
        Ok(identity)
    }

    /// Checks that a claim takes nothing from another cluster. Returns the identity that the bucket must keep.
    async fn check_claim(
        &self,
        bucket: &Bucket,
        before: &StorageChoice,
        owner: Option<Owner>,
    ) -> Result<Option<[u8; 16]>, OperationError> {
        let Some(owner) = owner else { return Ok(None) };
        let identity = read_identity(bucket).await.map_err(bucket_error)?;
        let is_in_use = before.storage != Storage::Nodes;
        let refusal = if is_in_use && before.url != bucket.url().to_string() {
            texts::bucket_differs(&before.url)
        } else if is_in_use && before.identity.is_some() && before.identity != identity {
            texts::bucket_not_own()
        } else if owner != self.as_owner() {
            texts::bucket_has_other_owner(owner.cluster, owner.epoch)
        } else {
            return Ok(Some(identity.unwrap_or_else(|| self.cluster.settings().cluster)));
        };
        Err(OperationError::Precondition(refusal))
    }

    /// Fails unless a sample of the photos that forms name is intact in the bucket, or still on the nodes.
    async fn check_sample(&self, bucket: &Bucket, before: &StorageChoice) -> Result<(), OperationError> {
        let mut sample = BTreeSet::new();
        for range in 0..SAMPLE_RANGES {
            let mut start = [0; 32];
            start[0] = range * (u8::MAX / SAMPLE_RANGES + 1);
            let first = self.cluster.view().attachments(Some(AttachmentId(start)), 1);
            sample.extend(first.map_err(|error| OperationError::Failed(error.to_string()))?);
        }
        let checked = sample.len();
        let reads = stream::iter(sample).map(|id| async move {
            if_intact(find_in_bucket(bucket, id).await).map(|found| found.is_none().then_some(id))
        });
        let reads = timeout(SAMPLE_DEADLINE, reads.buffer_unordered(BACKGROUND_MAX).try_collect::<Vec<_>>());
        let reads = reads.await.map_err(|_| bucket_error("the store returns photos too slowly"))?;
        let absent: Vec<AttachmentId> = reads.map_err(bucket_error)?.into_iter().flatten().collect();
        let mut missing = absent.len();
        if missing > 0 && before.storage != Storage::Bucket {
            let on_nodes = self.cluster.describe_attachments(absent, 2 * TICK).await.map_err(bucket_error)?;
            missing -= on_nodes.iter().flatten().count();
        }
        if missing > 0 {
            return Err(OperationError::Precondition(texts::bucket_lacks_photos(missing, checked)));
        }
        Ok(())
    }

    /// Fails if a node of the bucket's owner reacts in time, unless that node belongs to this cluster.
    async fn check_owner_has_ended(
        &self,
        bucket: &Bucket,
        before: &StorageChoice,
    ) -> Result<(), OperationError> {
        let has_reacted = async {
            let is_own = before.storage != Storage::Nodes
                && self.bucket(before).is_ok()
                && if_intact(self.read_ownership(bucket).await.map(Some))? == Some(Ownership::Own);
            if is_own {
                // This cluster's nodes would refuse a claim too. A running clone shows in a new report instead.
                bucket.remove(CloneReport::KEY).await?;
            } else {
                bucket.write_note(&Claim { refused: false }).await?;
            }
            let deadline = Instant::now() + REACTION_TIME;
            while Instant::now() < deadline {
                sleep(TICK).await;
                let has_reacted = if is_own {
                    bucket.read_note::<CloneReport>().await?.is_some()
                } else {
                    bucket.read_note::<Claim>().await?.is_some_and(|(claim, _)| claim.refused)
                };
                if has_reacted {
                    return Ok(true);
                }
            }
            Ok::<_, BucketError>(false)
        };
        if has_reacted.await.map_err(bucket_error)? {
            return Err(OperationError::Precondition(texts::bucket_owner_alive()));
        }
        Ok(())
    }
}
