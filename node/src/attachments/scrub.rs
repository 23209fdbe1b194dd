//! The leader's scrub of the bucket. It verifies referenced attachments and removes unreferenced ones.
//!
//! Invariant: only the bucket's sole owner removes objects. It deletes them only from the trash, after a linearizable
//! read. Ages are measured only on the object store's clock. The scrub's position is saved in the bucket, so the next
//! leader continues there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bucket::{Bucket, BucketError, Folder, Page, ScrubCounts, ScrubProgress};
use cluster::ReadMode;
use futures_util::future::try_join_all;
use tally::ids::{AttachmentId, hex};
use tally::query::StateQueries as _;
use tally::storage::{Storage, StorageChoice};
use tally::units;
use tokio::time::{Instant, sleep};

use super::choice::{lost_count, summary};
use super::find::find_in_bucket;
use super::{AttachmentStore, BACKGROUND_MAX, RETRY_PAUSE, TICK, throttle, unavailable};

/// Maximum number of referenced attachments that one call of `step` checks. An attachment is referenced if a form lists
/// it. This limit is larger than one page of the bucket's listing.
const NAMED_MAX: usize = 2_048;
/// The scrub records the ids of at most this many damaged attachments.
const DAMAGED_MAX: usize = 1_000;

/// What the check of one attachment found.
enum Finding {
    Intact {
        bytes: u64,
        has_verdict: bool,
    },
    Missing,
    Damaged,
    /// The attachment is not counted: either no form references it, or the scrub found it in the trash folder.
    Other,
}

struct Pass<'a> {
    store: &'a AttachmentStore,
    choice: &'a StorageChoice,
    bucket: &'a Bucket,
    progress: ScrubProgress,
    saved_at: Instant,
    /// The store's clock at the last save, in seconds.
    now_s: i64,
    /// Whether the saved progress shows a lost attachment.
    has_saved_loss: bool,
    /// Intact attachments without a verdict, since this node began or resumed the pass.
    unscanned: u64,
}

impl AttachmentStore {
    pub(super) async fn run_scrubs(self: Arc<Self>) {
        let pause = Duration::from_millis(self.cluster.settings().attachment_rates.scrub_pause_ms);
        loop {
            let choice = self.choice();
            let outcome = if self.scrubs(&choice) { Some(self.scrub(&choice).await) } else { None };
            if outcome.is_none() {
                self.state.lock().unscanned = 0;
            }
            let failure = outcome.clone().and_then(Result::err).filter(|_| self.scrubs(&choice));
            self.state.lock().scrub_failure = failure.map(|error| format!("the scrub cannot go on: {error}"));
            sleep(match outcome {
                None => TICK,
                Some(Err(_)) => RETRY_PAUSE,
                Some(Ok(())) => pause.min(self.keep_unnamed / 4),
            })
            .await;
        }
    }

    fn scrubs(&self, choice: &StorageChoice) -> bool {
        let is_current = choice.storage == Storage::Bucket && self.choice() == *choice;
        is_current && self.cluster.is_leader() && self.restriction().is_none()
    }

    async fn scrub(&self, choice: &StorageChoice) -> Result<(), BucketError> {
        let bucket = &self.bucket(choice)?;
        let mut progress = match bucket.read_note::<ScrubProgress>().await {
            Err(BucketError::Damaged(_)) => ScrubProgress::default(),
            note => note?.map(|(progress, _)| progress).unwrap_or_default(),
        };
        // Scrub the trash folder first. Otherwise an attachment that is restored from it would count as missing.
        progress.folder.get_or_insert(Folder::Trash);
        let mut pass = Pass {
            store: self,
            choice,
            bucket,
            progress,
            saved_at: Instant::now(),
            now_s: 0,
            has_saved_loss: false,
            unscanned: 0,
        };
        pass.save().await?;
        while let Some(folder) = pass.progress.folder {
            pass.step(folder).await?;
            let mut state = self.state.lock();
            state.scrub_failure = None;
            state.unscanned = state.unscanned.max(pass.unscanned);
        }
        self.state.lock().unscanned = pass.unscanned;
        let ScrubCounts { intact, missing, damaged, .. } = pass.progress.last;
        tracing::debug!(intact, missing, damaged, "bucket scrub finished");
        pass.save().await
    }
}

impl Pass<'_> {
    /// Saves the progress in the bucket, and reads the object store's clock. Fails unless the bucket's recorded owner
    /// is this cluster in its current epoch.
    async fn save(&mut self) -> Result<(), BucketError> {
        if let Some(cause) = self.store.read_ownership(self.bucket).await?.restriction() {
            return Err(unavailable(cause));
        }
        self.bucket.write_note(&self.progress).await?;
        let saved = self.bucket.read_note::<ScrubProgress>().await?;
        (self.saved_at, self.now_s) = (Instant::now(), saved.map_or(0, |(_, written_s)| written_s));
        self.store.state.lock().scrub = Some(self.progress.clone());
        self.has_saved_loss = self.has_loss();
        Ok(())
    }

    fn has_loss(&self) -> bool {
        lost_count(&summary(&self.progress)) > 0
    }

    /// Fails if the leader, the owner or the cluster's storage setting has changed. Saves the scrub's position when
    /// due, and at the first loss, so that the alarm does not wait.
    async fn checkpoint(&mut self) -> Result<(), BucketError> {
        if !self.store.scrubs(self.choice) {
            return Err(unavailable("the leader, the owner or the storage has changed"));
        }
        let is_due = self.saved_at.elapsed() >= self.store.rewrite_interval();
        if is_due || (self.has_loss() && !self.has_saved_loss) { self.save().await } else { Ok(()) }
    }

    /// Checks the objects in the next page of a folder's listing. If a form references an attachment in that page's id
    /// range, the attachment is checked even if the listing lacks it.
    async fn step(&mut self, folder: Folder) -> Result<(), BucketError> {
        self.checkpoint().await?;
        let after = self.progress.after.as_deref().and_then(store::attachments::parse_name);
        let mut page = self.bucket.page(folder, after).await?;
        let named = if folder == Folder::Photos { self.named(after, &mut page)? } else { Vec::new() };
        let listed = page.objects.iter().filter(|object| object.id <= page.through);
        let work = named
            .into_iter()
            .map(|id| (id, None))
            .chain(listed.map(|object| (object.id, Some(object.written_s))));
        let work = Vec::from_iter(work.collect::<BTreeMap<_, _>>());
        if !page.objects.is_empty() {
            // After this read, the local state has every form that was committed before the listing.
            self.store.cluster.read(ReadMode::Linearizable, None).await.map(drop).map_err(unavailable)?;
        }
        for some in work.chunks(BACKGROUND_MAX) {
            let findings =
                try_join_all(some.iter().map(|(id, written_s)| self.check(folder, *id, *written_s))).await?;
            let before = self.progress.running.bytes;
            for ((id, _), finding) in some.iter().zip(findings) {
                count(&mut self.progress, *id, &finding);
                self.unscanned += u64::from(matches!(finding, Finding::Intact { has_verdict: false, .. }));
            }
            let rate = self.store.cluster.settings().attachment_rates.scrub_bytes_per_s;
            throttle(some.len(), self.progress.running.bytes - before, rate).await;
            self.checkpoint().await?;
        }
        advance(&mut self.progress, folder, page.next());
        Ok(())
    }

    /// Returns the attachment ids in the page's range that are referenced by a form. If there are more than
    /// `NAMED_MAX`, shortens the page's range to fit.
    fn named(&self, after: Option<AttachmentId>, page: &mut Page) -> Result<Vec<AttachmentId>, BucketError> {
        let mut named = self.store.cluster.view().attachments(after, NAMED_MAX).map_err(unavailable)?;
        if let Some(last) = named.get(NAMED_MAX - 1) {
            page.through = page.through.min(*last);
        }
        named.retain(|id| *id <= page.through);
        Ok(named)
    }

    async fn check(
        &self,
        folder: Folder,
        id: AttachmentId,
        written_s: Option<i64>,
    ) -> Result<Finding, BucketError> {
        let is_named = self.store.cluster.view().attachment(id).map_err(unavailable)?.is_some();
        let age_s = written_s.and_then(|written_s| u64::try_from(self.now_s - written_s).ok());
        let is_old = age_s.is_some_and(|age_s| age_s > self.store.keep_unnamed.as_secs());
        let may_remove = is_old && self.store.is_sole_owner();
        let attempt = async || match (folder, is_named, may_remove) {
            (Folder::Photos, true, _) => self.verify(id, written_s.is_some()).await,
            (Folder::Photos, false, true) => self.discard(id).await.map(|()| Finding::Other),
            (Folder::Trash, true, _) => {
                self.restore_from_trash(id, may_remove).await.map(|()| Finding::Other)
            }
            (Folder::Trash, false, true) => self.bucket.delete(folder, id).await.map(|()| Finding::Other),
            (_, false, false) => Ok(Finding::Other),
        };
        let checked = self.store.try_object(self.bucket, attempt).await?;
        let Err(error) = checked else { return checked };
        self.bucket.report(&error);
        Ok(if is_named && folder == Folder::Photos { Finding::Damaged } else { Finding::Other })
    }

    /// Reads a referenced attachment. Repairs its headers, and a missing or damaged one from any other copy.
    async fn verify(&self, id: AttachmentId, is_listed: bool) -> Result<Finding, BucketError> {
        let attachment = match self.bucket.inspect(Folder::Photos, id).await {
            Ok(Some((attachment, has_headers))) => {
                // The bytes are intact even if this fails. The client reports that, and the next pass tries again.
                if has_headers {
                    drop(self.bucket.keep_finding(&attachment).await);
                } else {
                    drop(self.bucket.put(Folder::Photos, &attachment).await);
                }
                attachment
            }
            Ok(None) | Err(BucketError::Damaged(_)) => {
                let Some(attachment) = self.store.find(self.choice, id).await? else {
                    // `attachments lost` trusts the listing, except for the ids that are recorded as damaged.
                    return Ok(if is_listed { Finding::Damaged } else { Finding::Missing });
                };
                self.bucket.put(Folder::Photos, &attachment).await?;
                attachment
            }
            Err(error) => return Err(error),
        };
        let has_verdict = attachment.about.scan.is_some();
        Ok(Finding::Intact { bytes: units::to_u64(attachment.bytes.len()), has_verdict })
    }

    /// Moves an attachment to the trash by uploading it again. A server-side copy might keep the old timestamp, and
    /// the scrub would then delete it from the trash at once.
    async fn discard(&self, id: AttachmentId) -> Result<(), BucketError> {
        let Some(attachment) = self.bucket.get(Folder::Photos, id).await? else { return Ok(()) };
        self.bucket.put(Folder::Trash, &attachment).await?;
        self.bucket.delete(Folder::Photos, id).await
    }

    /// Copies an attachment from the trash back to the photos folder. An earlier leader's delete request may still be
    /// in flight and remove the restored copy. So the copy in the trash is kept until it is older than
    /// `bucket.keep_unnamed_s`.
    async fn restore_from_trash(&self, id: AttachmentId, may_remove: bool) -> Result<(), BucketError> {
        let Some(attachment) = find_in_bucket(self.bucket, id).await? else { return Ok(()) };
        self.bucket.put(Folder::Photos, &attachment).await?;
        if may_remove { self.bucket.delete(Folder::Trash, id).await } else { Ok(()) }
    }
}

/// Adds a finding to the scrub's counters. The additions saturate, because the initial values come from the bucket and
/// are untrusted.
fn count(progress: &mut ScrubProgress, id: AttachmentId, finding: &Finding) {
    let (name, ScrubProgress { running, damaged, after, .. }) = (hex(&id.0), progress);
    damaged.remove(&name);
    *after = Some(name.clone());
    let counter = match finding {
        Finding::Intact { bytes, .. } => {
            running.bytes = running.bytes.saturating_add(*bytes);
            &mut running.intact
        }
        Finding::Missing => &mut running.missing,
        Finding::Damaged => {
            damaged.extend((damaged.len() < DAMAGED_MAX).then_some(name));
            &mut running.damaged
        }
        Finding::Other => return,
    };
    *counter = counter.saturating_add(1);
}

/// Moves to the next page. After a folder's last page, moves to the next folder or ends the pass.
fn advance(progress: &mut ScrubProgress, folder: Folder, next: Option<AttachmentId>) {
    progress.after = next.map(|id| hex(&id.0));
    match (next, folder) {
        (Some(_), _) => {}
        (None, Folder::Trash) => progress.folder = Some(Folder::Photos),
        (None, Folder::Photos) => {
            progress.folder = None;
            progress.last = std::mem::take(&mut progress.running);
            progress.passes = progress.passes.saturating_add(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrub_counters_saturate_instead_of_overflowing() {
        let huge = ScrubCounts { intact: u64::MAX, bytes: u64::MAX, missing: u64::MAX, damaged: u64::MAX };
        let mut progress = ScrubProgress { passes: u64::MAX, running: huge, ..ScrubProgress::default() };
        for finding in [Finding::Intact { bytes: 1, has_verdict: true }, Finding::Missing, Finding::Damaged] {
            count(&mut progress, AttachmentId([0; 32]), &finding);
        }
        advance(&mut progress, Folder::Photos, None);
        assert_eq!((progress.passes, progress.last), (u64::MAX, huge));
        assert_eq!(lost_count(&summary(&progress)), u64::MAX);
    }
}
