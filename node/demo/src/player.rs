//! Submits forms at the pace of the arrival curve, or as fast as the cluster accepts them if that is slower.
//!
//! Invariant: every form is retried with the same idempotency key until it is acknowledged or refused, however many
//! nodes die. Only then does it count as done. At most [`BATCHES_MAX`] batches are in flight.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use api_contract::client::Backoff;
use tally::units;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

use super::count::StationForm;
use super::curve::Curve;
use super::official::{self, Votes};

const BATCH_FORMS_MAX: usize = 250;
/// Maximum number of stations that are queued and sorted as one group. An interrupted demo resends the whole group.
const QUEUED_MAX: usize = 300_000;
const BATCHES_MAX: usize = 6;
/// Interval for checking the simulated clock.
const TICK: Duration = Duration::from_millis(50);
const REPORT_EVERY: Duration = Duration::from_secs(2);
const BACKOFF: Backoff = Backoff::new(50, 1_000);

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Ending {
    /// Stored, by this attempt or an earlier one.
    Played,
    /// The outcome is unknown, or the refusal is temporary. Resend the form with the same idempotency key.
    Later,
    /// Refused permanently.
    Refused(String),
}

pub(super) trait FormSink: Send + Sync + 'static {
    /// Submits forms to the node selected by `turn`. Returns one outcome per form, in order, or `None` if the node did
    /// not respond.
    fn submit(&self, turn: usize, forms: &[StationForm]) -> impl Future<Output = Option<Vec<Ending>>> + Send;
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct PlayProgress {
    /// Total number of forms to submit.
    pub(super) whole: u64,
    pub(super) played: u64,
    /// All forms before this position are stored or refused.
    pub(super) frontier: u64,
    pub(super) refused: u64,
    /// Reason for the first refusal.
    pub(super) refusal: Option<String>,
    /// Forms stored in the last second.
    pub(super) per_second: u64,
    /// Simulated time on election day, in milliseconds since noon.
    pub(super) night_ms: u64,
    /// Sum of the votes of all forms so far, including forms that are not stored yet.
    pub(super) votes: Votes,
}

#[derive(Clone, Debug)]
pub(super) struct ArrivalSchedule {
    pub(super) curve: Curve,
    /// Playback speed, as a multiple of real time.
    pub(super) speed: u64,
    /// Forms from this position on wait, even if they are due. `--faults` keeps forms for each fault that way.
    pub(super) limit: Arc<AtomicU64>,
}

struct BatchDelivery {
    stretch_end: u64,
    forms: u64,
    refused: u64,
    refusal: Option<String>,
}

pub(super) struct Player<C, F> {
    sink: Arc<C>,
    forms: F,
    pace: ArrivalSchedule,
    /// Number of forms taken from the iterator so far.
    next: u64,
    /// Batches started so far. Each batch tries a different node first, in round-robin order.
    batches: usize,
    /// Forms that are due but not yet sent, in reverse order of sending.
    queue: Vec<StationForm>,
    /// Forms that are queued together make up a group. This maps each group's end position (the value of `next`) to the
    /// number of its forms that have no outcome yet.
    unfinished: BTreeMap<u64, u64>,
    in_flight: JoinSet<BatchDelivery>,
    status: PlayProgress,
}

impl<C: FormSink, F: Iterator<Item = StationForm>> Player<C, F> {
    /// `whole` is the total number of forms. The first `done` forms are already stored, and are skipped.
    pub(super) fn new(sink: Arc<C>, forms: F, pace: ArrivalSchedule, whole: u64, done: u64) -> Self {
        let mut player = Self {
            sink,
            forms,
            pace,
            next: 0,
            batches: 0,
            queue: Vec::new(),
            unfinished: BTreeMap::new(),
            in_flight: JoinSet::new(),
            status: PlayProgress { whole, ..PlayProgress::default() },
        };
        while player.next < done && player.take().is_some() {}
        player.status.played = player.next;
        player.status.frontier = player.next;
        player
    }

    fn take(&mut self) -> Option<StationForm> {
        let form = self.forms.next()?;
        official::add(&mut self.status.votes, &form.form.votes);
        self.next += 1;
        Some(form)
    }

    /// Submits forms until each is stored or refused. Calls `report` every two seconds and at the end.
    pub(super) async fn play<E>(
        mut self,
        mut report: impl FnMut(&PlayProgress) -> Result<(), E>,
    ) -> Result<PlayProgress, E> {
        let began = Instant::now();
        let night_began = self.pace.curve.time_ms(self.status.whole, self.next);
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut reported, mut played_then) = (began, self.status.played);
        while self.next < self.status.whole || !self.in_flight.is_empty() {
            tokio::select! {
                Some(done) = self.in_flight.join_next() => {
                    // The join cannot fail: batches do not panic, and are cancelled only when the set is dropped.
                    if let Ok(delivered) = done {
                        self.record(&delivered);
                    }
                }
                _ = ticks.tick() => {}
            }
            let elapsed = units::millis(began.elapsed());
            self.status.night_ms = (night_began + elapsed * self.pace.speed).min(self.pace.curve.length_ms());
            self.send_what_is_due();
            let since = reported.elapsed();
            if since >= REPORT_EVERY {
                let fresh = (self.status.played - played_then) * 1000;
                let millis = units::millis(since);
                self.status.per_second = fresh / millis;
                (reported, played_then) = (Instant::now(), self.status.played);
                report(&self.status)?;
            }
        }
        report(&self.status)?;
        Ok(self.status)
    }

    /// Queues the forms that are due. Sorts them by station code, so that each batch updates only a few regions' sums.
    fn queue_what_is_due(&mut self) {
        let due = self.pace.curve.arrived(self.status.whole, self.status.night_ms);
        let due = due.min(self.pace.limit.load(Ordering::Relaxed));
        while self.next < due && self.queue.len() < QUEUED_MAX {
            let Some(form) = self.take() else {
                // The forms ran out before the expected total was reached, so lower the total.
                self.status.whole = self.next;
                break;
            };
            self.queue.push(form);
        }
        if !self.queue.is_empty() {
            self.queue.sort_unstable_by_key(|form| Reverse(form.place.code));
            self.unfinished.insert(self.next, units::to_u64(self.queue.len()));
        }
    }

    fn send_what_is_due(&mut self) {
        while self.in_flight.len() < BATCHES_MAX {
            if self.queue.is_empty() {
                self.queue_what_is_due();
            }
            let batch = self.queue.split_off(self.queue.len().saturating_sub(BATCH_FORMS_MAX));
            if batch.is_empty() {
                break;
            }
            let turn = self.batches;
            self.batches += 1;
            self.in_flight.spawn(deliver(Arc::clone(&self.sink), turn, self.next, batch));
        }
    }

    fn record(&mut self, delivered: &BatchDelivery) {
        let status = &mut self.status;
        status.refused += delivered.refused;
        if status.refusal.is_none() {
            status.refusal.clone_from(&delivered.refusal);
        }
        status.played += delivered.forms - delivered.refused;
        if let Some(left) = self.unfinished.get_mut(&delivered.stretch_end) {
            *left -= delivered.forms;
        }
        while let Some(stretch) = self.unfinished.first_entry().filter(|stretch| *stretch.get() == 0) {
            status.frontier = stretch.remove_entry().0;
        }
    }
}

/// Submits a batch to one node after another until each form has an outcome.
async fn deliver<C: FormSink>(
    sink: Arc<C>,
    mut turn: usize,
    stretch_end: u64,
    batch: Vec<StationForm>,
) -> BatchDelivery {
    let forms = units::to_u64(batch.len());
    let mut delivered = BatchDelivery { stretch_end, forms, refused: 0, refusal: None };
    let mut left = batch;
    let mut backoff = BACKOFF;
    loop {
        let endings = sink.submit(turn, &left).await;
        if let Some(endings) = endings.filter(|endings| endings.len() == left.len()) {
            let before = left.len();
            let mut later = Vec::new();
            for (form, ending) in left.into_iter().zip(endings) {
                match ending {
                    Ending::Played => {}
                    Ending::Later => later.push(form),
                    Ending::Refused(why) => {
                        delivered.refused += 1;
                        delivered.refusal.get_or_insert(format!("{}: {why}", form.place.code));
                    }
                }
            }
            left = later;
            if left.is_empty() {
                return delivered;
            }
            if left.len() < before {
                backoff.reset();
            }
        }
        turn += 1;
        sleep(Duration::from_millis(backoff.next_ms())).await;
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use std::collections::BTreeSet;
    use tally::region::StationCode;

    use super::super::count::SEED;
    use super::super::play::Play;
    use super::super::register::Register;
    use super::*;

    /// Mocks three nodes: one is down, one loses its responses, and one stores half of a batch and defers the rest.
    #[derive(Default)]
    struct FlakySink {
        taken: Mutex<BTreeSet<StationCode>>,
        refused: Option<StationCode>,
    }

    impl FormSink for FlakySink {
        async fn submit(&self, turn: usize, forms: &[StationForm]) -> Option<Vec<Ending>> {
            let mut taken = self.taken.lock();
            let mut take = |form: &StationForm| {
                if Some(form.place.code) == self.refused {
                    return Ending::Refused("not-found".to_owned());
                }
                taken.insert(form.place.code);
                Ending::Played
            };
            match turn % 3 {
                0 => None,
                1 => {
                    for form in forms {
                        take(form);
                    }
                    None
                }
                _ => Some(
                    forms
                        .iter()
                        .enumerate()
                        .map(|(place, form)| if place % 2 == 0 { take(form) } else { Ending::Later })
                        .collect(),
                ),
            }
        }
    }

    fn forms() -> Vec<StationForm> {
        Play::new(&Register::shipped().unwrap(), SEED).unwrap().take(1_000).collect()
    }

    async fn play(sink: Arc<FlakySink>, played: u64) -> PlayProgress {
        let pace = ArrivalSchedule {
            curve: Curve::shipped().unwrap(),
            speed: 1_000_000,
            limit: Arc::new(u64::MAX.into()),
        };
        Player::new(sink, forms().into_iter(), pace, 1_000, played).play(|_| Ok::<(), ()>(())).await.unwrap()
    }

    fn expected() -> Votes {
        let mut votes = [0; 3];
        for station in forms() {
            official::add(&mut votes, &station.form.votes);
        }
        votes
    }

    #[tokio::test]
    async fn demo_submits_all_forms_despite_node_failures() {
        let sink = Arc::new(FlakySink::default());
        let status = play(Arc::clone(&sink), 0).await;
        assert_eq!((status.whole, status.played, status.frontier), (1_000, 1_000, 1_000));
        assert_eq!(status.votes, expected());
        assert_eq!(sink.taken.lock().len(), 1_000);
    }

    #[tokio::test]
    async fn refused_form_is_reported_without_blocking_others() {
        let victim = forms()[300].place.code;
        let sink = Arc::new(FlakySink { refused: Some(victim), ..FlakySink::default() });
        let status = play(sink, 0).await;
        assert_eq!((status.played, status.frontier, status.refused), (999, 1_000, 1));
        assert_eq!(status.refusal, Some(format!("{victim}: not-found")));
    }

    #[tokio::test]
    async fn resumed_demo_skips_already_stored_forms() {
        let sink = Arc::new(FlakySink::default());
        let again = play(Arc::clone(&sink), 400).await;
        assert_eq!((again.played, again.votes), (1_000, expected()));
        let rest = forms().into_iter().skip(400);
        assert_eq!(*sink.taken.lock(), rest.map(|station| station.place.code).collect());
    }
}
