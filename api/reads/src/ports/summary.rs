//! A node's key figures for the operators' console.
//!
//! Invariant: built only from values that the node already has, without waiting.

use tally::ids::{LogTime, NodeId};

/// The start of a leader's term, as this node observed it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Leadership {
    pub term: u64,
    pub leader: NodeId,
    /// The time on this node's clock when it first learned of this leader's term.
    pub at: LogTime,
}

/// A point-in-time summary of one node: release, leader changes, throughput, disk and clock.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct NodeSummary {
    pub release: String,
    /// Newest feature level that this release knows.
    pub level_newest: u32,
    /// The most recent leaders that this node has seen, oldest first.
    pub leaderships: Vec<Leadership>,
    /// How often the leader changed since the node started.
    pub leader_changes: u64,
    /// Number of forms and corrections that the cluster has accepted so far.
    pub forms: u64,
    /// The URL of each member's ops listener. Only founding members have one.
    pub ops_urls: Vec<(NodeId, String)>,
    /// Commands proposed here whose outcome is not known yet.
    pub proposals_in_flight: usize,
    /// Number of commands that this node has refused since startup because its proposal queue was stalled.
    pub proposals_refused: u64,
    /// Mean log flush time in microseconds; `None` before the first flush.
    pub flush_mean_us: Option<u64>,
    /// Free bytes on the data disk.
    pub free_bytes: u64,
    /// This node's clock minus the median of the voters' clocks, in milliseconds. Each voter's offset counts only as
    /// far as it exceeds its measurement error.
    pub clock_deviation_ms: Option<i64>,
    /// Number of attachments that accepted forms refer to but this node still lacks.
    pub attachments_missing: u64,
    /// How many of the missing attachments are on no node at all.
    pub attachments_lost: u64,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct HealthCheck {
    /// The check's name: `recovered`, `leader`, `disk`, `apply`, `state`.
    pub name: &'static str,
    /// Why the check fails; `None` if it passes.
    pub failure: Option<texts::Message>,
}
