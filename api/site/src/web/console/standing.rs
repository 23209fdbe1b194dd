//! Uses one node's status to work out whether the cluster accepts forms.
//!
//! Invariant: the cluster counts as accepting forms only if this node recently heard from a leader that has a majority.

use api_contract::conditions;
use api_contract::dto::cluster::{Cluster, Member};
use api_contract::dto::roles::NodeRole;

/// The leader counts as lost after this many milliseconds without contact.
const LEADER_AGE_MS_MAX: i64 = 3_000;

/// The state of the whole cluster.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Standing {
    /// The cluster accepts forms. `spare` is the number of further voter failures that it can tolerate.
    Accepting {
        spare: usize,
    },
    /// This node reaches fewer than a majority of the voters.
    NoMajority {
        reached: usize,
        voters: usize,
    },
    NoLeader,
    DisksFull,
}

impl Standing {
    pub(super) fn of(cluster: &Cluster, leader_age_ms: i64) -> Self {
        let voters = || cluster.nodes.iter().filter(|member| member.role == NodeRole::Voter);
        let count =
            |is: &dyn Fn(&Member) -> bool| voters().filter(|member| member.reachable && is(member)).count();
        let (reached, majority) = (count(&|_| true), voters().count() / 2 + 1);
        if reached < majority {
            Self::NoMajority { reached, voters: voters().count() }
        } else if cluster.leader.is_none() || !(0..=LEADER_AGE_MS_MAX).contains(&leader_age_ms) {
            Self::NoLeader
        } else if conditions::disks_refuse_forms(cluster) {
            Self::DisksFull
        } else {
            let stopping = conditions::of(cluster).into_iter().filter(conditions::Condition::stops);
            // A drained node still votes.
            let is_drain = |one: &conditions::Condition| {
                one.cause.as_ref().is_some_and(|line| line.starts_with("draining:"))
            };
            let unsound: Vec<u64> =
                stopping.filter(|one| !is_drain(one)).filter_map(|one| one.node).collect();
            let sound = count(&|member| !unsound.contains(&member.id));
            Self::Accepting { spare: sound.saturating_sub(majority) }
        }
    }

    pub(super) const fn accepts(self) -> bool {
        matches!(self, Self::Accepting { .. })
    }
}

#[cfg(test)]
mod tests {
    use api_contract::dto::roles::DiskState;
    use api_reads::fixture::cluster_status;

    use super::*;

    #[test]
    fn console_shows_whether_the_cluster_accepts_forms() {
        let mut cluster = cluster_status();
        assert_eq!(Standing::of(&cluster, 50), Standing::Accepting { spare: 0 });
        cluster.nodes[2].reachable = true;
        assert_eq!(Standing::of(&cluster, 50), Standing::Accepting { spare: 1 });
        assert_eq!([-1, 3_001].map(|age_ms| Standing::of(&cluster, age_ms)), [Standing::NoLeader; 2]);
        let failing = Cluster { not_ready: vec!["equality: quarantined".to_owned()], ..cluster.clone() };
        assert_eq!(Standing::of(&failing, 50), Standing::Accepting { spare: 0 });
        cluster.nodes[2].disk = DiskState::Scarce;
        assert_eq!(Standing::of(&cluster, 50), Standing::Accepting { spare: 0 });
        cluster.nodes[1].disk = DiskState::Critical;
        assert_eq!(Standing::of(&cluster, 50), Standing::DisksFull);
        (cluster.nodes[2].disk, cluster.nodes[2].reachable) = (DiskState::Plenty, false);
        assert_eq!(Standing::of(&cluster, 50), Standing::DisksFull, "a dead node's space is of no use");
        cluster.nodes[1].reachable = false;
        assert_eq!(Standing::of(&cluster, 50), Standing::NoMajority { reached: 1, voters: 3 });
    }
}
