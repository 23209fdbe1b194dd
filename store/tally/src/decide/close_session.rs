//! `CloseSession`: the caller's session ends now, on every node.

use crate::audit::AuditEvent;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;

use super::draft::Draft;
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(caller: &Caller<'_>, draft: &mut Draft) -> CommandResult {
    let Caller::Account { session: Some(session), .. } = caller else {
        return Err(Refusal::Forbidden.into());
    };
    draft.delete(RowKey::Session(*session));
    draft.note(AuditEvent::SignedOut);
    Ok(Outcome::Done)
}
