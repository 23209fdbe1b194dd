//! Computes an upper bound on the age of this node's state. The age is the time since the state was last known to
//! include every acknowledged write.
//!
//! Invariant: the age is never underestimated, whatever the network delay or this node's lag. Each message from the
//! leader echoes the timestamp of the follower's last response. The follower measures the age from that timestamp, not
//! from the message's arrival. The message also carries the leader's applied index. The follower lowers its age only
//! after it has applied that index too.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::Instant as _;
use parking_lot::Mutex;
use tally::units;
use tokio::sync::watch;

use crate::runtime::{self, Instant};

/// Assumed maximum clock drift between two machines, as the fraction `1 / DRIFT_PARTS`.
const DRIFT_PARTS: u64 = 1_000;
/// The low `STAMP_BITS` bits of a response's timestamp hold the uptime in milliseconds. The high bits are random and
/// change at a restart.
const STAMP_BITS: u32 = 40;
const STAMP_MASK: u64 = (1 << STAMP_BITS) - 1;

/// Tracks the age of this node's state.
pub(crate) struct Freshness {
    started: Instant,
    /// Random bits that identify this process. They form the high bits of every timestamp in its responses.
    run_bits: u64,
    applied: watch::Receiver<u64>,
    /// A pending update of `confirmed_us`, as (log index, new value). It takes effect once that index is applied.
    pending: Mutex<Option<(u64, u64)>>,
    /// Every write acknowledged before this time is known to be applied here. The value is the microseconds since this
    /// node started, plus one, so that zero can mean "unknown".
    confirmed_us: AtomicU64,
}

/// The freshness data that a leader sends with each append.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Pulse {
    /// Milliseconds since a majority last acknowledged the leader, or `u32::MAX` for never.
    pub(crate) age_ms: u32,
    /// Echoes the [`Freshness::stamp`] from the follower's newest response, or 0 if the follower has not responded yet.
    pub(crate) stamp: u64,
    /// Milliseconds since the leader received the response that carried `stamp`.
    pub(crate) held_ms: u32,
    /// The leader's applied index. Every write that was acknowledged to a client at least `age_ms` ago is at or below
    /// this index.
    pub(crate) applied: u64,
}

impl Default for Pulse {
    fn default() -> Self {
        Self { age_ms: u32::MAX, stamp: 0, held_ms: 0, applied: 0 }
    }
}

/// On the leader: the timestamp that a peer put in its newest response, and when that response arrived.
#[derive(Debug, Default)]
pub(crate) struct Echo(Mutex<Option<(u64, Instant)>>);

impl Echo {
    /// Records the timestamp that the peer put in a response.
    pub(crate) fn record(&self, stamp: u64) {
        let mut newest = self.0.lock();
        let older =
            |(known, _): &(u64, Instant)| (stamp & !STAMP_MASK) == (known & !STAMP_MASK) && stamp < *known;
        if !newest.as_ref().is_some_and(older) {
            *newest = Some((stamp, runtime::now()));
        }
    }

    /// Builds the freshness data for the leader's next message to the peer.
    pub(crate) fn pulse(&self, freshness: &Freshness) -> Pulse {
        let newest = *self.0.lock();
        // Read `held_ms` before `age_ms`. A pause between the two reads can then only make the peer's state seem older
        // than it is, which is safe.
        let (stamp, held_ms) =
            newest.map_or((0, 0), |(stamp, at)| (stamp, units::millis(runtime::since(at))));
        let age_ms = u32::try_from(freshness.age_ms()).unwrap_or(u32::MAX);
        let held_ms = u32::try_from(held_ms).unwrap_or(u32::MAX);
        // Read the applied index after `age_ms`. If this thread pauses between the two reads, the peer can only
        // overestimate the age of its state, which is safe.
        Pulse { age_ms, stamp, held_ms, applied: freshness.applied() }
    }
}

impl Freshness {
    pub(crate) fn new(applied: watch::Receiver<u64>) -> Self {
        let random = [runtime::random_byte(), runtime::random_byte(), runtime::random_byte()];
        let run_bits = random.into_iter().fold(0_u64, |run_bits, byte| (run_bits << 8) | u64::from(byte));
        Self {
            started: runtime::now(),
            run_bits: run_bits.max(1) << STAMP_BITS,
            applied,
            pending: Mutex::new(None),
            confirmed_us: AtomicU64::new(0),
        }
    }

    fn applied(&self) -> u64 {
        *self.applied.borrow()
    }

    /// This node's monotonic time, which it sends with responses. Only this process can interpret the value. Never 0.
    pub(crate) fn stamp(&self) -> u64 {
        self.run_bits | ((self.elapsed_us() / 1_000) & STAMP_MASK)
    }

    /// Updates the age of this node's state from the leader's `Pulse`. Call it only if Raft has accepted the sender as
    /// leader.
    pub(crate) fn count(&self, pulse: Pulse) {
        if pulse.age_ms == u32::MAX || pulse.stamp & !STAMP_MASK != self.run_bits {
            return;
        }
        let held_ms = u64::from(pulse.held_ms);
        let age_ms = u64::from(pulse.age_ms);
        // Allow for drift of the leader's clock, and one millisecond for rounding. The sums below cannot overflow,
        // because no operand exceeds 40 bits.
        let drift_ms = (held_ms + age_ms).div_ceil(DRIFT_PARTS);
        let less_ms = age_ms + drift_ms + 1;
        let written_ms = (pulse.stamp & STAMP_MASK) + held_ms;
        // Ignore a confirmation that predates this process. Using the start time instead would understate its age.
        let Some(confirmed_ms) = written_ms.checked_sub(less_ms) else { return };
        // Clamp the time to now. Only a faulty leader reports a time in the future.
        let at_us = (confirmed_ms * 1_000).min(self.elapsed_us());
        let applied = self.applied();
        if pulse.applied <= applied {
            self.raise(at_us);
            return;
        }
        let mut pending = self.pending.lock();
        if let Some((_, then_us)) = pending.take_if(|(index, _)| *index <= applied) {
            self.raise(then_us);
        }
        // If an earlier `Pulse` still waits for its index to be applied, keep it. Otherwise, under constant writes,
        // each `Pulse` would be replaced before its index is applied, and none would take effect.
        pending.get_or_insert((pulse.applied, at_us));
    }

    /// On the leader: records that a majority acknowledged this node at `at`.
    pub(crate) fn acknowledged(&self, at: Instant) {
        self.raise(units::micros(at.saturating_duration_since(self.started)));
    }

    /// The age in milliseconds, or -1 if the state was never confirmed.
    pub(crate) fn age_ms(&self) -> i64 {
        self.age().0
    }

    /// Returns [`Self::age_ms`] and the uptime. Both come from one clock reading.
    pub(crate) fn age(&self) -> (i64, Duration) {
        let running = runtime::since(self.started);
        let age_ms = match self.confirmed_us.load(Ordering::Relaxed) {
            0 => -1,
            at => {
                let age_us = (units::micros(running) + 1).saturating_sub(at);
                i64::try_from(age_us.div_ceil(1_000)).unwrap_or(i64::MAX)
            }
        };
        (age_ms, running)
    }

    fn raise(&self, at_us: u64) {
        self.confirmed_us.fetch_max(at_us + 1, Ordering::Relaxed);
    }

    fn elapsed_us(&self) -> u64 {
        units::micros(runtime::since(self.started))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn pass(ms: u64) {
        runtime::sleep(Duration::from_millis(ms)).await;
    }

    /// Creates a node's `Freshness`, and the sender that sets its applied index.
    fn node() -> (watch::Sender<u64>, Freshness) {
        let (sender, applied) = watch::channel(1);
        (sender, Freshness::new(applied))
    }

    #[tokio::test(start_paused = true)]
    async fn follower_staleness_includes_leader_staleness() {
        let (_one, leader) = node();
        let (_other, follower) = node();
        let echo = Echo::default();
        pass(500).await;
        assert_eq!((leader.age_ms(), follower.age_ms()), (-1, -1));
        // The follower ignores a `Pulse` until two conditions hold. The leader must have received a response from this
        // follower, and a majority must have acknowledged the leader.
        follower.count(echo.pulse(&leader));
        echo.record(follower.stamp());
        follower.count(echo.pulse(&leader));
        assert_eq!(follower.age_ms(), -1);
        leader.acknowledged(runtime::now());
        pass(200).await;
        follower.count(echo.pulse(&leader));
        // 200 ms have passed. The age includes 1 ms more for clock drift and 1 ms for rounding.
        assert_eq!(follower.age_ms(), 202);
        pass(30).await;
        assert_eq!(follower.age_ms(), 232);
        leader.acknowledged(runtime::now());
        assert_eq!(leader.age_ms(), 0);
        echo.record(follower.stamp());
        follower.count(echo.pulse(&leader));
        assert_eq!(follower.age_ms(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn staleness_includes_network_delay() {
        let (_one, leader) = node();
        let (_other, follower) = node();
        let echo = Echo::default();
        pass(500).await;
        leader.acknowledged(runtime::now());
        let answer = follower.stamp();
        pass(40).await;
        echo.record(answer);
        let pulse = echo.pulse(&leader);
        pass(2_000).await;
        follower.count(pulse);
        // The age includes the 40 ms that the response spent in transit, because the follower cannot measure each
        // direction of the round trip separately.
        assert_eq!(follower.age_ms(), 40 + 40 + 2_000 + 1 + 1);
    }

    #[tokio::test(start_paused = true)]
    async fn follower_staleness_resets_only_after_catching_up() {
        let (writer, leader) = node();
        let (learner, follower) = node();
        let echo = Echo::default();
        let beat = || {
            leader.acknowledged(runtime::now());
            echo.record(follower.stamp());
            follower.count(echo.pulse(&leader));
        };
        pass(500).await;
        beat();
        writer.send_replace(7);
        pass(100).await;
        beat();
        assert_eq!(follower.age_ms(), 101, "entry 7 is missing");
        writer.send_replace(9);
        learner.send_replace(7);
        pass(100).await;
        beat();
        assert_eq!(follower.age_ms(), 101, "entry 9 is missing");
        learner.send_replace(9);
        beat();
        assert_eq!(follower.age_ms(), 1);
    }

    /// A node starts after the leader has lost its majority. The node must not report its uptime as the age of its
    /// state.
    #[tokio::test(start_paused = true)]
    async fn staleness_is_unknown_if_leader_lost_quorum_before_node_started() {
        let (_one, leader) = node();
        let echo = Echo::default();
        pass(500).await;
        leader.acknowledged(runtime::now());
        pass(1_500).await;
        let (_other, follower) = node();
        pass(30).await;
        echo.record(follower.stamp());
        follower.count(echo.pulse(&leader));
        assert_eq!(follower.age_ms(), -1);
        leader.acknowledged(runtime::now());
        follower.count(echo.pulse(&leader));
        assert_eq!(follower.age_ms(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn echoed_timestamp_from_before_restart_is_ignored() {
        let (_one, leader) = node();
        let echo = Echo::default();
        leader.acknowledged(runtime::now());
        let (_other, earlier) = node();
        echo.record(earlier.stamp());
        let (_again, again) = loop {
            let again = node();
            if again.1.run_bits != earlier.run_bits {
                break again;
            }
        };
        pass(1_000).await;
        again.count(echo.pulse(&leader));
        assert_eq!(again.age_ms(), -1);
    }
}
