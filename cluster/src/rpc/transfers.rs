//! Outgoing snapshot transfers: one at a time and rate limited. Each transfer places a hold on the log, so that the
//! entries that the receiver will need are not purged.
//!
//! Invariant: a hold lasts until the receiver has caught up with the sender's current snapshot. It ends early, with a
//! logged error, after half an hour without progress, or when the receiver is four million entries behind (about a
//! gigabyte, at one form per entry).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tally::ids::NodeId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use crate::reminders::Reminders;
use crate::runtime::{self, Instant};

const TRANSFERS_MAX: usize = 1;
/// Rate limit of a transfer: about half of a gigabit link.
const BYTES_PER_SECOND_MAX: u64 = 64 * 1024 * 1024;
/// Longest time that log entries are kept from purging for a snapshot receiver that makes no progress.
const HOLD_MAX: Duration = Duration::from_mins(30);
/// Maximum number of log entries kept for one receiver.
const HOLD_ENTRIES_MAX: u64 = 4_000_000;
/// After this time, a running transfer logs its rate and its estimated remaining time.
const SLOW_AFTER: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug)]
struct LogHold {
    index: u64,
    progress_at: Instant,
    /// Whether the receiver has made progress since this node began to keep log entries for it.
    active: bool,
    installed: bool,
    warned: bool,
}

/// State that all snapshot transfers share: each peer's `LogHold`, the concurrency limit and the byte counters.
pub(crate) struct Transfers {
    holds: Mutex<BTreeMap<NodeId, LogHold>>,
    slots: Arc<Semaphore>,
    stopped: watch::Sender<bool>,
    /// Rate limits for log lines, by receiver and topic.
    pub(crate) reminders: Reminders<(NodeId, &'static str)>,
    /// Three counters of snapshot bytes: sent, received, and already present when a transfer resumed.
    sent: AtomicU64,
    received: AtomicU64,
    resumed: AtomicU64,
}

/// Snapshot traffic since this node started, in bytes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct SnapshotBytes {
    pub sent: u64,
    pub received: u64,
    /// Bytes that were not transferred again, because an interrupted attempt had delivered them.
    pub resumed: u64,
}

impl Default for Transfers {
    fn default() -> Self {
        Self {
            holds: Mutex::default(),
            slots: Arc::new(Semaphore::new(TRANSFERS_MAX)),
            stopped: watch::Sender::default(),
            reminders: Reminders::default(),
            sent: AtomicU64::new(0),
            received: AtomicU64::new(0),
            resumed: AtomicU64::new(0),
        }
    }
}

pub(crate) struct Transfer {
    transfers: Arc<Transfers>,
    peer: NodeId,
    /// The last index in the snapshot.
    index: u64,
    began: Instant,
    bytes: u64,
    _slot: OwnedSemaphorePermit,
}

impl Transfers {
    /// Keeps the log entries after `index` from being purged, because `peer` needs them after the snapshot. Then waits
    /// for a transfer slot. Returns `None` if the node stops.
    pub(crate) async fn begin(self: &Arc<Self>, peer: NodeId, index: u64) -> Option<Transfer> {
        let fresh =
            LogHold { index, progress_at: runtime::now(), active: false, installed: false, warned: false };
        // If the log is already held for this peer, keep that `LogHold` and its progress timer. Replace it with `fresh`
        // only if its index differs and the peer has made no progress, has installed the earlier snapshot, or has
        // exceeded `HOLD_MAX` or `HOLD_ENTRIES_MAX`.
        let renew = |hold: &mut LogHold| {
            if hold.index != index && (!hold.active || hold.installed || hold.warned) {
                *hold = fresh;
            }
        };
        self.holds.lock().entry(peer).and_modify(renew).or_insert(fresh);
        let slot = Arc::clone(&self.slots).acquire_owned().await.ok()?;
        Some(Transfer {
            transfers: Arc::clone(self),
            peer,
            index,
            began: runtime::now(),
            bytes: 0,
            _slot: slot,
        })
    }

    /// Records that the snapshot transfer to `peer` made progress. The log must keep the entries after `index` for it.
    pub(crate) fn progressed(&self, peer: NodeId, index: u64) {
        if let Some(hold) = self.holds.lock().get_mut(&peer) {
            hold.index = hold.index.min(index);
            hold.progress_at = runtime::now();
            hold.active = true;
        }
    }

    /// Ends all transfers. A running one would keep the data directory locked.
    pub(crate) fn stop(&self) {
        self.slots.close();
        self.stopped.send_replace(true);
    }

    /// The lowest index that the log must keep for running or recently interrupted transfers.
    pub(crate) fn held(&self, last: u64) -> Option<u64> {
        let mut holds = self.holds.lock();
        for (peer, hold) in &mut *holds {
            let stalled = runtime::since(hold.progress_at) > HOLD_MAX;
            let too_far_behind = last.saturating_sub(hold.index) > HOLD_ENTRIES_MAX;
            if (stalled || too_far_behind) && !hold.warned {
                hold.warned = true;
                tracing::error!(
                    peer = peer.0,
                    index = hold.index,
                    "a peer cannot catch up and the log is not kept for it; repair it or its link, or remove it"
                );
            }
        }
        holds.values().filter(|hold| !hold.warned).map(|hold| hold.index).min()
    }

    pub(crate) fn received(&self, bytes: u64) {
        self.received.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Counts snapshot bytes that need no transfer, because this node already has them.
    pub(crate) fn resumed(&self, bytes: u64) {
        self.resumed.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn bytes(&self) -> SnapshotBytes {
        SnapshotBytes {
            sent: self.sent.load(Ordering::Relaxed),
            received: self.received.load(Ordering::Relaxed),
            resumed: self.resumed.load(Ordering::Relaxed),
        }
    }

    /// Whether a snapshot transfer to the peer has begun, and the peer has not installed the snapshot yet.
    pub(crate) fn is_sending(&self, peer: NodeId) -> bool {
        self.holds.lock().get(&peer).is_some_and(|hold| !hold.installed)
    }

    /// Releases log entries as snapshot receivers catch up. Each receiver's `LogHold` advances to its last index in
    /// `matched`. A receiver that is not in `matched` loses its hold. So does a receiver that is past the current
    /// snapshot's index (`snapshot`), because entries after that index are not purged anyway.
    pub(crate) fn follow(&self, matched: &BTreeMap<u64, u64>, snapshot: u64) {
        self.holds.lock().retain(|peer, hold| {
            let Some(&matched) = matched.get(&peer.0) else { return false };
            if matched > hold.index {
                hold.index = matched;
                hold.progress_at = runtime::now();
                hold.installed = true;
            }
            matched <= snapshot
        });
    }
}

impl Transfer {
    /// Counts sent bytes and sleeps as the rate limit requires.
    pub(crate) async fn sent(&mut self, bytes: u64) {
        self.bytes += bytes;
        self.transfers.sent.fetch_add(bytes, Ordering::Relaxed);
        self.transfers.progressed(self.peer, self.index);
        let due = Duration::from_millis(self.bytes * 1_000 / BYTES_PER_SECOND_MAX);
        let passed = runtime::since(self.began);
        if let Some(early) = due.checked_sub(passed).filter(|early| !early.is_zero()) {
            runtime::sleep(early).await;
        }
    }

    /// Records that the receiver has installed the snapshot.
    pub(crate) fn finish(self) {
        self.transfers.progressed(self.peer, self.index);
        if let Some(hold) = self.transfers.holds.lock().get_mut(&self.peer) {
            hold.installed = true;
        }
    }

    pub(crate) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn node_stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut stopped = self.transfers.stopped.subscribe();
        async move { drop(stopped.wait_for(|stopped| *stopped).await) }
    }

    /// Logs the rate and the time that is left, if the transfer takes long.
    pub(crate) fn report_if_slow(&self, left_bytes: u64) {
        let passed = runtime::since(self.began);
        if passed >= SLOW_AFTER && self.transfers.reminders.due((self.peer, "slow")) {
            let peer = self.peer.0;
            let bytes_per_s = self.bytes / passed.as_secs();
            let left_s = left_bytes.checked_div(bytes_per_s);
            tracing::info!(peer, bytes_per_s, left_bytes, left_s, "a snapshot is on its way to a peer");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn log_is_kept_until_snapshot_receiver_catches_up_or_times_out() {
        let transfers = Arc::new(Transfers::default());
        assert_eq!(transfers.held(1_000), None);
        let began = runtime::now();
        let mut transfer = transfers.begin(NodeId(4), 700).await.unwrap();
        transfer.sent(BYTES_PER_SECOND_MAX * 3).await;
        assert!(runtime::since(began) >= Duration::from_secs(3));
        assert_eq!(transfers.held(1_000), Some(700));
        // The transfer is interrupted. The log entries must still be kept for the next attempt.
        drop(transfer);
        assert_eq!(transfers.held(1_000), Some(700));
        let transfer = transfers.begin(NodeId(4), 700).await.unwrap();
        transfer.finish();
        // A newer snapshot exists at index 900. The log must still keep the entries that the receiver lacks.
        transfers.follow(&BTreeMap::from([(4, 750)]), 900);
        assert_eq!(transfers.held(1_000), Some(750));
        transfers.follow(&BTreeMap::from([(4, 901)]), 900);
        assert_eq!(transfers.held(1_000), None);
        drop(transfers.begin(NodeId(5), 900).await.unwrap());
        assert_eq!(transfers.held(900 + HOLD_ENTRIES_MAX), Some(900));
        runtime::sleep(HOLD_MAX + Duration::from_secs(1)).await;
        assert_eq!(transfers.held(1_000), None);
    }

    #[tokio::test(start_paused = true)]
    async fn stalled_receiver_does_not_pin_entries_older_than_the_newest_snapshot() {
        let transfers = Arc::new(Transfers::default());
        let held_after_offer = async |index| {
            drop(transfers.begin(NodeId(4), index).await);
            transfers.held(1_000)
        };
        assert_eq!((held_after_offer(700).await, held_after_offer(800).await), (Some(700), Some(800)));
        transfers.progressed(NodeId(4), 500);
        assert_eq!(held_after_offer(900).await, Some(500));
        runtime::sleep(HOLD_MAX + Duration::from_secs(1)).await;
        assert_eq!((held_after_offer(950).await, held_after_offer(990).await), (None, Some(990)));
    }

    #[tokio::test(start_paused = true)]
    async fn second_snapshot_transfer_waits_for_the_first() {
        let transfers = Arc::new(Transfers::default());
        let first = transfers.begin(NodeId(4), 1).await.unwrap();
        let second = transfers.begin(NodeId(5), 1);
        assert!(runtime::timeout(Duration::from_secs(1), second).await.is_err());
        first.finish();
        assert!(transfers.begin(NodeId(5), 1).await.is_some());
    }
}
