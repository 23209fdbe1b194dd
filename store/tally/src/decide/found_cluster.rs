//! `Found`: founds the cluster by setting its name and first feature level. This is the first entry of a new cluster.

use alloc::borrow::ToOwned;

use crate::audit::AuditEvent;
use crate::command::NAME_BYTES_MAX;
use crate::ids::NodeId;
use crate::outcome::{DefinitionProblem, Outcome, Refusal};

use super::draft::Draft;
use super::error::CommandResult;
use super::rights::Caller;

const LEVEL_FIRST: u32 = 1;

pub(super) fn decide(
    caller: &Caller<'_>,
    draft: &mut Draft,
    cluster: [u8; 16],
    name: &str,
    epoch: u64,
    next_node: NodeId,
) -> CommandResult {
    caller.housekeeping()?;
    if draft.ledger.epoch != 0 {
        return Err(Refusal::AlreadyFounded.into());
    }
    let is_named = !name.is_empty() && name.len() <= NAME_BYTES_MAX;
    if !is_named || cluster == [0; 16] || epoch == 0 || next_node.0 == 0 {
        return Err(DefinitionProblem::Malformed { position: 0 }.into());
    }
    draft.ledger.cluster = cluster;
    name.clone_into(&mut draft.ledger.name);
    draft.ledger.epoch = epoch;
    draft.ledger.level = LEVEL_FIRST;
    draft.ledger.next_node = next_node;
    draft.note(AuditEvent::Founded);
    Ok(Outcome::Done)
}
