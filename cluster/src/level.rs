//! The feature level, which selects the active rules and formats.
//!
//! Invariant: the level is raised only when every member, including learners and edges, has just reported that its
//! release supports the new level. Only the entry that founds the cluster and the raise to the [floor](crate::floor)
//! skip this check. The log never holds a command above the active level, because a member with an older release could not
//! read the command.

use std::sync::Arc;

use store::Engine;
use tally::command::Command;
use tally::outcome::Outcome;
use tally::query::StateQueries as _;

use crate::error::{OperateError, ReadError};
use crate::greeting::Greetings;
use crate::local::LocalNode;
use crate::propose::Proposals;
use crate::read::{ReadMode, Reads};

/// Raises the feature level by one, to `level`.
pub(crate) async fn raise<E: Engine>(
    node: &LocalNode<E>,
    greetings: &Greetings<E>,
    reads: &Arc<Reads<E>>,
    proposals: &Proposals<E>,
    level: u32,
) -> Result<u32, OperateError> {
    let members = node.members().into_iter();
    let asked = members.map(|member| async move { (member.id, greetings.levels_now(&member).await) });
    let reported = futures_util::future::join_all(asked).await;
    let silent = reported.iter().filter(|(_, levels)| levels.is_none());
    let silent: Vec<String> = silent.map(|(id, _)| id.0.to_string()).collect();
    if !silent.is_empty() {
        return Err(OperateError::Precondition(texts::release_unknown(silent.join(", "))));
    }
    let mut newest = reported.into_iter().filter_map(|(id, levels)| Some((id, levels?.newest)));
    if let Some((id, newest)) = newest.find(|(_, newest)| *newest < level) {
        return Err(OperateError::Precondition(texts::release_too_old(id.0, newest)));
    }
    // Succeed if the level is already active: the caller may be retrying at another node after a lost response.
    let view = reads.read(ReadMode::Linearizable, None).await;
    let view = view.map_err(|error| {
        OperateError::Unavailable(if error == ReadError::NoLeader {
            texts::no_leader()
        } else {
            texts::verbatim(error)
        })
    })?;
    if view.ledger().map_err(OperateError::failed)?.level == level {
        return Ok(level);
    }
    let outcome = proposals.system(Command::RaiseLevel { level }).await?;
    let Outcome::LevelRaised(level) = outcome else {
        return Err(OperateError::Failed(format!("unexpected outcome {outcome:?}")));
    };
    Ok(level)
}
