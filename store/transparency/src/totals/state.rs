//! Builds the sum tree as it was at an earlier log index, using only a node's current state.
//!
//! Invariant: a form's history is append-only, so any later state gives the same tree. There is no need to keep an old
//! view of the state open.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::ControlFlow;

use tally::ids::ContestId;
use tally::query::StateQueries;
use tally::region::{RegionCode, StationCode};
use tally::row::{Change, Row, RowKey};
use tally::station::EventKind;
use tlog::note::Note;

use super::proof::TotalsProof;
use super::table::TableRow;
use super::tree::{TotalsTree, district_of, replace};
use crate::checkpoint::Statement;
use crate::reader::form_at;
use crate::witnesses::with_cosignatures;

/// The number of changed villages to recompute in one step. A step never splits a district, so it may exceed this
/// number. Tests have only eight villages, so they use a lower number.
const STEP_VILLAGES: usize = if cfg!(test) { 3 } else { 128 };

type Village = (ContestId, RegionCode);

/// Updates a sum tree from one log index to another, forwards or backwards. At index 0 the tree is empty.
pub struct Advance<'a, Q: ?Sized> {
    forms: PastForms<'a, Q>,
    /// The changed villages whose sums must still be recomputed, grouped by contest and district.
    changed: BTreeMap<(ContestId, RegionCode), BTreeSet<RegionCode>>,
    tree: TotalsTree,
}

impl<'a, Q: StateQueries + ?Sized> Advance<'a, Q> {
    /// Finds the villages whose forms changed between the log indexes `from` and `to`.
    pub fn new(state: &'a Q, (tree, from): (&TotalsTree, u64), to: u64) -> Result<Self, Q::Error> {
        let mut changed: BTreeMap<_, BTreeSet<RegionCode>> = BTreeMap::new();
        if from != to {
            let first = RowKey::Change(from.min(to) + 1, 0);
            state.rows(&first, &RowKey::Change(from.max(to), u16::MAX), &mut |key, row| {
                if let Some((_, Change { contest, station, .. })) = Change::in_feed(&key, &row) {
                    changed.entry((contest, district_of(station))).or_default().insert(station.village());
                }
                ControlFlow::Continue(())
            })?;
        }
        Ok(Self { forms: PastForms { state, index: to }, changed, tree: tree.clone() })
    }

    /// Recomputes the changed villages step by step while `should_continue` returns true. Returns `None` if it stops
    /// early; a later call resumes.
    pub fn run(&mut self, should_continue: &mut dyn FnMut() -> bool) -> Result<Option<TotalsTree>, Q::Error> {
        while !self.changed.is_empty() {
            if !should_continue() {
                return Ok(None);
            }
            self.step()?;
        }
        Ok(Some(self.tree.clone()))
    }

    fn step(&mut self) -> Result<(), Q::Error> {
        let mut districts = Vec::new();
        let mut villages = Vec::new();
        for (&(contest, district), changed) in &self.changed {
            districts.push((contest, district));
            villages.extend(changed.iter().map(|village| (contest, *village)));
            if villages.len() >= STEP_VILLAGES {
                break;
            }
        }
        let mut tables = self.forms.tables(&villages)?;
        let Ok(()) = self.tree.update(&districts, &mut |place, mut table| {
            for village in self.changed.remove(&place).into_iter().flatten() {
                let code = village.number();
                let row = tables.remove(&(place.0, village)).map(|rows| TableRow::of_table(code, &rows));
                replace(&mut table, code, row);
            }
            Ok::<_, Infallible>(table)
        });
        Ok(())
    }
}

/// Reads forms as they were at a log index.
struct PastForms<'a, Q: ?Sized> {
    state: &'a Q,
    index: u64,
}

impl<Q: StateQueries + ?Sized> PastForms<'_, Q> {
    /// Builds one table per village, as of log index `self.index`. Skips villages that had no form at that index.
    /// `villages` must be sorted.
    fn tables(&self, villages: &[Village]) -> Result<BTreeMap<Village, Vec<TableRow>>, Q::Error> {
        let mut ranges = Vec::new();
        let mut set_aside = Vec::new();
        for &(contest, village) in villages {
            let Some((first, last)) = village.station_range() else { continue };
            ranges.push((RowKey::Tally(contest, first), RowKey::Tally(contest, last)));
            set_aside.push((RowKey::SetAside(contest, first), RowKey::SetAside(contest, last)));
        }
        // Read only these villages: an undone import can leave such a row for every station.
        let mut changed = Vec::new();
        self.state.rows_in(&set_aside, &mut |key, row| {
            if let (RowKey::SetAside(contest, station), Row::SetAside(tally)) = (key, row)
                && tally.index > self.index
            {
                changed.push(Change { contest, station, event: tally.events });
            }
        })?;
        let mut tables: BTreeMap<Village, Vec<TableRow>> = BTreeMap::new();
        self.state.rows_in(&ranges, &mut |key, row| {
            let (RowKey::Tally(contest, station), Row::Tally(tally)) = (key, row) else { return };
            if tally.index <= self.index {
                let row = TableRow::of_station(station, tally.digest, &tally.form, tally.state);
                tables.entry((contest, station.village())).or_default().push(row);
            } else if tally.events > 1 {
                changed.push(Change { contest, station, event: tally.events });
            }
        })?;
        for last in changed {
            if let Some(row) = earlier_row(self.state, last, self.index)? {
                let table = tables.entry((last.contest, last.station.village())).or_default();
                table.insert(table.partition_point(|earlier| earlier.code <= row.code), row);
            }
        }
        Ok(tables)
    }
}

/// Rebuilds a form's table row as of log `index`, from the form's history. `None` if the station had no form then.
fn earlier_row<Q: StateQueries + ?Sized>(
    state: &Q,
    last: Change,
    index: u64,
) -> Result<Option<TableRow>, Q::Error> {
    for sequence in (1..=last.event).rev() {
        let change = Change { event: sequence, ..last };
        let event = state.event(&last.contest, last.station, sequence)?;
        let event = event.ok_or_else(|| state.missing_event(change))?;
        if event.index > index {
            continue;
        }
        // A station that moved to a new code keeps the events from its former code in its history. Ignore such an
        // event, because it never counted toward the new code's totals.
        let own = state.row(&RowKey::Change(event.index, event.item))? == Some(Row::Change(change));
        if !own || event.kind == EventKind::Withdrawal {
            return Ok(None);
        }
        return Ok(Some(TableRow::of_station(
            last.station,
            event.digest,
            &form_at(state, change)?,
            event.state,
        )));
    }
    Ok(None)
}

/// A signed checkpoint of totals, and the sum tree whose root it signs.
#[derive(Clone, Debug)]
pub struct SignedTotals {
    /// The checkpoint, without cosignatures.
    pub note: Note,
    pub statement: Statement,
    /// The sum tree as of the log index `statement.index`.
    pub tree: TotalsTree,
}

impl SignedTotals {
    /// The proof for a station; `None` if it had no form at the checkpoint. Also `None` if `state` is older than the
    /// checkpoint or belongs to another log.
    pub fn proof<Q: StateQueries + ?Sized>(
        &self,
        state: &Q,
        contest: ContestId,
        station: StationCode,
    ) -> Result<Option<TotalsProof>, Q::Error> {
        let Statement { origin, index, .. } = &self.statement;
        let same_log =
            state.index() >= *index && state.log()?.is_some_and(|log| log.name.origin() == *origin);
        let Some((position, contests, path)) = self.tree.contest_path(contest).filter(|_| same_log) else {
            return Ok(None);
        };
        let village = station.village();
        let past = PastForms { state, index: *index };
        let forms = past.tables(&[(contest, village)])?.into_values().next().unwrap_or_default();
        if !forms.iter().any(|row| row.code == station.number()) {
            return Ok(None);
        }
        let mut tables: Vec<_> =
            village.ancestry().skip(1).map(|region| self.tree.table(contest, region)).collect();
        tables.reverse();
        tables.push(forms);
        let note = with_cosignatures(self.note.clone(), &*state.signatures()?);
        Ok(Some(TotalsProof { contest, position, contests, station, path, tables, note }))
    }
}
