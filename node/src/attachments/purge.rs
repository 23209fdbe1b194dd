//! Deletes withdrawn attachments from this node's disk and from the bucket.
//!
//! Invariant: a pass follows the state, not the command, so it also removes the copies that a restore or a late transfer
//! has brought back. Only the leader of the bucket's sole owner deletes objects.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bucket::{BucketError, Folder};
use tally::ids::{AttachmentId, hex};
use tally::query::StateQueries as _;
use tally::storage::Storage;
use tokio::time::{Instant, sleep};

use super::{AttachmentStore, TICK, unavailable};

/// Withdrawn attachments that are read from one view.
const PAGE: usize = 256;
/// Interval between passes while nothing is withdrawn. A pass costs one file lookup for each earlier withdrawal.
const PASS_INTERVAL: Duration = Duration::from_mins(1);

impl AttachmentStore {
    pub(super) async fn run_purges(self: Arc<Self>) {
        // The objects that this process has deleted. A bucket with versioning stores a marker for every deletion.
        let mut deleted = BTreeSet::new();
        let mut last_pass = None;
        loop {
            // Each withdrawal changes this index.
            let index = self.cluster.view().ledger().map_or(0, |ledger| ledger.master_data.index);
            let cause = (index, self.deletes_objects());
            if last_pass.is_none_or(|(at, last): (Instant, _)| last != cause || at.elapsed() >= PASS_INTERVAL)
            {
                if let Err(error) = self.purge(&mut deleted).await {
                    tracing::warn!(%error, "a withdrawn attachment is not deleted yet; retrying in a minute");
                }
                last_pass = Some((Instant::now(), cause));
            }
            sleep(TICK).await;
        }
    }

    fn deletes_objects(&self) -> bool {
        self.is_sole_owner() && self.cluster.is_leader() && self.choice().storage != Storage::Nodes
    }

    /// After a failure of the bucket, the pass continues on the disk alone.
    async fn purge(&self, deleted: &mut BTreeSet<AttachmentId>) -> Result<(), BucketError> {
        let (mut after, mut outcome) = (None, Ok(()));
        loop {
            let page = self.cluster.view().withdrawn_attachments(after, PAGE).map_err(unavailable)?;
            let Some(last) = page.last() else { return outcome };
            after = Some(*last);
            for id in page {
                if self.on_disk(move |files| files.purge(id)).await? {
                    tracing::info!(attachment = hex(&id.0), "deleted a withdrawn attachment from this disk");
                }
                if outcome.is_ok() && !deleted.contains(&id) && self.deletes_objects() {
                    outcome = self.delete_objects(id).await;
                    deleted.extend(outcome.is_ok().then_some(id));
                }
            }
        }
    }

    async fn delete_objects(&self, id: AttachmentId) -> Result<(), BucketError> {
        let bucket = self.verified_bucket(&self.choice()).await?;
        bucket.delete(Folder::Photos, id).await?;
        bucket.delete(Folder::Trash, id).await
    }
}
