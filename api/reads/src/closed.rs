//! The state as one contest's pages show it. A closed contest keeps the register that it had at its closing.
//!
//! Invariant: no later change of a region or station, and no later rehearsal, shows through the view of a closed contest.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Deref};
use std::sync::Arc;

use tally::amendment::Subject;
use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::log::LogState;
use tally::query::{RowVisitor, StateQueries};
use tally::region::RegionCode;
use tally::row::{Change, Row, RowKey};
use tally::shares::Shares;
use transparency::totals::SignedTotals;

use crate::ports::{ConfirmationTime, ReadError, StateView};

/// The closed contests of a region that have a form anywhere, sorted by identifier.
pub fn with_forms(view: &dyn StateView, region: RegionCode) -> Result<Vec<&Arc<Contest>>, ReadError> {
    let mut found = Vec::new();
    for contest in view.catalog().closed_in(region) {
        found.extend(view.aggregate(&contest.id, RegionCode::NATION)?.map(|_| contest));
    }
    Ok(found)
}

/// Dereferences to the view through which a contest is read.
pub struct ContestView<'v> {
    current: &'v dyn StateView,
    /// `None` while the contest is open.
    closed: Option<ClosedView<'v>>,
}

impl<'v> ContestView<'v> {
    pub fn of(current: &'v dyn StateView, contest: &Contest) -> Self {
        let closed = ClosedView { current, contest: contest.id, closing: contest.status.closing };
        Self { current, closed: contest.status.retired.then_some(closed) }
    }
}

impl<'v> Deref for ContestView<'v> {
    type Target = dyn StateView + 'v;

    fn deref(&self) -> &Self::Target {
        self.closed.as_ref().map_or(self.current, |closed| closed)
    }
}

struct ClosedView<'v> {
    current: &'v dyn StateView,
    contest: ContestId,
    /// The number of the contest's closing.
    closing: u32,
}

impl ClosedView<'_> {
    /// The regions or stations from `first` to `last` that have changed since the closing, as they were then. `None` stands
    /// for one that did not exist.
    fn past(&self, first: &RowKey, last: &RowKey) -> Result<BTreeMap<RowKey, Option<Row>>, ReadError> {
        let mut rows = BTreeMap::new();
        let (first, last) = match (first, last) {
            (&RowKey::Region(first), &RowKey::Region(last)) => {
                (RowKey::PastRegion(first, 0), RowKey::PastRegion(last, u32::MAX))
            }
            (&RowKey::Station(first), &RowKey::Station(last)) => {
                (RowKey::PastStation(first, 0), RowKey::PastStation(last, u32::MAX))
            }
            _ => return Ok(rows),
        };
        self.current.rows(&first, &last, &mut |key, row| {
            let (key, closing, row) = match (key, row) {
                (RowKey::PastRegion(code, closing), Row::PastRegion(region)) => {
                    (RowKey::Region(code), closing, region.map(Row::Region))
                }
                (RowKey::PastStation(code, closing), Row::PastStation(station)) => {
                    (RowKey::Station(code), closing, station.map(Row::Station))
                }
                _ => return ControlFlow::Continue(()),
            };
            if closing >= self.closing {
                rows.entry(key).or_insert(row);
            }
            ControlFlow::Continue(())
        })?;
        Ok(rows)
    }
}

impl StateQueries for ClosedView<'_> {
    type Error = ReadError;

    fn index(&self) -> u64 {
        self.current.index()
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, ReadError> {
        if let Some(past) = self.past(key, key)?.remove(key) {
            return Ok(past);
        }
        let mut row = self.current.row(key)?;
        if let Some(Row::Ledger(ledger)) = &mut row {
            let last_form =
                self.current.aggregate(&self.contest, RegionCode::NATION)?.map_or(0, |sums| sums.index);
            ledger.master_data.rehearsal.take_if(|rehearsal| last_form <= rehearsal.index);
        }
        Ok(row)
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        // A place's history ends with the change that gave the place its row of the closing.
        if let RowKey::Amendment(subject, ..) = *first {
            let index = match subject {
                Subject::Contest(_) => Some(u64::MAX),
                Subject::Region(code) => self.region(code)?.map(|region| region.index),
                Subject::Station(code) => self.station(code)?.map(|station| station.index),
            };
            let end = RowKey::Amendment(subject, index.unwrap_or(0), u16::MAX);
            return self.current.rows(first, last.min(&end), visit);
        }
        let mut past = self.past(first, last)?;
        // No command deletes a region or a station, so each past row has a current one.
        self.current.rows(first, last, &mut |key, row| match past.remove(&key).unwrap_or(Some(row)) {
            Some(row) => visit(key, row),
            None => ControlFlow::Continue(()),
        })
    }

    /// The log is the cluster's, also during a rehearsal that this view hides.
    fn log(&self) -> Result<Option<LogState>, ReadError> {
        self.current.log()
    }

    fn shares(&self, contest: &ContestId, region: RegionCode) -> Result<Shares, ReadError> {
        self.current.shares(contest, region)
    }

    fn missing_event(&self, change: Change) -> ReadError {
        self.current.missing_event(change)
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, ReadError> {
        self.current.contests()
    }

    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, ReadError> {
        self.current.contest(contest)
    }

    fn catalog(&self) -> &Catalog {
        self.current.catalog()
    }
}

impl StateView for ClosedView<'_> {
    fn confirmed(&self) -> ConfirmationTime {
        self.current.confirmed()
    }

    fn public_url(&self) -> &str {
        self.current.public_url()
    }

    fn signed_totals(&self) -> Option<Arc<SignedTotals>> {
        self.current.signed_totals()
    }

    fn maps_leaders(&self) -> bool {
        self.current.maps_leaders()
    }

    fn site_url(&self) -> String {
        self.current.site_url()
    }
}
