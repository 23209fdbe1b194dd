//! `Certify`: election committees certify a form level by level. The district committee (PPK) comes first, then the KPU
//! of the regency, province and nation.
//!
//! Invariant: a certified form is not disputed, and not held out of the sums. It has its photo if one is required, and
//! no unapproved large correction. No level certifies twice, and a lower level cannot certify after a higher one.

use crate::account::{Account, CERTIFIER_FORMS_LEVEL, Role, Scope};
use crate::flag::Severity;
use crate::outcome::Refusal;
use crate::region::Level;
use crate::station::{EventKind, Tally, TallyState};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use super::tallying::{
    Remarks, StateChange, TargetRevision, check_reason_text, current, find, invalid_state, restate,
};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: TargetRevision,
    requested: Option<Level>,
    reason: &str,
) -> CommandResult {
    let found = find(case, seen.target)?;
    let by = caller.station_step(Role::certifies, seen.target.station)?;
    let level = level_of(by, requested)?;
    let before = current(case, seen)?;
    let higher = match before.state {
        TallyState::Reported | TallyState::Reviewed => true,
        // `<` means higher in the hierarchy: `Level::Nation` is the smallest value.
        TallyState::Certified => before.certified.is_some_and(|certified| level < certified),
        TallyState::Disputed | TallyState::Held => false,
    };
    let confirmed = before.flags.iter().any(|flag| flag.severity == Severity::Confirm);
    let photo_missing = found.contest.photo_required && confirmed && before.awaits_photos();
    if !higher || before.approval_pending || photo_missing {
        return Err(invalid_state(before));
    }
    // A certifier's own numbers need a second person: a reading that agrees, or another certifier.
    let is_unchecked = before.author == by.id && before.state == TallyState::Reported;
    if is_unchecked && by.role == Role::Certifier && case.ledger.level >= CERTIFIER_FORMS_LEVEL {
        return Err(Refusal::SamePerson.into());
    }
    check_reason_text(reason)?;
    let after = Tally { certified: Some(level), ..before.clone() };
    let remarks = Remarks { level: Some(level), ..Remarks::because(reason) };
    let change = StateChange { kind: EventKind::Certification, before, after, remarks };
    Ok(restate(case, draft, seen.target, by, change)?)
}

/// The region level to certify at: `requested`, or by default the level of the caller's scope. A caller cannot certify
/// above their scope. The lowest level is the district.
pub(super) fn level_of(by: &Account, requested: Option<Level>) -> Result<Level, Refusal> {
    let own = match by.scope {
        Scope::Region(region) => region.level().min(Level::District),
        Scope::Station(_) => Level::District,
    };
    let level = requested.unwrap_or(own);
    if level < own || level == Level::Village { Err(Refusal::Forbidden) } else { Ok(level) }
}
