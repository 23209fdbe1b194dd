//! Queries on a snapshot of the state.
//!
//! Invariant: all answers of a view refer to the same index. No method waits for a lock that applying holds.

use std::sync::Arc;

use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::query::{RowVisitor, StateQueries, count_shares};
use tally::region::RegionCode;
use tally::row::{Change, Row, RowKey};
use tally::shares::Shares;
use tally::state::Contests;

use super::buffer::{Buffer, BufferedReader};
use super::rows::{Lookup, between, within};
use super::shares::{KEPT_LEVEL, ShareTable};
use super::{AppliedPosition, HashPoint, Points, StateSums};
use crate::codec;
use crate::engine::Engine;
use crate::entry::LogId;
use crate::error::StoreError;
use crate::read_ahead::ReadAhead;

/// The state as the last flush left it in the database.
pub(super) struct FlushedState<E: Engine> {
    pub(super) snapshot: E::Snapshot,
    pub(super) id: Option<LogId>,
    pub(super) sums: StateSums,
}

/// The state at one log index. It consists of a database snapshot, a write buffer with the changes since that snapshot,
/// and in-memory data such as the catalog.
#[derive(Clone)]
pub(super) struct StateSnapshot<E: Engine> {
    pub(super) stored: Arc<FlushedState<E>>,
    pub(super) buffer: Buffer,
    pub(super) sums: StateSums,
    pub(super) lookup: Arc<Lookup>,
    pub(super) applied: AppliedPosition,
    pub(super) points: Points,
    pub(super) contests: Contests,
    pub(super) catalog: Catalog,
    pub(super) shares: ShareTable,
}

impl<E: Engine> StateSnapshot<E> {
    pub(super) fn rows(&self) -> BufferedReader<'_, E::Snapshot> {
        self.buffer.over(&self.stored.snapshot)
    }

    pub(super) fn index(&self) -> u64 {
        self.applied.id.map_or(0, |id| id.index)
    }

    pub(super) fn hash(&self) -> HashPoint {
        HashPoint { index: self.index(), hash: self.sums.hash }
    }
}

/// A consistent view of the state. A view keeps its write buffer in memory, so hold it for only one request.
pub struct View<E: Engine> {
    pub(super) state: Arc<StateSnapshot<E>>,
    ahead: ReadAhead,
}

impl<E: Engine> Clone for View<E> {
    fn clone(&self) -> Self {
        Self::of(Arc::clone(&self.state))
    }
}

impl<E: Engine> View<E> {
    pub(super) fn of(state: Arc<StateSnapshot<E>>) -> Self {
        Self { state, ahead: ReadAhead::default() }
    }

    pub fn index(&self) -> u64 {
        self.state.index()
    }

    pub fn applied(&self) -> &AppliedPosition {
        &self.state.applied
    }

    pub fn state_hash(&self) -> HashPoint {
        self.state.hash()
    }

    /// The hash of the log up to `index`. `None` for a later index, and for one from before feature level 11.
    pub fn chain(&self, index: u64) -> Result<Option<u64>, StoreError> {
        super::chain::read(&self.state.rows(), index)
    }
}

impl<E: Engine> StateQueries for View<E> {
    type Error = StoreError;

    fn index(&self) -> u64 {
        self.state.index()
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, StoreError> {
        let stored = self.ahead.of(&self.state.stored.snapshot);
        self.state.lookup.row(&self.state.buffer.over(&stored), self.index(), key)
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), StoreError> {
        between(&self.state.rows(), first, last, visit)
    }

    fn rows_in(
        &self,
        ranges: &[(RowKey, RowKey)],
        visit: &mut dyn FnMut(RowKey, Row),
    ) -> Result<(), StoreError> {
        within(&self.state.rows(), ranges, visit)
    }

    fn shares(&self, contest: &ContestId, region: RegionCode) -> Result<Shares, StoreError> {
        if region.level() > KEPT_LEVEL {
            return count_shares(self, contest, region);
        }
        self.state.shares.read(&self.state.rows(), *contest, region)
    }

    fn missing_event(&self, Change { contest, station, event }: Change) -> StoreError {
        let what = format!("the history of station {station} in {contest} at event {event}");
        StoreError::Damaged { what, source: codec::CodecError::Value("change without its event") }
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, StoreError> {
        Ok(self.state.contests.values().filter(|contest| !contest.status.retired).cloned().collect())
    }

    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, StoreError> {
        Ok(self.state.contests.get(contest).cloned())
    }

    fn catalog(&self) -> &Catalog {
        &self.state.catalog
    }
}
