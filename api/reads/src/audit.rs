//! A page of the audit log, which may include the steps in the forms' histories.
//!
//! Invariant: a page costs at most one bounded scan, and its cursor resumes it. So a filtered page may be short or empty.

use api_contract::dto::audit::AuditLine;
use tally::audit::AuditRecord;
use tally::row::{Change, Row, RowKey};

use crate::audit_line::{FORM_EVENT_PREFIX, line, step_line};
use crate::ports::{AuditPosition, ReadError, StateView};

/// A filtered page scans at most this many records, and as many steps.
const SCANNED_MAX: usize = 2_500;
/// The `number` in the position of a step. It follows the records of the same command.
const STEP: u32 = u32::MAX;

#[derive(Clone, Debug)]
pub struct Filter {
    pub has_steps: bool,
    /// The actor, or the account that the event is about.
    pub account: Option<String>,
    pub event: Option<String>,
    pub last_index: u64,
}

enum Entry {
    Record(AuditRecord),
    Step(Change),
}

impl Filter {
    fn fits(&self, line: &AuditLine) -> bool {
        self.account.as_deref().is_none_or(|name| line.actor == name || line.subject.as_deref() == Some(name))
            && self.event.as_deref().is_none_or(|event| line.event == event)
    }
}

/// At most `limit` lines after a position, oldest first, and the position from which to go on.
pub fn page(
    view: &dyn StateView,
    after: Option<AuditPosition>,
    limit: usize,
    filter: &Filter,
) -> Result<(Vec<AuditLine>, Option<AuditPosition>), ReadError> {
    let scanned_max =
        if filter.account.is_some() || filter.event.is_some() { SCANNED_MAX.max(limit) } else { limit };
    let mut entries = first_entries(view, after, scanned_max + 1, filter)?;
    let has_more = entries.len() > scanned_max;
    entries.truncate(scanned_max);
    let (mut lines, mut entries) = (Vec::new(), entries.into_iter().peekable());
    while let Some((position, entry)) = entries.next() {
        let line = match entry {
            Entry::Record(record) => line(view, position, &record)?,
            Entry::Step(change) => step_line(view, change)?,
        };
        lines.extend(Some(line).filter(|line| filter.fits(line)));
        if if entries.peek().is_some() { lines.len() >= limit } else { has_more } {
            return Ok((lines, Some(position)));
        }
    }
    Ok((lines, None))
}

/// The first `count` entries after a position, among those of the kinds that the filter can select.
fn first_entries(
    view: &dyn StateView,
    after: Option<AuditPosition>,
    count: usize,
    filter: &Filter,
) -> Result<Vec<(AuditPosition, Entry)>, ReadError> {
    let AuditPosition { index, item, number } = after.unwrap_or_default();
    let (last, is_step) =
        (filter.last_index, filter.event.as_ref().map(|event| event.starts_with(FORM_EVENT_PREFIX)));
    let mut rows = Vec::new();
    // The row at `after` itself is dropped below, so each scan reads one more.
    if index <= last && is_step != Some(true) {
        rows = view.range(
            &RowKey::Audit(index, item, number),
            &RowKey::Audit(last, u16::MAX, u32::MAX),
            count + 1,
        )?;
    }
    if index <= last && filter.has_steps && is_step != Some(false) {
        rows.extend(view.range(&RowKey::Change(index, item), &RowKey::Change(last, u16::MAX), count + 1)?);
    }
    let entries = rows.into_iter().filter_map(|row| match row {
        (RowKey::Audit(index, item, number), Row::Audit(record)) => {
            Some((AuditPosition { index, item, number }, Entry::Record(record)))
        }
        (RowKey::Change(index, item), Row::Change(change)) => {
            Some((AuditPosition { index, item, number: STEP }, Entry::Step(change)))
        }
        _ => None,
    });
    let mut entries: Vec<_> = entries.filter(|(position, _)| Some(*position) > after).collect();
    entries.sort_by_key(|(position, _)| *position);
    entries.truncate(count);
    Ok(entries)
}
