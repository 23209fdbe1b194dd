//! The `Observe` command adds an audit log record for requests that a node has rejected.

use crate::account::USERNAME_BYTES_MAX;
use crate::audit::{AuditEvent, Observation, ObservedRequest, REQUEST_BYTES_MAX};
use crate::command::OBSERVATIONS_MAX;
use crate::outcome::{DefinitionProblem, Outcome};

use super::draft::Draft;
use super::error::CommandResult;
use super::rights::Caller;

/// `seen` has each observation with its request, which may be empty.
pub(super) fn decide<'a>(
    caller: &Caller<'_>,
    draft: &mut Draft,
    seen: &(impl ExactSizeIterator<Item = (&'a Observation, &'a str)> + Clone),
) -> CommandResult {
    caller.housekeeping()?;
    let bounded = seen.clone().all(|(observation, request)| {
        observation.username.len() <= USERNAME_BYTES_MAX && request.len() <= REQUEST_BYTES_MAX
    });
    if seen.len() > OBSERVATIONS_MAX || !bounded {
        return Err(DefinitionProblem::Length.into());
    }
    for (observation, request) in seen.clone() {
        let observation = observation.clone();
        draft.note(match request {
            "" => AuditEvent::Observed(observation),
            _ => AuditEvent::RequestObserved(ObservedRequest { observation, request: request.into() }),
        });
    }
    Ok(Outcome::Done)
}
