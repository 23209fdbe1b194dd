//! Background replication: every member that is not an edge eventually stores every referenced attachment.
//!
//! Invariant: a referenced attachment that this node lacks is in the `missing` set, or a pending sweep (a full scan)
//! will find it. The set has a size limit, so attachments that no peer can send are left to a later sweep.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use store::{Engine, NewAttachments};
use tally::ids::{AttachmentId, NodeId};
use tally::query::StateQueries as _;

use super::{AttachmentFailure, Attachments};
use crate::runtime::{self, Instant};
use crate::settings::{ATTACHMENT_NAMES_MAX, ATTACHMENT_PULLS_MAX, ATTACHMENTS_MISSING_MAX};

/// Interval between checks for newly referenced attachments.
const ROUND: Duration = Duration::from_millis(500);
/// Delay between two pages of a full scan for missing attachments, to limit disk load.
const SWEEP_PAUSE: Duration = Duration::from_millis(20);
/// Maximum number of fetch attempts per round.
const TRIED_MAX: usize = 64;
/// Cap on the backoff, in skipped rounds. The backoff grows after each round in which all fetches fail.
const IDLE_ROUNDS_MAX: u32 = 20;
/// Maximum number of pages that a sweep scans per round.
const SWEEP_PAGES_MAX: usize = 64;
/// Minimum pause between sweeps while some attachments are unavailable. A slow sweep is followed by a longer pause.
const SWEEP_REPEAT_MIN: Duration = Duration::from_secs(5);

/// A pass over all referenced attachments.
struct Sweep {
    began: Instant,
    after: Option<AttachmentId>,
    /// Number of attachments that this sweep could not find on any peer. If every peer answered, these attachments also
    /// count as `lost`.
    unavailable: u64,
    lost: u64,
    /// Members that failed to answer. They are skipped for the rest of this sweep, because each request would cost a
    /// timeout.
    silent: BTreeSet<NodeId>,
}

/// The running sweep, and when the next one is due.
#[derive(Default)]
struct Sweeps {
    running: Option<Sweep>,
    repeat_at: Option<Instant>,
}

impl<E: Engine> Attachments<E> {
    pub(super) async fn pull_attachments(self: &Arc<Self>) {
        if self.node.settings().edge {
            // An edge fetches attachments only on demand.
            return;
        }
        let (mut after, mut sweeps) = (None, Sweeps::default());
        let (mut idle, mut wait) = (0_u32, 0_u32);
        let mut storage = self.node.storage();
        while self.sleep(ROUND).await {
            if std::mem::replace(&mut storage, self.node.storage()) != storage {
                // Storage has switched from the nodes to a bucket or back. Reset the missing and lost counts.
                sweeps = Sweeps::default();
                self.missing.lock().clear();
                self.unavailable.store(0, Ordering::Relaxed);
                self.lost.store(0, Ordering::Relaxed);
                self.sweep.store(true, Ordering::Relaxed);
            }
            if storage.writes_to_bucket() {
                continue;
            }
            let named = self.note_referenced().await;
            if let Err(error) = named.and(self.sweep(&mut sweeps).await) {
                tracing::warn!(%error, "referenced attachments could not be checked");
                self.sweep.store(true, Ordering::Relaxed);
            }
            if wait > 0 {
                wait -= 1;
                continue;
            }
            let (tried, succeeded) = self.pull_batch(&mut after).await;
            idle = if tried > 0 && succeeded == 0 { (idle + 1).min(IDLE_ROUNDS_MAX) } else { 0 };
            wait = idle;
        }
    }

    /// Adds newly referenced attachments that are not stored here to the missing set.
    async fn note_referenced(&self) -> Result<(), AttachmentFailure> {
        let NewAttachments::These(names) = self.node.machine().take_new_attachments() else {
            self.sweep.store(true, Ordering::Relaxed);
            return Ok(());
        };
        for names in names.chunks(ATTACHMENT_NAMES_MAX) {
            self.absent(names.to_vec()).await?.into_iter().for_each(|id| self.note_missing(id));
        }
        Ok(())
    }

    /// Starts a sweep of all referenced attachments if one is due. The sweep advances only while the set of missing
    /// attachments has capacity for another page of ids.
    async fn sweep(&self, sweeps: &mut Sweeps) -> Result<(), AttachmentFailure> {
        let now = runtime::now();
        if sweeps.running.is_none()
            && (self.sweep.swap(false, Ordering::Relaxed) || sweeps.repeat_at.is_some_and(|at| at <= now))
        {
            sweeps.running =
                Some(Sweep { began: now, after: None, unavailable: 0, lost: 0, silent: BTreeSet::new() });
        }
        for _ in 0..SWEEP_PAGES_MAX {
            let has_space = self.missing.lock().len() + ATTACHMENT_NAMES_MAX <= ATTACHMENTS_MISSING_MAX;
            let Some(sweep) = sweeps.running.as_mut().filter(|_| has_space) else { break };
            // Take a new view for each page: a sweep can be long, and a view pins old row versions.
            let names = self.node.machine().view().attachments(sweep.after, ATTACHMENT_NAMES_MAX)?;
            let Some(last) = names.last().copied() else {
                self.unavailable.store(sweep.unavailable, Ordering::Relaxed);
                self.lost.store(sweep.lost, Ordering::Relaxed);
                let factor = if sweep.silent.is_empty() { 10 } else { 1 };
                let pause = SWEEP_REPEAT_MIN.max(runtime::since(sweep.began) * factor);
                let repeat_at = (sweep.unavailable > 0).then(|| runtime::now() + pause);
                *sweeps = Sweeps { running: None, repeat_at };
                break;
            };
            let unavailable = self.note_absent(names, &mut sweep.silent).await?;
            sweep.after = Some(last);
            sweep.unavailable += unavailable;
            sweep.lost += if sweep.silent.is_empty() { unavailable } else { 0 };
            if !self.sleep(SWEEP_PAUSE).await {
                break;
            }
        }
        Ok(())
    }

    /// Marks each attachment in `names` as missing if only peers store it. Returns the number that no node stores.
    async fn note_absent(
        &self,
        names: Vec<AttachmentId>,
        silent: &mut BTreeSet<NodeId>,
    ) -> Result<u64, AttachmentFailure> {
        let (absent, mut unavailable) = (self.absent(names).await?, 0);
        for (id, holders) in absent.iter().zip(self.locate(&absent, silent).await) {
            if holders.is_empty() {
                self.missing.lock().remove(id);
                unavailable += 1;
            } else if !holders.contains(&self.node.id().0) {
                self.note_missing(*id);
            }
        }
        Ok(unavailable)
    }

    /// Handles a failed fetch. If no peer has the attachment, or the missing set is more than half full, removes the
    /// attachment from the set and leaves it to the next sweep.
    fn note_failed(&self, id: AttachmentId, error: &AttachmentFailure) {
        let mut missing = self.missing.lock();
        if *error == AttachmentFailure::Unknown || missing.len() > ATTACHMENTS_MISSING_MAX / 2 {
            missing.remove(&id);
            self.sweep.store(true, Ordering::Relaxed);
        }
    }

    /// Fetches the next missing attachments, round-robin. Returns the numbers of attempts and of successes.
    async fn pull_batch(self: &Arc<Self>, after: &mut Option<AttachmentId>) -> (usize, usize) {
        let batch: Vec<AttachmentId> = {
            let missing = self.missing.lock();
            let later = missing.iter().filter(|id| after.is_none_or(|after| **id > after));
            later.take(TRIED_MAX).copied().collect()
        };
        *after = batch.last().copied();
        let mut succeeded = 0_usize;
        for group in batch.chunks(ATTACHMENT_PULLS_MAX) {
            let fetched = group.iter().map(|id| self.fetch_in_background(*id));
            let fetched = futures_util::future::join_all(fetched).await;
            for (id, fetched) in group.iter().zip(fetched) {
                match fetched {
                    Ok(()) => succeeded += 1,
                    Err(error) => self.note_failed(*id, &error),
                }
            }
            if self.node.should_stop() {
                break;
            }
        }
        (batch.len(), succeeded)
    }
}
