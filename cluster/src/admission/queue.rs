//! The queue in front of Raft, with load shedding.
//!
//! Invariant: a limited number of proposals is inside Raft at once, and the others wait in FIFO order. A queue that
//! never empties would make every request late. So if every proposal during one `INTERVAL` waits longer than `TARGET`,
//! the queue starts to refuse proposals that waited too long. Nothing is written for a refused proposal. This is CoDel
//! (Nichols and Jacobson, "Controlling Queue Delay", ACM Queue 2012) as adapted for servers (Maurer, "Fail at Scale",
//! ACM Queue 2015).

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tally::units;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::runtime::{self, Instant};

/// Maximum number of proposals inside Raft at once, if all voters are near. It is enough for several large groups.
const SLOTS: u64 = 256;
/// Further slots for each millisecond of round trip, for proposals that only wait for the network.
const SLOTS_PER_MS: u64 = 16;
/// A semaphore has a fixed size, so a slot is a share of its permits. This is also the highest number of slots.
const PERMITS: u16 = 4_096;
/// CoDel's target delay: a proposal may wait this long without indicating overload.
const TARGET: Duration = Duration::from_millis(50);
/// Load shedding starts once queueing delay has stayed above `TARGET` for this long. The backlog after an election
/// clears sooner, so it does not trigger shedding.
const INTERVAL: Duration = Duration::from_millis(500);
/// While shedding, proposals that waited longer than this are refused.
const WAIT_MAX: Duration = Duration::from_millis(100);

/// A FIFO semaphore that sheds load when waits stay long.
pub(crate) struct Queue {
    slots: Semaphore,
    delay: Mutex<Delay>,
    refused: AtomicU64,
}

impl Default for Queue {
    fn default() -> Self {
        Self { slots: Semaphore::new(PERMITS.into()), delay: Mutex::default(), refused: AtomicU64::new(0) }
    }
}

/// CoDel's state.
#[derive(Default)]
struct Delay {
    /// End of the current interval.
    ends: Option<Instant>,
    shortest: Duration,
    is_standing: bool,
}

/// The proposal was shed, or its deadline passed in the queue.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct QueueOverload;

impl Queue {
    /// Waits for a slot. `distance` is the round trip to the nearest majority.
    pub(crate) async fn enter(
        &self,
        distance: Duration,
        deadline: Instant,
    ) -> Result<SemaphorePermit<'_>, QueueOverload> {
        let slots = SLOTS + SLOTS_PER_MS * units::millis(distance);
        let share = u32::try_from(u64::from(PERMITS) / slots).unwrap_or_default().max(1);
        let began = runtime::now();
        let slot = match self.slots.try_acquire_many(share) {
            Ok(slot) => Ok(slot),
            Err(_) => {
                match runtime::timeout(runtime::remaining(deadline), self.slots.acquire_many(share)).await {
                    Ok(Ok(slot)) => Ok(slot),
                    Ok(Err(_)) | Err(_) => Err(QueueOverload),
                }
            }
        };
        let now = runtime::now();
        let waited = runtime::since(began);
        let overlong = self.delay.lock().note(now, waited);
        if overlong || slot.is_err() {
            self.refused.fetch_add(1, Ordering::Relaxed);
            return Err(QueueOverload);
        }
        slot
    }

    pub(crate) fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }
}

impl Delay {
    /// Records how long a proposal waited in the queue, and returns whether to refuse it.
    fn note(&mut self, now: Instant, waited: Duration) -> bool {
        if self.ends.is_none_or(|ends| now >= ends) {
            // Use the previous interval's waiting times only if it ended recently. Older ones say nothing about the
            // current queue.
            let just_ended = self.ends.is_some_and(|ends| now < ends + INTERVAL);
            self.is_standing = just_ended && self.shortest > TARGET;
            self.ends = Some(now + INTERVAL);
            self.shortest = waited;
        } else {
            self.shortest = self.shortest.min(waited);
        }
        self.is_standing && waited > WAIT_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Duration = Duration::from_millis(150);

    fn later(begin: Instant, ms: u64) -> Instant {
        begin + Duration::from_millis(ms)
    }

    #[tokio::test]
    async fn codel_sheds_standing_queue_but_not_burst() {
        let mut delay = Delay::default();
        let begin = runtime::now();
        for ms in (0..500).step_by(10) {
            assert!(!delay.note(later(begin, ms), LONG), "{ms}");
        }
        assert!(delay.note(later(begin, 500), LONG));
        assert!(!delay.note(later(begin, 510), Duration::from_millis(90)), "it waited less");
        // One proposal does not wait at all, so the queue has drained. Nothing is shed in the next interval.
        assert!(!delay.note(later(begin, 600), Duration::ZERO));
        assert!(!delay.note(later(begin, 1_100), LONG));
        // After an idle period, a burst is tolerated again.
        assert!(!delay.note(later(begin, 5_000), LONG));
        assert!(!delay.note(later(begin, 5_100), LONG));
        assert!(delay.note(later(begin, 5_500), LONG));
    }

    #[tokio::test(start_paused = true)]
    async fn request_waits_for_queue_slot_until_deadline() {
        let queue = Queue::default();
        let deadline = later(runtime::now(), 1_000);
        let mut taken = Vec::new();
        for _ in 0..SLOTS {
            taken.push(queue.enter(Duration::ZERO, deadline).await.unwrap());
        }
        assert_eq!(queue.slots.available_permits(), 0);
        assert_eq!(queue.enter(Duration::ZERO, later(runtime::now(), 20)).await.err(), Some(QueueOverload));
        assert_eq!(queue.refused(), 1);
        let (first, ()) = tokio::join!(queue.enter(Duration::ZERO, deadline), async { drop(taken.pop()) });
        assert!(first.is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn distant_voters_get_more_slots() {
        let queue = Queue::default();
        let mut taken = Vec::new();
        while let Ok(slot) = queue.enter(Duration::from_millis(60), runtime::now()).await {
            taken.push(slot);
        }
        assert_eq!(taken.len(), 1_365);
    }
}
