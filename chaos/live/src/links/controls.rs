//! The simulated state of each network link: cut, delayed or throttled. The proxies watch it for changes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

/// The simulated faults on one direction of a network link.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct LinkCondition {
    /// Whether all traffic in this direction is blocked.
    pub(crate) cut: bool,
    pub(crate) delay: Duration,
    /// Bandwidth limit; `None` for unlimited.
    pub(crate) bytes_per_second: Option<u32>,
}

/// One direction of a link: the positions of the sending and the receiving node in the fleet.
pub(crate) type Pair = (usize, usize);

/// The simulated faults on all network links.
#[derive(Clone, Debug, Default)]
pub(super) struct LinkControls {
    pub(super) ways: BTreeMap<Pair, LinkCondition>,
    /// The number of times that each link's connections were reset.
    pub(super) resets: BTreeMap<Pair, u64>,
}

impl LinkControls {
    pub(super) fn way(&self, pair: Pair) -> LinkCondition {
        self.ways.get(&pair).copied().unwrap_or_default()
    }

    /// Number of times that a link was reset, summed over both directions.
    pub(super) fn resets(&self, pair: Pair) -> u64 {
        let of = |pair: Pair| self.resets.get(&pair).copied().unwrap_or_default();
        of(pair) + of((pair.1, pair.0))
    }
}

/// The current PID of each node, by position.
pub(crate) type Processes = Arc<Mutex<BTreeMap<usize, u32>>>;
