//! The leader writes time marks (`Command::Mark` entries). They advance log time while the cluster is idle, so that
//! sessions and idempotency keys expire. Each mark is also a hash point: a log index at which all nodes record their
//! state hash.
//!
//! Invariant: only the leader writes marks. Log time catches up in steps of at most a minute. After a write, the next
//! mark follows within about a thousand entries or ten seconds.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select;
use store::Engine;
use tally::command::{Command, LOG_TIME_STEP_MS_MAX};
use tally::query::StateQueries as _;

use crate::local::LocalNode;
use crate::propose::Proposals;
use crate::runtime::{self, Instant};
use crate::skew::ClockSkew;

/// The leader writes a `Command::Mark` when the log's newest timestamp is more than this far behind its clock.
const LAG_MS_MAX: u64 = 10_000;
const ROUND: Duration = Duration::from_secs(1);
/// The leader writes a `Command::Mark` once this many log entries have followed the previous hash point.
const POINT_ENTRIES: u64 = 1_000;
/// The leader writes a `Command::Mark` at this interval, if the log has new entries.
const POINT_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of `Command::Mark` entries written per `ROUND`. At this rate, the log's timestamps catch up with the
/// clock in a minute or two after a month of downtime. Logins fail until they do.
const MARKS_MAX: usize = 1_000;

/// The task that writes time marks and hash points while this node leads.
pub(crate) struct Timekeeper<E: Engine> {
    node: Arc<LocalNode<E>>,
    proposals: Arc<Proposals<E>>,
    skew: Arc<ClockSkew<E>>,
}

impl<E: Engine> Timekeeper<E> {
    pub(crate) const fn new(
        node: Arc<LocalNode<E>>,
        proposals: Arc<Proposals<E>>,
        skew: Arc<ClockSkew<E>>,
    ) -> Self {
        Self { node, proposals, skew }
    }

    pub(crate) async fn run(&self) {
        let mut marked_at = runtime::now();
        while !self.node.should_stop() {
            self.wait_for_entries().await;
            if self.node.is_leader() {
                self.mark_time().await;
                self.mark_point(&mut marked_at).await;
            }
        }
    }

    async fn mark_time(&self) {
        for _ in 0..MARKS_MAX {
            let Some(lag_ms) = self.log_time_lag_ms().filter(|lag_ms| *lag_ms > LAG_MS_MAX) else { return };
            if let Err(error) = self.proposals.system(Command::Mark).await {
                tracing::debug!(%error, "a time mark could not be written");
                return;
            }
            if lag_ms <= LOG_TIME_STEP_MS_MAX {
                return;
            }
        }
    }

    /// Waits for `POINT_ENTRIES` entries to be applied after the last recorded state hash. Gives up after `ROUND`.
    async fn wait_for_entries(&self) {
        let wanted = self.last_point().saturating_add(POINT_ENTRIES);
        let mut applied = self.node.applied();
        if *applied.borrow() >= wanted {
            // A `Command::Mark` is due but was not written. Pause before retrying.
            self.node.pause(ROUND).await;
            return;
        }
        let reached = async { applied.wait_for(|applied| *applied >= wanted).await.is_ok() };
        // Wait for the entries or the timeout. In both cases the caller then checks whether a `Command::Mark` is due.
        select(std::pin::pin!(reached), std::pin::pin!(self.node.pause(ROUND))).await;
    }

    /// Writes a `Command::Mark` if it is time for all nodes to record their state hash.
    async fn mark_point(&self, marked_at: &mut Instant) {
        let written = self.node.applied_index().saturating_sub(self.last_point());
        let due = written >= POINT_ENTRIES || runtime::since(*marked_at) >= POINT_INTERVAL;
        if written == 0 || !due || self.log_time_lag_ms().is_none() {
            return;
        }
        *marked_at = runtime::now();
        if let Err(error) = self.proposals.system(Command::Mark).await {
            tracing::debug!(%error, "a hash point could not be written");
        }
    }

    fn last_point(&self) -> u64 {
        self.node.machine().hash_points().last().map_or(0, |point| point.index)
    }

    /// The timestamp that this node would give a new entry, minus the current log time, in milliseconds. `None` before
    /// the cluster is founded.
    fn log_time_lag_ms(&self) -> Option<u64> {
        let ledger = self.node.view().ledger().ok()?;
        (ledger.epoch != 0).then(|| self.skew.stamp().0.saturating_sub(ledger.log_time.0))
    }
}
