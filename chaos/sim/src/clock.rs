//! A node's simulated wall clock, which faults can skew.
//!
//! Invariant: it runs at the rate of virtual time. Only a jump changes its offset.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use cluster::Clock;
use tally::ids::LogTime;

use super::moment::now_ms;

/// 14 February 2024, 13.00 WIB.
const BEGIN_MS: u64 = 1_707_890_400_000;

/// A wall clock with an adjustable offset. Clones share it.
#[derive(Clone, Debug, Default)]
pub(super) struct WallClock(Arc<AtomicI64>);

impl WallClock {
    /// Moves the clock forward, or back if `by_ms` is negative.
    pub(super) fn jump_ms(&self, by_ms: i64) {
        self.0.fetch_add(by_ms, Ordering::Relaxed);
    }

    /// Removes the offset.
    pub(super) fn set_right(&self) {
        self.0.store(0, Ordering::Relaxed);
    }
}

impl Clock for WallClock {
    fn now(&self) -> LogTime {
        LogTime((BEGIN_MS + now_ms()).saturating_add_signed(self.0.load(Ordering::Relaxed)))
    }
}
