//! A fixed number of slots, with a limit per client address.
//!
//! Acquiring never waits: the error says whether the address or the whole pool is at its limit. Slots are released on
//! drop.

use std::net::IpAddr;
use std::sync::Arc;

use api_contract::error::{Code, Problem};
use api_http::{AddressCounters, Share};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// A pool of slots with a per-address limit. Clones share the pool.
#[derive(Clone)]
pub struct SlotPool {
    all: Arc<Semaphore>,
    by_address: AddressCounters,
    each: u32,
}

/// One slot, released on drop.
pub struct SlotPermit {
    _of_all: OwnedSemaphorePermit,
    _of_address: Share,
}

impl SlotPool {
    /// Creates `all` slots. A single client address may hold at most `each` of them.
    pub fn new(all: usize, each: u32) -> Self {
        Self { all: Arc::new(Semaphore::new(all)), by_address: AddressCounters::default(), each }
    }

    /// Takes a slot. Fails with 429 if `address` has reached its per-address limit, and with 503 if no slot is free.
    pub fn take(&self, address: IpAddr) -> Result<SlotPermit, Problem> {
        let share = self.by_address.enter(address, self.each).ok_or_else(address_busy)?;
        let place = Arc::clone(&self.all).try_acquire_owned();
        let place = place.map_err(|_| Problem::new(Code::Overloaded))?;
        Ok(SlotPermit { _of_all: place, _of_address: share })
    }

    /// Takes all free slots.
    #[cfg(any(test, feature = "fixture"))]
    #[allow(clippy::missing_panics_doc, clippy::unwrap_used, reason = "for tests")]
    pub fn take_all(&self) -> OwnedSemaphorePermit {
        let left = u32::try_from(self.all.available_permits()).unwrap();
        Arc::clone(&self.all).try_acquire_many_owned(left).unwrap()
    }
}

/// The 429 for an address that has reached its limit. Slots are freed as requests finish, so retry after a second.
pub fn address_busy() -> Problem {
    let detail = texts::address_busy();
    Problem { retry_after_s: Some(1), ..Problem::with_detail(Code::TooManyRequests, detail) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_are_limited_per_address_and_freed_on_drop() {
        let places = SlotPool::new(3, 2);
        let (first, second) = (IpAddr::from([192, 0, 2, 1]), IpAddr::from([192, 0, 2, 2]));
        let refused = |address| places.take(address).err().map(|problem| problem.code);
        let mut held = vec![places.take(first).unwrap(), places.take(first).unwrap()];
        assert_eq!(refused(first), Some(Code::TooManyRequests));
        held.push(places.take(second).unwrap());
        assert_eq!(refused(second), Some(Code::Overloaded), "all are taken");
        held.clear();
        assert_eq!((refused(first), refused(second)), (None, None));
    }
}
