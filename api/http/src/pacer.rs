//! Limits the CPU time that anonymous clients can use, by delaying their responses.
//!
//! Responses wait in one shared queue. Invariant: each address has at most one response in that queue. A flood from one
//! address therefore puts only one response ahead of other clients. Addresses are tracked in a fixed-size hash table;
//! addresses whose hashes collide share an entry.

use std::hash::RandomState;
use std::net::IpAddr;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::per_address::cell_of;

const CELLS: usize = 1 << 10;
/// Each response delays the next response by `RESPONSE_COST`, plus `BYTE_COST_NS` per byte. This limits the rate to
/// 2,000 responses or 50 MB per second. With TLS, either rate uses about a tenth of a CPU core.
const RESPONSE_COST: Duration = Duration::from_micros(500);
const BYTE_COST_NS: u64 = 20;
/// Responses wait only when the accumulated delay exceeds this burst allowance, so the files of one web page load
/// without delay.
const BURST: Duration = Duration::from_millis(50);

/// The queue of one listener.
pub struct Pacer {
    secret: RandomState,
    by_address: Box<[Mutex<()>]>,
    /// The instant at which the accumulated delay ends. Each response adds to that delay. This lock also serves as the
    /// listener's shared queue: responses wait for it in turn.
    paid_until: Mutex<Instant>,
}

impl Default for Pacer {
    fn default() -> Self {
        let by_address = std::iter::repeat_with(Mutex::default).take(CELLS).collect();
        Self { secret: RandomState::new(), by_address, paid_until: Mutex::new(Instant::now()) }
    }
}

impl Pacer {
    /// Waits until a response of this size may be sent.
    pub async fn wait(&self, address: IpAddr, bytes: u64) {
        let Some(queue) = self.by_address.get(cell_of(&self.secret, CELLS, address)) else { return };
        let _turn = queue.lock().await;
        // Add this response's cost to `paid_until` only after the sleep. A request that is cancelled while it sleeps
        // then does not delay other clients.
        let mut paid_until = self.paid_until.lock().await;
        let debt = paid_until.duration_since(Instant::now());
        if let Some(delay) = debt.checked_sub(BURST) {
            tokio::time::sleep(delay).await;
        }
        let cost = RESPONSE_COST + Duration::from_nanos(bytes.saturating_mul(BYTE_COST_NS));
        let now = Instant::now();
        *paid_until = now.max(*paid_until).checked_add(cost).unwrap_or(now);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use futures_util::future::join_all;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn flooding_client_is_throttled_without_starving_others() {
        let (pacer, began) = (Pacer::default(), Instant::now());
        let cell = |address| cell_of(&pacer.secret, CELLS, address);
        let flooder = IpAddr::from([10, 0, 0, 0]);
        let other =
            (1..=255).map(|last| IpAddr::from([10, 0, 0, last])).find(|other| cell(*other) != cell(flooder));
        let flood = join_all((0..100).map(|_| pacer.wait(flooder, 975_000)));
        let visit = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            pacer.wait(other.unwrap(), 0).await;
            began.elapsed().as_millis()
        };
        let (_, visited_ms) = tokio::join!(flood, visit);
        assert_eq!(began.elapsed().as_millis() / 10, 193, "99 responses of 20 ms, less the burst");
        assert!(visited_ms <= 1_042, "{visited_ms}");
    }

    #[tokio::test(start_paused = true)]
    async fn cancelled_requests_do_not_delay_other_clients() {
        let (pacer, began) = (Pacer::default(), Instant::now());
        for _ in 0..10_000 {
            tokio::task::unconstrained(pacer.wait(IpAddr::from([10, 0, 0, 0]), 975_000)).now_or_never();
        }
        pacer.wait(IpAddr::from([10, 0, 0, 1]), 0).await;
        assert!(began.elapsed() <= Duration::from_millis(21));
    }
}
