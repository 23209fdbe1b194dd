//! The referenced attachments that this node lacks.
//!
//! Invariant: each is in the queue, counts as unavailable, or is left to a sweep. A sweep is a scan of all referenced
//! attachments. The queue and the sweeps record through which log index the node is complete without them, so a
//! membership change needs no scan.

use std::collections::BTreeMap;
use std::ops::Bound;

use tally::ids::AttachmentId;
use tally::units;

use crate::settings::{ATTACHMENT_NAMES_MAX, ATTACHMENTS_MISSING_MAX};

/// A sweep adds nothing to a queue of this length. The remaining capacity is for new forms.
const QUEUE_BUSY: usize = ATTACHMENT_NAMES_MAX;

/// Referenced attachments that no peer reported.
#[derive(Debug, Default)]
struct UnavailableAttachments {
    count: u64,
    /// How many of them every member was asked for.
    lost: u64,
    /// The first page of them.
    ids: Vec<AttachmentId>,
}

#[derive(Debug, Default)]
struct Sweep {
    /// The log index through which the node is complete without this sweep.
    complete: u64,
    /// The last id that was queued or skipped.
    after: Option<AttachmentId>,
    /// While the queue is busy, the sweep only counts. This is the last id that it counted.
    counted: Option<AttachmentId>,
    is_counted: bool,
    /// Number of absent attachments that wait for this sweep.
    waiting: u64,
    queued: u64,
    unavailable: UnavailableAttachments,
}

/// What to do with the page of referenced attachments after an id.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SweepStep {
    Queue(Option<AttachmentId>),
    Count(Option<AttachmentId>),
}

/// The absent attachments of one page of a sweep.
#[derive(Debug, Default)]
pub(super) struct AbsentPage {
    pub(super) on_peers: Vec<AttachmentId>,
    pub(super) unavailable: Vec<AttachmentId>,
    pub(super) all_answered: bool,
}

#[derive(Debug)]
pub(super) struct Backlog {
    /// The attachments to fetch, each with a log index through which no form references it.
    queue: BTreeMap<AttachmentId, u64>,
    /// New references are checked through this log index.
    checked: u64,
    due: Option<Sweep>,
    running: Option<Sweep>,
    /// The result of the last sweep.
    unavailable: UnavailableAttachments,
}

impl Backlog {
    /// A backlog that knows nothing until its first sweep ends.
    pub(super) fn new() -> Self {
        Self {
            queue: BTreeMap::new(),
            checked: 0,
            due: Some(Sweep::default()),
            running: None,
            unavailable: UnavailableAttachments::default(),
        }
    }

    /// Number of referenced attachments that are not stored here.
    pub(super) fn missing(&self) -> u64 {
        let Some(sweep) = &self.running else { return self.fetchable() + self.unavailable.count };
        // The running sweep finds the unavailable attachments again, and peers may have them now.
        (self.fetchable() + sweep.unavailable.count).max(self.unavailable.count.saturating_sub(sweep.queued))
    }

    pub(super) const fn lost(&self) -> u64 {
        self.unavailable.lost
    }

    /// How many attachments this node still has to fetch. Zero means that it stores all that the log references through
    /// `index`, except the [`Self::unavailable`] ones. `None` means that it does not know yet.
    pub(super) fn lacking(&self, index: u64) -> Option<u64> {
        let indexes = self.queue.values().copied().chain(self.sweeps().map(|sweep| sweep.complete));
        if indexes.fold(self.checked, u64::min) >= index {
            return Some(0);
        }
        Some(self.fetchable()).filter(|count| *count > 0)
    }

    /// The attachments that the last sweep found on no peer. `None` if they are more than one page.
    pub(super) fn unavailable(&self) -> Option<Vec<AttachmentId>> {
        let UnavailableAttachments { count, ids, .. } = &self.unavailable;
        (*count == units::to_u64(ids.len())).then(|| ids.clone())
    }

    fn fetchable(&self) -> u64 {
        units::to_u64(self.queue.len()) + self.sweeps().map(|sweep| sweep.waiting).sum::<u64>()
    }

    fn sweeps(&self) -> impl Iterator<Item = &Sweep> {
        self.due.iter().chain(&self.running)
    }

    /// Records the absent attachments among those that the log newly references through `index`. `None` means that
    /// any of them may be absent.
    pub(super) fn referenced(&mut self, index: u64, absent: Option<Vec<AttachmentId>>) {
        let complete = std::mem::replace(&mut self.checked, index);
        match absent {
            Some(absent) => absent.into_iter().for_each(|id| self.enqueue(id, complete)),
            None => self.start_over(),
        }
    }

    /// Queues an attachment that any form may reference.
    pub(super) fn add(&mut self, id: AttachmentId) {
        self.enqueue(id, 0);
    }

    fn enqueue(&mut self, id: AttachmentId, complete: u64) {
        if self.queue.len() < ATTACHMENTS_MISSING_MAX {
            self.queue.entry(id).and_modify(|known| *known = complete.min(*known)).or_insert(complete);
        } else {
            self.start_over();
        }
    }

    /// Leaves everything to a new sweep. A running one has counted too few.
    fn start_over(&mut self) {
        *self =
            Self { checked: self.checked, unavailable: std::mem::take(&mut self.unavailable), ..Self::new() };
    }

    /// How many of `ids` are not in the queue.
    fn unqueued(&self, ids: &[AttachmentId]) -> u64 {
        units::to_u64(ids.iter().filter(|id| !self.queue.contains_key(id)).count())
    }

    /// Up to `limit` queued attachments, round-robin.
    pub(super) fn next(&self, after: Option<AttachmentId>, limit: usize) -> Vec<AttachmentId> {
        let later = self.queue.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        later.chain(&self.queue).take(limit.min(self.queue.len())).map(|(id, _)| *id).collect()
    }

    pub(super) fn fetched(&mut self, id: AttachmentId) {
        self.queue.remove(&id);
    }

    /// Leaves a failed fetch to the next sweep if no peer has the attachment, or if failures could block a sweep.
    pub(super) fn failed(&mut self, id: AttachmentId, on_peer: bool) {
        if (!on_peer || self.queue.len() >= QUEUE_BUSY)
            && let Some(complete) = self.queue.remove(&id)
        {
            self.leave_to_sweep(complete, 1);
        }
    }

    /// Requests a routine sweep. What is known stays valid meanwhile.
    pub(super) fn request_sweep(&mut self) {
        self.leave_to_sweep(u64::MAX, 0);
    }

    fn leave_to_sweep(&mut self, complete: u64, count: u64) {
        let sweep = self.due.get_or_insert_with(|| Sweep { complete, ..Sweep::default() });
        sweep.complete = sweep.complete.min(complete);
        sweep.waiting += count;
    }

    /// Starts the due sweep, unless another one runs. Returns whether it started.
    pub(super) fn start_sweep(&mut self) -> bool {
        if self.running.is_some() {
            return false;
        }
        let Some(due) = self.due.take() else { return false };
        // It finds and counts the waiting attachments again.
        self.running = Some(Sweep { waiting: 0, ..due });
        true
    }

    /// `None` if no sweep runs, or if it waits for the queue to shrink.
    pub(super) fn sweep_step(&self) -> Option<SweepStep> {
        let sweep = self.running.as_ref()?;
        if self.queue.len() < QUEUE_BUSY {
            return Some(SweepStep::Queue(sweep.after));
        }
        (!sweep.is_counted).then_some(SweepStep::Count(sweep.counted.max(sweep.after)))
    }

    /// Ends a [`SweepStep::Count`]. `last` is the page's last id, or `None` after the last page.
    pub(super) fn count_page(&mut self, last: Option<AttachmentId>, absent: &[AttachmentId]) {
        let waiting = self.unqueued(absent);
        let Some(sweep) = &mut self.running else { return };
        sweep.counted = last;
        sweep.is_counted = last.is_none();
        sweep.waiting += waiting;
    }

    /// Ends a [`SweepStep::Queue`]. `last` is the page's last id.
    pub(super) fn queue_page(&mut self, last: AttachmentId, page: AbsentPage) {
        let waiting = self.unqueued(&page.on_peers) + self.unqueued(&page.unavailable);
        let Some(sweep) = &mut self.running else { return };
        let count = units::to_u64(page.unavailable.len());
        sweep.after = Some(last);
        sweep.queued += units::to_u64(page.on_peers.len());
        // The page may reach past the counted ids.
        sweep.waiting = sweep.waiting.saturating_sub(waiting);
        let found = &mut sweep.unavailable;
        found.count += count;
        found.lost += if page.all_answered { count } else { 0 };
        found.ids.extend(page.unavailable.iter().take(ATTACHMENT_NAMES_MAX - found.ids.len()));
        for complete in page.unavailable.iter().filter_map(|id| self.queue.remove(id)) {
            sweep.complete = sweep.complete.min(complete);
        }
        page.on_peers.into_iter().for_each(|id| self.add(id));
    }

    /// Ends the running sweep. Returns whether it found unavailable attachments.
    pub(super) fn end_sweep(&mut self) -> bool {
        if let Some(sweep) = self.running.take() {
            self.unavailable = sweep.unavailable;
        }
        self.unavailable.count > 0
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    fn id(number: usize) -> AttachmentId {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&units::to_u64(number).to_be_bytes());
        AttachmentId(bytes)
    }

    fn ids(numbers: Range<usize>) -> Vec<AttachmentId> {
        numbers.map(id).collect()
    }

    /// A backlog that is complete through index 10.
    fn complete() -> Backlog {
        let mut backlog = Backlog::new();
        backlog.referenced(10, None);
        assert_eq!(backlog.lacking(10), None);
        assert!(backlog.start_sweep() && !backlog.end_sweep());
        assert_eq!(backlog.lacking(10), Some(0));
        backlog
    }

    /// Runs the sweep until it ends or waits. Peers have all of `named`, and this node has none that it has not
    /// fetched. Returns the number of pages read.
    fn sweep(backlog: &mut Backlog, named: &[AttachmentId]) -> usize {
        let mut pages = 0;
        while let Some(step @ (SweepStep::Queue(after) | SweepStep::Count(after))) = backlog.sweep_step() {
            let rest = named.iter().skip(named.partition_point(|id| Some(*id) <= after));
            let on_peers: Vec<AttachmentId> = rest.take(ATTACHMENT_NAMES_MAX).copied().collect();
            match (step, on_peers.last().copied()) {
                (SweepStep::Count(_), last) => backlog.count_page(last, &on_peers),
                (_, Some(last)) => backlog.queue_page(last, AbsentPage { on_peers, ..AbsentPage::default() }),
                (_, None) => assert!(!backlog.end_sweep()),
            }
            pages += 1;
        }
        pages
    }

    #[test]
    fn catching_up_counts_down_exactly_and_reads_each_page_at_most_twice() {
        let named = ids(0..3 * ATTACHMENTS_MISSING_MAX);
        let mut backlog = Backlog::new();
        backlog.referenced(10, None);
        backlog.start_sweep();
        let mut pages = sweep(&mut backlog, &named);
        let mut left = units::to_u64(named.len());
        while left > 0 {
            assert_eq!((backlog.missing(), backlog.lacking(10)), (left, Some(left)));
            let batch = backlog.next(None, 1_000);
            assert!(!batch.is_empty());
            left -= units::to_u64(batch.len());
            for id in batch {
                backlog.fetched(id);
            }
            pages += sweep(&mut backlog, &named);
        }
        assert_eq!(backlog.lacking(10), Some(0));
        assert!(pages <= 2 * (named.len().div_ceil(ATTACHMENT_NAMES_MAX) + 1), "{pages}");
    }

    #[test]
    fn later_references_and_routine_sweeps_leave_earlier_indexes_complete() {
        let mut backlog = complete();
        assert_eq!(backlog.lacking(11), None);
        backlog.referenced(20, Some(ids(0..2)));
        backlog.request_sweep();
        backlog.start_sweep();
        assert_eq!((backlog.lacking(10), backlog.lacking(11)), (Some(0), Some(2)));
        for id in ids(0..2) {
            backlog.fetched(id);
        }
        assert_eq!(backlog.lacking(20), Some(0));
    }

    #[test]
    fn count_is_exact_when_the_log_is_replayed_during_a_sweep() {
        let named = ids(0..2 * ATTACHMENTS_MISSING_MAX);
        let (early, late) = named.split_at(2 * QUEUE_BUSY);
        // The replay is either too fast to be listed, or overflows the queue.
        for replayed in [None, Some(late.to_vec())] {
            let mut backlog = Backlog::new();
            backlog.start_sweep();
            sweep(&mut backlog, early);
            backlog.referenced(20, replayed);
            backlog.referenced(30, Some(late.iter().rev().take(10).copied().collect()));
            assert_ne!(backlog.lacking(20), Some(0));
            assert!(backlog.start_sweep());
            sweep(&mut backlog, &named);
            assert_eq!(backlog.missing(), units::to_u64(named.len()));
        }
    }

    #[test]
    fn queued_attachment_without_a_copy_is_listed_as_unavailable_after_the_sweep() {
        let mut backlog = complete();
        backlog.referenced(20, Some(ids(0..1)));
        backlog.request_sweep();
        backlog.start_sweep();
        backlog.queue_page(id(0), AbsentPage { unavailable: ids(0..1), ..AbsentPage::default() });
        assert_eq!(backlog.lacking(20), None);
        assert!(backlog.end_sweep());
        assert_eq!((backlog.lacking(20), backlog.unavailable()), (Some(0), Some(ids(0..1))));
        assert_eq!((backlog.missing(), backlog.lost()), (1, 0));
    }

    #[test]
    fn unavailable_attachments_count_once_when_peers_return() {
        let named = ids(0..3 * ATTACHMENT_NAMES_MAX);
        let mut backlog = Backlog::new();
        backlog.start_sweep();
        for page in named.chunks(ATTACHMENT_NAMES_MAX) {
            let last = *page.last().unwrap();
            backlog.queue_page(last, AbsentPage { unavailable: page.to_vec(), ..AbsentPage::default() });
        }
        assert!(backlog.end_sweep());
        assert_eq!(backlog.unavailable(), None);
        backlog.request_sweep();
        backlog.start_sweep();
        sweep(&mut backlog, &named);
        backlog.fetched(id(0));
        assert_eq!(backlog.missing(), units::to_u64(named.len() - 1));
    }

    #[test]
    fn failed_fetches_do_not_block_a_sweep_and_still_count() {
        let mut backlog = complete();
        backlog.request_sweep();
        backlog.start_sweep();
        backlog.referenced(20, Some(ids(0..QUEUE_BUSY + 5)));
        assert_eq!(backlog.sweep_step(), Some(SweepStep::Count(None)));
        for id in ids(0..100) {
            backlog.failed(id, true);
        }
        assert_eq!(backlog.sweep_step(), Some(SweepStep::Queue(None)));
        assert_eq!(backlog.lacking(20), Some(units::to_u64(QUEUE_BUSY + 5)));
    }

    #[test]
    fn queue_is_read_round_robin() {
        let mut backlog = complete();
        backlog.referenced(20, Some(ids(0..3)));
        assert_eq!(backlog.next(Some(id(1)), 64), [id(2), id(0), id(1)]);
    }
}
