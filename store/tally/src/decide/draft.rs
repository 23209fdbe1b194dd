//! The input of a decision (`Case`) and the changes it collects (`Draft`).

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::audit::{Actor, AuditEvent, AuditRecord};
use crate::command::Header;
use crate::ids::LogTime;
use crate::log::FeedPosition;
use crate::outcome::{DefinitionProblem, Refusal};
use crate::row::{Change, Effect, FORM_ROWS, Ledger, Row, RowKey, RowMap, WorkingSet, row_map};

use super::ItemPosition;
use super::read::DraftRows;

/// Highest item number for an event of an amendment. Higher numbers are reserved for the items that follow.
const EVENT_ITEM_MAX: u16 = 32_767;

/// The input of a decision: rows, log position, header and log time.
pub(super) struct Case<'a> {
    pub(super) rows: &'a WorkingSet,
    pub(super) place: &'a ItemPosition,
    pub(super) header: &'a Header,
    pub(super) now: LogTime,
}

/// The pending changes: at most one per key.
pub(super) struct Draft {
    pub(super) ledger: Ledger,
    rows: RowMap<Option<Arc<Row>>>,
    notes: Vec<AuditEvent>,
    further_items: u16,
}

impl Draft {
    pub(super) fn new(ledger: Ledger) -> Self {
        Self { ledger, rows: row_map(FORM_ROWS), notes: Vec::new(), further_items: 0 }
    }

    /// The rows with the pending changes applied.
    pub(super) const fn rows<'a>(&'a self, case: &Case<'a>) -> DraftRows<'a> {
        DraftRows { changed: &self.rows, loaded: case.rows }
    }

    /// Allocates a change feed position after the item's own, for a command that changes several forms.
    pub(super) fn further_item(&mut self, place: &ItemPosition) -> Result<u16, Refusal> {
        self.further_items = self.further_items.saturating_add(1);
        let item = place.item.checked_add(self.further_items).filter(|item| *item <= EVENT_ITEM_MAX);
        item.ok_or(Refusal::DefinitionConflict(DefinitionProblem::Length))
    }

    pub(super) fn put(&mut self, key: RowKey, row: Row) {
        self.rows.insert(key, Some(Arc::new(row)));
    }

    pub(super) fn delete(&mut self, key: RowKey) {
        self.rows.insert(key, None);
    }

    /// Queues an audit event.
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

    /// The event that was drafted, if one was.
    pub(super) fn change(&self, place: &ItemPosition) -> Option<Change> {
        let key = RowKey::Change(place.index, place.item);
        self.rows
            .get(&key)
            .and_then(|row| if let Some(Row::Change(change)) = row.as_deref() { Some(*change) } else { None })
    }

    /// All drafted entries of the change feed.
    pub(super) fn changes(&self) -> impl Iterator<Item = (FeedPosition, Change)> {
        self.rows.iter().filter_map(|(key, row)| Change::in_feed(key, row.as_deref()?))
    }

    pub(super) fn into_effects(mut self) -> Vec<Effect> {
        self.rows.insert(RowKey::Ledger, Some(Arc::new(Row::Ledger(self.ledger))));
        let effect = |(key, row)| match row {
            Some(row) => Effect::Put(key, row),
            None => Effect::Delete(key),
        };
        self.rows.into_iter().map(effect).collect()
    }
}
