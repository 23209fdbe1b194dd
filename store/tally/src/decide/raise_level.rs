//! `RaiseLevel`: the feature level goes up by one and never down.

use crate::audit::AuditEvent;
use crate::outcome::{Outcome, Refusal};
use crate::phases::PHASES_LEVEL;

use super::draft::{Case, Draft};
use super::error::{CommandResult, Contradiction};
use super::phase;
use super::rights::Caller;

/// Raises the feature level by one. It does not check that this build supports the level, because all releases must
/// reach the same result for an entry. The leader proposes a level only when every member supports it. A node that does
/// not support the level stops before applying the entry.
pub(super) fn decide(case: &Case<'_>, caller: &Caller<'_>, draft: &mut Draft, level: u32) -> CommandResult {
    caller.housekeeping()?;
    let active = draft.ledger.level;
    let next = active.checked_add(1).ok_or(Contradiction::Overflow)?;
    if level != next {
        return Err(Refusal::LevelOutOfOrder { level: active }.into());
    }
    draft.ledger.level = level;
    draft.note(AuditEvent::LevelRaised(level));
    if level == PHASES_LEVEL {
        phase::start(case, draft)?;
    }
    Ok(Outcome::LevelRaised(level))
}
