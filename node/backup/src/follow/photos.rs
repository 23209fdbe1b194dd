//! Copies the follower's photos, on a thread of its own, so that they never delay the log.
//!
//! Invariant: photos of new entries are copied at once. A comparison with the cluster's list finds the others: older
//! ones, those of a gap, and those whose copy failed. The lag ends only with a comparison that succeeds.

use std::sync::Arc;
use std::time::{Duration, Instant};

use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use parking_lot::Mutex;
use store::Payload;
use store::backup::LogBatch;
use tally::ids::AttachmentId;
use tokio::sync::{Notify, mpsc};

use super::Order;
use super::upkeep::Surroundings;
use crate::http::{Node, nodes};
use crate::photos::PhotoCopy;
use crate::place::Place;

/// Photos that wait for their copy: 5 MiB. A comparison finds those beyond.
const QUEUE_MAX: usize = 100_000;
/// Photos that are taken from the queue together.
const ROUND_MAX: usize = 256;
/// Pause after a comparison, which lists all photos.
const COMPARISON_PAUSE: Duration = Duration::from_secs(15);
/// In a directory, one page of photos is read again this often.
const SCRUB_INTERVAL: Duration = Duration::from_mins(1);

#[derive(Default)]
struct Shared {
    comparison: Notify,
    surroundings: Mutex<Surroundings>,
    /// When the oldest photo that is being copied was queued.
    queued_at: Mutex<Option<Instant>>,
    /// Since when photos are known or assumed to be missing that the queue does not have.
    lacking_since: Mutex<Option<Instant>>,
}

impl Shared {
    fn note_lack(&self) {
        self.lacking_since.lock().get_or_insert_with(Instant::now);
    }

    fn fail(&self, failure: &Failure) {
        self.note_lack();
        self.comparison.notify_one();
        print_error(&text!(
            "peringatan: sebagian foto belum tersalin, dan dicoba lagi: {failure}",
            "warning: some photos are not copied yet, and are tried again: {failure}"
        ));
    }

    /// Runs `work` with the nodes of this moment.
    async fn copy<T>(
        &self,
        order: &Order,
        place: &Place,
        work: impl AsyncFnOnce(&PhotoCopy<'_, Node, store::RocksDisk>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let Surroundings { others, is_beside_node } = self.surroundings.lock().clone();
        let (nodes, mut place) = (nodes(&order.operator, &others)?, place.shared());
        place.is_beside_node = is_beside_node;
        let mut copy = PhotoCopy::new(&nodes, 0, &place);
        copy.data = order.data.as_deref();
        work(&copy).await
    }
}

pub(super) struct PhotoCopier {
    queue: mpsc::Sender<(AttachmentId, Instant)>,
    shared: Arc<Shared>,
}

/// The photos that the entries name. `None` if a newer release has written one of them.
pub(crate) fn named_by(batch: &LogBatch) -> Option<Vec<AttachmentId>> {
    let mut named = Vec::new();
    for entry in &batch.entries {
        if let Payload::Proposal(frame) = &entry.payload {
            named.extend(cluster::attachments::referenced_by(
                &store::codec::decode_proposal(frame).ok()?.items,
            ));
        }
    }
    Some(named)
}

impl PhotoCopier {
    /// Starts the thread, which begins with a comparison.
    pub(super) fn start(order: &Order, surroundings: &Surroundings) -> Result<Self, Failure> {
        let (queue, waiting) = mpsc::channel(QUEUE_MAX);
        let copier = Self { queue, shared: Arc::default() };
        copier.surround(surroundings);
        copier.shared.note_lack();
        copier.compare();
        let (order, shared) = (order.clone(), Arc::clone(&copier.shared));
        let work = move || {
            let ended = Place::with(&order.dir, async |place| {
                tokio::join!(copy_new(&order, place, waiting, &shared), compare(&order, place, &shared));
                Ok(())
            });
            ended.unwrap_or_else(|failure| shared.fail(&failure));
        };
        let thread = std::thread::Builder::new().name("photos".to_owned()).spawn(work);
        thread.map_err(|error| Failure::failed(error.to_string()))?;
        Ok(copier)
    }

    pub(super) fn surround(&self, surroundings: &Surroundings) {
        self.shared.surroundings.lock().clone_from(surroundings);
    }

    pub(super) fn compare(&self) {
        self.shared.comparison.notify_one();
    }

    /// How long the backup has lacked photos.
    pub(super) fn lag(&self) -> Duration {
        let since = [*self.shared.queued_at.lock(), *self.shared.lacking_since.lock()];
        since.into_iter().flatten().min().map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// Queues the photos that the entries name.
    pub(super) fn copy_for(&self, batch: &LogBatch) {
        let now = Instant::now();
        if !named_by(batch)
            .is_some_and(|named| named.into_iter().all(|id| self.queue.try_send((id, now)).is_ok()))
        {
            self.compare();
        }
    }
}

async fn copy_new(
    order: &Order,
    place: &Place,
    mut waiting: mpsc::Receiver<(AttachmentId, Instant)>,
    shared: &Shared,
) {
    let mut queued = Vec::new();
    while waiting.recv_many(&mut queued, ROUND_MAX).await > 0 {
        *shared.queued_at.lock() = queued.first().map(|(_, at)| *at);
        let ids: Vec<AttachmentId> = queued.drain(..).map(|(id, _)| id).collect();
        if shared.copy(order, place, async |copy| copy.copy_missing(&ids).await).await.is_err() {
            // The comparison prints the cause.
            shared.note_lack();
            shared.comparison.notify_one();
        }
        *shared.queued_at.lock() = None;
    }
}

async fn compare(order: &Order, place: &Place, shared: &Shared) {
    let mut scrubbed = None;
    loop {
        let is_due = tokio::time::timeout(SCRUB_INTERVAL, shared.comparison.notified()).await.is_ok();
        if is_due {
            match shared.copy(order, place, async |copy| copy.complete(&|| shared.note_lack()).await).await {
                Ok(_) => *shared.lacking_since.lock() = None,
                Err(failure) => shared.fail(&failure),
            }
            tokio::time::sleep(COMPARISON_PAUSE).await;
        } else if place.bucket.is_none() {
            match shared.copy(order, place, async |copy| copy.scrub(scrubbed).await).await {
                Ok((next, 0)) => scrubbed = next,
                // Others may be gone too.
                Ok(_) => {
                    shared.note_lack();
                    shared.comparison.notify_one();
                }
                Err(failure) => shared.fail(&failure),
            }
        }
    }
}
