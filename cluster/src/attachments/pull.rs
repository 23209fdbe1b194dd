//! Background replication: every member that is not an edge eventually stores every referenced attachment.
//!
//! Invariant: this task alone runs the sweeps of the backlog. Its fetches keep to the configured rate.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use store::{Engine, NewAttachments};
use tally::ids::{AttachmentId, NodeId};
use tally::query::StateQueries as _;

use super::backlog::{AbsentPage, Backlog, SweepStep};
use super::lane::{PULLS_MAX, PULLS_MIN};
use super::{AttachmentFailure, Attachments, transfer_time};
use crate::runtime::{self, Instant};
use crate::settings::ATTACHMENT_NAMES_MAX;

/// Interval between checks for newly referenced attachments.
const ROUND: Duration = Duration::from_millis(500);
/// Delay between two pages of a sweep, to limit disk load.
const SWEEP_PAUSE: Duration = Duration::from_millis(20);
/// Maximum number of fetch attempts per round.
const TRIED_MAX: usize = 64;
/// Cap on the backoff, in skipped rounds. The backoff grows after each round in which all fetches fail.
const IDLE_ROUNDS_MAX: u32 = 20;
/// Maximum number of pages that a sweep scans per round.
const SWEEP_PAGES_MAX: usize = 64;
/// Minimum pause between sweeps while some attachments are unavailable. A slow sweep is followed by a longer pause.
const SWEEP_REPEAT_MIN: Duration = Duration::from_secs(5);

#[derive(Default)]
struct Sweeps {
    /// How long the latest sweep has scanned, without its waits for the queue.
    scanned: Duration,
    /// Members that failed to answer. They are skipped until the sweep waits or ends: each request would cost a timeout.
    silent: BTreeSet<NodeId>,
    repeat_at: Option<Instant>,
}

impl<E: Engine> Attachments<E> {
    pub(super) async fn pull_attachments(self: &Arc<Self>) {
        if self.node.settings().edge {
            // An edge fetches attachments only on demand.
            return;
        }
        let mut after = None;
        let mut width = PULLS_MIN;
        let mut sweeps = Sweeps::default();
        let mut idle_rounds = 0_u32;
        let mut rounds_to_skip = 0_u32;
        let mut pause = ROUND;
        let mut storage = self.node.storage();
        while self.sleep(pause).await {
            pause = ROUND;
            let storage_before = storage;
            storage = self.node.storage();
            if storage != storage_before {
                // Storage has switched from the nodes to a bucket or back.
                *self.backlog.lock() = Backlog::new();
            }
            if storage.writes_to_bucket() {
                continue;
            }
            let noted = self.note_referenced().await;
            let swept = self.sweep(&mut sweeps).await;
            if let Err(error) = noted.and(swept) {
                tracing::warn!(%error, "referenced attachments could not be checked");
            }
            if rounds_to_skip > 0 {
                rounds_to_skip -= 1;
                continue;
            }
            let (succeeded, failed) = self.pull_batch(&mut after, &mut width).await;
            let unavailable = self.note_failed(&failed).await;
            if succeeded + unavailable > 0 {
                // More may be waiting, and the batch has kept to the rate.
                idle_rounds = 0;
                pause = Duration::ZERO;
            } else if failed.is_empty() {
                idle_rounds = 0;
            } else {
                idle_rounds = (idle_rounds + 1).min(IDLE_ROUNDS_MAX);
            }
            rounds_to_skip = idle_rounds;
        }
    }

    /// Queues newly referenced attachments that are not stored here.
    async fn note_referenced(&self) -> Result<(), AttachmentFailure> {
        // Read the index first. The list then has every reference through it.
        let index = self.node.machine().view().index();
        let absent = match self.node.machine().take_new_attachments() {
            NewAttachments::These(names) if names.is_empty() => Ok(Some(names)),
            NewAttachments::These(names) => self.absent(names).await.map(Some),
            NewAttachments::Any => Ok(None),
        };
        match absent {
            Ok(absent) => {
                self.backlog.lock().referenced(index, absent);
                Ok(())
            }
            Err(error) => {
                // The check failed, so any of the attachments may be absent.
                self.backlog.lock().referenced(index, None);
                Err(error)
            }
        }
    }

    /// Starts a sweep if one is due, and advances it by a limited number of pages.
    async fn sweep(&self, sweeps: &mut Sweeps) -> Result<(), AttachmentFailure> {
        if sweeps.repeat_at.take_if(|at| *at <= runtime::now()).is_some() {
            self.backlog.lock().request_sweep();
        }
        if self.backlog.lock().start_sweep() {
            *sweeps = Sweeps::default();
        }
        for _ in 0..SWEEP_PAGES_MAX {
            let began = runtime::now();
            let step = self.backlog.lock().sweep_step();
            let Some(step @ (SweepStep::Queue(after) | SweepStep::Count(after))) = step else {
                sweeps.silent.clear();
                break;
            };
            // Take a new view for each page: a sweep can be long, and a view pins old row versions.
            let names = self.node.machine().view().attachments(after, ATTACHMENT_NAMES_MAX)?;
            match (step, names.last().copied()) {
                (SweepStep::Count(_), last) => {
                    let absent = self.absent(names).await?;
                    self.backlog.lock().count_page(last, &absent);
                }
                (SweepStep::Queue(_), Some(last)) => {
                    let page = self.absent_page(names, &mut sweeps.silent).await?;
                    self.backlog.lock().queue_page(last, page);
                }
                (SweepStep::Queue(_), None) => {
                    let factor = if sweeps.silent.is_empty() { 10 } else { 1 };
                    let pause = SWEEP_REPEAT_MIN.max(sweeps.scanned * factor);
                    sweeps.repeat_at = self.backlog.lock().end_sweep().then(|| runtime::now() + pause);
                    break;
                }
            }
            if !self.sleep(SWEEP_PAUSE).await {
                break;
            }
            sweeps.scanned += runtime::since(began);
        }
        Ok(())
    }

    /// Finds out which of `names` are not stored here, and whether a peer has them.
    pub(super) async fn absent_page(
        &self,
        names: Vec<AttachmentId>,
        silent: &mut BTreeSet<NodeId>,
    ) -> Result<AbsentPage, AttachmentFailure> {
        let absent = self.absent(names).await?;
        let mut page = AbsentPage::default();
        for (id, holders) in absent.iter().zip(self.locate(&absent, silent).await) {
            if holders.is_empty() {
                page.unavailable.push(*id);
            } else if !holders.contains(&self.node.id().0) {
                page.on_peers.push(*id);
            }
        }
        Ok(AbsentPage { all_answered: silent.is_empty(), ..page })
    }

    /// Records failed fetches. Returns how many of the attachments no peer has; these leave the queue.
    async fn note_failed(&self, failed: &[AttachmentId]) -> usize {
        let located = self.locate(failed, &mut BTreeSet::from([self.node.id()])).await;
        let mut backlog = self.backlog.lock();
        for (id, holders) in failed.iter().zip(&located) {
            backlog.failed(*id, !holders.is_empty());
        }
        located.iter().filter(|holders| holders.is_empty()).count()
    }

    /// Fetches queued attachments for about one round. Returns the number of successes, and the failures.
    /// `width` is the number of concurrent fetches. It grows while they fall short of the rate, as on a long link.
    async fn pull_batch(
        self: &Arc<Self>,
        after: &mut Option<AttachmentId>,
        width: &mut usize,
    ) -> (usize, Vec<AttachmentId>) {
        let began = runtime::now();
        let batch = self.backlog.lock().next(*after, TRIED_MAX);
        let mut succeeded = 0;
        let mut failed = Vec::new();
        let mut bytes = 0;
        let mut rest = batch.as_slice();
        while !rest.is_empty() {
            let group;
            (group, rest) = rest.split_at(rest.len().min(*width));
            *after = group.last().copied();
            let asked_at = runtime::now();
            let fetched = group.iter().map(|id| self.fetch_in_background(*id));
            for (id, fetched) in group.iter().zip(futures_util::future::join_all(fetched).await) {
                match fetched {
                    Ok(size) => {
                        succeeded += 1;
                        bytes += size;
                    }
                    Err(_) => failed.push(*id),
                }
            }
            let due = began + transfer_time(bytes, self.node.settings().attachment_rates.pull_bytes_per_s);
            // A group that takes long has filled a slow link, and more fetches would only wait.
            let is_quick = failed.is_empty() && runtime::since(asked_at) < ROUND;
            let may_grow = is_quick && runtime::remaining(due).is_zero();
            *width = if may_grow { *width * 2 } else { *width / 2 }.clamp(PULLS_MIN, PULLS_MAX);
            if !self.sleep(runtime::remaining(due)).await || runtime::since(began) >= ROUND {
                break;
            }
        }
        (succeeded, failed)
    }
}
