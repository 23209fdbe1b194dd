//! Changes the sites of members, and the sites that should lead.
//!
//! Invariant: sites are a row of the state and no part of Raft's membership, whose format older releases must read.

use std::sync::Arc;

use store::Engine;
use tally::command::Command;
use tally::query::StateQueries as _;
use tally::sites::SitesChange;

use crate::adapter::RaftHandle;
use crate::error::OperateError;
use crate::propose::Proposals;
use crate::read::{ReadMode, Reads};
use crate::types::{members, voters};

/// Writes `change`, and forgets the sites of former members. Refuses unknown nodes, and preferred sites without a
/// voter.
pub(crate) async fn set<E: Engine>(
    raft: &RaftHandle<E>,
    reads: &Arc<Reads<E>>,
    proposals: &Proposals<E>,
    mut change: SitesChange,
) -> Result<(), OperateError> {
    let view = reads.read(ReadMode::Linearizable, None).await;
    let view = view.map_err(|error| OperateError::Unavailable(texts::verbatim(error)))?;
    let sites = view.sites().map_err(OperateError::failed)?;
    // Read the members after the sites, and not from the metrics. Otherwise a new member could pass for a former one.
    let stored = raft.with_raft_state(|state| Arc::clone(state.membership_state.effective())).await;
    let stored = stored.map_err(OperateError::failed)?;
    let known = members(stored.membership());
    if let Some((id, _)) = change.nodes.iter().find(|(id, _)| !known.contains_key(&id.0)) {
        return Err(OperateError::Precondition(texts::member_unknown(id.0)));
    }
    let former = sites.nodes.iter().filter(|(id, _)| !known.contains_key(&id.0));
    change.nodes.extend(former.map(|(id, _)| (*id, None)));
    let malformed = || OperateError::Precondition(texts::site_name_wrong(tally::sites::NAME_BYTES_MAX));
    let after = sites.changed(&change).ok_or_else(malformed)?;
    let voters = voters(stored.membership());
    let has_voter = |name: &str| after.nodes.iter().any(|(id, site)| site == name && voters.contains(&id.0));
    if let Some(name) = change.preferred.iter().flatten().find(|name| !has_voter(name)) {
        return Err(OperateError::Precondition(texts::site_without_voter(name)));
    }
    proposals.system(Command::SetSites(change)).await.map(drop)
}
