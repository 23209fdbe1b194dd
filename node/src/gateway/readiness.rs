//! The checks that decide whether a node is ready for the public and for officers.
//!
//! Invariant: no check waits. Public readiness does not require a leader, because old results are better than none.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use api_contract::error::Cause;
use api_reads::ports::{HealthCheck, Operations as _};
use tally::query::StateQueries as _;
use texts::Message;

use super::Gateway;

/// Minimum time without a leader before the officer readiness check fails. This is shorter than the five seconds that
/// a write waits for a leader, so the load balancer can drop this node before the officer retries.
const LEADER_AGE_MS_MAX: u64 = 3_000;
/// How many election timeouts may pass without a leader before the officer readiness check fails. The check always
/// allows at least `LEADER_AGE_MS_MAX`.
const ELECTIONS_MAX: u64 = 3;

impl Gateway {
    pub(super) fn check(name: &'static str, fine: bool, failure: impl FnOnce() -> Message) -> HealthCheck {
        HealthCheck { name, failure: (!fine).then(failure) }
    }

    fn not_stopping(&self) -> HealthCheck {
        let stopping = self.stopping.load(Ordering::Relaxed);
        Self::check("stopping", !stopping, texts::node_stopping)
    }

    /// Returns the English text and the cause of each failed readiness check of the public and officer listeners.
    pub(super) fn not_ready(&self) -> (Vec<String>, Vec<Option<Cause>>) {
        let officer = if self.serves_officers() { self.ready_officer() } else { Vec::new() };
        let failed = self.ready_public().into_iter().chain(officer);
        let failed = failed.filter_map(|check| Some((check.name, check.failure?)));
        let lines =
            failed.map(|(name, failure)| (format!("{name}: {}", failure.english()), Cause::of(failure)));
        lines.collect::<BTreeMap<_, _>>().into_iter().unzip()
    }

    /// The name of the first failed check of the public and officer listeners.
    pub(crate) fn failed_check(&self) -> Option<&'static str> {
        let mut checks = self.public_checks().into_iter().chain(self.officer_checks());
        checks.find(|check| check.failure.is_some()).map(|check| check.name)
    }

    /// Whether this node has lost its leader, and this many unreachable machines could be a majority without it.
    pub(crate) fn is_isolated_from(&self, machines: usize) -> bool {
        let members = self.cluster.status().members;
        let voters = members.iter().filter(|one| one.member.role == cluster::MemberRole::Voter).count();
        let lacks_leader = |check: &HealthCheck| check.name == "leader" && check.failure.is_some();
        machines > voters / 2 && self.officer_checks().iter().any(lacks_leader)
    }

    fn not_draining(&self) -> HealthCheck {
        let draining = self.cluster.is_draining();
        Self::check("draining", !draining, texts::node_draining)
    }

    fn membership(&self) -> HealthCheck {
        Self::check("member", self.cluster.is_member(), || match self.cluster.snapshot_bytes().received {
            _ if self.cluster.applied_index() > 0 => texts::node_removed(),
            0 => texts::node_without_state(),
            bytes => texts::node_receiving_state(bytes),
        })
    }

    /// Fails on a quarantined node: a node whose state has diverged must not serve.
    fn not_quarantined(&self) -> HealthCheck {
        let failure = self.cluster.quarantine().map(|reason| texts::node_quarantined(reason.as_str()));
        HealthCheck { name: "equality", failure }
    }

    /// Fails while a founded cluster is below the lowest feature level that this release serves.
    fn level(&self) -> HealthCheck {
        let level = self.cluster.view().ledger().map_or(0, |ledger| ledger.level);
        let is_below = (1..tally::LEVEL_FLOOR).contains(&level);
        Self::check("level", !is_below, || texts::level_below_floor(level, tally::LEVEL_FLOOR))
    }

    fn not_failed(&self, name: &'static str) -> HealthCheck {
        HealthCheck { name, failure: self.cluster.failure().map(texts::verbatim) }
    }

    pub(super) fn public_checks(&self) -> Vec<HealthCheck> {
        let published = self.publisher.get().is_some_and(|publisher| publisher.ready());
        vec![
            self.not_stopping(),
            self.not_draining(),
            self.membership(),
            self.not_quarantined(),
            self.level(),
            self.not_failed("state"),
            Self::check("pages", published, texts::node_without_pages),
        ]
    }

    pub(super) fn officer_checks(&self) -> Vec<HealthCheck> {
        let age_ms = self.cluster.leader_age_ms();
        let age_ms_max = LEADER_AGE_MS_MAX.max(ELECTIONS_MAX * self.cluster.timers().election_max_ms);
        // An unreadable state must not fail the `founded` check. The `apply` check reports that problem.
        let unfounded = self.cluster.view().ledger().is_ok_and(|ledger| ledger.level == 0);
        let has_leader = u64::try_from(age_ms).is_ok_and(|age_ms| age_ms <= age_ms_max);
        // Log time stands still without a leader, which has its own check.
        let behind_ms = self.cluster.log_time_behind_ms().filter(|_| has_leader);
        vec![
            Self::check("role", self.serves_officers(), texts::node_is_edge),
            self.not_stopping(),
            self.not_draining(),
            self.membership(),
            self.not_quarantined(),
            self.level(),
            Self::check("founded", !unfounded, texts::node_not_founded),
            Self::check("recovered", self.cluster.is_recovered(), texts::node_not_recovered),
            Self::check("leader", has_leader, || {
                if age_ms < 0 { texts::node_never_heard_leader() } else { texts::node_lost_leader(age_ms) }
            }),
            HealthCheck { name: "time", failure: behind_ms.map(|ms| texts::node_time_behind(ms / 60_000)) },
            Self::check("disk", self.cluster.disk_pressure() < cluster::DiskLevel::Critical, || {
                texts::node_disk_full(self.cluster.free_bytes())
            }),
            self.not_failed("apply"),
        ]
    }
}
