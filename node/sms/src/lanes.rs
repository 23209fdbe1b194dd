//! Chooses the next submission or answer to send.
//!
//! Invariant: each sender has one item in flight at most, and its items keep their order. A sender that must wait
//! delays no other. Times are milliseconds on a monotonic clock.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use api_contract::client::Backoff;

use super::sender::Sender;

/// The period to which a sender's rate limit applies.
const WINDOW_MS: u64 = 10 * 60 * 1_000;
/// The pause after the first failure. It doubles with each further failure.
const BACKOFF_FIRST_MS: u64 = 250;
const BACKOFF_MS_MAX: u64 = 5_000;
/// The longest `Retry-After` that is obeyed.
const DELAY_MS_MAX: u64 = WINDOW_MS;

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Attempt<T> {
    /// The receiver gave a final response to the item that was sent.
    Done(T),
    /// The item itself is wrong, and a retry cannot succeed.
    Invalid(String),
    /// This sender must wait for this many milliseconds.
    Throttled(u64),
    /// The destination (the cluster or the SMS provider) is failing, so the items of all senders wait.
    Failed(String),
}

impl<T: Send + 'static> Attempt<T> {
    /// Runs `work` in its own task, so that a panic is a failed attempt. Without any result, the lane would stay busy.
    pub(super) async fn run(work: impl Future<Output = Self> + Send + 'static) -> Self {
        tokio::spawn(work).await.unwrap_or_else(|error| Self::Failed(error.to_string()))
    }
}

#[derive(Default)]
struct Lane {
    numbers: VecDeque<u64>,
    window_ends: u64,
    /// Items finished in the current rate limit window.
    count: usize,
}

/// A queue for each sender.
pub(super) struct Lanes {
    queues: BTreeMap<Sender, Lane>,
    /// The next item of each idle sender (one with nothing in flight), sorted by when the item may be sent.
    due: BTreeSet<(u64, u64, Sender)>,
    rate: usize,
    free_slots: usize,
    paused_until: u64,
    backoff: Backoff,
}

impl Lanes {
    /// `rate` limits the items per sender in ten minutes.
    pub(super) fn new(rate: usize, in_flight_max: usize) -> Self {
        let (queues, due) = (BTreeMap::new(), BTreeSet::new());
        let backoff = Backoff::new(BACKOFF_FIRST_MS, BACKOFF_MS_MAX);
        Self { queues, due, rate, free_slots: in_flight_max, paused_until: 0, backoff }
    }

    pub(super) fn waiting(&self, sender: &Sender) -> usize {
        self.queues.get(sender).map_or(0, |lane| lane.numbers.len())
    }

    pub(super) fn push(&mut self, sender: &Sender, number: u64) {
        self.queues.entry(sender.clone()).or_default().numbers.push_back(number);
        if self.waiting(sender) == 1 {
            self.schedule(sender, 0);
        }
    }

    fn schedule(&mut self, sender: &Sender, not_before: u64) {
        if let Some(lane) = self.queues.get(sender)
            && let Some(number) = lane.numbers.front()
        {
            let allowed = if lane.count < self.rate { 0 } else { lane.window_ends };
            self.due.insert((not_before.max(allowed), *number, sender.clone()));
        }
    }

    /// Takes the next item that is due. The item is in flight until [`Self::finish`].
    pub(super) fn start(&mut self, now: u64) -> Option<(Sender, u64)> {
        let (at, ..) = self.due.first().filter(|_| self.free_slots > 0 && now >= self.paused_until)?;
        if *at > now {
            return None;
        }
        self.free_slots -= 1;
        self.due.pop_first().map(|(_, number, sender)| (sender, number))
    }

    /// Records the result of an attempt to send the first item in a sender's queue. Removes the item unless it needs a
    /// retry.
    pub(super) fn finish<T>(&mut self, sender: &Sender, attempt: &Attempt<T>, now: u64) {
        self.free_slots += 1;
        let not_before = match attempt {
            Attempt::Done(_) | Attempt::Invalid(_) => {
                self.backoff.reset();
                self.remove_first(sender, now);
                0
            }
            Attempt::Throttled(delay_ms) => now + (*delay_ms).clamp(BACKOFF_FIRST_MS, DELAY_MS_MAX),
            Attempt::Failed(_) => {
                if now >= self.paused_until {
                    self.paused_until = now + self.backoff.next_ms();
                }
                self.paused_until
            }
        };
        self.schedule(sender, not_before);
    }

    fn remove_first(&mut self, sender: &Sender, now: u64) {
        if let Some(lane) = self.queues.get_mut(sender) {
            if now >= lane.window_ends {
                (lane.window_ends, lane.count) = (now + WINDOW_MS, 0);
            }
            lane.count += 1;
            lane.numbers.pop_front();
        }
    }

    /// Removes the empty queues whose rate limit window has ended.
    pub(super) fn expire(&mut self, now: u64) {
        self.queues.retain(|_, lane| !lane.numbers.is_empty() || now < lane.window_ends);
    }
}
