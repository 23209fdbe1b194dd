//! `ExpireSessions`: removes the rows of expired sessions.
//!
//! Invariant: a session that is still valid is never removed.

use crate::command::EXPIRED_SESSIONS_MAX;
use crate::ids::SessionId;
use crate::outcome::Outcome;
use crate::row::RowKey;

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    sessions: &[SessionId],
) -> CommandResult {
    caller.housekeeping()?;
    for id in sessions.iter().take(EXPIRED_SESSIONS_MAX) {
        let over = case.rows.session(*id)?.is_some_and(|session| !session.alive_at(case.now));
        if over {
            draft.delete(RowKey::Session(*id));
        }
    }
    Ok(Outcome::Done)
}
