//! The whole state as one sorted map in memory. Tests, the `chaos` tool and `rakit fsck` use it as their oracle.
//!
//! Invariant: the model decides nothing itself. Like the store, it only provides its rows to `decide`. [`invariants`]
//! checks a state, and [`recount`] recomputes its sums independently.

mod complaints;
mod events;
mod history;
pub mod invariants;
mod log;
pub mod recount;
mod requests;
mod source;
mod violation;

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::convert::Infallible;

use crate::aggregate::Aggregate;
use crate::command::{Header, Item, Proposal};
use crate::decide::{Contradiction, DecideError, ItemPosition, decide};
use crate::election::Catalog;
use crate::ids::ContestId;
use crate::log::FeedPosition;
use crate::outcome::Answer;
use crate::region::{RegionCode, StationCode};
use crate::row::{Change, Ledger, Row, RowKey};
use crate::state::{Contests, RowError, State};
use crate::station::Tally;

use invariants::Violation;
pub use source::Rows;

/// A state in memory.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Model {
    rows: Rows,
}

/// The state for one decision. A decision does all its reads before its first write, so reads can ignore `changed`.
struct ItemState<'a> {
    rows: &'a Rows,
    changed: BTreeMap<RowKey, Option<Arc<Row>>>,
}

impl State for ItemState<'_> {
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, RowError> {
        Ok(self.rows.get(key).cloned().map(Arc::new))
    }

    fn row_mut(&mut self, key: RowKey) -> Result<&mut Option<Arc<Row>>, RowError> {
        Ok(self.changed.entry(key).or_insert_with_key(|key| self.rows.get(key).cloned().map(Arc::new)))
    }

    fn contests(&self) -> Contests {
        let rows = self.rows.range(RowKey::Contest(ContestId::FIRST)..=RowKey::Contest(ContestId::LAST));
        let contest = |(_, row): (_, &Row)| {
            if let Row::Contest(contest) = row { Some((contest.id, Arc::clone(contest))) } else { None }
        };
        Arc::new(rows.filter_map(contest).collect())
    }

    fn feed(&mut self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError> {
        let rows =
            self.rows.range(RowKey::Change(first.index, first.item)..=RowKey::Change(u64::MAX, u16::MAX));
        Ok(rows.filter_map(|(key, row)| Change::in_feed(key, row)).take(limit).collect())
    }
}

pub fn catalog(rows: &BTreeMap<RowKey, Row>) -> Catalog {
    let contest = |row: &Row| if let Row::Contest(contest) = row { Some(contest.clone()) } else { None };
    let range = |first: RowKey, last: RowKey| {
        Ok::<_, Infallible>(rows.range(first..=last).map(|(key, row)| (key.clone(), row.clone())).collect())
    };
    let Ok(catalog) = Catalog::load(rows.values().filter_map(contest).collect(), range);
    catalog
}

impl Model {
    pub const fn new(rows: Rows) -> Self {
        Self { rows }
    }

    pub const fn rows(&self) -> &Rows {
        &self.rows
    }

    /// Writes a row directly, to simulate damage or set up a fixture.
    pub fn put(&mut self, key: RowKey, row: Row) {
        self.rows.insert(key, row);
    }

    /// Applies a log entry item by item; each sees the effects of the earlier ones. An error means a bug or a damaged
    /// state, and leaves the earlier items applied.
    pub fn apply(&mut self, proposal: &Proposal, index: u64, term: u64) -> Result<Vec<Answer>, DecideError> {
        if proposal.items.len() > usize::from(u16::MAX) {
            return Err(Contradiction::Overflow.into());
        }
        let mut place = ItemPosition::first(index, term);
        proposal.items.iter().map(|item| self.apply_item(&mut place, &proposal.header, item)).collect()
    }

    fn apply_item(
        &mut self,
        place: &mut ItemPosition,
        header: &Header,
        item: &Item,
    ) -> Result<Answer, DecideError> {
        let mut state = ItemState { rows: &self.rows, changed: BTreeMap::new() };
        let answer = decide(&mut state, place, header, item)?;
        for (key, row) in state.changed {
            match row {
                Some(row) => self.rows.insert(key, Arc::unwrap_or_clone(row)),
                None => self.rows.remove(&key),
            };
        }
        Ok(answer)
    }

    /// The stored ledger, or the default ledger if none is stored yet.
    pub fn ledger(&self) -> Ledger {
        match self.rows.get(&RowKey::Ledger) {
            Some(Row::Ledger(ledger)) => ledger.clone(),
            _ => Ledger::default(),
        }
    }

    /// The current form of a station.
    pub fn tally(&self, contest: ContestId, station: StationCode) -> Option<&Tally> {
        match self.rows.get(&RowKey::Tally(contest, station)) {
            Some(Row::Tally(tally)) => Some(tally),
            _ => None,
        }
    }

    pub fn aggregate(&self, contest: ContestId, region: RegionCode) -> Option<&Aggregate> {
        match self.rows.get(&RowKey::Aggregate(contest, region)) {
            Some(Row::Aggregate(aggregate)) => Some(aggregate),
            _ => None,
        }
    }

    pub fn violations(&self) -> Vec<Violation> {
        invariants::violations(&self.rows)
    }
}
