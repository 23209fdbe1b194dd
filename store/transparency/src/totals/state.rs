//! Builds the sum tree of a past log index from a node's current state.
//!
//! Invariant: histories only grow, so every later view gives the same tree. No view is kept for it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use tally::ids::ContestId;
use tally::query::StateQueries;
use tally::region::{RegionCode, StationCode};
use tally::row::{Change, Row, RowKey};
use tally::station::EventKind;
use tlog::note::Note;

use super::proof::TotalsProof;
use super::table::TableRow;
use super::tree::{TotalsTree, district_of, villages};
use crate::checkpoint::Statement;
use crate::reader::form_at;
use crate::witnesses::with_cosignatures;

/// Moves a tree from one log index to another, in either direction. The empty tree is that of index 0. Before each
/// district, `go_on` may stop the work; the result is then `None`.
pub fn advance<Q: StateQueries + ?Sized>(
    state: &Q,
    (tree, from): (&TotalsTree, u64),
    to: u64,
    go_on: &mut dyn FnMut() -> bool,
) -> Result<Option<TotalsTree>, Q::Error> {
    let mut districts = BTreeSet::new();
    if from != to {
        let first = RowKey::Change(from.min(to).saturating_add(1), 0);
        state.rows(&first, &RowKey::Change(from.max(to), u16::MAX), &mut |key, row| {
            let change = Change::in_feed(&key, &row);
            districts.extend(change.map(|(_, change)| (change.contest, district_of(change.station))));
            ControlFlow::Continue(())
        })?;
    }
    let mut tree = tree.clone();
    let updated = tree.update(districts, |contest, district| {
        if go_on() { stations(state, contest, district, to).map_err(Some) } else { Err(None) }
    });
    match updated {
        Ok(()) => Ok(Some(tree)),
        Err(None) => Ok(None),
        Err(Some(error)) => Err(error),
    }
}

/// The rows of a district's forms at a log index.
fn stations<Q: StateQueries + ?Sized>(
    state: &Q,
    contest: ContestId,
    district: RegionCode,
    index: u64,
) -> Result<Vec<TableRow>, Q::Error> {
    let Some((first, last)) = district.station_range() else { return Ok(Vec::new()) };
    let (mut rows, mut changed) = (BTreeMap::new(), Vec::new());
    for family in [RowKey::Tally, RowKey::SetAside] {
        state.rows(&family(contest, first), &family(contest, last), &mut |key, row| {
            if let (
                RowKey::Tally(_, station) | RowKey::SetAside(_, station),
                Row::Tally(tally) | Row::SetAside(tally),
            ) = (&key, &row)
            {
                if tally.index > index {
                    changed.push(Change { contest, station: *station, event: tally.events });
                } else if matches!(row, Row::Tally(_)) {
                    rows.insert(
                        *station,
                        TableRow::of_station(*station, tally.digest, &tally.form, tally.state),
                    );
                }
            }
            ControlFlow::Continue(())
        })?;
    }
    for last in changed {
        rows.extend(earlier_row(state, last, index)?.map(|row| (last.station, row)));
    }
    Ok(rows.into_values().collect())
}

/// The row of a form that has changed since a log index; `None` if the station had no form then.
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
        // A form that moved here has brought the events of its former code.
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

/// A signed checkpoint of totals, with the tree that has its root.
#[derive(Clone, Debug)]
pub struct SignedTotals {
    /// The checkpoint, without cosignatures.
    pub note: Note,
    /// Its statement.
    pub statement: Statement,
    /// The tree at the statement's index.
    pub tree: TotalsTree,
}

impl SignedTotals {
    /// The proof for a station; `None` if it had no form at the checkpoint, or if the state is of another log or older.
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
        let district = district_of(station);
        let mut forms = stations(state, contest, district, *index)?;
        if !forms.iter().any(|row| row.code == station.number()) {
            return Ok(None);
        }
        let mut tables: Vec<_> =
            district.ancestry().skip(1).map(|region| self.tree.table(contest, region)).collect();
        tables.reverse();
        tables.push(villages(&forms));
        forms.retain(|row| {
            StationCode::new(row.code).is_some_and(|other| other.village() == station.village())
        });
        tables.push(forms);
        let note = with_cosignatures(self.note.clone(), &*state.signatures()?);
        Ok(Some(TotalsProof { contest, position, contests, station, path, tables, note }))
    }
}
