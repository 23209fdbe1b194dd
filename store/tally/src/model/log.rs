//! Checks the transparency log by rebuilding its Merkle tree from all events of the change feed.

use tlog::tree::{Frontier, Hash};

use crate::log::LogState;
use crate::row::Ledger;

pub(super) struct LogCheck {
    /// The stored transparency log; `None` if there is none. Also `None` if the log's events were removed from the
    /// change feed when a rehearsal ended.
    stored: Option<LogState>,
    current: bool,
    tree: Frontier,
    /// Whether the change feed has more events than the transparency log.
    longer: bool,
}

impl LogCheck {
    pub(super) fn new(stored: Option<&LogState>, ledger: &Ledger) -> Self {
        let stored = stored.filter(|log| log.has_feed_of(ledger)).cloned();
        let current = stored.as_ref().is_some_and(|log| log.is_current(ledger));
        Self { stored, current, tree: Frontier::default(), longer: false }
    }

    pub(super) fn event(&mut self, leaf: Hash) {
        if self.stored.as_ref().is_some_and(|log| self.tree.size() < log.size) {
            self.tree.push(leaf);
        } else {
            self.longer = true;
        }
    }

    /// Whether the stored tree matches the tree built from the events.
    pub(super) fn agrees(&self) -> bool {
        self.stored.as_ref().is_none_or(|log| log.head() == self.tree.head())
            && !(self.current && self.longer)
    }
}
