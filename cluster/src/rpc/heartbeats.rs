//! Counters of sent and late heartbeats, for metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Counts sent heartbeats and unanswered ones. Unanswered means that no answer came before the next was due.
#[derive(Debug, Default)]
pub(crate) struct Heartbeats {
    sent: AtomicU64,
    unanswered: AtomicU64,
}

impl Heartbeats {
    /// Returns the numbers of sent and of unanswered heartbeats.
    pub(crate) fn counts(&self) -> (u64, u64) {
        (self.sent.load(Ordering::Relaxed), self.unanswered.load(Ordering::Relaxed))
    }

    /// Records a sent heartbeat. It counts as unanswered unless [`HeartbeatGuard::answered`] is called.
    pub(crate) fn send(self: &Arc<Self>) -> HeartbeatGuard {
        self.sent.fetch_add(1, Ordering::Relaxed);
        HeartbeatGuard { heartbeats: Arc::clone(self), answered: false }
    }
}

/// Tracks a heartbeat in flight. This guard is dropped no later than the time when the next heartbeat is due.
#[derive(Debug)]
pub(crate) struct HeartbeatGuard {
    heartbeats: Arc<Heartbeats>,
    answered: bool,
}

impl HeartbeatGuard {
    pub(crate) fn answered(mut self) {
        self.answered = true;
    }
}

impl Drop for HeartbeatGuard {
    fn drop(&mut self) {
        if !self.answered {
            self.heartbeats.unanswered.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_heartbeat_counts_as_unanswered() {
        let heartbeats = Arc::new(Heartbeats::default());
        heartbeats.send().answered();
        drop(heartbeats.send());
        assert_eq!(heartbeats.counts(), (2, 1));
    }
}
