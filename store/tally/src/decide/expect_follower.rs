//! `ExpectFollower`: adds a continuous backup to those that the cluster expects, or removes one.

use crate::outcome::{DefinitionProblem, Outcome};
use crate::row::{Row, RowKey};

use super::draft::{Case, Draft};
use super::error::CommandResult;
use super::rights::Caller;

pub(super) fn decide(
    case: &Case<'_>,
    caller: &Caller<'_>,
    draft: &mut Draft,
    name: &str,
    is_expected: bool,
) -> CommandResult {
    caller.housekeeping()?;
    let before = case.rows.followers()?.cloned().unwrap_or_default();
    let after = before.changed(name, is_expected).ok_or(DefinitionProblem::Malformed { position: 0 })?;
    if after != before {
        draft.put(RowKey::Followers, Row::Followers(after));
    }
    Ok(Outcome::Done)
}
