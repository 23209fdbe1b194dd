//! Decides the commands that act on the transparency log. Also appends new events to that log.

mod signing;
mod tree;

pub(super) use self::tree::append_new_events;
use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;
use crate::audit::AuditEvent;
use crate::log::{AUDITED_LEVEL, LogCommand, Signatures, TEXT_BYTES_MAX};
use crate::outcome::{DefinitionProblem, Outcome};
use crate::row::{Row, RowKey};

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    command: &LogCommand,
) -> CommandResult {
    caller.housekeeping()?;
    if command.lengths().into_iter().any(|length| length > TEXT_BYTES_MAX) {
        return Err(DefinitionProblem::Length.into());
    }
    let before = case.rows.signatures()?;
    let mut signatures = before.cloned().unwrap_or_default();
    let log = case.rows.log()?.filter(|log| log.is_current(&draft.ledger));
    match command {
        LogCommand::Extend => {
            if tree::extend(case, draft)? {
                signing::start_log(&mut signatures);
            }
        }
        LogCommand::SetSigners(nodes) => signing::set_signers(&mut signatures, nodes),
        LogCommand::SetKey { node, key } => signing::set_key(&mut signatures, *node, *key),
        LogCommand::Sign { generation, kind, opens, checkpoint } => {
            if log.is_some() && *generation == signatures.generation {
                signing::sign(&mut signatures, *kind, *opens, checkpoint);
            }
        }
        LogCommand::SetWitness { name, key } => signing::set_witness(&mut signatures, name, key.as_deref())?,
        LogCommand::Cosign { log: id, key, cosigned } => {
            if log.is_some_and(|log| log.name.id == *id) {
                signing::cosign(&mut signatures, key, cosigned);
            }
        }
    }
    if draft.ledger.level >= AUDITED_LEVEL
        && let Some(event) = audit_event(command, before.unwrap_or(&Signatures::default()), &signatures)
    {
        draft.note(event);
    }
    if before != Some(&signatures) {
        draft.put(RowKey::Signatures, Row::Signatures(signatures.into()));
    }
    Ok(Outcome::Done)
}

/// The audit event for a command, if any. Setting a node's first signing key is not audited, because the audit log
/// already records that the node joined.
fn audit_event(command: &LogCommand, before: &Signatures, after: &Signatures) -> Option<AuditEvent> {
    match command {
        LogCommand::SetWitness { name, key } => (before.witnesses != after.witnesses)
            .then(|| AuditEvent::WitnessChanged { name: name.clone(), key: key.clone() }),
        LogCommand::SetKey { node, key } => {
            let had_key = before.signers.iter().any(|signer| signer.node == *node && signer.key.is_some());
            (had_key && before.signers != after.signers)
                .then_some(AuditEvent::LogKeyChanged { node: *node, key: *key })
        }
        LogCommand::Extend
        | LogCommand::SetSigners(_)
        | LogCommand::Sign { .. }
        | LogCommand::Cosign { .. } => None,
    }
}
