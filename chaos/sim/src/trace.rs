//! A hash over all events of a run, in order.
//!
//! Invariant: runs with equal traces are identical. One changed bit in one message changes the trace.

use std::sync::Arc;

use parking_lot::Mutex;

use super::moment::now_us;

/// The running hash. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Trace(Arc<Mutex<State>>);

#[derive(Clone, Copy, Debug, Default)]
struct State {
    hash: u64,
    events: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    Sent = 1,
    Flushed,
    /// A fault began or ended.
    Fault,
    Answered,
    /// A node's state was observed.
    Seen,
}

const fn fold(hash: u64, number: u64) -> u64 {
    let mixed = (hash ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    mixed ^ (mixed >> 29)
}

impl Trace {
    /// Hashes an event: its kind, the virtual time, and the values that describe it.
    pub(super) fn add(&self, kind: Kind, numbers: &[u64]) {
        let mut state = self.0.lock();
        let first = fold(fold(state.hash, kind as u64), now_us());
        state.hash = numbers.iter().fold(first, |hash, number| fold(hash, *number));
        state.events += 1;
    }

    /// The hash so far and how many events it covers.
    pub(super) fn sum(&self) -> (u64, u64) {
        let state = self.0.lock();
        (state.hash, state.events)
    }
}

pub(super) fn number_of(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3))
}
