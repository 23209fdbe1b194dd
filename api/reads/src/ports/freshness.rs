//! How stale a node's data is.

use std::time::Duration;

use tally::ids::NodeId;
use tokio::time::Instant;

/// The log index and data age that every response reports.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Freshness {
    pub node: NodeId,
    /// The log index that the node has applied.
    pub index: u64,
    /// Upper bound on staleness in milliseconds: the time since a leader last confirmed that it has a quorum. A
    /// confirmation is used only after this node has applied all writes that preceded it. `-1` if there is no such
    /// confirmation yet.
    pub leader_age_ms: i64,
    /// This node's uptime when the values were read.
    pub at: Duration,
    /// Whether this node is draining. Clients should then prefer another node.
    pub draining: bool,
    pub demo: bool,
}

impl Freshness {
    /// The age of a view's data in milliseconds. If the view's `index` is the node's applied index, returns
    /// `leader_age_ms`. Otherwise returns the time since `confirmed`.
    pub fn age_of(&self, index: u64, confirmed: ConfirmationTime) -> i64 {
        if index == self.index { self.leader_age_ms } else { confirmed.age_ms() }
    }
}

/// The latest instant at which a state was known to contain all acknowledged writes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ConfirmationTime(Option<Instant>);

impl ConfirmationTime {
    /// Converts an age in milliseconds to an instant. An age of `-1` means that the state was never confirmed.
    pub fn by(leader_age_ms: impl FnOnce() -> i64) -> Self {
        // Read the clock before calling `leader_age_ms`. A pause between the two calls can then only make the data seem
        // older than it is.
        let now = Instant::now();
        let age = u64::try_from(leader_age_ms()).map(Duration::from_millis);
        Self(age.ok().and_then(|age| now.checked_sub(age)))
    }

    /// Milliseconds since the confirmation; `-1` if there was none.
    pub fn age_ms(self) -> i64 {
        self.0.map_or(-1, |at| i64::try_from(at.elapsed().as_micros().div_ceil(1_000)).unwrap_or(i64::MAX))
    }
}
