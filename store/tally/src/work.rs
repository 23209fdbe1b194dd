//! The budget for the work of one log entry. Work is an estimate of the memory that the written rows need, in bytes.
//!
//! Invariant: from [`BUDGET_LEVEL`] on, an entry writes less than [`ENTRY_WORK_MAX`] plus [`ITEM_WORK_MAX`]. The
//! estimate depends only on the rows. It decides outcomes, so changing a number here needs a new feature level.

use crate::amendment::ValueChange;
use crate::audit::AuditEvent;
use crate::flag::Flag;
use crate::form::Form;
use crate::row::Row;
use crate::station::{Event, ImportMark};
use crate::units::to_u64;

pub const BUDGET_LEVEL: u32 = 10;
/// Once an entry has done this much work, its other items are not decided. The leader proposes them again.
pub const ENTRY_WORK_MAX: u64 = 16 << 20;
/// An item that needs more work is refused. New voter numbers for 500 stations with five contests of 200 options need a
/// third of it.
pub const ITEM_WORK_MAX: u64 = 64 << 20;
/// The work of writing or deleting any row, without its lists and texts.
pub const ROW_WORK: u64 = 1_024;

pub(crate) fn of_row(row: &Row) -> u64 {
    let bytes = if let Row::Event(event) = row {
        return of_event(event);
    } else if let Row::Removed(form) = row {
        return of_event(&form.event) + form.steps.iter().map(of_event).sum::<u64>();
    } else if let Row::Tally(tally) | Row::SetAside(tally) = row {
        form_bytes(&tally.form) + flags_bytes(&tally.flags)
    } else if let Row::Contest(contest) = row {
        let options: usize = contest.options.iter().map(|option| 256 + option.name.len()).sum();
        options + 16 * (contest.regions.len() + contest.exemptions.len() + contest.status.left_out.len())
    } else if let Row::Amendment(record) = row {
        record.reason.as_deref().map_or(0, str::len) + changes_bytes(&record.changes)
    } else if let Row::Audit(record) = row
        && let AuditEvent::Amended { reason, changes, .. } = &record.event
    {
        reason.len() + changes_bytes(changes)
    } else {
        // Other rows are small, or no larger than the command that writes them.
        0
    };
    ROW_WORK + to_u64(bytes)
}

pub(crate) fn of_event(event: &Event) -> u64 {
    let forms: usize = event.form.iter().chain(event.reading.as_deref()).map(form_bytes).sum();
    let reason = event.reason.as_deref().map_or(0, str::len);
    let before = if let Some(ImportMark::Write { before: Some(before), .. }) = &event.import {
        ROW_WORK + to_u64(form_bytes(&before.form) + flags_bytes(&before.flags))
    } else {
        0
    };
    ROW_WORK + before + to_u64(forms + flags_bytes(&event.flags) + reason + 32 * event.attachments.len())
}

/// The work of changing the sums above one form. It counts two rows, because forms share the sums of larger regions.
pub(crate) fn of_sums(options: usize) -> u64 {
    2 * (ROW_WORK + 8 * to_u64(options))
}

fn form_bytes(form: &Form) -> usize {
    4 * form.votes.len()
}

fn flags_bytes(flags: &[Flag]) -> usize {
    flags.iter().map(|flag| 32 + 2 * flag.fields.len()).sum()
}

fn changes_bytes(changes: &[ValueChange]) -> usize {
    let values = changes.iter().flat_map(|change| change.before.iter().chain(&change.after));
    128 * changes.len() + values.map(alloc::string::String::len).sum::<usize>()
}
