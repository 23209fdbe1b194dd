//! Raft timers, and whether disk and network are fast enough for them.
//!
//! Invariant: heartbeat x 3 <= election minimum < election maximum. [`Timers::check`] enforces this. `Timers::fitting`
//! may lengthen this node's election timeouts, but never its heartbeat interval. Peers keep their own timeouts, so
//! slower heartbeats would make them start elections.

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
    /// The default, for nodes at one site with shared disks.
    pub const LAN: Self = Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 200 };
    pub const WAN: Self = Self { heartbeat_ms: 250, election_min_ms: 1_000, election_max_ms: 1_500 };
    /// All profiles, fastest first.
    const PROFILES: [Self; 3] = [Self::FAST, Self::LAN, Self::WAN];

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

    /// Returns these timers unchanged if they tolerate a response time of `slowest`. Otherwise uses the election
    /// timeouts of the first slower profile that does. If no profile does, uses those of the slowest.
    #[must_use]
    pub fn fitting(self, slowest: Duration) -> Self {
        if self.tolerates(slowest) {
            return self;
        }
        let slower =
            || Self::PROFILES.into_iter().filter(|profile| profile.election_min_ms > self.election_min_ms);
        let profile = slower().find(|profile| profile.tolerates(slowest)).or_else(|| slower().next_back());
        profile.map_or(self, |profile| Self { heartbeat_ms: self.heartbeat_ms, ..profile })
    }
}

impl Default for Timers {
    fn default() -> Self {
        Self::LAN
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_responses_lengthen_election_timeouts_but_not_heartbeat() {
        let millis = Duration::from_millis;
        let with = |heartbeat_ms, profile| Timers { heartbeat_ms, ..profile };
        let cases = [
            (Timers::FAST, 0, Timers::FAST),
            (Timers::FAST, 10, Timers::FAST),
            (Timers::FAST, 11, with(30, Timers::LAN)),
            (Timers::FAST, 16, with(30, Timers::WAN)),
            (Timers::LAN, 15, Timers::LAN),
            (Timers::LAN, 16, with(50, Timers::WAN)),
            (Timers::LAN, 5_000, with(50, Timers::WAN)),
            (Timers::WAN, 5_000, Timers::WAN),
        ];
        for (timers, slowest_ms, expected) in cases {
            let fitting = timers.fitting(millis(slowest_ms));
            assert_eq!(fitting, expected, "{timers:?} and {slowest_ms} ms");
            assert_eq!(fitting.check(), None);
        }
    }
}
