//! `SetSites`: changes the sites of nodes, or the sites that should lead.

use crate::outcome::{DefinitionProblem, Outcome};
use crate::row::{Row, RowKey};
use crate::sites::SitesChange;

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    change: &SitesChange,
) -> CommandResult {
    caller.housekeeping()?;
    let before = case.rows.sites()?.cloned().unwrap_or_default();
    let after = before.changed(change).ok_or(DefinitionProblem::Malformed { position: 0 })?;
    if after != before {
        draft.put(RowKey::Sites, Row::Sites(after));
    }
    Ok(Outcome::Done)
}
