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
use super::tree::{TotalsTree, district_of, replace, villages};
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
    let mut changed: BTreeMap<_, BTreeSet<RegionCode>> = BTreeMap::new();
    if from != to {
        let first = RowKey::Change(from.min(to).saturating_add(1), 0);
        state.rows(&first, &RowKey::Change(from.max(to), u16::MAX), &mut |key, row| {
            if let Some((_, Change { contest, station, .. })) = Change::in_feed(&key, &row) {
                changed.entry((contest, district_of(station))).or_default().insert(station.village());
            }
            ControlFlow::Continue(())
        })?;
    }
    let (mut tree, districts) = (tree.clone(), changed.keys().copied().collect::<Vec<_>>());
    let (Some(first), Some(last)) = (districts.first(), districts.last()) else { return Ok(Some(tree)) };
    let forms = PastForms::new(state, to, (first.0, last.0), RegionCode::NATION)?;
    let updated = tree.update(&districts, &mut |place, mut table| {
        if !go_on() {
            return Err(None);
        }
        let changed: Vec<RegionCode> = changed.remove(&place).into_iter().flatten().collect();
        // Reading on through one unchanged village costs less than a new scan.
        let rank = |village: &RegionCode| table.partition_point(|row| row.code <= village.number());
        let runs: Vec<_> =
            changed.chunk_by(|left, right| rank(right) <= rank(left).saturating_add(2)).collect();
        for (first, last) in runs.into_iter().filter_map(|run| run.first().zip(run.last())) {
            let rows = villages(&forms.rows(place.0, *first, *last).map_err(Some)?);
            replace(&mut table, first.number()..=last.number(), rows);
        }
        Ok(table)
    });
    match updated {
        Ok(()) => Ok(Some(tree)),
        Err(None) => Ok(None),
        Err(Some(error)) => Err(error),
    }
}

/// Reads forms as they were at a log index.
struct PastForms<'a, Q: ?Sized> {
    state: &'a Q,
    index: u64,
    /// The number of events of each form that was set aside after that index.
    withdrawn: BTreeMap<(ContestId, StationCode), u32>,
}

impl<'a, Q: StateQueries + ?Sized> PastForms<'a, Q> {
    /// A reader for one region, in the contests from `first` to `last`.
    fn new(
        state: &'a Q,
        index: u64,
        (first, last): (ContestId, ContestId),
        region: RegionCode,
    ) -> Result<Self, Q::Error> {
        let mut withdrawn = BTreeMap::new();
        if let Some((lowest, highest)) = region.station_range() {
            state.rows(
                &RowKey::SetAside(first, lowest),
                &RowKey::SetAside(last, highest),
                &mut |key, row| {
                    if let (RowKey::SetAside(contest, station), Row::SetAside(tally)) = (key, row)
                        && tally.index > index
                    {
                        withdrawn.insert((contest, station), tally.events);
                    }
                    ControlFlow::Continue(())
                },
            )?;
        }
        Ok(Self { state, index, withdrawn })
    }

    /// The rows of the forms from one village to another, in order.
    fn rows(
        &self,
        contest: ContestId,
        first: RegionCode,
        last: RegionCode,
    ) -> Result<Vec<TableRow>, Q::Error> {
        let Some(((first, _), (_, last))) = first.station_range().zip(last.station_range()) else {
            return Ok(Vec::new());
        };
        let withdrawn = self.withdrawn.range((contest, first)..=(contest, last));
        let mut changed: Vec<_> =
            withdrawn.map(|(&(contest, station), &event)| Change { contest, station, event }).collect();
        let mut rows = Vec::new();
        self.state.rows(&RowKey::Tally(contest, first), &RowKey::Tally(contest, last), &mut |key, row| {
            if let (RowKey::Tally(_, station), Row::Tally(tally)) = (key, row) {
                if tally.index <= self.index {
                    rows.push(TableRow::of_station(station, tally.digest, &tally.form, tally.state));
                } else if tally.events > 1 {
                    changed.push(Change { contest, station, event: tally.events });
                }
            }
            ControlFlow::Continue(())
        })?;
        for last in changed {
            rows.extend(earlier_row(self.state, last, self.index)?);
        }
        rows.sort_by_key(|row| row.code);
        Ok(rows)
    }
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
        let village = station.village();
        let forms =
            PastForms::new(state, *index, (contest, contest), village)?.rows(contest, village, village)?;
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
