//! Relates the transparency log to the ledger and to the events of the change feed.

use crate::log::{Entry, LogState};
use crate::row::{Change, Ledger};
use crate::station::Event;

impl LogState {
    /// Whether the change feed still contains this log's events. The end of a rehearsal removes them from the feed.
    pub fn has_feed_of(&self, ledger: &Ledger) -> bool {
        self.name.rehearsal == ledger.master_data.rehearsal.map(|rehearsal| rehearsal.index)
            && !ledger.master_data.clearing()
    }

    /// Whether this log has the same cluster, epoch and rehearsal (if any) as the ledger. Only then may the log be
    /// extended or signed.
    pub fn belongs_to(&self, ledger: &Ledger) -> bool {
        self.has_feed_of(ledger) && (self.cluster, self.epoch) == (ledger.cluster, ledger.epoch)
    }

    /// Whether this log has the ledger's cluster, epoch and rehearsal, and holds every event of the change feed.
    pub fn is_current(&self, ledger: &Ledger) -> bool {
        self.complete && self.belongs_to(ledger)
    }
}

impl Entry {
    pub fn of(change: Change, event: &Event) -> Self {
        Self {
            kind: event.kind,
            state: event.state,
            contest: change.contest,
            station: change.station,
            event: change.event,
            revision: event.revision,
            leaf_index: event.leaf_index,
            index: event.index,
            at: event.at,
            digest: event.digest,
            salt: event.salt,
            photos: Self::photos_hash(&event.attachments),
        }
    }
}
