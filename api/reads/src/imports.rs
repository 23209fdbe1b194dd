//! The forms that an import has written, and whether each can be undone.
//!
//! Invariant: a page reads only the log entries of its import, however much was written beside or after it.

use api_contract::dto::imports::{ImportedForm, UndoStatus};
use tally::account::Scope;
use tally::amendment::Withdrawal;
use tally::ids::{ContestId, ImportId};
use tally::region::StationCode;
use tally::row::{Change, Row, RowKey};
use tally::station::{Event, EventKind, UndoState};

use crate::ports::{ReadError, StateView};

/// A station that has moved more often than this is reported as withdrawn.
const MOVES_MAX: usize = 1_000;

/// One page of an import's forms.
#[derive(Debug, Default)]
pub struct ImportPage {
    pub forms: Vec<ImportedForm>,
    /// Whether the import has written or confirmed a form of this page.
    pub is_known: bool,
    /// The forms whose status is `pending`, and those whose confirmation an undo takes back.
    pub pending: Vec<(ContestId, StationCode)>,
    /// The last log index of this page; `None` on the last page.
    pub next: Option<u64>,
}

/// Reads the forms that `import` wrote after the log index `after`. The page ends with the log entry that reaches
/// `limit` events. `scope` is that of the caller.
pub fn read(
    view: &dyn StateView,
    import: ImportId,
    scope: Scope,
    after: u64,
    limit: usize,
) -> Result<ImportPage, ReadError> {
    let first = RowKey::Import(import, after.saturating_add(1));
    let entries = view.range(&first, &RowKey::Import(import, u64::MAX), limit + 1)?;
    let mut page = ImportPage::default();
    let mut events = 0;
    let mut last = after;
    for (key, _) in entries {
        let RowKey::Import(_, index) = key else { continue };
        if events >= limit {
            page.next = Some(last);
            break;
        }
        let feed = view.range(&RowKey::Change(index, 0), &RowKey::Change(index, u16::MAX), usize::MAX)?;
        for (_, change) in feed.iter().filter_map(|(key, row)| Change::in_feed(key, row)) {
            add(&mut page, view, import, scope, change)?;
        }
        let [first, end] = [0, u16::MAX].map(|item| RowKey::Confirmation(import, index, item));
        let confirmations = view.range(&first, &end, usize::MAX)?;
        for (_, row) in &confirmations {
            if let Row::Confirmation(change) = row {
                add_confirmed(&mut page, view, import, scope, *change)?;
            }
        }
        page.is_known |= !page.forms.is_empty() || !confirmations.is_empty();
        events += (feed.len() + confirmations.len()).max(1);
        last = index;
    }
    Ok(page)
}

/// Adds the form of a change, if that is the import's first event there.
fn add(
    page: &mut ImportPage,
    view: &dyn StateView,
    import: ImportId,
    scope: Scope,
    change: Change,
) -> Result<(), ReadError> {
    let contest = change.contest;
    let (station, is_withdrawn) = current_code(view, change.station)?;
    // Histories are short, and a lookup skips most sorted runs of the database. A scan would read a block of each.
    let events = (1..u32::MAX).map_while(|number| view.event(&contest, station, number).transpose());
    let history = events.collect::<Result<Vec<_>, _>>()?;
    let first = (1..).zip(&history).find(|(_, event)| event.is_written_by(import));
    let first = first.filter(|(number, _)| *number == change.event);
    let Some(((_, first), state)) = first.zip(UndoState::of(import, &history)) else { return Ok(()) };
    let is_closed = view.contest(&contest)?.is_none_or(|contest| contest.status.retired);
    let numbers = history.iter().rfind(|event| event.form.is_some()).unwrap_or(first);
    let others = confirmers(view, numbers)?.into_iter().filter(|other| *other != import);
    let confirmed_by: Vec<String> = others.map(|other| other.to_string()).collect();
    let (status, event) = match state {
        UndoState::Undone(event) => (UndoStatus::Undone, event),
        UndoState::Changed(event) => (UndoStatus::Changed, event),
        UndoState::Pending { .. } if !confirmed_by.is_empty() => (UndoStatus::Confirmed, first),
        UndoState::Pending { .. } if is_closed => (UndoStatus::Closed, first),
        UndoState::Pending { .. } if is_withdrawn => (UndoStatus::Withdrawn, first),
        UndoState::Pending { .. } if !scope.covers(station) => (UndoStatus::Forbidden, first),
        UndoState::Pending { .. } => (UndoStatus::Pending, first),
    };
    page.pending.extend((status == UndoStatus::Pending).then_some((contest, station)));
    page.forms.push(ImportedForm {
        contest: contest.to_string(),
        station: station.to_string(),
        created: first.kind == EventKind::Report,
        status,
        event: event.kind.name().to_owned(),
        role: event.role.name().to_owned(),
        index: event.index,
        confirmed_by,
    });
    Ok(())
}

/// Adds a form to those that an undo visits, if the import still confirms it.
fn add_confirmed(
    page: &mut ImportPage,
    view: &dyn StateView,
    import: ImportId,
    scope: Scope,
    change: Change,
) -> Result<(), ReadError> {
    let Some(event) = view.event(&change.contest, change.station, change.event)? else { return Ok(()) };
    let (station, is_withdrawn) = current_code(view, change.station)?;
    let is_open = view.contest(&change.contest)?.is_some_and(|contest| !contest.status.retired);
    if is_open && !is_withdrawn && scope.covers(station) && confirmers(view, &event)?.contains(&import) {
        page.pending.push((change.contest, station));
    }
    Ok(())
}

fn confirmers(view: &dyn StateView, event: &Event) -> Result<Vec<ImportId>, ReadError> {
    let row = view.row(&RowKey::Confirmers(event.index, event.item))?;
    Ok(if let Some(Row::Confirmers(imports)) = row { imports } else { Vec::new() })
}

/// Follows the moves of a station. Returns its current code, and whether it is withdrawn.
fn current_code(view: &dyn StateView, mut code: StationCode) -> Result<(StationCode, bool), ReadError> {
    for _ in 0..MOVES_MAX {
        match view.station(code)?.and_then(|station| station.withdrawal) {
            Some(Withdrawal::MovedTo(next)) => code = next,
            withdrawal => return Ok((code, withdrawal.is_some())),
        }
    }
    Ok((code, true))
}
