//! The accounting of one pool of the body budget.
//!
//! Invariant: `waiting_bytes <= bytes <= bytes_max`. A sender exceeds its share by at most one large and one small
//! request.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use tokio::sync::oneshot;

use super::BodyError;

/// A request that holds at most this many bytes is small. Every single form is.
const SMALL_BYTES_MAX: usize = 256 * 1024;
/// Memory of a waiting request's headers and task. It bounds the number of requests that send nothing.
const REQUEST_BYTES: usize = 16 * 1024;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum Sender {
    /// A keyed hash of the account's name.
    Account(u64),
    Address(IpAddr),
}

/// A waiting request's position in the order of eviction.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct Rank {
    is_small: bool,
    number: u64,
}

/// The bytes that one request holds.
pub(super) struct Claim {
    pub(super) sender: Sender,
    bytes: usize,
    /// Assigned at the first wait, so that a trickling body does not stay young.
    number: Option<u64>,
    /// Set while the request waits for data.
    rank: Option<Rank>,
}

impl Claim {
    pub(super) const fn new(sender: Sender) -> Self {
        Self { sender, bytes: 0, number: None, rank: None }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.bytes == 0
    }
}

struct Waiter {
    sender: Sender,
    bytes: usize,
    /// Dropping it wakes the evicted request.
    _alive: oneshot::Sender<()>,
}

#[derive(Default)]
struct Share {
    bytes: usize,
    /// The part of `bytes` that small requests hold.
    small_bytes: usize,
    waiting: BTreeSet<Rank>,
}

/// What a request that holds `bytes` adds to [`Share::small_bytes`].
const fn small_part(bytes: usize) -> usize {
    if bytes <= SMALL_BYTES_MAX { bytes } else { 0 }
}

#[derive(Default)]
pub(super) struct Pool {
    bytes_max: usize,
    share_bytes_max: usize,
    bytes: usize,
    waiting_bytes: usize,
    shares: BTreeMap<Sender, Share>,
    waiting: BTreeMap<Rank, Waiter>,
    last_number: u64,
}

impl Pool {
    pub(super) fn new(bytes_max: usize, share_bytes_max: usize) -> Self {
        Self { bytes_max, share_bytes_max, ..Self::default() }
    }

    /// Adds `bytes` to a claim. Evicts waiting requests if that frees enough.
    pub(super) fn grow(&mut self, claim: &mut Claim, bytes: usize) -> Result<(), BodyError> {
        self.resume(claim)?;
        let is_small = claim.bytes + bytes <= SMALL_BYTES_MAX;
        let usable = |limit: usize| if is_small { limit } else { limit / 4 * 3 };
        if self.bytes - self.waiting_bytes + bytes > usable(self.bytes_max) {
            return Err(BodyError::Overloaded);
        }
        // The request's own bytes do not count, so that a share need not fit the largest parsed body. One
        // large body can therefore overfill a share, and small ones keep their quarter regardless.
        while let Some(share) = self.shares.get(&claim.sender)
            && share.bytes - claim.bytes >= usable(self.share_bytes_max)
            && (!is_small || share.small_bytes - claim.bytes >= self.share_bytes_max / 4)
        {
            let oldest = *share.waiting.first().filter(|_| is_small).ok_or(BodyError::Overloaded)?;
            self.evict(oldest);
        }
        while self.bytes + bytes > usable(self.bytes_max)
            && let Some(&oldest) = self.waiting.keys().next()
        {
            self.evict(oldest);
        }
        if bytes > 0 {
            self.resize(claim.sender, claim.bytes, claim.bytes + bytes);
            claim.bytes += bytes;
        }
        Ok(())
    }

    /// Marks a request as waiting for data. The returned future resolves if the request is evicted.
    pub(super) fn wait(&mut self, claim: &mut Claim) -> Result<oneshot::Receiver<()>, BodyError> {
        self.grow(claim, REQUEST_BYTES)?;
        self.last_number += 1;
        let number = *claim.number.get_or_insert(self.last_number);
        let rank = *claim.rank.insert(Rank { is_small: claim.bytes <= SMALL_BYTES_MAX, number });
        let (alive, evicted) = oneshot::channel();
        self.waiting.insert(rank, Waiter { sender: claim.sender, bytes: claim.bytes, _alive: alive });
        self.shares.entry(claim.sender).or_default().waiting.insert(rank);
        self.waiting_bytes += claim.bytes;
        Ok(evicted)
    }

    /// Ends a request's wait, if it waits. Fails if the request was evicted.
    pub(super) fn resume(&mut self, claim: &mut Claim) -> Result<(), BodyError> {
        let Some(rank) = claim.rank.take() else { return Ok(()) };
        if self.remove_waiter(rank).is_none() {
            claim.bytes = 0;
            return Err(BodyError::Overloaded);
        }
        self.resize(claim.sender, claim.bytes, claim.bytes - REQUEST_BYTES);
        claim.bytes -= REQUEST_BYTES;
        Ok(())
    }

    pub(super) fn release(&mut self, claim: &mut Claim) {
        if self.resume(claim).is_ok() {
            self.resize(claim.sender, std::mem::take(&mut claim.bytes), 0);
        }
    }

    fn evict(&mut self, rank: Rank) {
        if let Some(waiter) = self.remove_waiter(rank) {
            self.resize(waiter.sender, waiter.bytes, 0);
        }
    }

    fn remove_waiter(&mut self, rank: Rank) -> Option<Waiter> {
        let waiter = self.waiting.remove(&rank)?;
        self.waiting_bytes -= waiter.bytes;
        if let Some(share) = self.shares.get_mut(&waiter.sender) {
            share.waiting.remove(&rank);
        }
        Some(waiter)
    }

    /// Records that one request holds `after` bytes instead of `before`.
    fn resize(&mut self, sender: Sender, before: usize, after: usize) {
        self.bytes = self.bytes - before + after;
        let share = self.shares.entry(sender).or_default();
        share.bytes = share.bytes - before + after;
        share.small_bytes = share.small_bytes - small_part(before) + small_part(after);
        if share.bytes == 0 {
            self.shares.remove(&sender);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const MIB: usize = 1024 * 1024;

    fn claim(pool: &mut Pool, account: u64, bytes: usize) -> Result<Claim, BodyError> {
        let mut claim = Claim::new(Sender::Account(account));
        pool.grow(&mut claim, bytes).map(|()| claim)
    }

    #[test]
    fn large_bodies_leave_a_quarter_of_pool_and_share_to_small_ones() {
        let mut pool = Pool::new(16 * MIB, 4 * MIB);
        let _held = [claim(&mut pool, 1, 3 * MIB).unwrap(), claim(&mut pool, 2, 8 * MIB).unwrap()];
        assert!(claim(&mut pool, 1, MIB).is_err(), "the share is full");
        assert!(claim(&mut pool, 3, 2 * MIB).is_err(), "the pool is full");
        assert!(claim(&mut pool, 3, MIB).is_ok() && claim(&mut pool, 1, SMALL_BYTES_MAX).is_ok());
    }

    #[test]
    fn body_larger_than_the_share_leaves_a_quarter_to_small_ones() {
        let mut pool = Pool::new(16 * MIB, 4 * MIB);
        // The large body begins as a small one.
        let mut large = claim(&mut pool, 1, SMALL_BYTES_MAX).unwrap();
        pool.grow(&mut large, 5 * MIB).unwrap();
        let mut small = [SMALL_BYTES_MAX; 4].map(|bytes| claim(&mut pool, 1, bytes).unwrap());
        assert!(claim(&mut pool, 1, 100).is_err(), "the quarter is full");
        pool.release(&mut small[0]);
        assert!(claim(&mut pool, 1, MIB).is_err() && claim(&mut pool, 1, 100).is_ok());
    }

    #[test]
    fn full_pool_evicts_the_oldest_large_body_and_only_if_that_helps() {
        let mut pool = Pool::new(8 * MIB, 8 * MIB);
        let mut stalled = [100, 2 * MIB, 2 * MIB].map(|bytes| claim(&mut pool, 1, bytes).unwrap());
        let mut evicted = stalled.each_mut().map(|claim| pool.wait(claim).unwrap());
        assert!(claim(&mut pool, 2, 7 * MIB).is_err());
        let mut new = claim(&mut pool, 2, 3 * MIB).unwrap();
        assert_eq!(evicted.each_mut().map(|evicted| evicted.now_or_never().is_some()), [false, true, false]);
        for claim in stalled.iter_mut().chain([&mut new]) {
            pool.release(claim);
        }
        assert_eq!((pool.bytes, pool.waiting_bytes, pool.shares.len(), pool.waiting.len()), (0, 0, 0, 0));
    }

    #[test]
    fn requests_that_send_nothing_are_limited_in_number() {
        let mut pool = Pool::new(8 * MIB, MIB);
        for _ in 0..1_000 {
            pool.wait(&mut Claim::new(Sender::Account(1))).unwrap();
        }
        assert_eq!(pool.waiting.len(), MIB / REQUEST_BYTES);
    }
}
