//! Presents an apply round to the rules as a `RowSource`.
//!
//! Invariant: every answer is the same however entries were grouped into rounds.

use std::sync::Arc;

use tally::RowSource;
use tally::contest::Contest;
use tally::log::FeedPosition;
use tally::row::{Change, MissingRow, Row, RowKey};

use super::round::Round;
use crate::engine::Engine;
use crate::error::StoreError;

/// A round, while it applies the entry of this index.
pub(super) struct EntryRows<'r, 'a, E: Engine> {
    pub(super) round: &'r mut Round<'a, E>,
    pub(super) index: u64,
}

impl<E: Engine> RowSource for EntryRows<'_, '_, E> {
    type Error = StoreError;

    fn missing(&self, row: MissingRow) -> StoreError {
        StoreError::Rules { index: self.index, source: row.into() }
    }

    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, StoreError> {
        self.round.row(key)
    }

    fn contests(&self) -> Vec<Arc<Contest>> {
        self.round.contests().values().cloned().collect()
    }

    fn feed(&self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, StoreError> {
        let (first, last) = (RowKey::Change(first.index, first.item), RowKey::Change(u64::MAX, u16::MAX));
        let rows = self.round.changes().between(&first, &last, limit)?;
        Ok(rows.iter().filter_map(|(key, row)| Change::in_feed(key, row)).collect())
    }
}
