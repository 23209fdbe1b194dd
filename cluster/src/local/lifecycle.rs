//! Whether this node has recovered, has reached the lowest feature level that it serves, is stopping or has failed.
//!
//! Invariant: each of these conditions is permanent once it holds.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use store::{Engine, StoreError};
use tokio::sync::watch;

use super::LocalNode;
use crate::runtime;

/// Interval between checks for failures that do not stop Raft by themselves.
const FAILURE_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(super) struct Lifecycle {
    recovered: AtomicBool,
    stopping: AtomicBool,
    reached_floor: AtomicBool,
    /// Set by [`LocalNode::fail`].
    failure: OnceLock<String>,
    /// Why Raft has stopped, once it has.
    end: watch::Sender<Option<String>>,
}

impl<E: Engine> LocalNode<E> {
    /// Waits until [`Self::is_recovered`] holds. Returns `false` on timeout.
    pub(crate) async fn wait_recovered(&self, deadline: Duration) -> bool {
        let recovered = self.raft.wait_for_recovery(Some(deadline)).await.is_ok();
        if recovered {
            self.lifecycle.recovered.store(true, Ordering::Relaxed);
        }
        recovered
    }

    /// Whether this node has applied everything that it may have acknowledged before its last stop.
    pub(crate) fn is_recovered(&self) -> bool {
        self.lifecycle.recovered.load(Ordering::Relaxed)
    }

    /// The feature level of the applied state; 0 before the cluster is founded, or if the state is unreadable.
    pub(crate) fn level(&self) -> u32 {
        tally::query::StateQueries::ledger(&self.view()).map_or(0, |ledger| ledger.level)
    }

    /// Whether the applied state is at [`tally::LEVEL_FLOOR`] or above.
    pub(crate) fn has_reached_floor(&self) -> bool {
        let reached = &self.lifecycle.reached_floor;
        if !reached.load(Ordering::Acquire) && self.level() >= tally::LEVEL_FLOOR {
            reached.store(true, Ordering::Release);
        }
        reached.load(Ordering::Acquire)
    }

    /// Returns the reason if this node has failed permanently.
    pub(crate) fn failure(&self) -> Option<String> {
        if let Some(reason) = self.machine.fence().or(self.lifecycle.failure.get().map(String::as_str)) {
            return Some(reason.to_owned());
        }
        if let Some(failure) = self.machine.failed_flush() {
            return Some(format!("{failure}; check the disk before starting this node again"));
        }
        if let Some(epoch) = self.newer_epoch() {
            return Some(format!(
                "epoch {epoch} of this cluster has begun elsewhere, this node's data is of epoch {}: that history was \
                 abandoned; move the data away and let the node join again under a new number",
                self.settings.epoch
            ));
        }
        if let Some(peer) = self.peers.runs().refused_by() {
            return Some(format!(
                "this machine is a clone: node {} reaches node {} on another machine; delete this copy, or make it a \
                 new node with `rakit join --again`",
                peer.0, self.settings.node.0
            ));
        }
        if let Some(damage) = self.machine.damage() {
            return Some(format!(
                "this node's data is damaged ({damage}); remove the node from the cluster, delete its data, and let it join again under a new number"
            ));
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.running_state.as_ref().err().map(ToString::to_string)
    }

    /// The newer epoch that a peer has reported, if any.
    pub(crate) fn newer_epoch(&self) -> Option<u64> {
        self.peers.newest_epoch().after(self.settings.epoch)
    }

    /// Resolves with the reason once Raft has stopped, through `Cluster::shutdown` or a failure.
    pub(crate) async fn stopped(&self) -> String {
        let mut end = self.lifecycle.end.subscribe();
        let why = end.wait_for(Option::is_some).await;
        why.ok().and_then(|why| why.clone()).unwrap_or_default()
    }

    /// Sleeps for `duration`. Returns `false` as soon as the node stops, because a lingering task would keep the data
    /// directory locked.
    pub(crate) async fn pause(&self, duration: Duration) -> bool {
        runtime::timeout(duration, self.stopped()).await.is_err() && !self.should_stop()
    }

    /// Waits until Raft stops or this node fails, then wakes all callers of `stopped`.
    pub(crate) async fn watch_for_stop(&self) {
        // To detect that Raft has stopped, wait for this channel to close. Its metrics change rarely.
        let mut metrics = self.raft.server_metrics();
        let why = loop {
            if let Some(failure) = self.failure() {
                break failure;
            }
            if let Ok(Err(_)) = runtime::timeout(FAILURE_INTERVAL, metrics.changed()).await {
                break self.failure().unwrap_or_else(|| "raft stopped".into());
            }
        };
        self.lifecycle.end.send_replace(Some(why));
    }

    /// Whether this node is stopping or has failed.
    pub(crate) fn should_stop(&self) -> bool {
        self.is_stopping() || self.lifecycle.end.borrow().is_some() || self.failure().is_some()
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.lifecycle.stopping.load(Ordering::Relaxed)
    }

    /// Asks all background tasks to stop.
    pub(crate) fn set_stopping(&self) {
        self.lifecycle.stopping.store(true, Ordering::Relaxed);
    }

    /// Marks this node as failed, so that it stops. Only the first reason is kept.
    pub(crate) fn fail(&self, reason: String) {
        self.lifecycle.failure.get_or_init(|| reason);
    }

    /// Marks this node as failed if `error` is one after which it must not continue.
    pub(crate) fn note_failure(&self, error: &StoreError) {
        if matches!(error, StoreError::FlushFailed { .. }) {
            self.fail(error.to_string());
        } else if matches!(error, StoreError::HistoryDiffers { .. }) {
            self.machine.set_fence(&error.to_string());
        }
    }
}
