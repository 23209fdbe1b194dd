//! Bootstraps a new cluster: sets its members and its name, and writes its initial commands.
//!
//! Invariant: a cluster is founded only once. An interrupted bootstrap can be resumed, but any other repeat is refused.
//! The name and the initial commands share one log entry, so no node ever serves a half-founded cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::errors::{InitializeError, RaftError};
use store::Engine;
use tally::command::{Command, Item, Principal};
use tally::ids::NodeId;
use tally::outcome::Outcome;

use crate::adapter::RaftHandle;
use crate::error::OperateError;
use crate::local::LocalNode;
use crate::member::Member;
use crate::propose::{Proposals, system_outcome};

const LEADER_DEADLINE: Duration = Duration::from_secs(10);

/// Makes `members` the first voters. Then writes one log entry that holds both the cluster's name and the initial
/// commands in `items`.
pub(crate) async fn initialize<E: Engine>(
    raft: &RaftHandle<E>,
    node: &LocalNode<E>,
    proposals: &Proposals<E>,
    members: Vec<Member>,
    name: String,
    items: Vec<Item>,
) -> Result<(), OperateError> {
    let next_node = members.iter().map(|member| member.id.0).max().unwrap_or_default().saturating_add(1);
    let members: BTreeMap<u64, Member> = members.into_iter().map(|member| (member.id.0, member)).collect();
    match raft.initialize(members).await {
        // Continue after `NotAllowed`: an interrupted bootstrap has initialized the log, but may not have written the
        // entry that founds the cluster.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
        Err(RaftError::APIError(
            error @ (InitializeError::NotInMembers(_) | InitializeError::InvalidMembership(_)),
        )) => {
            return Err(OperateError::Precondition(texts::verbatim(error)));
        }
        Err(RaftError::Fatal(error)) => return Err(OperateError::Failed(error.to_string())),
    }
    node.wait_leader(LEADER_DEADLINE).await?;
    let found = Command::Found {
        cluster: node.settings().cluster,
        name,
        epoch: node.settings().epoch,
        next_node: NodeId(next_node),
    };
    let items = std::iter::once(Item { request: None, command: found }).chain(items).collect();
    let results = proposals.propose(Principal::System, items, &crate::attachments::BucketChecks::new()).await;
    results.into_iter().try_for_each(|result| system_outcome(result).map(drop))
}

pub(crate) async fn allocate_node<E: Engine>(proposals: &Proposals<E>) -> Result<NodeId, OperateError> {
    let outcome = proposals.system(Command::AllocateNode).await?;
    let Outcome::NodeAllocated(id) = outcome else {
        return Err(OperateError::Failed(format!("unexpected outcome {outcome:?}")));
    };
    Ok(id)
}
