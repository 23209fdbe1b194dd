//! Pairs the idempotency records with the rows of their expiry queue.
//!
//! Records are sorted by random keys, and the queue by sequence number. Lookups would read the disk at random.

use alloc::vec::Vec;
use core::hash::BuildHasher as _;

use crate::ids::{AccountId, RequestKey};

/// A sequence number, and a hash of the account and the key.
type Request = (u64, u64);

fn request(sequence: u64, account: AccountId, key: RequestKey) -> Request {
    (sequence, rustc_hash::FxBuildHasher.hash_one((account, key)))
}

#[derive(Default)]
pub(super) struct Requests {
    /// The records that no row of the queue has passed. Once the queue begins, the lowest number is last.
    waiting: Vec<Request>,
    has_queue_begun: bool,
    /// The sequence numbers at which a record or a row of the queue lacks its counterpart.
    unpaired: Vec<u64>,
}

impl Requests {
    pub(super) fn record(&mut self, sequence: u64, account: AccountId, key: RequestKey) {
        self.waiting.push(request(sequence, account, key));
    }

    /// Call it after the last record, in the order of the queue.
    pub(super) fn queued(&mut self, sequence: u64, account: AccountId, key: RequestKey) {
        if !core::mem::replace(&mut self.has_queue_begun, true) {
            self.waiting.sort_unstable_by(|left, right| right.cmp(left));
        }
        let queued = request(sequence, account, key);
        while let Some((passed, _)) = self.waiting.pop_if(|record| *record < queued) {
            self.unpaired.push(passed);
        }
        if self.waiting.pop_if(|record| *record == queued).is_none() {
            self.unpaired.push(sequence);
        }
    }

    pub(super) fn unpaired(self) -> impl Iterator<Item = u64> {
        self.unpaired.into_iter().chain(self.waiting.into_iter().map(|(sequence, _)| sequence))
    }
}
