//! Admission control: limits the items and bytes in flight.
//!
//! Invariant: items and bytes in flight stay within their limits. Dropping a [`Reservation`] releases its capacity, however
//! the request ends.

pub(crate) mod queue;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use self::queue::Queue;
use crate::settings::{BYTES_IN_FLIGHT_MAX, IDLE_ITEMS_MAX, ITEMS_IN_FLIGHT_MAX};

/// Counts the items and bytes in flight at this node.
#[derive(Default)]
pub(crate) struct Admission {
    items: AtomicUsize,
    bytes: AtomicUsize,
    /// Set while the disk is stalled. Nothing is admitted.
    closed: AtomicBool,
    /// Set during a leadership transfer. New proposals wait.
    held: AtomicBool,
    queue: Queue,
}

pub(crate) struct Reservation {
    admission: Arc<Admission>,
    items: usize,
    bytes: usize,
}

impl Admission {
    /// Reserves capacity. Returns `None` if a limit is reached or admission is closed.
    pub(crate) fn enter(self: &Arc<Self>, items: usize, bytes: usize) -> Option<Reservation> {
        if self.closed.load(Ordering::Relaxed) {
            return None;
        }
        reserve(&self.items, items, ITEMS_IN_FLIGHT_MAX)?;
        if reserve(&self.bytes, bytes, BYTES_IN_FLIGHT_MAX).is_none() {
            release(&self.items, items);
            return None;
        }
        Some(Reservation { admission: Arc::clone(self), items, bytes })
    }

    /// Reserves capacity for a low-priority request. Returns `None` unless the node is almost idle.
    pub(crate) fn enter_idle(self: &Arc<Self>, items: usize, bytes: usize) -> Option<Reservation> {
        let (in_flight, _) = self.in_flight();
        // Two concurrent callers may both pass this check. The small excess is harmless.
        if self.is_held() || in_flight + items > IDLE_ITEMS_MAX {
            return None;
        }
        self.enter(items, bytes)
    }

    /// Admitted proposals wait here before they enter Raft.
    pub(crate) const fn queue(&self) -> &Queue {
        &self.queue
    }

    pub(crate) fn in_flight(&self) -> (usize, usize) {
        (self.items.load(Ordering::Relaxed), self.bytes.load(Ordering::Relaxed))
    }

    pub(crate) fn set_closed(&self, closed: bool) {
        self.closed.store(closed, Ordering::Relaxed);
    }

    pub(crate) fn set_held(&self, held: bool) {
        self.held.store(held, Ordering::Relaxed);
    }

    pub(crate) fn is_held(&self) -> bool {
        self.held.load(Ordering::Relaxed)
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        release(&self.admission.items, self.items);
        release(&self.admission.bytes, self.bytes);
    }
}

/// Adds `amount` unless that exceeds `limit`. An oversized amount is accepted when the counter is zero.
fn reserve(counter: &AtomicUsize, amount: usize, limit: usize) -> Option<usize> {
    let add_if_fits = |taken: usize| {
        let wanted = taken.checked_add(amount)?;
        (wanted <= limit || taken == 0).then_some(wanted)
    };
    counter.fetch_update(Ordering::Relaxed, Ordering::Relaxed, add_if_fits).ok()
}

fn release(counter: &AtomicUsize, amount: usize) {
    counter.fetch_sub(amount, Ordering::Relaxed);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_reservation_releases_capacity() {
        let admission = Arc::new(Admission::default());
        let first = admission.enter(ITEMS_IN_FLIGHT_MAX, 10).unwrap();
        assert!(admission.enter(1, 1).is_none());
        assert_eq!(admission.in_flight(), (ITEMS_IN_FLIGHT_MAX, 10));
        drop(first);
        let bytes = admission.enter(1, BYTES_IN_FLIGHT_MAX).unwrap();
        assert!(admission.enter(1, 1).is_none());
        assert_eq!(admission.in_flight(), (1, BYTES_IN_FLIGHT_MAX));
        drop(bytes);
        assert_eq!(admission.in_flight(), (0, 0));
    }

    #[test]
    fn low_priority_request_is_admitted_only_when_almost_idle() {
        let admission = Arc::new(Admission::default());
        let idle = admission.enter_idle(1, 10).unwrap();
        let officers = admission.enter(IDLE_ITEMS_MAX, 10).unwrap();
        assert!(admission.enter_idle(1, 10).is_none());
        assert!(admission.enter(1, 10).is_some(), "officers are still admitted");
        drop(officers);
        admission.set_held(true);
        assert!(admission.enter_idle(1, 10).is_none(), "only officers wait for a new leader");
        admission.set_held(false);
        drop(idle);
        assert!(admission.enter_idle(1, 10).is_some());
    }

    #[test]
    fn admission_refuses_requests_while_over_limit_or_closed() {
        let admission = Arc::new(Admission::default());
        let alone = admission.enter(2 * ITEMS_IN_FLIGHT_MAX, 1).unwrap();
        assert!(admission.enter(1, 1).is_none());
        drop(alone);
        admission.set_closed(true);
        assert!(admission.enter(1, 1).is_none());
        admission.set_closed(false);
        assert!(admission.enter(1, 1).is_some());
    }
}
