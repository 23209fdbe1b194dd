//! `Attach`: adds photos to a form that was submitted ahead of its photos (rule R31).
//!
//! Invariant: a form accepts photos only while it waits for them, and only once. The form's numbers, revision and
//! readings do not change.

use alloc::vec::Vec;

use crate::account::Role;
use crate::command::ATTACHMENTS_MAX;
use crate::flag::{Flag, SAME_ELSEWHERE, Severity};
use crate::ids::AttachmentId;
use crate::neighbourhood::NeighbourForm;
use crate::outcome::{FormProblem, Refusal};
use crate::rules::{self, Circumstances};
use crate::station::{EventKind, Tally};

use super::acceptance::{attachment_elsewhere, neighbours};
use super::draft::{Case, Draft};
use super::error::{CommandResult, DecideError};
use super::rights::Caller;
use super::tallying::{
    Remarks, StateChange, TargetRevision, TargetRows, current, find, invalid_state, restate,
};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    attachments: &[AttachmentId],
) -> CommandResult {
    let found = find(case, seen.target)?;
    let by = caller.station_step(Role::reports, seen.target.station)?;
    let before = current(case, seen)?;
    if !before.awaits_photos() || attachments.is_empty() {
        return Err(invalid_state(before));
    }
    if attachments.len() > ATTACHMENTS_MAX {
        return Err(Refusal::InvalidForm([FormProblem::TooManyAttachments].into()).into());
    }
    let flags = flags_with_attachments(case, &found, before, attachments)?;
    let holds = |flag: &Flag| flag.severity == Severity::Hold;
    // A certified form stays counted even if its photo belongs to another station (R26). It also stays counted if it
    // breaks R16 only because the station's number of registered voters changed later.
    let newly_held =
        before.certified.is_none() && flags.iter().any(|flag| flag.rule == SAME_ELSEWHERE && holds(flag));
    let held_by_rule = newly_held || (before.held_by_rule && flags.iter().any(holds));
    let after = Tally { held_by_rule, flags, ..before.clone() };
    let remarks = Remarks { attachments: attachments.into(), ..Remarks::default() };
    let change = StateChange { kind: EventKind::Photos, before, after, remarks };
    Ok(restate(case, draft, seen.target, by, change)?)
}

/// Returns the form's flags after its photos have arrived. Drops the flag for rule R31 (photos to follow). Evaluates
/// rule R26 (duplicate of another station) again in two cases: a new photo belongs to another station, or R26 has
/// already flagged the form with `Hold`.
fn flags_with_attachments(
    case: &Case<'_>,
    found: &TargetRows<'_>,
    before: &Tally,
    attachments: &[AttachmentId],
) -> Result<Vec<Flag>, DecideError> {
    let &TargetRows { contest, station } = found;
    let mut flags: Vec<Flag> = before.findings().cloned().collect();
    let attachment_elsewhere = attachment_elsewhere(case, station.code, attachments)?;
    let was_elsewhere =
        flags.iter().any(|flag| flag.rule == SAME_ELSEWHERE && flag.severity == Severity::Hold);
    if attachment_elsewhere || was_elsewhere {
        let circumstances = Circumstances {
            neighbours: neighbours(case, found)?,
            likeness: NeighbourForm::of(station.code, &before.form, &before.digest).likeness,
            attachment_elsewhere,
            ..Circumstances::default()
        };
        let found = rules::check_in(&before.form, contest, station, circumstances);
        flags.retain(|flag| flag.rule != SAME_ELSEWHERE);
        flags.extend(found.into_iter().filter(|flag| flag.rule == SAME_ELSEWHERE));
        flags.sort_by_key(|flag| flag.rule);
    }
    Ok(flags)
}
