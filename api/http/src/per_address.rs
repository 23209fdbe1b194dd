//! Counts the use of a limited resource per client address, in a fixed-size hash table.
//!
//! The table never grows. Colliding addresses share a counter, which can only make the limit stricter. The hash is
//! keyed with a secret, so clients cannot choose collisions. Dropping a [`Share`] decrements its counter.

use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::address::subscriber;

/// Number of counters in the table. Together they take 64 KiB.
const CELLS: usize = 1 << 14;

/// Usage counters per client address. Clones share the table.
#[derive(Clone)]
pub struct AddressCounters {
    secret: RandomState,
    cells: Arc<[AtomicU32]>,
}

impl Default for AddressCounters {
    fn default() -> Self {
        let cells = std::iter::repeat_with(AtomicU32::default).take(CELLS).collect();
        Self { secret: RandomState::new(), cells }
    }
}

impl AddressCounters {
    /// Takes one unit of the resource for `address`. Returns `None` if the address has reached the limit, `most`.
    pub fn enter(&self, address: IpAddr, most: u32) -> Option<Share> {
        let cell = self.cell(address);
        let more = |taken: u32| (taken < most).then(|| taken + 1);
        let counter = self.cells.get(cell)?;
        counter.fetch_update(Ordering::Relaxed, Ordering::Relaxed, more).ok()?;
        Some(Share { cells: Arc::clone(&self.cells), cell })
    }

    fn cell(&self, address: IpAddr) -> usize {
        cell_of(&self.secret, self.cells.len(), address)
    }
}

/// The index of `address` in a table of `cells` entries.
pub(super) fn cell_of(secret: &RandomState, cells: usize, address: IpAddr) -> usize {
    let hash = secret.hash_one(subscriber(address));
    usize::try_from(hash % cells as u64).unwrap_or_default()
}

/// One unit of a limited resource, counted against a client address. Dropping it releases the unit.
pub struct Share {
    cells: Arc<[AtomicU32]>,
    cell: usize,
}

impl Drop for Share {
    fn drop(&mut self) {
        if let Some(counter) = self.cells.get(self.cell) {
            counter.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

/// Returns how many slots one address may use. `open` is the number of slots in use. The limit is 1/4 of `capacity`, or
/// 1/32 once half of all slots are in use. The limit is never below 64, so small listeners have no effective
/// per-address limit.
pub(super) fn per_address_limit(capacity: usize, open: usize) -> u32 {
    const SHARE_MIN: usize = 64;
    let half_full = open * 2 >= capacity;
    let part = if half_full { capacity / 32 } else { capacity / 4 };
    u32::try_from(part.max(SHARE_MIN)).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn dropping_a_permit_frees_per_address_capacity() {
        let counters = AddressCounters::default();
        let first = counters.enter(address("192.0.2.1"), 2);
        let second = counters.enter(address("::ffff:192.0.2.1"), 2);
        assert!(first.is_some() && second.is_some());
        assert!(counters.enter(address("192.0.2.1"), 2).is_none());
        drop(second);
        assert!(counters.enter(address("192.0.2.1"), 2).is_some());
    }

    #[test]
    fn address_limit_shrinks_when_slots_are_scarce() {
        assert_eq!(per_address_limit(4_096, 0), 1_024);
        assert_eq!(per_address_limit(4_096, 2_048), 128);
        assert_eq!(per_address_limit(4, 4), 64);
    }
}
