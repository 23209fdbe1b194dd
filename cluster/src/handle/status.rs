//! The facade's read-only reports, for the status API and metrics.
//!
//! Invariant: reading the status never waits and never fails.

use std::sync::Arc;
use std::time::Duration;

use store::Engine;
use tally::ids::NodeId;

use super::Cluster;
use super::features::Features;
use crate::equality::EqualityStatus;
use crate::fitness::Obstacle;
use crate::leadership::tracker::Leadership;
use crate::member::{Member, MemberRole};
use crate::rpc::transfers::SnapshotBytes;
use crate::runtime;
use crate::space::DiskLevel;
use crate::status::{MemberStatus, Role, Status};
use crate::types::{matched, named_members, voters};

impl<E: Engine> Cluster<E> {
    /// This node's clock minus the median of the voters' clocks, in milliseconds. For each peer, uses the smallest
    /// clock offset that the measurement error allows. Includes [`Self::clock_step_ms`].
    pub fn clock_deviation_ms(&self) -> Option<i64> {
        Some(self.features().skew.clock_deviation_ms()?.saturating_add(self.clock_step_ms()))
    }

    /// The step of the wall clock that this node does not follow, in milliseconds; 0 for none.
    pub fn clock_step_ms(&self) -> i64 {
        self.features().node.clock_step_ms()
    }

    /// How far log time is ahead of this node's time, in milliseconds; 0 if it is not.
    pub fn log_time_ahead_ms(&self) -> u64 {
        self.features().node.log_time_ahead_ms()
    }

    /// How far log time is behind the clocks, in milliseconds, if that is too far for the leader to take writes.
    pub fn log_time_behind_ms(&self) -> Option<u64> {
        self.features().log_clock.lag_ms().filter(|lag_ms| *lag_ms > tally::command::LOG_TIME_STEP_MS_MAX)
    }

    /// Whether the last attempt to build a snapshot failed. The log grows until one succeeds.
    pub fn is_snapshot_failing(&self) -> bool {
        self.features().housekeeping.is_snapshot_failing()
    }

    pub fn disk_pressure(&self) -> DiskLevel {
        self.features().disk.pressure()
    }

    /// Free bytes on this node's disk at the last check.
    pub fn free_bytes(&self) -> u64 {
        self.features().disk.free_bytes()
    }

    pub fn equality(&self) -> EqualityStatus {
        self.features().equality.status()
    }

    /// Why this node's state is quarantined and must not be served, or `None`.
    pub fn quarantine(&self) -> Option<Arc<String>> {
        self.features().node.machine().quarantine()
    }

    /// Whether this node's state is at a feature level that this release serves. Once true, it stays true.
    pub fn has_reached_floor(&self) -> bool {
        self.features().node.has_reached_floor()
    }

    pub fn voter_count(&self) -> usize {
        voters(self.features().node.metrics().membership_config.membership()).len()
    }

    /// Whether this node is a member. Membership begins when this node's log has the entry that adds the node, and ends
    /// when the node is removed. A network partition does not affect the result.
    pub fn is_member(&self) -> bool {
        // A removed node seldom receives the log entry that removes it. So a leader's "not a member" answer also counts
        // as removal. The answer is ignored if a leader has confirmed this node's state since then, because a deposed
        // leader may wrongly give that answer to a new member.
        let is_confirmed_since = |since: Duration| {
            u64::try_from(self.leader_age_ms()).is_ok_and(|age_ms| Duration::from_millis(age_ms) < since)
        };
        self.features().node.is_listed()
            && self.features().greetings.since_removal().is_none_or(is_confirmed_since)
    }

    /// An upper bound on the staleness of the local state: every write acknowledged at least this many milliseconds ago
    /// is applied here. Returns -1 if no leader has confirmed the state yet.
    pub fn leader_age_ms(&self) -> i64 {
        self.leader_age().0
    }

    /// Returns [`Cluster::leader_age_ms`] and this node's uptime from a single clock reading.
    pub fn leader_age(&self) -> (i64, Duration) {
        self.features().replication.freshness.age()
    }

    /// Returns how many heartbeats this node sent as leader, and how many of them were still unanswered when the next
    /// was due.
    pub fn heartbeats(&self) -> (u64, u64) {
        self.features().replication.heartbeats.counts()
    }

    /// The current timers, which follow the measured round trip and flush.
    pub fn timers(&self) -> crate::Timers {
        self.features().node.timers()
    }

    /// Number of proposals that the queue in front of Raft has refused since startup.
    pub fn proposals_refused(&self) -> u64 {
        self.features().admission.queue().refused()
    }

    /// Number of leader changes since this node first saw a leader.
    pub fn leader_changes(&self) -> u64 {
        self.features().tracker.changes()
    }

    /// The most recent leaders that this node saw, oldest first. Each has the time when this node first saw it. The
    /// first leader seen after a restart may have been elected much earlier.
    pub fn leaderships(&self) -> Vec<Leadership> {
        self.features().tracker.history()
    }

    /// Snapshot bytes sent and received since the start.
    pub fn snapshot_bytes(&self) -> SnapshotBytes {
        self.features().replication.transfers.bytes()
    }

    /// Whether Raft's main loop responds within the given time. The loop handles ticks, votes and appends, so a node
    /// cannot lead while it is stuck.
    pub async fn is_responsive(&self, within: Duration) -> bool {
        let asked = self.features().raft.with_raft_state(|state| state.vote_ref().is_committed());
        runtime::timeout(within, asked).await.is_ok_and(|answered| answered.is_ok())
    }

    pub fn status(&self) -> Status {
        let Features { node, greetings, disk, replication, admission, .. } = self.features();
        // Read the reports first, so that no healthy peer seems to be ahead of its leader.
        let reports = greetings.reports();
        let metrics = node.metrics();
        let alive = node.alive();
        let membership = metrics.membership_config.membership();
        let voters = voters(membership);
        let sites = node.sites();
        let myself = node.id();
        let applied = node.applied_index();
        let last_index = metrics.last_log_index.unwrap_or_default();
        let describe = |member: Member| {
            let id = member.id.0;
            let own = member.id == myself;
            let report = reports.get(&member.id);
            let role = match member.role {
                MemberRole::Edge => Role::Edge,
                MemberRole::Voter if voters.contains(&id) => Role::Voter,
                MemberRole::Voter => Role::Learner,
            };
            MemberStatus {
                role,
                reachable: own || alive.contains(&id) || node.peers().is_connected(member.id),
                unreached: node.peers().reach().unreached_by(member.id, myself),
                index: if own {
                    Some(last_index)
                } else {
                    matched(&metrics, id).max(report.map(|report| report.applied))
                },
                release: if own {
                    Some(node.settings().release.clone())
                } else {
                    report.map(|report| report.release.clone())
                },
                levels: if own { Some(node.machine().levels()) } else { report.map(|report| report.levels) },
                draining: if own {
                    self.is_draining()
                } else {
                    report.is_some_and(|report| Obstacle::Draining.is_in(report.obstacles))
                },
                disk_pressure: disk.pressure_of(member.id),
                lost_index: replication.fence.lost(&member),
                site: sites.of(member.id).map(str::to_owned),
                round_trip: node.peers().latency().round_trip(member.id),
                member,
            }
        };
        let (items_in_flight, bytes_in_flight) = admission.in_flight();
        Status {
            node: myself,
            term: metrics.current_term,
            leader: metrics.current_leader.map(NodeId),
            members: named_members(membership).into_iter().map(describe).collect(),
            last_index,
            committed: metrics.local_committed.map_or(0, |id| id.index),
            applied,
            purged: metrics.purged.map_or(0, |id| id.index),
            snapshot: metrics.snapshot.map(|id| id.index),
            leader_age_ms: self.leader_age_ms(),
            clock_deviation_ms: self.clock_deviation_ms(),
            items_in_flight,
            bytes_in_flight,
        }
    }
}
