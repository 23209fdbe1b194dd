//! `Review`: a second account enters its own reading of the form (R18). If that reading differs from the stored form,
//! the form is disputed. A third reading settles the dispute if it equals the stored form or the second reading. A
//! third reading that equals the second is stored as a correction.
//!
//! Invariant: an account counts at most once among the readers of a form.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::account::Role;
use crate::digest::form_digest;
use crate::flag::{Flag, READINGS_DIFFER, Severity};
use crate::form::{Field, Form};
use crate::ids::AccountId;
use crate::outcome::Refusal;
use crate::state::RowError;
use crate::station::{EventKind, ImportMark, Reading, Readings, Tally, TallyState};

use super::acceptance::{Acceptance, accept_reading, check_reading};
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::{
    Remarks, StateChange, Target, TargetRevision, current_paper, find, invalid_state, restate,
};

/// From this feature level on, a reviewer can read each revision only once, whatever the result.
const READ_ONCE_LEVEL: u32 = 2;
/// Maximum number of events scanned to find a revision's earlier reviewers. One revision is expected to have fewer
/// events than this, counting readings, holds and releases from hold.
const EVENTS_MAX: u32 = 256;
/// Maximum number of boxes listed as differences between two readings.
const DIFFERENCES_MAX: usize = 200;

/// Whether an account has reviewed the form's current revision. Corrections count too, because a third reading that
/// settles a dispute can be stored as a correction.
fn has_read(case: &Case<'_>, target: Target, tally: &Tally, reader: AccountId) -> Result<bool, RowError> {
    if case.ledger.level < READ_ONCE_LEVEL {
        return Ok(false);
    }
    let read = |number| case.rows.event(target.contest, target.station, number);
    let mut number = tally.events;
    let mut revision = tally.revision;
    for _ in 0..EVENTS_MAX {
        let Some(event) = read(number)?.filter(|event| event.revision == revision) else { break };
        // An undo brings an earlier revision back, and with it the readers of that revision.
        if let Some(ImportMark::Undo { kept, .. }) = event.import {
            number = kept;
            revision = read(kept)?.map_or(0, |event| event.revision);
            continue;
        }
        number -= 1;
        if event.account == reader && matches!(event.kind, EventKind::Review | EventKind::Correction) {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    form: &Form,
) -> CommandResult {
    let found = find(case, seen.target)?;
    let by = caller.station_step(Role::reviews, seen.target.station)?;
    let before = current_paper(case, seen)?;
    if before.state == TallyState::Certified {
        return Err(invalid_state(before));
    }
    let second_reader = before.readings.differing().map(|reading| reading.account);
    if before.author == by.id || second_reader == Some(by.id) || has_read(case, seen.target, before, by.id)? {
        return Err(Refusal::SamePerson.into());
    }
    check_reading(&found, by, &before.form, form)?;
    let digest = form_digest(form, found.contest);
    if digest != before.digest
        && let Some(second) = before.readings.differing().filter(|second| second.digest == digest)
    {
        let differences = differences(&before.form, form);
        let acceptance = Acceptance { before, second, differences };
        return accept_reading(case, draft, &found, by, acceptance);
    }
    let differences = if digest == before.digest { Vec::new() } else { differences(&before.form, form) };
    let after = with_reading(before, Reading { account: by.id, form: form.clone(), digest });
    let remarks = Remarks { reading: Some(form.clone()), differences, ..Remarks::default() };
    let change = StateChange { kind: EventKind::Review, before, after, remarks };
    Ok(restate(case, draft, seen.target, by, change)?)
}

/// The form after a reading that does not replace it.
pub(super) fn with_reading(before: &Tally, reading: Reading) -> Tally {
    // If the form is already disputed, keep the reading that began the dispute. The dispute ends only when a later
    // reading equals either the kept reading or the stored form.
    let readings = match (reading.digest == before.digest, &before.readings) {
        (true, _) => Readings::Agreed,
        (false, Readings::Differ(second)) => Readings::Differ(second.clone()),
        (false, Readings::One | Readings::Agreed) => Readings::Differ(reading.into()),
    };
    let disputed = readings.differing().map(|second| differences(&before.form, &second.form));
    let flags = flags_with(&before.flags, disputed);
    Tally { readings, flags, ..before.clone() }
}

/// Returns `flags` with the R18 flag set to `differences`, or removed if that is `None`.
fn flags_with(flags: &[Flag], differences: Option<Vec<Field>>) -> Vec<Flag> {
    let mut flags: Vec<Flag> = flags.iter().filter(|flag| flag.rule != READINGS_DIFFER).cloned().collect();
    flags.extend(differences.map(|fields| Flag { rule: READINGS_DIFFER, severity: Severity::Note, fields }));
    flags.sort_by_key(|flag| flag.rule);
    flags
}

/// The boxes in which two readings differ. If only one reading includes a part of the form, all boxes of that part
/// count as different.
fn differences(one: &Form, other: &Form) -> Vec<Field> {
    let mut boxes: BTreeMap<Field, [Option<u32>; 2]> = BTreeMap::new();
    for (field, count) in one.boxes() {
        boxes.entry(field).or_default()[0] = Some(count);
    }
    for (field, count) in other.boxes() {
        boxes.entry(field).or_default()[1] = Some(count);
    }
    let differing = boxes.into_iter().filter(|(_, [one, other])| one != other);
    differing.map(|(field, _)| field).take(DIFFERENCES_MAX).collect()
}
