//! Limits the number of concurrent uploads, in total and per account. Also limits the total size of their temporary
//! files.
//!
//! Dropping an `UploadSlot` releases the slot and its bytes, no matter how the upload ends.

use std::collections::BTreeMap;
use std::sync::Arc;

use api_contract::error::{Code, Problem};
use api_contract::limits::{UPLOADS_BYTES_MAX, UPLOADS_PER_ACCOUNT_MAX};
use parking_lot::Mutex;
use tally::ids::AccountId;

pub(super) struct UploadSlots {
    uploads_max: usize,
    usage: Mutex<Usage>,
}

#[derive(Default)]
struct Usage {
    uploads: usize,
    bytes: u64,
    by_account: BTreeMap<AccountId, usize>,
}

pub(super) struct UploadSlot {
    slots: Arc<UploadSlots>,
    account: AccountId,
    bytes: u64,
}

impl UploadSlots {
    pub(super) fn new(uploads_max: usize) -> Arc<Self> {
        Arc::new(Self { uploads_max, usage: Mutex::default() })
    }

    /// Takes a slot, or fails immediately with 503.
    pub(super) fn take(self: &Arc<Self>, account: AccountId) -> Result<UploadSlot, Problem> {
        let mut usage = self.usage.lock();
        let own = usage.by_account.get(&account).copied().unwrap_or(0);
        if usage.uploads >= self.uploads_max || own >= UPLOADS_PER_ACCOUNT_MAX {
            return Err(Problem::new(Code::Overloaded));
        }
        usage.uploads += 1;
        usage.by_account.insert(account, own + 1);
        Ok(UploadSlot { slots: Arc::clone(self), account, bytes: 0 })
    }
}

impl UploadSlot {
    /// Adds newly received bytes to this upload's size, and returns the new size. Fails with 503 if all uploads
    /// together would exceed the byte budget. `Content-Length` reserves nothing, so a client cannot use up the budget
    /// without sending data.
    pub(super) fn grow(&mut self, bytes: u64) -> Result<u64, Problem> {
        let mut usage = self.slots.usage.lock();
        let total = usage.bytes.checked_add(bytes).filter(|total| *total <= UPLOADS_BYTES_MAX.into());
        usage.bytes = total.ok_or_else(|| Problem::new(Code::Overloaded))?;
        self.bytes += bytes;
        Ok(self.bytes)
    }
}

impl Drop for UploadSlot {
    fn drop(&mut self) {
        let mut usage = self.slots.usage.lock();
        usage.uploads -= 1;
        usage.bytes -= self.bytes;
        if let Some(own @ 2..) = usage.by_account.remove(&self.account) {
            usage.by_account.insert(self.account, own - 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_uploads_are_limited_in_total_and_per_account() {
        let slots = UploadSlots::new(4 * UPLOADS_PER_ACCOUNT_MAX);
        let mut held = Vec::new();
        for account in 0..4 {
            for _ in 0..UPLOADS_PER_ACCOUNT_MAX {
                held.push(slots.take(AccountId(account)).unwrap());
            }
            assert!(slots.take(AccountId(account)).is_err(), "an account has its share");
        }
        assert!(slots.take(AccountId(1_000)).is_err(), "all slots are taken");
        held.pop();
        held.push(slots.take(AccountId(1_000)).unwrap());
        held.clear();
        assert!(slots.usage.lock().by_account.is_empty());
    }

    #[test]
    fn upload_is_refused_while_the_shared_byte_budget_is_exhausted() {
        let slots = UploadSlots::new(2);
        let [mut first, mut second] = [1, 2].map(|account| slots.take(AccountId(account)).unwrap());
        first.grow(u64::from(UPLOADS_BYTES_MAX) - 1).unwrap();
        assert_eq!(second.grow(2).unwrap_err().code, Code::Overloaded);
        drop(first);
        assert_eq!(second.grow(2).unwrap(), 2);
    }
}
