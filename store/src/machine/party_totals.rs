//! Checks the sums of elections, which exist only in memory, against the stored sums of their contests.
//!
//! Invariant: both sides of the comparison come from one view, so writes cannot cause a difference. Applying waits only
//! for a rebuild, never for a check.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tally::query::StateQueries as _;

use super::open::read_catalog;
use super::view::StateSnapshot;
use super::{DirtyRegions, Machine};
use crate::engine::Engine;
use crate::error::StoreError;

/// What the checks of the party totals have found since the machine was opened.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct PartyTotalsChecks {
    /// Completed comparisons.
    pub checks: u64,
    /// Rebuilds of totals that were wrong.
    pub rebuilds: u64,
}

impl<E: Engine> Machine<E> {
    /// Compares the party totals with the stored sums, and rebuilds them if they differ. Reads a few rows for each
    /// contest, so call it from a thread that may block.
    pub fn check_party_totals(&self) -> Result<(), StoreError> {
        let view = self.view();
        // While a rehearsal's forms are removed, the totals keep the times of removed sums. The end of the removal
        // reloads them.
        if view.ledger()?.master_data.clearing() {
            return Ok(());
        }
        if read_catalog(&view.state.rows(), &view.state.contests)? != view.state.catalog {
            tracing::error!(
                index = view.index(),
                "party totals differ from the stored sums and are rebuilt; report this bug"
            );
            self.rebuild_party_totals()?;
        }
        self.shared.party_totals_checks.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    pub fn party_totals_checks(&self) -> PartyTotalsChecks {
        PartyTotalsChecks {
            checks: self.shared.party_totals_checks.load(Ordering::Relaxed),
            rebuilds: self.shared.party_totals_rebuilds.load(Ordering::Relaxed),
        }
    }

    fn rebuild_party_totals(&self) -> Result<(), StoreError> {
        // Entries may have been applied since the comparison, so the rows are read again while none can be.
        let _core = self.shared.core.lock();
        let mut next = StateSnapshot::clone(&self.shared.state.load());
        next.catalog = read_catalog(&next.rows(), &next.contests)?;
        let mut dirty = self.shared.dirty.lock();
        *dirty = DirtyRegions::ALL;
        self.shared.state.store(Arc::new(next));
        self.shared.party_totals_rebuilds.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}
