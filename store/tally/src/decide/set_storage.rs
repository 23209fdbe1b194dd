//! `SetStorage`: begins or finishes a move of the attachments between the nodes and a bucket. `SetBucketIdentity`:
//! records which bucket is the cluster's own.
//!
//! Invariant: a repeated command changes nothing.

use crate::audit::AuditEvent;
use crate::outcome::{DefinitionProblem, Outcome};
use crate::row::{Row, RowKey};
use crate::storage::{Storage, StorageChoice};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    storage: Storage,
    url: &str,
) -> CommandResult {
    caller.housekeeping()?;
    let before = case.rows.storage()?.cloned().unwrap_or_default();
    if !before.allows(storage, url) {
        return Err(DefinitionProblem::Malformed { position: 0 }.into());
    }
    if before.storage != storage || before.url != url {
        let choice = StorageChoice { storage, url: url.into(), index: case.place.index, ..before };
        draft.put(RowKey::Storage, Row::Storage(choice));
        draft.note(AuditEvent::StorageChanged { storage, url: url.into() });
    }
    Ok(Outcome::Done)
}

pub(super) fn identify(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    before: Option<[u8; 16]>,
    after: [u8; 16],
) -> CommandResult {
    caller.housekeeping()?;
    let choice = case.rows.storage()?.cloned().unwrap_or_default();
    if choice.identity == Some(after) {
        return Ok(Outcome::Done);
    }
    if choice.storage == Storage::Nodes || choice.identity != before {
        return Err(DefinitionProblem::Malformed { position: 0 }.into());
    }
    // The first identity names the bucket that is already in use, so a running move stays valid.
    let index = if before.is_some() { case.place.index } else { choice.index };
    draft.put(RowKey::Storage, Row::Storage(StorageChoice { index, identity: Some(after), ..choice }));
    Ok(Outcome::Done)
}
