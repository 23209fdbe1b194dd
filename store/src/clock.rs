//! Monotonic time for metrics and the watchdog. Never used for decisions or stored data.

use std::sync::{Arc, LazyLock};
use std::time::Instant;

#[allow(
    clippy::disallowed_methods,
    reason = "the only clock of the store: ages of writes, never a time of day"
)]
fn now() -> Instant {
    Instant::now()
}

static STARTED: LazyLock<Instant> = LazyLock::new(now);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Stopwatch(Instant);

impl Stopwatch {
    pub(crate) fn start() -> Self {
        Self(now())
    }

    pub(crate) fn elapsed(self) -> std::time::Duration {
        now().duration_since(self.0)
    }
}

/// Microseconds since an arbitrary start time in this process. Never zero, and never decreases.
pub(crate) fn monotonic_us() -> u64 {
    tally::units::micros(now().duration_since(*STARTED)) + 1
}

/// A log's clock and wake-up hook. Simulations replace both.
#[derive(Clone)]
pub struct LogClock {
    /// Returns microseconds since an arbitrary start time. Never zero, and never decreases.
    pub now_us: fn() -> u64,
    /// Called when the log has a flush or a deletion to perform. Meant for callers that run this work themselves.
    pub on_work: Arc<dyn Fn() + Send + Sync>,
}

impl Default for LogClock {
    fn default() -> Self {
        Self { now_us: monotonic_us, on_work: Arc::new(|| ()) }
    }
}
