//! The `Observe` command adds an audit log record for requests that a node has rejected.

use crate::account::USERNAME_BYTES_MAX;
use crate::audit::{AuditEvent, Observation};
use crate::command::OBSERVATIONS_MAX;
use crate::outcome::{DefinitionProblem, Outcome};

use super::draft::Draft;
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(caller: &Caller<'_>, draft: &mut Draft, seen: &[Observation]) -> CommandResult {
    caller.housekeeping()?;
    let bounded = seen.iter().all(|observation| observation.username.len() <= USERNAME_BYTES_MAX);
    if seen.len() > OBSERVATIONS_MAX || !bounded {
        return Err(DefinitionProblem::Length.into());
    }
    for observation in seen {
        draft.note(AuditEvent::Observed(observation.clone()));
    }
    Ok(Outcome::Done)
}
