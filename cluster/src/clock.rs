//! The only source of wall time. The leader uses it to timestamp Raft entries.
//!
//! Invariant: code that needs wall time takes a [`Clock`], so that a simulation can supply its own.

use std::sync::Arc;
use std::time::Duration;

use tally::ids::LogTime;
use tally::units;

/// Source of wall time.
pub trait Clock: Send + Sync + 'static {
    /// Milliseconds since 1970-01-01T00:00:00Z. May jump when the machine's clock is set.
    fn now(&self) -> LogTime;

    /// Whether to wait for a time service before trusting this clock, `running` after the node's start.
    fn may_be_corrected(&self, _running: Duration) -> bool {
        false
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    #[expect(clippy::disallowed_methods, reason = "this is the one place where wall time enters")]
    fn now(&self) -> LogTime {
        // Treat a time before 1970 as 1970. This is harmless, because timestamps in the log never decrease.
        let elapsed = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        LogTime(units::millis(elapsed))
    }
}

pub type SharedClock = Arc<dyn Clock>;
