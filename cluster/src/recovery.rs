//! Disaster recovery: assesses the survivors after the loss of a majority, and builds the next epoch's first
//! membership.
//!
//! Invariant: no I/O. A plan rules out data loss only if every majority that could have acknowledged an entry includes
//! a survivor. Otherwise it reports possible loss.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use store::LogId;
use store::restore::{FenceKind, SurvivorReport};

use crate::member::{Member, MemberRole};
use crate::quorum::is_majority;
use crate::rpc::wire;
use crate::types::{RaftMembership, members};

/// The membership as one survivor knows it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct KnownMembers {
    pub members: BTreeMap<u64, Member>,
    /// The voters. Two sets during a joint change.
    pub configurations: Vec<BTreeSet<u64>>,
}

/// The proposed recovery and its possible losses.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RecoveryPlan {
    /// Position in the survivor list of the node to recover from. `None` if no survivor has a usable state.
    pub best: Option<usize>,
    /// Voters that did not survive.
    pub missing: BTreeSet<u64>,
    /// The survivors that can be started: they have no fault and no fence.
    pub startable: BTreeSet<u64>,
    /// Whether a survivor found that other nodes lost committed entries. Then no survivor may be started.
    pub histories_differ: bool,
    /// Whether the startable survivors are a majority. If so, the operator should start them instead.
    pub majority_lives: bool,
    /// Whether an acknowledged entry may be missing from every survivor.
    pub acknowledged_may_be_lost: bool,
    /// The last entry that the recovery keeps.
    pub kept: LogId,
    /// The last entry that any survivor knows to be committed.
    pub committed: LogId,
}

impl KnownMembers {
    /// Decodes the membership that a surviving node has stored.
    pub fn read(frame: &Bytes) -> Result<Self, String> {
        if frame.is_empty() {
            return Ok(Self::default());
        }
        let membership = wire::membership::decode(frame).map_err(|error| error.to_string())?;
        let configurations = membership.get_joint_config().clone();
        let mut members = members(&membership);
        for (id, member) in &mut members {
            member.id.0 = *id;
        }
        Ok(Self { members, configurations })
    }

    pub fn voters(&self) -> BTreeSet<u64> {
        self.configurations.iter().flatten().copied().collect()
    }

    /// Whether `nodes` alone could have committed an entry. During a joint membership change, a majority of the old
    /// voters or of the new voters is enough. The reason is that the unfinished change may have been rolled back.
    fn may_have_acknowledged(&self, nodes: &BTreeSet<u64>) -> bool {
        self.configurations.is_empty() || self.configurations.chunks(1).any(|one| is_majority(one, nodes))
    }
}

/// Encodes the first membership of a new epoch, with exactly these voters.
pub fn first_membership(voters: &[Member]) -> Result<Bytes, String> {
    let ids: BTreeSet<u64> = voters.iter().map(|member| member.id.0).collect();
    let members: BTreeMap<u64, Member> = voters
        .iter()
        .map(|member| (member.id.0, Member { role: MemberRole::Voter, ..member.clone() }))
        .collect();
    let membership = RaftMembership::new(vec![ids], members).map_err(|error| error.to_string())?;
    Ok(wire::membership::encode(&membership))
}

/// Plans a recovery. All `survivors` must be from the same cluster and epoch. The plan uses the membership stored on
/// the usable survivor with the newest log.
pub fn plan(survivors: &[SurvivorReport]) -> Result<RecoveryPlan, String> {
    let is_fenced = |one: &SurvivorReport, kind| one.fence.as_ref().is_some_and(|fence| fence.kind == kind);
    let has_lost = |one: &SurvivorReport| is_fenced(one, FenceKind::LostEntries);
    let saw_rollback = |one: &SurvivorReport| one.fence.is_some() && !has_lost(one);
    let is_usable = |one: &SurvivorReport| (one.faults.is_empty() || one.state_only) && !has_lost(one);
    let usable = survivors.iter().enumerate().filter(|(_, one)| is_usable(one));
    // The logs of old copies and of their followers can look newer than an intact one.
    let rank = |one: &SurvivorReport| {
        (is_fenced(one, FenceKind::Intact), !is_fenced(one, FenceKind::FollowedOldCopy), one.last)
    };
    // Ties go to the first survivor: the operator lists the preferred one first.
    let best = usable.rev().max_by_key(|(_, one)| rank(one)).map(|(position, _)| position);
    let histories_differ = survivors.iter().any(saw_rollback);
    let kept = best.and_then(|position| survivors.get(position));
    let known = match kept {
        Some(survivor) => KnownMembers::read(&survivor.membership)?,
        None => KnownMembers::default(),
    };
    let alive: BTreeSet<u64> = survivors
        .iter()
        .filter(|survivor| survivor.faults.is_empty() && survivor.fence.is_none() && !histories_differ)
        .map(|survivor| survivor.identity.node)
        .collect();
    let present: BTreeSet<u64> = survivors.iter().map(|survivor| survivor.identity.node).collect();
    let voters = known.voters();
    let is_kept = |one: &SurvivorReport| kept.is_some_and(|kept| kept.identity == one.identity);
    let same_history = survivors.iter().filter(|one| !has_lost(one) && (!histories_differ || is_kept(one)));
    Ok(RecoveryPlan {
        best,
        missing: voters.difference(&present).copied().collect(),
        majority_lives: is_majority(&known.configurations, &alive),
        acknowledged_may_be_lost: known.may_have_acknowledged(&voters.difference(&alive).copied().collect()),
        kept: kept.map(|survivor| survivor.last).unwrap_or_default(),
        committed: same_history.map(|survivor| survivor.committed).max().unwrap_or_default(),
        startable: alive,
        histories_differ,
    })
}

#[cfg(test)]
mod tests {
    use store::Identity;
    use store::restore::Fence;
    use tally::ids::{LogTime, NodeId};

    use super::*;

    fn member(id: u64) -> Member {
        Member { id: NodeId(id), ..Member::default() }
    }

    fn survivor(node: u64, voters: u64, last: (u64, u64)) -> SurvivorReport {
        let all: Vec<Member> = (1..=voters).map(member).collect();
        let last = LogId { term: last.0, index: last.1 };
        let earlier = LogId { index: last.index - 1, ..last };
        SurvivorReport {
            identity: Identity { cluster: [1; 16], epoch: 1, node, incarnation: [2; 16], edge: false },
            name: "uji".to_owned(),
            log_time: LogTime(1),
            next_node: NodeId(voters + 1),
            vote: None,
            last,
            committed: earlier,
            applied: earlier,
            hash: 0,
            membership: first_membership(&all).unwrap(),
            faults: Vec::new(),
            state_only: false,
            fence: None,
        }
    }

    #[test]
    fn plan_prefers_higher_term_over_longer_log() {
        let plan = plan(&[survivor(1, 5, (3, 90)), survivor(2, 5, (4, 80))]).unwrap();
        assert_eq!((plan.best, plan.kept.index, plan.committed.index), (Some(1), 80, 79));
        assert_eq!(plan.missing, BTreeSet::from([3, 4, 5]));
        assert!(!plan.majority_lives && plan.acknowledged_may_be_lost);
    }

    #[test]
    fn losing_two_of_four_voters_loses_no_acknowledged_entry() {
        let plan = plan(&[survivor(1, 4, (3, 90)), survivor(2, 4, (3, 91))]).unwrap();
        assert!(!plan.majority_lives, "they cannot elect");
        assert!(!plan.acknowledged_may_be_lost, "but any three of four had one of them");
    }

    #[test]
    fn surviving_majority_needs_no_recovery() {
        let plan = plan(&[survivor(1, 3, (3, 90)), survivor(2, 3, (3, 91))]).unwrap();
        assert!(plan.majority_lives && !plan.acknowledged_may_be_lost);
    }

    #[test]
    fn recovery_plan_does_not_rely_on_faulty_survivor() {
        let mut longest = survivor(1, 3, (9, 900));
        longest.faults.push("broken".to_owned());
        let plan = plan(&[longest, survivor(3, 3, (3, 91))]).unwrap();
        assert_eq!((plan.best, plan.missing), (Some(1), BTreeSet::from([2])));
        assert!(!plan.majority_lives && plan.acknowledged_may_be_lost);
    }

    #[test]
    fn plan_warns_of_loss_when_best_survivor_has_no_log() {
        let without_log = |node, last| SurvivorReport {
            faults: vec!["no log".to_owned()],
            state_only: true,
            ..survivor(node, 3, last)
        };
        let plan =
            plan(&[without_log(1, (3, 90)), without_log(2, (3, 91)), survivor(3, 3, (3, 80))]).unwrap();
        assert_eq!((plan.best, plan.kept.index, plan.missing.len()), (Some(1), 91, 0));
        assert!(!plan.majority_lives && plan.acknowledged_may_be_lost);
    }

    #[test]
    fn recovery_from_edge_node_warns_of_data_loss() {
        let mut edge = survivor(9, 3, (3, 91));
        edge.identity.edge = true;
        let plan = plan(&[edge]).unwrap();
        assert_eq!(plan.missing, BTreeSet::from([1, 2, 3]));
        assert!(plan.acknowledged_may_be_lost);
    }

    fn fenced(survivor: SurvivorReport, kind: FenceKind) -> SurvivorReport {
        SurvivorReport { fence: Some(Fence { reason: String::new(), kind }), ..survivor }
    }

    #[test]
    fn plan_never_uses_survivor_that_lost_entries() {
        let old_copy = || fenced(survivor(1, 3, (9, 900)), FenceKind::LostEntries);
        let both = plan(&[old_copy(), survivor(2, 3, (3, 91))]).unwrap();
        assert_eq!((both.best, both.majority_lives, both.committed.index), (Some(1), false, 90));
        assert_eq!(plan(&[old_copy()]).unwrap().best, None);
        let all = plan(&[old_copy(), survivor(2, 3, (3, 91)), survivor(3, 3, (3, 91))]).unwrap();
        assert_eq!((all.majority_lives, all.startable), (true, BTreeSet::from([2, 3])));
    }

    #[test]
    fn plan_prefers_intact_node_to_majority_of_old_copies() {
        let intact = fenced(survivor(3, 3, (3, 91)), FenceKind::Intact);
        let plan = plan(&[survivor(1, 3, (4, 95)), survivor(2, 3, (4, 95)), intact]).unwrap();
        assert_eq!((plan.best, plan.kept.index, plan.committed.index), (Some(2), 91, 90));
        assert!(plan.histories_differ && !plan.majority_lives && plan.acknowledged_may_be_lost);
    }

    #[test]
    fn plan_uses_follower_of_an_old_copy_last() {
        let follower = || fenced(survivor(1, 5, (4, 91)), FenceKind::FollowedOldCopy);
        let was_down = || survivor(2, 5, (3, 100));
        for intact in [fenced(was_down(), FenceKind::Intact), was_down()] {
            let plan = plan(&[follower(), intact]).unwrap();
            assert_eq!((plan.best, plan.kept.index, plan.histories_differ), (Some(1), 100, true));
        }
        assert_eq!(plan(&[follower()]).unwrap().best, Some(0));
    }

    #[test]
    fn first_membership_round_trips() {
        let known = KnownMembers::read(&first_membership(&[member(4), member(5)]).unwrap()).unwrap();
        assert_eq!(known.voters(), BTreeSet::from([4, 5]));
        assert_eq!(known.members[&4].id, NodeId(4));
    }
}
