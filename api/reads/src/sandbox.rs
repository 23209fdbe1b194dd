//! Decides commands with the real rules, and keeps their changes in memory on top of a view.
//!
//! Invariant: nothing is proposed or stored. The catalog is that of the underlying view.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use tally::amendment::Obstacle;
use tally::command::{Header, Item};
use tally::contest::Contest;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::log::FeedPosition;
use tally::outcome::{Answer, Outcome, Refusal};
use tally::query::{RowVisitor, StateQueries};
use tally::row::{Change, Row, RowKey};
use tally::state::{Contests, RowError, State};
use tally::work::ITEM_WORK_MAX;
use tally::{DecideError, ItemPosition};

use crate::ports::{ConfirmationTime, ReadError, StateView};

/// Once a sandbox has done this much work, it refuses further commands. That bounds its memory.
const WORK_MAX: u64 = ITEM_WORK_MAX;

/// The changed rows; `None` for a deleted one.
type Overlay = BTreeMap<RowKey, Option<Arc<Row>>>;

/// A view that includes the effects of the commands decided on it.
pub struct Sandbox {
    view: Arc<dyn StateView>,
    changes: Mutex<Changes>,
    /// The contests of `view`, retired ones too. Few commands need them, and reading them takes long.
    stored_contests: OnceLock<Result<Contests, RowError>>,
}

#[derive(Default)]
struct Changes {
    rows: Overlay,
    entries: u64,
    work: u64,
}

impl Sandbox {
    pub fn new(view: Arc<dyn StateView>) -> Self {
        Self { view, changes: Mutex::default(), stored_contests: OnceLock::new() }
    }

    /// Decides an item as the next log entry. This call blocks. After an error, discard the sandbox.
    pub fn decide(&self, header: &Header, item: &Item) -> Result<Answer, DecideError> {
        let mut changes = self.changes.lock();
        if changes.work >= WORK_MAX {
            let outcome = Outcome::Refused(Refusal::Obstructed(Obstacle::TooMuchWork));
            return Ok(Answer { outcome, replay: false });
        }
        changes.entries += 1;
        let mut place = ItemPosition::first(self.view.index() + changes.entries, 0);
        let mut state = SandboxState { sandbox: self, overlay: &mut changes.rows };
        let answer = tally::decide(&mut state, &mut place, header, item)?;
        changes.work += place.work;
        match self.stored_contests.get() {
            Some(Err(error)) => Err(error.clone().into()),
            Some(Ok(_)) | None => Ok(answer),
        }
    }

    fn stored_row(&self, key: &RowKey) -> Result<Option<Row>, ReadError> {
        if let RowKey::Contest(id) = key {
            // The view holds its contests decoded.
            return Ok(self.view.contest(id)?.map(Row::Contest));
        }
        self.view.row(key)
    }

    /// Visits the stored rows of a range merged with those of `overlay`, in key order.
    fn merged_rows(
        &self,
        overlay: &Overlay,
        (first, last): (&RowKey, &RowKey),
        visit: &mut RowVisitor<'_>,
    ) -> Result<(), ReadError> {
        let mut changed = overlay.range(first..).take_while(|(key, _)| *key <= last).peekable();
        let mut emit =
            |key: RowKey, row: Option<Row>| row.map_or(ControlFlow::Continue(()), |row| visit(key, row));
        let mut flow = ControlFlow::Continue(());
        self.view.rows(first, last, &mut |key, row| {
            flow = std::iter::from_fn(|| changed.next_if(|(changed, _)| **changed <= key))
                .try_for_each(|(key, row)| emit(key.clone(), row.as_deref().cloned()));
            if flow.is_continue() && !overlay.contains_key(&key) {
                flow = emit(key, Some(row));
            }
            flow
        })?;
        while let Some((key, row)) = changed.next().filter(|_| flow.is_continue()) {
            flow = emit(key.clone(), row.as_deref().cloned());
        }
        Ok(())
    }
}

const fn contest_keys() -> (RowKey, RowKey) {
    (RowKey::Contest(ContestId::FIRST), RowKey::Contest(ContestId::LAST))
}

fn as_contest(row: &Row) -> Option<(ContestId, Arc<Contest>)> {
    if let Row::Contest(contest) = row { Some((contest.id, Arc::clone(contest))) } else { None }
}

struct SandboxState<'s> {
    sandbox: &'s Sandbox,
    overlay: &'s mut Overlay,
}

impl State for SandboxState<'_> {
    fn row(&mut self, key: &RowKey) -> Result<Option<Arc<Row>>, RowError> {
        match self.overlay.get(key) {
            Some(row) => Ok(row.clone()),
            None => Ok(self.sandbox.stored_row(key).map_err(|_| RowError(key.clone()))?.map(Arc::new)),
        }
    }

    fn row_mut(&mut self, key: RowKey) -> Result<&mut Option<Arc<Row>>, RowError> {
        let row = self.row(&key)?;
        Ok(self.overlay.entry(key).or_insert(row))
    }

    /// If the contests cannot be read, the list is empty and [`Sandbox::decide`] fails.
    fn contests(&self) -> Contests {
        let (first, last) = contest_keys();
        let read = || {
            let rows =
                self.sandbox.view.range(&first, &last, usize::MAX).map_err(|_| RowError(first.clone()))?;
            Ok(Arc::new(rows.iter().filter_map(|(_, row)| as_contest(row)).collect()))
        };
        let mut contests = self.sandbox.stored_contests.get_or_init(read).clone().unwrap_or_default();
        for (id, contest) in self.overlay.range(first..=last).filter_map(|(_, row)| as_contest(row.as_ref()?))
        {
            Arc::make_mut(&mut contests).insert(id, contest);
        }
        contests
    }

    fn feed(&mut self, first: FeedPosition, limit: usize) -> Result<Vec<(FeedPosition, Change)>, RowError> {
        let (first, last) = (RowKey::Change(first.index, first.item), RowKey::Change(u64::MAX, u16::MAX));
        let mut feed = Vec::new();
        let read = self.sandbox.merged_rows(self.overlay, (&first, &last), &mut |key, row| {
            if feed.len() >= limit {
                return ControlFlow::Break(());
            }
            feed.extend(Change::in_feed(&key, &row));
            ControlFlow::Continue(())
        });
        read.map(|()| feed).map_err(|_| RowError(first))
    }
}

impl StateQueries for Sandbox {
    type Error = ReadError;

    fn index(&self) -> u64 {
        self.view.index()
    }

    fn row(&self, key: &RowKey) -> Result<Option<Row>, ReadError> {
        let changed = self.changes.lock().rows.get(key).cloned();
        changed.map_or_else(|| self.stored_row(key), |row| Ok(row.map(Arc::unwrap_or_clone)))
    }

    fn rows(&self, first: &RowKey, last: &RowKey, visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        // Work on a copy, because the visitor may read from this sandbox.
        let changes = self.changes.lock();
        let within = changes.rows.range(first..).take_while(|(key, _)| *key <= last);
        let overlay: Overlay = within.map(|(key, row)| (key.clone(), row.clone())).collect();
        drop(changes);
        self.merged_rows(&overlay, (first, last), visit)
    }

    fn missing_event(&self, change: Change) -> ReadError {
        self.view.missing_event(change)
    }

    fn contests(&self) -> Result<Vec<Arc<Contest>>, ReadError> {
        let (first, last) = contest_keys();
        let rows = self.range(&first, &last, usize::MAX)?;
        let contests = rows.iter().filter_map(|(_, row)| Some(as_contest(row)?.1));
        Ok(contests.filter(|contest| !contest.status.retired).collect())
    }

    fn contest(&self, contest: &ContestId) -> Result<Option<Arc<Contest>>, ReadError> {
        Ok(self.row(&RowKey::Contest(*contest))?.and_then(|row| Some(as_contest(&row)?.1)))
    }

    fn catalog(&self) -> &Catalog {
        self.view.catalog()
    }
}

impl StateView for Sandbox {
    fn confirmed(&self) -> ConfirmationTime {
        self.view.confirmed()
    }

    fn public_url(&self) -> &str {
        self.view.public_url()
    }
}
