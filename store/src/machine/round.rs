//! The rows that one apply round reads and changes.
//!
//! Invariant: each row is loaded once, however many items touch it. A later item reads the writes of earlier ones.
//! Nothing that a view can see changes.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use indexmap::map::Entry;
use tally::election::Catalog;
use tally::log::FeedPosition;
use tally::row::{Change, Row, RowKey, RowMap, row_map};
use tally::shares::Shares;
use tally::state::{Contests, RowError, State};
use tally::work::ROW_WORK;

use super::buffer::{BufferedReader, Chunk};
use super::cache::Slot;
use super::hash::{bucket_of, contribution_of};
use super::recent::RecentSums;
use super::rows::{Lookup, between, slot_of};
use super::shares::{ShareTable, shares_of};
use crate::engine::Engine;
use crate::error::StoreError;
use crate::read_ahead::AheadReader;
use crate::records::StateSums;
use crate::{codec, keys};

/// Number of rows that applying one form adds to a `Round`.
const FORM_ROWS: usize = 12;

/// The state before a round.
pub(super) struct Base<'a, E> {
    pub(super) rows: BufferedReader<'a, AheadReader<'a, E>>,
    pub(super) index: u64,
    pub(super) lookup: &'a Lookup,
    pub(super) recent: &'a mut RecentSums,
    pub(super) contests: &'a Contests,
    pub(super) catalog: &'a Catalog,
}

impl<E: Engine> Base<'_, E> {
    fn slot(&self, key: &RowKey) -> Result<Slot, StoreError> {
        if !self.lookup.cache.takes(key) {
            let key_bytes = keys::row(key);
            if let Some(value) = RecentSums::takes(key).then(|| self.recent.get(key)).flatten() {
                return slot_of(key, &key_bytes, value);
            }
            if self.lookup.filter.excludes(&key_bytes) {
                return Ok(Slot::default());
            }
        }
        self.lookup.slot(&self.rows, self.index, key)
    }

    /// Looks up a contest or station in memory. The row's hash is not available there, so the result can be used for
    /// reading but not for an update.
    fn resident(&self, key: &RowKey) -> Option<Row> {
        if let RowKey::Contest(id) = key {
            return self.contests.get(id).cloned().map(Row::Contest);
        }
        let RowKey::Station(code) = key else { return None };
        self.lookup.stations.get(*code, self.index).map(Row::Station)
    }
}

#[derive(Clone, Copy, Eq, PartialEq)]
enum Status {
    Read,
    Changed,
    /// The row was changed, and its current value is already encoded in a `Chunk`.
    Encoded,
}

/// The rows that one apply round has read or changed, as an overlay on the previous state.
pub(super) struct Round<'a, E> {
    base: Base<'a, E>,
    rows: RowMap<(Slot, Status)>,
    /// The old values of the changed rows that the contests or the catalog may depend on.
    pub(super) watched: Vec<(RowKey, Option<Arc<Row>>)>,
    /// The position in `rows` of each changed form, and its old shares.
    forms: Vec<(usize, Shares)>,
    has_contests: bool,
    /// Whether the current item is a `Command::OnForm`. That command always reads an existing event, change feed row,
    /// confirmation or request queue row before overwriting it. So any such row that it writes without a read is new, and the lookup of
    /// the old value can be skipped.
    pub(super) is_form_step: bool,
    /// The [work](tally::work) of the entries so far.
    pub(super) written: u64,
    /// Why a row could not be read.
    pub(super) failure: Option<StoreError>,
}

fn failed(failure: &mut Option<StoreError>, key: &RowKey) -> impl FnOnce(StoreError) -> RowError {
    move |error| {
        *failure = Some(error);
        RowError(key.clone())
    }
}

impl<'a, E: Engine> Round<'a, E> {
    pub(super) fn new(base: Base<'a, E>, entries: usize) -> Self {
        let rows = row_map((entries + 1) * FORM_ROWS);
        Self {
            base,
            rows,
            watched: Vec::new(),
            forms: Vec::new(),
            has_contests: false,
            is_form_step: false,
            written: 0,
            failure: None,
        }
    }

    /// An estimate of the round's memory, in bytes. Rows that were only read are held too.
    pub(super) fn work(&self) -> u64 {
        self.written.max(ROW_WORK * tally::units::to_u64(self.rows.len()))
    }

    /// Returns the row if this apply round has already read or changed it.
    pub(super) fn held(&self, key: &RowKey) -> Option<&Row> {
        self.rows.get(key)?.0.row.as_deref()
    }

    pub(super) fn changed(&self) -> impl Iterator<Item = (&RowKey, &Slot)> {
        self.rows
            .iter()
            .filter(|(_, (_, status))| *status != Status::Read)
            .map(|(key, (slot, _))| (key, slot))
    }

    /// The shares after this round.
    pub(super) fn shares(&self, before: &ShareTable) -> ShareTable {
        let mut shares = before.clone();
        for (position, old) in &self.forms {
            if let Some((key, (slot, _))) = self.rows.get_index(*position) {
                shares.change(key, *old, slot.row.as_deref());
            }
        }
        shares
    }

    /// Returns the rows that changed since the last call, and updates the state checksums (`sums`) to match.
    pub(super) fn encode(&mut self, sums: &mut StateSums) -> Chunk {
        let is_changed = |(_, status): &(Slot, Status)| *status == Status::Changed;
        let mut chunk = Chunk::with_capacity(self.rows.values().filter(|row| is_changed(row)).count());
        for (key, (slot, status)) in self.rows.iter_mut().filter(|(_, row)| is_changed(row)) {
            let key_bytes = keys::row(key);
            let value = slot.row.as_deref().map(codec::encode_row);
            let row = chunk.add(&key_bytes, value.as_deref());
            let hash = if value.is_some() { contribution_of(row) } else { 0 };
            sums.exchange(bucket_of(key), slot.stored_hash, hash);
            if slot.stored_hash == 0 {
                self.base.lookup.filter.add(&key_bytes);
            }
            slot.stored_hash = hash;
            *status = Status::Encoded;
            if RecentSums::takes(key) {
                self.base.recent.change(key, value.as_deref());
            }
        }
        chunk
    }
}

impl<E: Engine> State for Round<'_, E> {
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, RowError> {
        let place = match self.rows.entry(key.clone()) {
            Entry::Occupied(held) => return Ok(held.get().0.row.clone()),
            Entry::Vacant(place) => place,
        };
        if let Some(row) = self.base.resident(key) {
            return Ok(Some(Arc::new(row)));
        }
        let slot = self.base.slot(key).map_err(failed(&mut self.failure, key))?;
        Ok(place.insert((slot, Status::Read)).0.row.clone())
    }

    fn row_mut(&mut self, key: RowKey) -> Result<&mut Option<Arc<Row>>, RowError> {
        let mut held = match self.rows.entry(key) {
            Entry::Occupied(held) => held,
            Entry::Vacant(place) => {
                let key = place.key();
                let is_free = self.is_form_step
                    && matches!(
                        key,
                        RowKey::Event(..)
                            | RowKey::Change(..)
                            | RowKey::Confirmation(..)
                            | RowKey::RequestQueue(_)
                    );
                let slot = if is_free { Ok(Slot::default()) } else { self.base.slot(key) };
                let slot = slot.map_err(failed(&mut self.failure, key))?;
                place.insert_entry((slot, Status::Read))
            }
        };
        if std::mem::replace(&mut held.get_mut().1, Status::Changed) == Status::Read {
            let key = held.key();
            if matches!(key, RowKey::Tally(..)) {
                self.forms.push((held.index(), shares_of(held.get().0.row.as_deref())));
            }
            self.has_contests |= matches!(key, RowKey::Contest(_));
            // Keep the old value if the catalog depends on the row. A contest added in this round may also depend on
            // any region row and on its own sums, so those old values are needed too.
            if self.has_contests || matches!(key, RowKey::Region(_)) || self.base.catalog.depends_on(key) {
                self.watched.push((key.clone(), held.get().0.row.clone()));
            }
        }
        Ok(&mut held.into_mut().0.row)
    }

    fn contests(&self) -> Contests {
        let mut contests = Arc::clone(self.base.contests);
        // No command deletes a contest, so the map needs only inserts and no removals.
        for (key, _) in self.watched.iter().filter(|(key, _)| matches!(key, RowKey::Contest(_))) {
            if let Some(Row::Contest(contest)) = self.held(key) {
                Arc::make_mut(&mut contests).insert(contest.id, Arc::clone(contest));
            }
        }
        contests
    }

    fn feed(&mut self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError> {
        let range = RowKey::Change(first.index, first.item)..=RowKey::Change(u64::MAX, u16::MAX);
        let mut found = BTreeMap::new();
        let scanned = between(&self.base.rows, range.start(), range.end(), |key, row| {
            if self.rows.get(&key).is_none_or(|(_, status)| *status == Status::Read) {
                found.extend(Change::in_feed(&key, &row));
            }
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        scanned.map_err(failed(&mut self.failure, range.start()))?;
        let changed = self.changed().filter(|(key, _)| range.contains(key));
        found.extend(changed.filter_map(|(key, slot)| Change::in_feed(key, slot.row.as_deref()?)));
        Ok(found.into_iter().take(limit).collect())
    }
}
