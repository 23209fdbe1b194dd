//! Counts failed sign-ins and complaints in time windows.
//!
//! Invariant: a table has a fixed size. When two keys hash to the same cell, the later key takes it over.

use std::net::IpAddr;

use api_contract::limits::{AddressLimits, FAILURE_WINDOW_MS};
use api_http::address::subscriber;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tally::ids::LogTime;

/// Number of cells in a rate limit table.
const WINDOW_CELLS: usize = 1 << 15;

/// A counter for one fixed time window.
#[derive(Clone, Copy, Default)]
pub(crate) struct Window {
    began: LogTime,
    pub(crate) count: u32,
}

impl Window {
    const fn ends_ms(self, length_ms: u64) -> u64 {
        self.began.0 + length_ms
    }

    /// Returns this window, or a new one if this window has expired by `now`.
    pub(crate) fn at(self, now: LogTime, length_ms: u64) -> Self {
        let over = self.count == 0 || now.0 >= self.ends_ms(length_ms);
        if over { Self { began: now, count: 0 } } else { self }
    }

    pub(crate) const fn incremented(self) -> Self {
        Self { count: self.count + 1, ..self }
    }

    pub(crate) const fn decremented(self) -> Self {
        Self { count: self.count.saturating_sub(1), ..self }
    }

    /// Seconds until the window ends, at least one.
    pub(crate) fn ends_in_s(self, now: LogTime, length_ms: u64) -> u32 {
        let left_ms = self.ends_ms(length_ms).saturating_sub(now.0);
        u32::try_from(left_ms.div_ceil(1_000).max(1)).unwrap_or(u32::MAX)
    }
}

/// A fixed-size hash table of rate limit counters. Colliding keys never share a count: the key that was counted last
/// owns the cell. The hash is keyed with a secret, so clients cannot choose collisions.
pub(crate) struct Windows {
    secret: [u8; 16],
    /// Each cell holds a tag that identifies its key, and that key's window. The tag and the cell index come from
    /// different bits of the key's hash.
    cells: Vec<(u64, Window)>,
}

impl Windows {
    pub(crate) fn new(secret: [u8; 16]) -> Self {
        Self { secret, cells: vec![(0, Window::default()); WINDOW_CELLS] }
    }

    /// Returns the rate limit counter for the key `parts`. If another key owns the cell, resets it for this key.
    pub(crate) fn cell(&mut self, parts: &[&str]) -> Option<&mut Window> {
        let (place, tag) = self.place(parts)?;
        let (owner, window) = self.cells.get_mut(place)?;
        if *owner != tag {
            (*owner, *window) = (tag, Window::default());
        }
        Some(window)
    }

    /// The rate limit counter of a key. `None` if the key was never counted, or a colliding key has evicted it.
    pub(crate) fn counted(&mut self, parts: &[&str]) -> Option<&mut Window> {
        let (place, tag) = self.place(parts)?;
        self.cells.get_mut(place).filter(|(owner, _)| *owner == tag).map(|(_, window)| window)
    }

    /// A copy of a key's rate limit counter. The count is zero if the key is not in the table.
    fn window_of(&self, parts: &[&str]) -> Window {
        let Some((place, tag)) = self.place(parts) else { return Window::default() };
        let cell = self.cells.get(place).filter(|(owner, _)| *owner == tag);
        cell.map(|(_, window)| *window).unwrap_or_default()
    }

    fn place(&self, parts: &[&str]) -> Option<(usize, u64)> {
        let mut hash = Sha256::new();
        hash.update(self.secret);
        for part in parts {
            hash.update([0]);
            hash.update(part.as_bytes());
        }
        let digest = hash.finalize();
        let (number, rest) = digest.split_first_chunk()?;
        Some((u32::from_be_bytes(*number) as usize % WINDOW_CELLS, u64::from_be_bytes(*rest.first_chunk()?)))
    }
}

/// Counts failed sign-ins per (account, address) pair and per address. Uses a fixed amount of memory.
pub(crate) struct FailureTable(Mutex<Failures>, AddressLimits);

/// Accounts and addresses have separate tables, so that address entries cannot evict account entries.
struct Failures {
    accounts: Windows,
    addresses: Windows,
}

impl FailureTable {
    /// Creates an empty table whose hash is keyed with `secret`.
    pub(crate) fn new(secret: [u8; 16], limits: AddressLimits) -> Self {
        Self(Mutex::new(Failures { accounts: Windows::new(secret), addresses: Windows::new(secret) }), limits)
    }

    /// Seconds until this address may try this account again; `None` if it may now.
    pub(crate) fn wait_s(&self, username: &str, address: IpAddr, now: LogTime) -> Option<u32> {
        let address = subscriber(address).to_string();
        let failures = self.0.lock();
        let of_account = failures.accounts.window_of(&[username, &address]);
        let of_address = failures.addresses.window_of(&[&address]);
        let remaining_s = |seen: Window, failures_max: u32| {
            let window = seen.at(now, FAILURE_WINDOW_MS);
            (window.count >= failures_max).then(|| window.ends_in_s(now, FAILURE_WINDOW_MS))
        };
        remaining_s(of_account, self.1.failures_per_account).max(remaining_s(of_address, self.1.failures))
    }

    pub(crate) fn failed(&self, username: &str, address: IpAddr, now: LogTime) {
        let address = subscriber(address).to_string();
        let Failures { accounts, addresses } = &mut *self.0.lock();
        let windows = [accounts.cell(&[username, &address]), addresses.cell(&[&address])];
        for window in windows.into_iter().flatten() {
            *window = window.at(now, FAILURE_WINDOW_MS).incremented();
        }
    }

    /// After a successful sign-in, clears the failure count for this account and address.
    pub(crate) fn succeeded(&self, username: &str, address: IpAddr) {
        let address = subscriber(address).to_string();
        if let Some(window) = self.0.lock().accounts.counted(&[username, &address]) {
            *window = Window::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use api_contract::limits::{FAILURES_PER_ACCOUNT_MAX, FAILURES_PER_ADDRESS_MAX};

    use super::*;

    const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
    const THERE: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

    #[test]
    fn five_failed_sign_ins_temporarily_block_an_account_at_one_address() {
        let table = FailureTable::new([7; 16], AddressLimits::default());
        let now = LogTime(1_000_000);
        for _ in 0..FAILURES_PER_ACCOUNT_MAX {
            assert_eq!(table.wait_s("a", HERE, now), None);
            table.failed("a", HERE, now);
        }
        assert_eq!(table.wait_s("a", HERE, now), Some(600));
        assert_eq!(table.wait_s("a", THERE, now), None, "another address may");
        assert_eq!(table.wait_s("b", HERE, now), None, "another account may");
        assert_eq!(table.wait_s("a", HERE, LogTime(now.0 + FAILURE_WINDOW_MS)), None);
    }

    #[test]
    fn address_without_failures_is_never_blocked() {
        let table = FailureTable::new([7; 16], AddressLimits::default());
        let now = LogTime(1_000_000);
        let address = |number: u32| IpAddr::V4(Ipv4Addr::from_bits(0x0a00_0000 + number));
        for number in 0..20_000 {
            for _ in 0..FAILURES_PER_ACCOUNT_MAX {
                table.failed("a", address(number), now);
            }
        }
        assert!((20_000..40_000).all(|number| table.wait_s("a", address(number), now).is_none()));
    }

    #[test]
    fn successful_sign_in_does_not_unblock_a_blocked_address() {
        let table = FailureTable::new([7; 16], AddressLimits::default());
        let now = LogTime(1_000_000);
        for name in 0..FAILURES_PER_ADDRESS_MAX {
            table.failed(&format!("name{name}"), HERE, now);
        }
        table.succeeded("name1", HERE);
        assert!(table.wait_s("name1", HERE, now).is_some(), "the address is blocked for all accounts");
    }

    #[test]
    fn addresses_of_one_ipv6_network_share_failure_count() {
        let table = FailureTable::new([7; 16], AddressLimits::default());
        let (now, address) = (LogTime(1_000_000), |text: &str| text.parse::<IpAddr>().unwrap());
        for host in 1..=FAILURES_PER_ACCOUNT_MAX {
            table.failed("a", address(&format!("2001:db8::{host}")), now);
        }
        assert!(table.wait_s("a", address("2001:db8::ffff"), now).is_some(), "the same network of 64 bits");
        assert_eq!(table.wait_s("a", address("2001:db8:0:1::1"), now), None);
        assert_eq!(subscriber(address("::ffff:192.0.2.1")), address("192.0.2.1"));
    }
}
