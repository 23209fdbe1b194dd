//! The rows that one apply round reads and changes.
//!
//! Invariant: each row is loaded once, however many items touch it. A later item reads the writes of earlier ones.
//! Nothing outside the round changes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::ControlFlow;
use std::sync::Arc;

use tally::amendment::MasterData;
use tally::command::Command;
use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::row::{Effect, Row, RowKey};

use super::pending::{Layer, Slot, sums_with};
use super::{Contests, Core};
use crate::engine::Engine;
use crate::error::StoreError;
use crate::records::StateSums;

struct RoundRow {
    slot: Slot,
    changed: bool,
}

/// The rows of a round, on top of the state before it.
pub(super) struct Round<'a, E: Engine> {
    core: &'a Core<E>,
    rows: BTreeMap<RowKey, RoundRow>,
}

/// Whether a command writes this row under a key that is free: the next event of a form, a position in the
/// log, the next place in the queue. Only an amendment rewrites such rows without having read them.
const fn is_new(command: &Command, key: &RowKey) -> bool {
    matches!(command, Command::OnForm { .. })
        && matches!(key, RowKey::Event(..) | RowKey::Change(..) | RowKey::RequestQueue(_))
}

impl<'a, E: Engine> Round<'a, E> {
    pub(super) const fn new(core: &'a Core<E>) -> Self {
        Self { core, rows: BTreeMap::new() }
    }

    /// A row as it was before this round.
    fn before(&self, key: &RowKey) -> Result<Slot, StoreError> {
        self.core.rows.slot(&self.core.engine, key)
    }

    /// The row under a key, loaded when it is not there yet.
    pub(super) fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, StoreError> {
        match (self.rows.entry(key.clone()), key) {
            (Entry::Occupied(held), _) => Ok(held.get().slot.row.clone()),
            // Every contest is in memory already, and decoding a long ballot costs more than the form.
            (Entry::Vacant(_), RowKey::Contest(id)) => {
                Ok(self.core.contests.get(id).map(|contest| Arc::new(Row::Contest(Arc::clone(contest)))))
            }
            (Entry::Vacant(place), _) => {
                let slot = self.core.rows.slot(&self.core.engine, key)?;
                Ok(place.insert(RoundRow { slot, changed: false }).slot.row.clone())
            }
        }
    }

    /// All contests after this round.
    pub(super) fn contests(&self) -> Contests {
        let mut contests = Arc::clone(&self.core.contests);
        for contest in self.touched_contests() {
            Arc::make_mut(&mut contests).insert(contest.id, Arc::clone(contest));
        }
        contests
    }

    /// The contests that this round wrote. No command deletes one.
    fn touched_contests(&self) -> impl Iterator<Item = &Arc<Contest>> {
        let rows = self.rows.range(RowKey::Contest(ContestId::FIRST)..=RowKey::Contest(ContestId::LAST));
        rows.filter_map(|(_, held)| {
            if let Some(Row::Contest(contest)) = held.slot.row.as_deref() { Some(contest) } else { None }
        })
    }

    /// The ledger's master data record before and after this round.
    pub(super) fn master_data(&self) -> Result<[MasterData; 2], StoreError> {
        let Some(after) = self.rows.get(&RowKey::Ledger) else { return Ok([MasterData::default(); 2]) };
        Ok([&self.before(&RowKey::Ledger)?, &after.slot].map(|slot| {
            if let Some(Row::Ledger(ledger)) = slot.row.as_deref() {
                ledger.master_data
            } else {
                MasterData::default()
            }
        }))
    }

    /// Applies the effects of a command's decision.
    pub(super) fn change(&mut self, command: &Command, effects: Vec<Effect>) -> Result<(), StoreError> {
        for effect in effects {
            let (key, row) = match effect {
                Effect::Put(key, row) => (key, Some(row)),
                Effect::Delete(key) => (key, None),
            };
            let held = match self.rows.entry(key) {
                Entry::Occupied(held) => held.into_mut(),
                Entry::Vacant(place) => {
                    let slot = if row.is_some() && is_new(command, place.key()) {
                        // The end of a rehearsal may have deleted an event that the database still has.
                        self.core.rows.pending.get(place.key()).cloned().unwrap_or_default()
                    } else {
                        self.core.rows.slot(&self.core.engine, place.key())?
                    };
                    place.insert(RoundRow { slot, changed: false })
                }
            };
            held.slot.row = row;
            held.changed = true;
        }
        Ok(())
    }

    fn changes(&self) -> impl Iterator<Item = (&RowKey, &Slot)> {
        self.rows.iter().filter(|(_, held)| held.changed).map(|(key, held)| (key, &held.slot))
    }

    /// The sums of the state hash with the changes so far. Encodes all pending rows.
    pub(super) fn sums(&self) -> StateSums {
        let changes: Layer = self.changes().map(|(key, slot)| (key.clone(), slot.clone())).collect();
        sums_with(&self.core.stored_sums, self.core.rows.pending.all_below(&changes))
    }

    /// The changed rows.
    pub(super) fn into_layer(self) -> Layer {
        let mut layer = Layer::with_capacity(self.rows.len());
        layer.extend(
            self.rows.into_iter().filter(|(_, held)| held.changed).map(|(key, held)| (key, held.slot)),
        );
        layer
    }

    /// The catalog after this round. It is rebuilt from all rows if `rebuild` is set or a stored contest has changed.
    pub(super) fn catalog(&self, rebuild: bool) -> Result<Catalog, StoreError> {
        if rebuild || self.touched_contests().any(|contest| self.core.contests.contains_key(&contest.id)) {
            let contests = self.contests().values().cloned().collect();
            return Catalog::load(contests, |first, last| self.between(first, last, usize::MAX));
        }
        let mut catalog = self.core.catalog.clone();
        // New contests start from the old rows too: this round's changes follow below.
        catalog.add(self.touched_contests().cloned().collect(), |code| {
            let before = self.before(&RowKey::Region(code))?.row;
            Ok::<_, StoreError>(if let Some(Row::Region(region)) = before.as_deref() {
                Some(region.clone())
            } else {
                None
            })
        })?;
        for (key, slot) in self.changes() {
            if catalog.depends_on(key) {
                catalog.update(key, self.before(key)?.row.as_deref(), slot.row.as_deref());
            }
        }
        Ok(catalog)
    }

    /// The first `limit` rows from one key to another, both included, with the changes so far.
    pub(super) fn between(
        &self,
        first: RowKey,
        last: RowKey,
        limit: usize,
    ) -> Result<Vec<(RowKey, Row)>, StoreError> {
        let mut found = BTreeMap::new();
        self.core.rows.between(&self.core.engine, (&first, &last), |key, row| {
            if !self.rows.contains_key(&key) {
                found.insert(key, row);
            }
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        let touched = self.rows.range(first..=last);
        found
            .extend(touched.filter_map(|(key, held)| Some((key.clone(), held.slot.row.as_deref()?.clone()))));
        Ok(found.into_iter().take(limit).collect())
    }
}
