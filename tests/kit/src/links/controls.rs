//! The simulated state of each network link: its distance and its faults. The proxies watch it for changes.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use super::distance::Distance;

/// The simulated faults on one direction of a network link.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct LinkCondition {
    /// Whether all traffic in this direction is blocked.
    pub cut: bool,
    pub delay: Duration,
    /// Bandwidth limit; `None` for unlimited.
    pub bytes_per_second: Option<u32>,
}

/// One direction of a link: the positions of the sending and the receiving node in the fleet.
pub type Pair = (usize, usize);

/// The simulated state of all network links.
#[derive(Clone, Debug, Default)]
pub(super) struct LinkControls {
    pub(super) ways: BTreeMap<Pair, LinkCondition>,
    /// The number of times that each link's connections were reset.
    pub(super) resets: BTreeMap<Pair, u64>,
    pub(super) distances: BTreeMap<Pair, Distance>,
    /// The distance of all links, if they are equal. The proxies then do not identify callers.
    pub(super) uniform: Option<Distance>,
    pub(super) processes: Processes,
}

impl LinkControls {
    pub(super) fn way(&self, pair: Pair) -> LinkCondition {
        self.ways.get(&pair).copied().unwrap_or_default()
    }

    pub(super) fn distance(&self, pair: Pair) -> Distance {
        self.uniform.or_else(|| self.distances.get(&pair).copied()).unwrap_or_default()
    }

    /// The time after which a connection to `node` is refused, whichever node calls: its longest round trip. `None` if its
    /// process runs, or if a cut could make the attempt hang.
    pub(super) fn refusal_time(&self, node: usize) -> Option<Duration> {
        let runs = Path::new(&format!("/proc/{}", self.processes.get(&node)?)).exists();
        if runs || self.ways.iter().any(|((_, to), way)| *to == node && way.cut) {
            return None;
        }
        let distances = self.distances.iter().filter(|((_, to), _)| *to == node);
        Some(distances.map(|(_, distance)| distance.round_trip).max().unwrap_or_default())
    }

    /// Number of times that a link was reset, summed over both directions.
    pub(super) fn resets(&self, pair: Pair) -> u64 {
        let of = |pair: Pair| self.resets.get(&pair).copied().unwrap_or_default();
        of(pair) + of((pair.1, pair.0))
    }
}

/// The current PID of each node, by position.
pub(super) type Processes = BTreeMap<usize, u32>;
