//! The leader writes time marks (`Command::Mark` entries). They advance log time while the cluster is idle, so that
//! sessions and idempotency keys expire. Each mark is also a hash point: a log index at which all nodes record their
//! state hash.
//!
//! Invariant: only the leader writes marks. Log time catches up by at most a minute for each mark. After a write, the next
//! mark follows within about a thousand entries or ten seconds.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select;
use store::Engine;
use tally::command::{Command, Item, LOG_TIME_STEP_MS_MAX, Principal};

use crate::attachments::BucketChecks;
use crate::local::LocalNode;
use crate::log_clock::LogClock;
use crate::propose::Proposals;
use crate::runtime::{self, Instant};

/// The leader writes a `Command::Mark` when the log's newest timestamp is more than this far behind its clock.
const LAG_MS_MAX: u64 = 10_000;
const ROUND: Duration = Duration::from_secs(1);
/// The leader writes a `Command::Mark` once this many log entries have followed the previous hash point.
const POINT_ENTRIES: u64 = 1_000;
/// The leader writes a `Command::Mark` at this interval, if the log has new entries.
const POINT_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of marks in one proposal. Each advances log time, so one proposal catches up by 17 hours.
const MARKS_MAX: u64 = 1_024;

/// The task that writes time marks and hash points while this node leads.
pub(crate) struct Timekeeper<E: Engine> {
    node: Arc<LocalNode<E>>,
    proposals: Arc<Proposals<E>>,
    clock: Arc<LogClock<E>>,
}

impl<E: Engine> Timekeeper<E> {
    pub(crate) const fn new(
        node: Arc<LocalNode<E>>,
        proposals: Arc<Proposals<E>>,
        clock: Arc<LogClock<E>>,
    ) -> Self {
        Self { node, proposals, clock }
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
        let mut before_ms = u64::MAX;
        // Each pass must gain on the clock, so this ends also if the marks are refused.
        while let Some(lag_ms) = self.clock.lag_ms().filter(|lag_ms| (LAG_MS_MAX..before_ms).contains(lag_ms))
        {
            if self.clock.awaits_clock(lag_ms) || !self.node.is_leader() {
                return;
            }
            let count = lag_ms.div_ceil(LOG_TIME_STEP_MS_MAX).min(MARKS_MAX);
            let marks = (0..count).map(|_| Item { request: None, command: Command::Mark }).collect();
            let results = self.proposals.propose(Principal::System, marks, &BucketChecks::new()).await;
            if let Some(error) = results.into_iter().find_map(Result::err) {
                tracing::debug!(%error, "a time mark could not be written");
                return;
            }
            before_ms = lag_ms;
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
        if written == 0 || !due || self.clock.lag_ms().is_none() {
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
}
