//! The background loops that check this node's health: its quorum, clock, disk space and state.
//!
//! The clock, disk and state components only measure. This module turns their results into obstacles (see `fitness`)
//! and leadership transfers, so that none of those components can change who leads.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, select};
use store::Engine;

use crate::disk::DiskMonitor;
use crate::equality::Equality;
use crate::fitness::{Fitness, Obstacle};
use crate::greeting::{self, Greetings};
use crate::leadership::LeaderTransfer;
use crate::leadership::drain::Drain;
use crate::leadership::tracker::LeaderTracker;
use crate::local::LocalNode;
use crate::runtime;
use crate::skew::ClockSkew;
use crate::space::DiskLevel;
use crate::steady::STEP_MS_MAX;

const DISK_INTERVAL: Duration = Duration::from_secs(1);
/// A leader transfers leadership when this many consecutive checks find the write buffer full and no entry applied.
const STALLED_CHECKS_MAX: u32 = 3;
/// Interval between state comparisons. Nodes record a state hash every ten seconds, so each hash is compared several
/// times.
const STATE_INTERVAL: Duration = Duration::from_secs(2);

/// Runs one background loop that checks this node's health, until the node stops.
pub(crate) struct Monitor<E: Engine> {
    node: Arc<LocalNode<E>>,
    fitness: Arc<Fitness<E>>,
    transfer: Arc<LeaderTransfer<E>>,
}

impl<E: Engine> Monitor<E> {
    pub(crate) const fn new(
        node: Arc<LocalNode<E>>,
        fitness: Arc<Fitness<E>>,
        transfer: Arc<LeaderTransfer<E>>,
    ) -> Self {
        Self { node, fitness, transfer }
    }

    /// Tracks how long ago a majority last acknowledged this leader. Heartbeats carry that age to the followers. Also
    /// transfers leadership when the watchdog requests it.
    pub(crate) async fn watch_quorum(self: Arc<Self>, tracker: Arc<LeaderTracker<E>>, drain: Arc<Drain<E>>) {
        let interval = Duration::from_millis(self.node.settings().timers.heartbeat_ms);
        while !self.node.should_stop() {
            tracker.note_own_quorum();
            drain.end_drain_without_leader();
            let requested = runtime::timeout(interval, self.transfer_requested(&tracker)).await.is_ok();
            if requested
                && self.node.is_leader()
                && let Err(error) = self.transfer.transfer_here(None).await
            {
                tracing::warn!(%error, "the disk is stalled and the leadership transfer failed");
            }
        }
    }

    /// Waits until the watchdog requests a leadership transfer. Meanwhile, records each acknowledgement by a quorum.
    async fn transfer_requested(&self, tracker: &LeaderTracker<E>) {
        loop {
            let requested = std::pin::pin!(self.transfer.requested());
            let acknowledged = std::pin::pin!(tracker.acknowledged());
            match select(requested, acknowledged).await {
                Either::Left(_) => return,
                Either::Right(_) => tracker.note_own_quorum(),
            }
        }
    }

    /// Greets all peers periodically, and checks this node's clock against theirs.
    pub(crate) async fn watch_peers(self: Arc<Self>, greetings: Arc<Greetings<E>>, skew: Arc<ClockSkew<E>>) {
        let mut checked_at = runtime::now();
        while !self.node.should_stop() {
            let had_peers = greetings.run_round().await;
            skew.note_reached();
            if runtime::since(checked_at) >= greeting::INTERVAL {
                checked_at = runtime::now();
                self.check_clock(&skew).await;
                self.log_clock_faults();
            }
            greetings.wait_next_round(had_peers).await;
        }
    }

    /// If this node's clock is wrong, marks the node unfit to lead and transfers leadership. Otherwise clears the mark.
    async fn check_clock(&self, skew: &ClockSkew<E>) {
        let (wrong, deviation_ms) = skew.check();
        if self.fitness.set(Obstacle::Clock, wrong) {
            if wrong {
                tracing::error!(
                    deviation_ms,
                    "this node's clock is wrong; it stamps nothing and does not lead"
                );
            } else {
                tracing::info!(deviation_ms, "this node's clock is right again");
            }
        }
        if wrong
            && self.node.is_leader()
            && let Err(error) = self.transfer.transfer_here(None).await
        {
            tracing::warn!(%error, "this node's clock is wrong and the leadership transfer failed");
        }
    }

    /// Logs the faults that a comparison with the peers cannot find, because all clocks may share them.
    fn log_clock_faults(&self) {
        let is_due = |topic| self.node.reminders().due((self.node.id(), topic));
        let step_ms = self.node.clock_step_ms();
        if step_ms != 0 && is_due("clock step") {
            tracing::error!(
                step_ms,
                "the clock made a large step, which this node does not follow; correct the time source, or restart the \
                 nodes one by one if the new time is right"
            );
        }
        let ahead_ms = self.node.log_time_ahead_ms();
        if ahead_ms > STEP_MS_MAX && is_due("log time") {
            tracing::error!(
                ahead_ms,
                "log time is ahead of this node's clock; see docs/operating/recover.md"
            );
        }
    }

    /// Transfers leadership away if this node's disk is nearly full, or if flushes of the state stall.
    pub(crate) async fn watch_disk(self: Arc<Self>, disk: Arc<DiskMonitor<E>>) {
        let mut applied = 0;
        let mut stalled_checks = 0_u32;
        while !self.node.should_stop() {
            let before = applied;
            applied = self.node.applied_index();
            let is_stalled =
                applied == before && self.node.machine().is_buffer_full() && self.node.apply_lag() > 0;
            stalled_checks = if is_stalled { stalled_checks + 1 } else { 0 };
            if stalled_checks >= STALLED_CHECKS_MAX && self.node.is_leader() {
                tracing::warn!("writes wait for a flush of the state; this node gives up leadership");
                self.transfer.request();
                stalled_checks = 0;
            }
            disk.refresh().await;
            if disk.pressure() >= DiskLevel::Scarce
                && self.node.is_leader()
                && !disk.majority_is(DiskLevel::Scarce)
            {
                // Prefer a leader with more space. If there is none, this node keeps leading.
                match self.transfer.transfer_here(None).await {
                    Ok(leader) => {
                        tracing::info!(
                            leader = leader.0,
                            "transferred leadership because this disk is nearly full"
                        );
                    }
                    Err(error) => tracing::debug!(%error, "no voter with more disk space can lead"),
                }
            }
            self.node.pause(DISK_INTERVAL).await;
        }
    }

    /// Periodically compares state hashes. If this node's state is quarantined, it may not lead until that is replaced.
    pub(crate) async fn watch_state(self: Arc<Self>, equality: Arc<Equality<E>>) {
        while self.node.pause(STATE_INTERVAL).await {
            equality.compare_states().await;
            let quarantined = self.node.machine().is_quarantined();
            self.fitness.set(Obstacle::State, quarantined);
            if quarantined
                && self.node.is_leader()
                && let Err(error) = self.transfer.transfer_here(None).await
            {
                tracing::error!(%error, "this node leads with a quarantined state and the leadership transfer failed");
            }
        }
    }
}
