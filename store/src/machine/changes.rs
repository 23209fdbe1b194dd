//! The rows that a round has changed, in key order, and what follows from them: sums, catalog and ranges.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::row::{Row, RowKey};

use super::pending::{KeyedSlot, Layer, part_between, sums_with};
use super::{Contests, Core};
use crate::engine::Engine;
use crate::error::StoreError;
use crate::records::StateSums;

/// Changed rows, on top of the state before them.
pub(super) struct Changes<'a, E: Engine> {
    core: &'a Core<E>,
    pub(super) rows: Layer,
}

impl<'a, E: Engine> Changes<'a, E> {
    pub(super) fn new(core: &'a Core<E>, mut rows: Vec<KeyedSlot>) -> Self {
        rows.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        Self { core, rows }
    }

    /// The sums of the state hash. Encodes all pending rows.
    pub(super) fn sums(&self) -> StateSums {
        sums_with(&self.core.stored_sums, self.core.rows.pending.all_below(&self.rows))
    }

    fn before(&self, key: &RowKey) -> Result<Option<Arc<Row>>, StoreError> {
        Ok(self.core.rows.slot(&self.core.engine, key)?.row)
    }

    fn contests(&self) -> impl Iterator<Item = &Arc<Contest>> {
        let (first, last) = (RowKey::Contest(ContestId::FIRST), RowKey::Contest(ContestId::LAST));
        part_between(&self.rows, &first, &last).iter().filter_map(|(_, slot)| {
            if let Some(Row::Contest(contest)) = slot.row.as_deref() { Some(contest) } else { None }
        })
    }

    /// The new catalog of all `contests`. It is rebuilt from all rows if `rebuild` is set or a stored contest has
    /// changed.
    pub(super) fn catalog(&self, contests: &Contests, rebuild: bool) -> Result<Catalog, StoreError> {
        if rebuild || self.contests().any(|contest| self.core.contests.contains_key(&contest.id)) {
            let contests = contests.values().cloned().collect();
            return Catalog::load(contests, |first, last| self.between(&first, &last, usize::MAX));
        }
        let mut catalog = self.core.catalog.clone();
        // New contests start from the old rows too: the changes follow below.
        catalog.add(self.contests().cloned().collect(), |code| {
            let before = self.before(&RowKey::Region(code))?;
            Ok::<_, StoreError>(if let Some(Row::Region(region)) = before.as_deref() {
                Some(region.clone())
            } else {
                None
            })
        })?;
        for (key, slot) in &self.rows {
            if catalog.depends_on(key) {
                catalog.update(key, self.before(key)?.as_deref(), slot.row.as_deref());
            }
        }
        Ok(catalog)
    }

    /// The first `limit` rows from one key to another, both included.
    pub(super) fn between(
        &self,
        first: &RowKey,
        last: &RowKey,
        limit: usize,
    ) -> Result<Vec<(RowKey, Row)>, StoreError> {
        let changed = part_between(&self.rows, first, last);
        let mut found = BTreeMap::new();
        self.core.rows.between(&self.core.engine, (first, last), |key, row| {
            if changed.binary_search_by(|(held, _)| held.cmp(&key)).is_err() {
                found.insert(key, row);
            }
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        found.extend(
            changed.iter().filter_map(|(key, slot)| Some((key.clone(), slot.row.as_deref()?.clone()))),
        );
        Ok(found.into_iter().take(limit).collect())
    }
}
