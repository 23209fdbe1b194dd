//! Writes a planned membership change, unless another change came first.
//!
//! Invariant: a change applies only to the membership that it was planned on. Every change of voters passes through a
//! joint configuration. The leader first waits until an entry of its own term is committed, as openraft requires.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::raft::Precondition;
use openraft::{ChangeMembers, EntryPayload};
use store::Engine;

use super::Membership;
use crate::error::OperateError;
use crate::member::Member;
use crate::runtime;
use crate::types::{
    RaftMembership, RaftState, RaftStoredMembership, TypeConfig, members, next_voters, store_vote, voters,
};

const COMMIT_PAUSE: Duration = Duration::from_millis(5);

/// The committed membership on which a change is planned.
#[derive(Clone, Debug)]
pub(crate) struct Basis {
    stored: Arc<RaftStoredMembership>,
}

impl Basis {
    pub(crate) fn membership(&self) -> &RaftMembership {
        self.stored.membership()
    }
}

enum ChangeReadiness {
    Now(Basis),
    Later,
    /// This node is not the leader, so waiting does not help.
    Never,
}

impl ChangeReadiness {
    fn of(state: &RaftState, node: u64) -> Self {
        let vote = store_vote(state.vote_ref());
        if !vote.committed || vote.node != node {
            return Self::Never;
        }
        let committed = state.membership_state.committed();
        let last = state.membership_state.effective();
        let own_term_committed = state.cluster_committed().is_some_and(|id| id.leader_id.term == vote.term);
        if own_term_committed && committed.log_id() == last.log_id() {
            Self::Now(Basis { stored: Arc::clone(last) })
        } else {
            Self::Later
        }
    }
}

impl<E: Engine> Membership<E> {
    /// Reads the membership from Raft itself, because the metrics may lag. Call this on the leader. It waits until the
    /// membership and an entry of this leader's term are both committed. Until then, openraft refuses any change.
    pub(crate) async fn basis(&self) -> Result<Basis, OperateError> {
        let node = self.node.id().0;
        loop {
            let ready = self.raft.with_raft_state(move |state| ChangeReadiness::of(state, node)).await;
            match ready.map_err(OperateError::failed)? {
                ChangeReadiness::Now(basis) => return Ok(basis),
                ChangeReadiness::Later => runtime::sleep(COMMIT_PAUSE).await,
                ChangeReadiness::Never => return Err(leadership_changed()),
            }
        }
    }

    /// Writes a change, unless the membership or the leader has changed since `basis`. With `retain`, removed voters
    /// stay as learners.
    pub(crate) async fn change_members(
        &self,
        basis: &Basis,
        change: ChangeMembers<u64, Member>,
        retain: bool,
    ) -> Result<(), OperateError> {
        let unchanged =
            |last_membership_log_id| [Precondition::LastMembershipLogId { last_membership_log_id }];
        let mut last = *basis.stored.log_id();
        if let ChangeMembers::ReplaceAllVoters(target) = &change
            && let Some(joint) = joint_step(basis.membership(), target, retain)
        {
            let written = self.raft.append_membership(joint, EntryPayload::Blank, unchanged(last)).await;
            last = Some(written.map_err(|error| refusal(&error))?.log_id);
        }
        let written = self.raft.change_membership_if(change, retain, unchanged(last)).await;
        written.map(drop).map_err(|error| refusal(&error))
    }
}

/// Returns the joint configuration for a change to the voters in `target`. Returns `None` if `target` is already one of
/// the current configurations. Also returns `None` if `target` contains an unknown node: openraft then refuses the
/// change, and reports the cause.
///
/// Without a joint configuration, openraft would add or remove one voter in a single entry. Half of the old voters
/// could then be enough to acknowledge writes. A node that missed the entry would still have the old voter list. After
/// a disaster, `recovery` would use that list and wrongly report that no write is lost.
fn joint_step(membership: &RaftMembership, target: &BTreeSet<u64>, retain: bool) -> Option<RaftMembership> {
    if membership.get_joint_config().contains(target) {
        return None;
    }
    let before = voters(membership);
    let current = next_voters(membership);
    let mut nodes = members(membership);
    nodes.retain(|id, _| retain || !before.contains(id) || current.contains(id) || target.contains(id));
    RaftMembership::new(vec![current, target.clone()], nodes).ok()
}

fn leadership_changed() -> OperateError {
    OperateError::Unavailable(texts::leader_changed())
}

fn refusal(error: &RaftError<TypeConfig, ClientWriteError<TypeConfig>>) -> OperateError {
    let error = match error {
        RaftError::APIError(error) => error,
        RaftError::Fatal(error) => return OperateError::Failed(error.to_string()),
    };
    match error {
        ClientWriteError::ForwardToLeader(_)
        | ClientWriteError::LogEntryDiscarded(_)
        | ClientWriteError::ChangeMembershipError(ChangeMembershipError::UncommittedLeaderLog(_)) => {
            leadership_changed()
        }
        ClientWriteError::PreconditionFailed(_)
        | ClientWriteError::ChangeMembershipError(ChangeMembershipError::InProgress(_)) => {
            OperateError::Unavailable(texts::change_in_progress())
        }
        ClientWriteError::ChangeMembershipError(error) => OperateError::Precondition(texts::verbatim(error)),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn membership(configurations: &[&[u64]], nodes: &[u64]) -> RaftMembership {
        let configurations = configurations.iter().map(|ids| ids.iter().copied().collect()).collect();
        let nodes: BTreeMap<u64, Member> = nodes.iter().map(|id| (*id, Member::default())).collect();
        RaftMembership::new(configurations, nodes).unwrap()
    }

    #[test]
    fn joint_step_after_an_interrupted_change_has_two_configurations() {
        let all = [1, 2, 3, 4, 5];
        let interrupted = membership(&[&[1, 2, 3], &[2, 3, 4]], &all);
        let step =
            |target: &[u64], retain| joint_step(&interrupted, &target.iter().copied().collect(), retain);
        assert_eq!(step(&[2, 3, 4], false), None, "the change is finished");
        assert_eq!(step(&[1, 2, 3], false), None, "the change is undone");
        let joint: [&[u64]; 2] = [&[2, 3, 4], &[2, 3, 4, 5]];
        assert_eq!(step(&[2, 3, 4, 5], true), Some(membership(&joint, &all)));
        assert_eq!(step(&[2, 3, 4, 5], false), Some(membership(&joint, &[2, 3, 4, 5])));
    }
}
