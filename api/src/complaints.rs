//! Rate limits for complaints, per address and per node.
//!
//! The table of counters has a fixed size and stores no addresses, only hashes keyed with a per-process secret. On a
//! collision the later address replaces the earlier one, so no client is refused because of another client's
//! complaints. A complaint that exceeds a limit is refused immediately.

use std::net::IpAddr;

use api_contract::error::{Code, Problem};
use api_http::address::subscriber;
use parking_lot::Mutex;
use tally::ids::LogTime;
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::throttle::{Window, Windows};

/// Maximum number of complaints that one node accepts per window.
pub(crate) const PER_NODE_MAX: u32 = 600;
pub(crate) const WINDOW_MS: u64 = 10 * 60 * 1_000;
/// Maximum complaints in flight. Each competes with officers' writes for the Raft log.
const AT_ONCE_MAX: usize = 2;
/// `Retry-After` for a complaint that was shed in favour of officers' writes, in seconds.
pub(crate) const RETRY_AFTER_S: u32 = 30;

struct Counts {
    node: Window,
    addresses: Windows,
}

pub(crate) struct ComplaintLimiter {
    counts: Mutex<Counts>,
    slots: Semaphore,
    per_address_max: u32,
}

impl ComplaintLimiter {
    /// Creates an empty limiter. `secret` keys the hash, so that clients cannot choose collisions.
    pub(crate) fn new(secret: [u8; 16], per_address_max: u32) -> Self {
        let counts = Counts { node: Window::default(), addresses: Windows::new(secret) };
        Self { counts: Mutex::new(counts), slots: Semaphore::const_new(AT_ONCE_MAX), per_address_max }
    }

    /// Admits and counts a complaint without waiting. Fails with 429 if the address has reached its limit. Fails with
    /// 503 if the node has reached its limit, or if too many complaints are in flight. Refused complaints are not
    /// counted.
    pub(crate) fn enter(&self, address: IpAddr, now: LogTime) -> Result<SemaphorePermit<'_>, Problem> {
        let busy = || Problem { retry_after_s: Some(RETRY_AFTER_S), ..Problem::new(Code::Overloaded) };
        let place = self.slots.try_acquire().map_err(|_| busy())?;
        let mut counts = self.counts.lock();
        let Counts { node, addresses } = &mut *counts;
        let Some(kept) = addresses.cell(&[&subscriber(address).to_string()]) else { return Err(busy()) };
        let (all, own) = (node.at(now, WINDOW_MS), kept.at(now, WINDOW_MS));
        if own.count >= self.per_address_max {
            let minutes = own.ends_in_s(now, WINDOW_MS).div_ceil(60);
            let detail = texts::complaint_rate_exceeded(own.count, minutes);
            let problem = Problem::with_detail(Code::TooManyRequests, detail);
            return Err(Problem { retry_after_s: Some(own.ends_in_s(now, WINDOW_MS)), ..problem });
        }
        if all.count >= PER_NODE_MAX {
            return Err(Problem { retry_after_s: Some(all.ends_in_s(now, WINDOW_MS)), ..busy() });
        }
        (*node, *kept) = (all.incremented(), own.incremented());
        Ok(place)
    }

    /// Uncounts a complaint that this limiter admitted but that load shedding then rejected.
    pub(crate) fn refund(&self, address: IpAddr) {
        let mut counts = self.counts.lock();
        counts.node = counts.node.decremented();
        if let Some(kept) = counts.addresses.counted(&[&subscriber(address).to_string()]) {
            *kept = kept.decremented();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use api_contract::limits::COMPLAINTS_PER_ADDRESS_MAX;

    const NOW: LogTime = LogTime(1_707_900_000_000);

    fn address(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    fn code(entered: Result<SemaphorePermit<'_>, Problem>) -> Option<(Code, Option<u32>)> {
        entered.err().map(|problem| (problem.code, problem.retry_after_s))
    }

    #[test]
    fn complaint_limit_blocks_address_until_window_ends() {
        let gate = ComplaintLimiter::new([7; 16], COMPLAINTS_PER_ADDRESS_MAX);
        for _ in 0..COMPLAINTS_PER_ADDRESS_MAX {
            assert_eq!(code(gate.enter(address("192.0.2.1"), NOW)), None);
        }
        let refused = Some((Code::TooManyRequests, Some(600)));
        assert_eq!(code(gate.enter(address("192.0.2.1"), NOW)), refused);
        assert_eq!(
            code(gate.enter(address("::ffff:192.0.2.1"), NOW)),
            refused,
            "the same, written otherwise"
        );
        assert_eq!(code(gate.enter(address("192.0.2.2"), NOW)), None);
        assert_eq!(code(gate.enter(address("192.0.2.1"), LogTime(NOW.0 + WINDOW_MS))), None);
    }

    #[test]
    fn addresses_of_one_ipv6_network_share_complaint_limit() {
        let gate = ComplaintLimiter::new([7; 16], COMPLAINTS_PER_ADDRESS_MAX);
        for host in 1..=COMPLAINTS_PER_ADDRESS_MAX {
            assert_eq!(code(gate.enter(address(&format!("2001:db8::{host}")), NOW)), None);
        }
        assert!(code(gate.enter(address("2001:db8::ffff"), NOW)).is_some());
        assert_eq!(code(gate.enter(address("2001:db8:0:1::1"), NOW)), None);
    }

    #[test]
    fn refunded_complaint_does_not_count_against_address() {
        let gate = ComplaintLimiter::new([7; 16], COMPLAINTS_PER_ADDRESS_MAX);
        for _ in 0..=COMPLAINTS_PER_ADDRESS_MAX {
            assert_eq!(code(gate.enter(address("192.0.2.1"), NOW)), None);
            gate.refund(address("192.0.2.1"));
        }
        for _ in 0..COMPLAINTS_PER_ADDRESS_MAX {
            assert_eq!(code(gate.enter(address("192.0.2.1"), NOW)), None);
        }
        assert!(code(gate.enter(address("192.0.2.1"), NOW)).is_some());
    }

    #[test]
    fn complaints_are_limited_per_node_across_all_addresses() {
        let gate = ComplaintLimiter::new([7; 16], COMPLAINTS_PER_ADDRESS_MAX);
        let from = |number: u32| IpAddr::V4(std::net::Ipv4Addr::from_bits(number));
        let first = gate.enter(from(1), NOW).unwrap();
        let second = gate.enter(from(2), NOW).unwrap();
        assert_eq!(code(gate.enter(from(3), NOW)), Some((Code::Overloaded, Some(RETRY_AFTER_S))));
        drop((first, second));
        let taken = (10..10_000).filter(|number| gate.enter(from(*number), NOW).is_ok()).count();
        assert_eq!(taken, 600 - 2);
        assert_eq!(code(gate.enter(from(1), LogTime(NOW.0 + WINDOW_MS))), None);
    }
}
