//! Mark: advances log time and does nothing else.

use crate::outcome::Outcome;

use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(caller: &Caller<'_>) -> CommandResult {
    caller.housekeeping()?;
    Ok(Outcome::Done)
}
