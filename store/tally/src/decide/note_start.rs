//! `NoteStart`: records the release that a node runs, and audits it if it changed.
//!
//! Invariant: a start with the same release changes nothing, so that restarts leave the state as it is.

use alloc::string::String;

use crate::audit::AuditEvent;
use crate::command::RELEASE_BYTES_MAX;
use crate::ids::NodeId;
use crate::outcome::{DefinitionProblem, Outcome};
use crate::row::{NodeRelease, Row, RowKey};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    node: NodeId,
    release: &str,
) -> CommandResult {
    caller.housekeeping()?;
    if release.len() > RELEASE_BYTES_MAX {
        return Err(DefinitionProblem::Length.into());
    }
    let before = case.rows.node(node)?;
    if before.is_none_or(|before| before.release != release) {
        let record = NodeRelease { release: String::from(release), since: case.now };
        draft.put(RowKey::Node(node), Row::Node(record));
        draft.note(AuditEvent::NodeStarted { node, release: String::from(release) });
    }
    Ok(Outcome::Done)
}
