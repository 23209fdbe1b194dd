//! A node at one glance, for whoever watches a cluster in a browser.
//!
//! Invariant: it is what the node knows already; taking it waits for nobody.

use tally::ids::{LogTime, NodeId};

/// A leadership as a node saw it begin.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Leadership {
    /// Its term.
    pub term: u64,
    /// Who leads.
    pub leader: NodeId,
    /// When the node first heard of it, by its own clock.
    pub at: LogTime,
}

/// See the module.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Glance {
    /// Release the node runs.
    pub release: String,
    /// Newest feature level that this release knows.
    pub level_newest: u32,
    /// The last leaderships seen here, oldest first.
    pub leaderships: Vec<Leadership>,
    /// How often the leader changed since the node started.
    pub leader_changes: u64,
    /// Forms and corrections that the cluster accepted so far.
    pub forms: u64,
    /// Those of them that came in each of the last intervals, oldest first; few just after a start.
    pub forms_lately: Vec<u64>,
    /// Length of these intervals, in seconds.
    pub interval_s: u64,
    /// Commands proposed here whose outcome is not known yet.
    pub proposals_in_flight: usize,
    /// Commands refused here because the queue stood still, since the start.
    pub proposals_refused: u64,
    /// Mean time of a flush of the log, in microseconds, if there was one.
    pub flush_mean_us: Option<u64>,
    /// Bytes free where the data is.
    pub free_bytes: u64,
    /// This node's clock minus the median of the voters', in milliseconds, as far as it is certain.
    pub clock_deviation_ms: Option<i64>,
    /// Attachments that accepted forms name and that are not here yet.
    pub attachments_missing: u64,
    /// Why the virus scanner gave no verdict, if its last scan failed lately.
    pub scanner_failure: Option<String>,
}
