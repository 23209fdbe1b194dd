//! The rule by which snapshots and attachments size their windows.
//!
//! Invariant: a window grows only while little data queues on the link. Pings wait behind that data, and a ping that is
//! a second late closes the connection.

use std::time::Duration;

/// A window shrinks if its data queues for longer than this, and grows below half of it.
pub(crate) const QUEUED_MAX: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Trend {
    Grow,
    Keep,
    Shrink,
}

impl Trend {
    /// `queued` is the time until an answer, less the link's round trip.
    pub(crate) fn of(queued: Duration) -> Self {
        if queued > QUEUED_MAX {
            Self::Shrink
        } else if queued < QUEUED_MAX / 2 {
            Self::Grow
        } else {
            Self::Keep
        }
    }
}
