//! Rate limit for writes by a station's account.
//!
//! Writes are counted in a hash table of fixed size. Accounts that collide share a cell, which can only make the limit
//! stricter. The limit is far above a station's number of forms, so only a faulty client or a stolen account reaches
//! it.

use parking_lot::Mutex;
use tally::account::{Account, Scope};
use tally::ids::{AccountId, LogTime};

/// Maximum number of form reports and corrections, combined, that an account may send per window.
pub(crate) const WRITES_MAX: u64 = 600;
/// Maximum number of corrections that an account may send per window.
pub(crate) const CORRECTIONS_MAX: u64 = 300;
pub(crate) const WINDOW_MS: u64 = 10 * 60 * 1_000;
const CELLS: usize = 1 << 14;

#[derive(Clone, Copy, Default)]
struct Window {
    ends: LogTime,
    writes: u64,
    corrections: u64,
}

/// Counts writes per account in a fixed-size table. Each node counts only the requests that it receives.
pub(crate) struct WriteRateLimiter(Mutex<Vec<Window>>);

impl Default for WriteRateLimiter {
    fn default() -> Self {
        Self(Mutex::new(vec![Window::default(); CELLS]))
    }
}

impl WriteRateLimiter {
    /// Counts a write. Returns the seconds to wait if it exceeds the limit. Regional accounts have no limit, because a
    /// committee enters forms for many stations.
    pub(crate) fn wait_s(&self, account: &Account, correction: bool, now: LogTime) -> Option<u32> {
        if !matches!(account.scope, Scope::Station(_)) {
            return None;
        }
        let mut cells = self.0.lock();
        let window = cells.get_mut(cell(account.id))?;
        if now >= window.ends {
            *window = Window { ends: LogTime(now.0 + WINDOW_MS), ..Window::default() };
        }
        window.writes += 1;
        window.corrections += u64::from(correction);
        if window.writes <= WRITES_MAX && window.corrections <= CORRECTIONS_MAX {
            return None;
        }
        u32::try_from((window.ends.0 - now.0).div_ceil(1_000)).ok()
    }
}

fn cell(account: AccountId) -> usize {
    usize::try_from(account.0).unwrap_or_default() % CELLS
}

#[cfg(test)]
mod tests {
    use tally::account::Role;
    use tally::region::{RegionCode, StationCode};

    use super::*;

    fn account(scope: Scope) -> Account {
        Account {
            id: AccountId(7),
            username: "kpps".to_owned(),
            role: Role::Officer,
            scope,
            password_hash: None,
            code: None,
            second_factor: None,
            active: true,
            sessions_after: LogTime(0),
            sms_key: None,
        }
    }

    #[test]
    fn station_account_over_its_write_limit_must_wait() {
        let table = WriteRateLimiter::default();
        let officer = account(Scope::Station(StationCode::parse("3175091001087").unwrap()));
        for _ in 0..CORRECTIONS_MAX {
            assert_eq!(table.wait_s(&officer, true, LogTime(1_000_000)), None);
        }
        assert_eq!(table.wait_s(&officer, true, LogTime(1_000_000)), Some(600));
        assert_eq!(table.wait_s(&officer, false, LogTime(1_000_000 + WINDOW_MS)), None);
        let committee = account(Scope::Region(RegionCode::NATION));
        assert!((0..10_000).all(|_| table.wait_s(&committee, true, LogTime(1_000_000)).is_none()));
    }
}
