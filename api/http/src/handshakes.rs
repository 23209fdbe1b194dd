//! Limits concurrent TLS handshakes, which cost the server far more than they cost the client.
//!
//! A client first queues for a per-address slot and only then for a global slot, so one address cannot fill the global
//! queue. The per-address slots are in a fixed-size hash table; addresses whose hashes collide share an entry.

use std::hash::RandomState;
use std::net::IpAddr;

use tokio::sync::{Semaphore, SemaphorePermit};

use super::per_address::cell_of;

/// Number of per-address semaphores (40 KiB).
const CELLS: usize = 1 << 10;
/// Each address may run at least this many concurrent handshakes.
const SHARE_MIN: usize = 8;

/// The global and per-address handshake slots of a listener.
pub(super) struct Handshakes {
    all: Semaphore,
    secret: RandomState,
    by_address: Box<[Semaphore]>,
}

/// The permits that one handshake holds: a global permit and a per-address permit. A proxy needs no per-address permit.
pub(super) type Handshake<'a> = (SemaphorePermit<'a>, Option<SemaphorePermit<'a>>);

impl Handshakes {
    /// Allows `capacity` concurrent handshakes. One address may run an eighth of them, but at least `SHARE_MIN`.
    pub(super) fn new(capacity: usize) -> Self {
        let share = (capacity / 8).max(SHARE_MIN);
        let by_address = std::iter::repeat_with(|| Semaphore::new(share)).take(CELLS).collect();
        Self { all: Semaphore::new(capacity), secret: RandomState::new(), by_address }
    }

    /// Waits for a slot. Pass `None` for a proxy, which has no per-address limit.
    pub(super) async fn enter(&self, address: Option<IpAddr>) -> Option<Handshake<'_>> {
        let own = match address {
            Some(address) => {
                let cell = self.by_address.get(cell_of(&self.secret, CELLS, address))?;
                Some(cell.acquire().await.ok()?)
            }
            None => None,
        };
        Some((self.all.acquire().await.ok()?, own))
    }
}
