//! The configured Raft timers. They are the shortest that a node uses: `latency` extends them by what it measures.
//!
//! Invariant: heartbeat x 3 <= election minimum < election maximum. [`Timers::check`] enforces this.

use std::time::Duration;

/// Raft timers in milliseconds. They decide how fast a lost leader is detected.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Timers {
    pub heartbeat_ms: u64,
    pub election_min_ms: u64,
    /// Maximum election timeout. Also the length of a leader's lease.
    pub election_max_ms: u64,
}

impl Timers {
    /// Timers for nodes that have idle disks and share one network switch.
    pub const FAST: Self = Self { heartbeat_ms: 30, election_min_ms: 100, election_max_ms: 150 };
    /// The default.
    pub const LAN: Self = Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 200 };
    pub const WAN: Self = Self { heartbeat_ms: 250, election_min_ms: 1_000, election_max_ms: 1_500 };

    /// The profile of that name: `fast`, `lan` or `wan`.
    pub fn profile(name: &str) -> Option<Self> {
        match name {
            "fast" => Some(Self::FAST),
            "lan" => Some(Self::LAN),
            "wan" => Some(Self::WAN),
            _ => None,
        }
    }

    /// Returns an error message if the timer values are inconsistent.
    pub const fn check(&self) -> Option<&'static str> {
        if self.heartbeat_ms == 0 {
            return Some("the heartbeat must be at least 1 ms");
        }
        if 3 * self.heartbeat_ms > self.election_min_ms {
            return Some("the election minimum must be at least three heartbeats");
        }
        if self.election_min_ms >= self.election_max_ms {
            return Some("the election maximum must be above the minimum");
        }
        None
    }

    /// The longest response time that these timers tolerate. It is a tenth of `election_min_ms` or a third of
    /// `heartbeat_ms`, whichever is smaller.
    pub fn answer_max(&self) -> Duration {
        let tenth = Duration::from_micros(self.election_min_ms * 100);
        let third = Duration::from_micros(self.heartbeat_ms * 1_000 / 3);
        tenth.min(third)
    }

    /// Whether these timers tolerate a response time of `slowest`.
    pub fn tolerates(&self, slowest: Duration) -> bool {
        slowest <= self.answer_max()
    }
}

impl Default for Timers {
    fn default() -> Self {
        Self::LAN
    }
}
