//! The rows that one apply round reads and changes.
//!
//! Invariant: each row is loaded once, however many items touch it. A later item reads the writes of earlier ones.
//! Nothing outside the round changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use indexmap::map::Entry;
use tally::amendment::MasterData;
use tally::command::Command;
use tally::contest::Contest;
use tally::ids::ContestId;
use tally::row::{Effect, FORM_ROWS, Row, RowKey, RowMap, row_map};

use super::changes::Changes;
use super::pending::Slot;
use super::{Contests, Core};
use crate::engine::Engine;
use crate::error::StoreError;

struct RoundRow {
    slot: Slot,
    changed: bool,
}

/// The rows of a round, on top of the state before it.
pub(super) struct Round<'a, E: Engine> {
    core: &'a Core<E>,
    rows: RowMap<RoundRow>,
    /// The contests that this round wrote. No command deletes one.
    contests: BTreeMap<ContestId, Arc<Contest>>,
}

/// Whether a command writes this row under a key that is free: the next event of a form, a position in the
/// log, the next place in the queue. Only an amendment rewrites such rows without having read them.
const fn is_new(command: &Command, key: &RowKey) -> bool {
    matches!(command, Command::OnForm { .. })
        && matches!(key, RowKey::Event(..) | RowKey::Change(..) | RowKey::RequestQueue(_))
}

impl<'a, E: Engine> Round<'a, E> {
    pub(super) fn new(core: &'a Core<E>, entries: usize) -> Self {
        Self { core, rows: row_map(entries.saturating_mul(FORM_ROWS)), contests: BTreeMap::new() }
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
        for contest in self.contests.values() {
            Arc::make_mut(&mut contests).insert(contest.id, Arc::clone(contest));
        }
        contests
    }

    /// The ledger's master data record before and after this round.
    pub(super) fn master_data(&self) -> Result<[MasterData; 2], StoreError> {
        let Some(after) = self.rows.get(&RowKey::Ledger) else { return Ok([MasterData::default(); 2]) };
        Ok([&self.core.rows.slot(&self.core.engine, &RowKey::Ledger)?, &after.slot].map(|slot| {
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
            if let Some(Row::Contest(contest)) = row.as_deref() {
                self.contests.insert(contest.id, Arc::clone(contest));
            }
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

    /// A copy of the changes so far.
    pub(super) fn changes(&self) -> Changes<'a, E> {
        let changed = self.rows.iter().filter(|(_, held)| held.changed);
        Changes::new(self.core, changed.map(|(key, held)| (key.clone(), held.slot.clone())).collect())
    }

    /// The changes of the whole round.
    pub(super) fn into_changes(self) -> Changes<'a, E> {
        let mut rows = Vec::with_capacity(self.rows.len());
        let changed = self.rows.into_iter().filter(|(_, held)| held.changed);
        rows.extend(changed.map(|(key, held)| (key, held.slot)));
        Changes::new(self.core, rows)
    }
}
