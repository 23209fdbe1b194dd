//! Clock skew: decides whether this node's clock may be used to timestamp log entries.
//!
//! Invariant: a clock is wrong if it differs from the median of the voters' clocks by more than a second. A node with a
//! wrong clock does not timestamp entries or stand for election. If it leads, it transfers leadership to a node with a
//! correct clock. No clock counts as wrong unless a majority of the clocks is known.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use parking_lot::Mutex;
use store::Engine;
use tally::ids::{LogTime, NodeId};
use tally::units;

use crate::greeting::{Greetings, PeerReport};
use crate::local::LocalNode;
use crate::runtime::{self, Instant};
use crate::types::voters;

/// Largest allowed difference between a node's clock and the median of the voters' clocks.
pub(crate) const DEVIATION_MS_MAX: u64 = 1_000;
/// Number of consecutive failed checks before a clock counts as wrong. A single failure may be caused by a stall.
const ROUNDS_MIN: u32 = 2;

/// This node's clock minus the median of the voters' clocks; `None` unless a majority of the clocks is known.
/// `offsets_ms` has the other voters' offsets from this node's clock. `voters` is the number of voters. For an even
/// number of clocks, the median is the point between the middle two that is closest to this node's clock.
fn deviation_ms(offsets_ms: &[i64], voters: usize) -> Option<i64> {
    let mut clocks = offsets_ms.to_vec();
    clocks.push(0);
    if clocks.len() <= voters / 2 {
        return None;
    }
    clocks.sort_unstable();
    let middle = clocks.len() / 2;
    let upper = *clocks.get(middle)?;
    let lower = *clocks.get((clocks.len() - 1) / 2)?;
    let median = lower.max(upper.min(0));
    Some(median.saturating_neg())
}

/// A majority of the voters' clocks had reached the wall time `ms`. This node observed that at the instant `at`.
#[derive(Clone, Copy, Debug)]
struct MajorityTime {
    ms: u64,
    at: Instant,
}

/// The latest time that a majority of the voters has reached, counting this node as one of them. This is the time on
/// the `voters / 2`-th fastest of the other clocks. `None` if too few other clocks are known.
fn reached_ms(others_ms: &[u64], voters: usize) -> Option<u64> {
    let mut clocks = others_ms.to_vec();
    clocks.sort_unstable_by(|one, other| other.cmp(one));
    clocks.get((voters / 2).checked_sub(1)?).copied()
}

/// Compares this node's clock with the clocks that the other voters report.
pub(crate) struct ClockSkew<E: Engine> {
    node: Arc<LocalNode<E>>,
    greetings: Arc<Greetings<E>>,
    /// The time that a majority of the voters' clocks had reached when this node last polled its peers.
    reached: Mutex<Option<MajorityTime>>,
    /// Consecutive checks that found this node's clock wrong.
    wrong_rounds: AtomicU32,
}

impl<E: Engine> ClockSkew<E> {
    pub(crate) fn new(node: Arc<LocalNode<E>>, greetings: Arc<Greetings<E>>) -> Self {
        Self { node, greetings, reached: Mutex::default(), wrong_rounds: AtomicU32::new(0) }
    }

    /// The timestamp for a new entry. It is this node's clock, capped at the time that a majority of the voters' clocks
    /// has reached. Without the cap, a clock that jumps ahead would advance log time before the jump is detected. That
    /// could not be undone, because log time never goes back.
    pub(crate) fn stamp(&self) -> LogTime {
        let reached = *self.reached.lock();
        let now = self.node.now();
        reached.map_or(now, |reached| {
            let passed_ms = units::millis(runtime::since(reached.at));
            now.min(LogTime(reached.ms.saturating_add(passed_ms)))
        })
    }

    /// Updates the time that a majority of the voters' clocks has reached. Call it after each round of status requests
    /// to the peers (greetings).
    pub(crate) fn note_reached(&self) {
        let (others, voters) = self.voter_reports(PeerReport::clock_now_ms);
        let reached = reached_ms(&others, voters).map(|ms| MajorityTime { ms, at: runtime::now() });
        *self.reached.lock() = reached;
    }

    /// This node's clock minus the median of the voters' clocks, in milliseconds. Each voter's clock offset counts only
    /// as far as it exceeds its measurement error.
    pub(crate) fn clock_deviation_ms(&self) -> Option<i64> {
        let (offsets, voters) = self.voter_reports(PeerReport::clock_offset_at_least_ms);
        deviation_ms(&offsets, voters)
    }

    /// Extracts a value from each other voter's report, where available. Also returns the number of voters.
    fn voter_reports<T>(&self, part: impl Fn(&PeerReport) -> Option<T>) -> (Vec<T>, usize) {
        let metrics = self.node.metrics();
        let voters = voters(metrics.membership_config.membership());
        let reports = self.greetings.reports();
        let others = reports.iter().filter(|(id, _)| **id != self.node.id() && voters.contains(&id.0));
        (others.filter_map(|(_, report)| part(report)).collect(), voters.len())
    }

    /// Checks this node's clock. The first result is true if at least `ROUNDS_MIN` checks in a row have failed. The
    /// second is the clock's deviation from the voters' median, in milliseconds.
    pub(crate) fn check(&self) -> (bool, Option<i64>) {
        let deviation_ms = self.clock_deviation_ms();
        let wrong = deviation_ms.is_some_and(|deviation| deviation.unsigned_abs() > DEVIATION_MS_MAX);
        let rounds = if wrong { self.wrong_rounds.load(Ordering::Relaxed) + 1 } else { 0 };
        self.wrong_rounds.store(rounds, Ordering::Relaxed);
        (rounds >= ROUNDS_MIN, deviation_ms)
    }

    #[cfg(test)]
    pub(crate) fn knows_majority_time(&self) -> bool {
        self.reached.lock().is_some()
    }

    /// Whether a peer's clock is known to be wrong, as far as this node can tell.
    pub(crate) fn clock_is_wrong(&self, id: NodeId) -> bool {
        let reports = self.greetings.reports();
        let Some(offset_ms) = reports.get(&id).and_then(PeerReport::clock_offset_at_least_ms) else {
            return false;
        };
        let own_ms = self.clock_deviation_ms().unwrap_or_default();
        offset_ms.saturating_add(own_ms).unsigned_abs() > DEVIATION_MS_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn majority_time_is_latest_time_reached_by_most_clocks() {
        let cases: [(&[u64], usize, Option<u64>); 6] = [
            (&[], 1, None),
            (&[], 3, None),
            (&[101, 102], 3, Some(102)),
            (&[101], 3, Some(101)),
            (&[901, 101, 102, 103], 5, Some(103)),
            (&[101], 5, None),
        ];
        for (others, voters, expected) in cases {
            assert_eq!(reached_ms(others, voters), expected, "{others:?} of {voters}");
        }
    }

    #[test]
    fn clock_deviation_is_measured_from_median_of_voters() {
        let cases: [(&[i64], usize, Option<i64>); 9] = [
            (&[], 1, Some(0)),
            (&[], 3, None),
            (&[5_000], 3, Some(0)),
            (&[5_000, 5_000], 3, Some(-5_000)),
            (&[-5_000, -4_000], 3, Some(4_000)),
            (&[-5_000, 5_000], 3, Some(0)),
            (&[0, 9_000], 3, Some(0)),
            (&[7_000, 7_000, 8_000], 5, Some(-7_000)),
            (&[7_000], 5, None),
        ];
        for (offsets_ms, voters, expected) in cases {
            assert_eq!(deviation_ms(offsets_ms, voters), expected, "{offsets_ms:?} of {voters}");
        }
    }
}
