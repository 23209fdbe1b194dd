//! The input of a decision (`Case`) and the changes it collects (`Draft`).
//!
//! Invariant: the state changes only when a draft is committed, so a refusal just drops its draft.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::amendment::Obstacle;
use crate::audit::{Actor, AuditEvent, AuditRecord};
use crate::command::Header;
use crate::ids::LogTime;
use crate::log::FeedPosition;
use crate::outcome::{DefinitionProblem, Refusal};
use crate::privacy::{self, Salt};
use crate::row::{Change, Ledger, Row, RowKey, RowMap, row_map};
use crate::state::State;
use crate::work::{self, BUDGET_LEVEL, ITEM_WORK_MAX, ROW_WORK};

use super::error::DecideError;
use super::read::Rows;
use super::sums::SumsChange;

/// Each event of an amendment gets its own `ItemPosition::item`, up to this value. Higher values are reserved for the
/// later commands in the same log entry.
const EVENT_ITEM_MAX: u16 = 32_767;

/// Initial capacity of a draft: the number of rows written when a form without photos is stored.
const FORM_ROWS: usize = 7;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ItemPosition {
    /// Raft log index of the entry.
    pub index: u64,
    pub term: u64,
    /// Position of the item within the log entry, from 0. If an amendment comes earlier in the entry, each event that
    /// it wrote also takes up one position.
    pub item: u16,
    /// The [work](crate::work) of the entry's earlier items. It is counted at every feature level.
    pub work: u64,
}

impl ItemPosition {
    /// The position of an entry's first item.
    pub const fn first(index: u64, term: u64) -> Self {
        Self { index, term, item: 0, work: 0 }
    }
}

/// The input for deciding one command: the rows, its log position, the proposal's header and the current time.
pub(super) struct Case<'a> {
    pub(super) rows: Rows<'a>,
    /// The ledger before the decision.
    pub(super) ledger: &'a Ledger,
    pub(super) place: &'a ItemPosition,
    pub(super) header: &'a Header,
    pub(super) now: LogTime,
}

pub(super) struct Draft {
    pub(super) ledger: Ledger,
    rows: RowMap<Option<Arc<Row>>>,
    /// Pending changes of the sums and village summaries. Every form changes these rows, so they are updated in place
    /// instead of copied.
    sums: Vec<SumsChange>,
    notes: Vec<AuditEvent>,
    further_items: u16,
    /// The [work] of this item so far.
    pub(super) work: u64,
}

impl Draft {
    pub(super) fn new(case: &Case<'_>) -> Self {
        let ledger = Ledger { log_time: case.now, ..case.ledger.clone() };
        Self {
            ledger,
            rows: row_map(FORM_ROWS),
            sums: Vec::new(),
            notes: Vec::new(),
            further_items: 0,
            work: 0,
        }
    }

    /// A view of the rows with all pending changes applied, except the changes in [`Self::sums`].
    pub(super) const fn rows<'a>(&'a self, case: &Case<'a>) -> Rows<'a> {
        case.rows.with(&self.rows)
    }

    /// Allocates one more change feed position for the current item. A command that changes several forms needs these
    /// extra positions, which follow the item's own.
    pub(super) fn further_item(&mut self, place: &ItemPosition) -> Result<u16, Refusal> {
        // This counter cannot overflow, because the command is refused as soon as `item` exceeds `EVENT_ITEM_MAX`.
        self.further_items += 1;
        let item = place.item.checked_add(self.further_items).filter(|item| *item <= EVENT_ITEM_MAX);
        item.ok_or(Refusal::DefinitionConflict(DefinitionProblem::Length))
    }

    pub(super) fn put(&mut self, key: RowKey, row: Row) {
        self.work += work::of_row(&row);
        self.rows.insert(key, Some(Arc::new(row)));
    }

    pub(super) fn delete(&mut self, key: RowKey) {
        self.work += ROW_WORK;
        self.rows.insert(key, None);
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &RowKey> {
        self.rows.keys()
    }

    pub(super) fn change_sums(&mut self, change: SumsChange) {
        self.work += change.work();
        self.sums.push(change);
    }

    /// Whether the feature level has a budget, and this item has done more than `work_max`.
    pub(super) const fn exceeds(&self, work_max: u64) -> bool {
        self.ledger.level >= BUDGET_LEVEL && self.work > work_max
    }

    /// Refuses an item that is over its budget. Call it in each loop whose length the command's size does not bound.
    pub(super) const fn check_work(&self) -> Result<(), Obstacle> {
        if self.exceeds(ITEM_WORK_MAX) { Err(Obstacle::TooMuchWork) } else { Ok(()) }
    }

    /// Makes the publishers of static sites check every page in their next round, as a change of master data does.
    pub(super) const fn outdate_published_pages(&mut self, case: &Case<'_>) {
        self.ledger.master_data.index = case.place.index;
    }

    /// The salt of a new event; `None` in a public count.
    pub(super) fn salt(&self, index: u64, item: u16) -> Option<Salt> {
        self.ledger.master_data.phases.salt_key.map(|key| privacy::salt(&key, index, item))
    }

    pub(super) fn note(&mut self, event: AuditEvent) {
        self.notes.push(event);
    }

    /// Writes the queued audit events.
    pub(super) fn write_notes(&mut self, case: &Case<'_>) {
        let actor = Actor::of(case.header.principal);
        for (number, event) in (0..).zip(core::mem::take(&mut self.notes)) {
            let record = AuditRecord { at: case.now, actor, event };
            self.put(RowKey::Audit(case.place.index, case.place.item, number), Row::Audit(record));
        }
    }

    /// The change feed entry that this draft holds for the log index and item number in `place`, if any.
    pub(super) fn change(&self, place: &ItemPosition) -> Option<Change> {
        let key = RowKey::Change(place.index, place.item);
        self.rows
            .get(&key)
            .and_then(|row| if let Some(Row::Change(change)) = row.as_deref() { Some(*change) } else { None })
    }

    /// The drafted entries of the change feed at log index `index`. The end of a rehearsal rewrites older entries,
    /// which are not new events.
    pub(super) fn changes(&self, index: u64) -> impl Iterator<Item = (FeedPosition, Change)> {
        let drafted = self.rows.iter().filter_map(|(key, row)| Change::in_feed(key, row.as_deref()?));
        drafted.filter(move |(position, _)| position.index == index)
    }

    pub(super) fn commit(self, state: &mut dyn State, index: u64) -> Result<(), DecideError> {
        for change in self.sums {
            change.apply(state, index, self.ledger.log_time)?;
        }
        for (key, row) in self.rows {
            *state.row_mut(key)? = row;
        }
        *state.row_mut(RowKey::Ledger)? = Some(Arc::new(Row::Ledger(self.ledger)));
        Ok(())
    }
}
