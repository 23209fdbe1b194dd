//! Compares log time with the clocks, and stamps entries.
//!
//! Invariant: a client's write waits while log time is too far behind to reach the clock in one entry. Log time makes no
//! large step while a time service may still correct the clock, because it can never go back.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use store::Engine;
use tally::command::LOG_TIME_STEP_MS_MAX;
use tally::ids::LogTime;

use crate::local::LocalNode;
use crate::runtime::{self, Instant};
use crate::skew::ClockSkew;
use crate::steady::STEP_MS_MAX;

pub(crate) struct LogClock<E: Engine> {
    node: Arc<LocalNode<E>>,
    skew: Arc<ClockSkew<E>>,
    started_at: Instant,
    /// A log time that the state has reached. It saves most writes a read of the ledger.
    reached_ms: AtomicU64,
}

impl<E: Engine> LogClock<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, skew: Arc<ClockSkew<E>>) -> Self {
        Self { node, skew, started_at: runtime::now(), reached_ms: AtomicU64::new(0) }
    }

    /// The timestamp for a new entry, and whether log time would reach the clock with it.
    pub(crate) fn stamp(&self) -> (LogTime, bool) {
        let now = self.skew.stamp();
        if now.ms_since(LogTime(self.reached_ms.load(Ordering::Relaxed))) <= LOG_TIME_STEP_MS_MAX {
            return (now, true);
        }
        let Some(log_time) = self.log_time() else { return (now, true) };
        let lag_ms = now.ms_since(log_time);
        (if self.awaits_clock(lag_ms) { log_time } else { now }, lag_ms <= LOG_TIME_STEP_MS_MAX)
    }

    /// How far log time is behind the clocks. `None` before the cluster is founded.
    pub(crate) fn lag_ms(&self) -> Option<u64> {
        Some(self.skew.stamp().ms_since(self.log_time()?))
    }

    /// Whether log time must not yet catch up by `lag_ms`.
    pub(crate) fn awaits_clock(&self, lag_ms: u64) -> bool {
        lag_ms > STEP_MS_MAX && self.node.settings().clock.may_be_corrected(runtime::since(self.started_at))
    }

    fn log_time(&self) -> Option<LogTime> {
        let log_time = self.node.log_time();
        self.reached_ms.fetch_max(log_time.0, Ordering::Relaxed);
        (log_time.0 != 0).then_some(log_time)
    }
}
