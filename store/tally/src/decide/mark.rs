//! The `Mark` command. It only advances `LogTime`, the clock that the leader stamps on Raft entries.

use crate::outcome::Outcome;

use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(caller: &Caller<'_>) -> CommandResult {
    caller.housekeeping()?;
    Ok(Outcome::Done)
}
