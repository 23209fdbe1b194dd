//! The checks that decide whether a node is ready for the public and for officers.
//!
//! Invariant: no check waits. The public needs no leader, because old results are better than none.

use std::sync::atomic::Ordering;

use api_reads::ports::{HealthCheck, Operations as _};
use tally::query::StateQueries as _;

use super::Gateway;

/// After this many milliseconds without a leader, the node reports not ready to officers. A write waits five seconds, so
/// a load balancer has dropped the node when the officer retries.
const LEADER_AGE_MS_MAX: u64 = 3_000;
/// With slow timers it waits for this many election timeouts instead.
const ELECTIONS_MAX: u64 = 3;

impl Gateway {
    pub(super) fn check(name: &'static str, fine: bool, failure: impl FnOnce() -> String) -> HealthCheck {
        HealthCheck { name, failure: (!fine).then(failure) }
    }

    fn staying(&self) -> HealthCheck {
        let stopping = self.stopping.load(Ordering::Relaxed);
        Self::check("stopping", !stopping, || "this node is about to stop".to_owned())
    }

    /// Reasons for not being ready that apply to every listener.
    pub(super) fn not_ready(&self) -> Vec<String> {
        let officer = if self.serves_officers() { self.ready_officer() } else { Vec::new() };
        let failed = self.ready_public().into_iter().chain(officer);
        let failed = failed.filter_map(|check| Some(format!("{}: {}", check.name, check.failure?)));
        let mut lines: Vec<String> = failed.collect();
        lines.sort();
        lines.dedup();
        lines
    }

    fn in_use(&self) -> HealthCheck {
        let draining = self.cluster.is_draining();
        Self::check("draining", !draining, || {
            "an operator is draining this node; `rakit node resume` takes that back".to_owned()
        })
    }

    fn membership(&self) -> HealthCheck {
        Self::check("member", self.cluster.is_member(), || match self.cluster.snapshot_bytes().received {
            _ if self.cluster.applied_index() > 0 => {
                "this node was removed, or has not caught up with its joining".to_owned()
            }
            0 => "this node has no state yet".to_owned(),
            bytes => format!("this node is receiving its first state, {bytes} bytes so far"),
        })
    }

    /// Fails on a quarantined node: a node whose state has diverged must not serve.
    fn equal(&self) -> HealthCheck {
        let quarantine = self.cluster.quarantine();
        Self::check("equality", quarantine.is_none(), || {
            let reason = quarantine.as_deref().map_or("", String::as_str);
            format!(
                "this node's state is quarantined: {reason}; remove the node and let it join under a new number"
            )
        })
    }

    pub(super) fn public_checks(&self) -> Vec<HealthCheck> {
        let published = self.publisher().is_some_and(|publisher| publisher.ready());
        vec![
            self.staying(),
            self.in_use(),
            self.membership(),
            self.equal(),
            Self::check("state", self.cluster.failure().is_none(), || {
                self.cluster.failure().unwrap_or_default()
            }),
            Self::check("pages", published, || "the top pages are not rendered yet".to_owned()),
        ]
    }

    pub(super) fn officer_checks(&self) -> Vec<HealthCheck> {
        let age_ms = self.cluster.leader_age_ms();
        let age_ms_max =
            LEADER_AGE_MS_MAX.max(ELECTIONS_MAX * self.cluster.settings().timers.election_max_ms);
        // The check `apply` reports an unreadable state.
        let unfounded = self.cluster.view().ledger().is_ok_and(|ledger| ledger.level == 0);
        vec![
            Self::check("role", self.serves_officers(), || {
                "this node is an edge and only reads; send officers to a voter".to_owned()
            }),
            self.staying(),
            self.in_use(),
            self.membership(),
            self.equal(),
            Self::check("founded", !unfounded, || {
                "this node has not seen the cluster's founding yet, which needs node 1 and a majority"
                    .to_owned()
            }),
            Self::check("recovered", self.cluster.is_recovered(), || {
                "this node has not caught up with what it may have answered before its last stop".to_owned()
            }),
            Self::check("leader", u64::try_from(age_ms).is_ok_and(|age_ms| age_ms <= age_ms_max), || {
                if age_ms < 0 {
                    "no leader was heard since the start".to_owned()
                } else {
                    format!("a leader with a majority was last heard {age_ms} ms ago")
                }
            }),
            Self::check("disk", self.cluster.room() < cluster::DiskLevel::Critical, || {
                format!("{} bytes are free; make room", self.cluster.free_bytes())
            }),
            Self::check("apply", self.cluster.failure().is_none(), || {
                self.cluster.failure().unwrap_or_default()
            }),
        ]
    }
}
