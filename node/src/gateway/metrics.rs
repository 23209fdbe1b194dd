//! The node's metrics.
//!
//! Invariant: a scrape waits for no other task and changes nothing. It reads a few rows of the state; the rest is in
//! memory or in `/proc`. Each metric name appears once here, and in `docs/reference/metrics.md`.

use std::sync::atomic::Ordering;

use api_reads::exposition::{DurationHistogram, Exposition, Figure};
use api_reads::ports::{HealthCheck, Operations as _};
use cluster::{MemberStatus, Role, Status};
use store::FSYNC_BOUNDS_US;
use tally::log::CheckpointKind;
use tally::query::StateQueries as _;
use transparency::checkpoint::Statement;
use transparency::witnesses::agreement;

use super::Gateway;

/// A timestamp or a duration, given in milliseconds.
fn ms(milliseconds: u64) -> Figure {
    Figure::Milliseconds(i64::try_from(milliseconds).unwrap_or(i64::MAX))
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Voter => "voter",
        Role::Learner => "learner",
        Role::Edge => "edge",
    }
}

/// Metrics of the members. Only the leader knows their progress; other nodes know only the membership.
fn export_members(status: &Status, figures: &mut Exposition) {
    let mut members = figures.gauge("rakit_members", "Members by role, as seen by this node");
    for role in [Role::Voter, Role::Learner, Role::Edge] {
        let count = status.members.iter().filter(|member| member.role == role).count();
        members.of(&[("role", role_name(role))], count);
    }
    let fenced = status.members.iter().filter(|member| member.lost_index.is_some()).count();
    figures
        .gauge("rakit_peers_fenced", "Members that lost entries which they had acknowledged to this leader")
        .value(fenced);
    if status.leader != Some(status.node) {
        return;
    }
    let others = status.members.iter().filter(|member| member.member.id != status.node);
    let others: Vec<(&MemberStatus, String)> =
        others.map(|member| (member, member.member.id.0.to_string())).collect();
    let mut lags =
        figures.gauge("rakit_member_lag_entries", "Entries that a member is behind, on the leader");
    for (member, id) in &others {
        let lag = status.last_index.saturating_sub(member.index.unwrap_or_default());
        lags.of(&[("member", id)], lag);
    }
    let mut reached =
        figures.gauge("rakit_member_reachable", "Whether the leader reaches a member, on the leader");
    for (member, id) in &others {
        reached.of(&[("member", id)], member.reachable);
    }
}

impl Gateway {
    pub(super) fn export(&self, figures: &mut Exposition) {
        let status = self.cluster.status();
        self.export_identity(&status, figures);
        self.export_readiness(figures);
        self.export_agreement(&status, figures);
        export_members(&status, figures);
        self.export_writes(&status, figures);
        self.export_log(figures);
        self.export_equality(figures);
        self.export_attachments(figures);
        self.export_upkeep(figures);
        self.export_transparency(figures);
        self.export_failures(figures);
        self.process.export(figures);
        figures
            .counter(
                "rakit_stderr_dropped_lines_total",
                "Log lines dropped because standard error was too slow",
            )
            .value(node_setup::stderr::dropped());
    }

    fn export_failures(&self, figures: &mut Exposition) {
        let publisher = self.publisher.get();
        figures.counter("rakit_panics_total", "Panics of this process").value(crate::panics::count());
        figures
            .counter("rakit_page_failures_total", "Renderings of a public page or event that failed")
            .value(publisher.map_or(0, |publisher| publisher.page_failures()));
        figures
            .gauge("rakit_pages_failing", "Cached pages whose last rendering failed")
            .value(publisher.map_or(0, |publisher| publisher.failing_pages()));
    }

    fn export_identity(&self, status: &Status, figures: &mut Exposition) {
        // Use defaults if the state is unreadable, so that the other metrics are still exported. The readiness check
        // reports the failure.
        let ledger = self.cluster.view().ledger().unwrap_or_default();
        let own = status.members.iter().find(|member| member.member.id == status.node);
        let labels = [
            ("release", self.cluster.settings().release.as_str()),
            ("node", &status.node.0.to_string()),
            ("role", own.map_or("none", |member| role_name(member.role))),
        ];
        figures
            .gauge("rakit_build_info", "Release, number and role of this node; always 1")
            .of(&labels, 1_u64);
        figures.gauge("rakit_level", "Feature level in force").value(ledger.level);
        let newest = self.cluster.machine().levels().newest;
        figures.gauge("rakit_level_newest", "Newest feature level that this release knows").value(newest);
        figures
            .counter("rakit_forms_accepted_total", "Forms and corrections accepted by the cluster")
            .value(ledger.leaves);
    }

    fn export_readiness(&self, figures: &mut Exposition) {
        let failed = |check: &HealthCheck| check.failure.is_some();
        let mut ready = figures.gauge("rakit_ready", "Whether the node reports ready, by audience");
        ready.of(&[("listener", "public")], !self.ready_public().iter().any(failed));
        if self.serves_officers() {
            ready.of(&[("listener", "officer")], !self.ready_officer().iter().any(failed));
        }
        figures
            .gauge("rakit_draining", "Whether an operator drained the node")
            .value(self.cluster.is_draining());
    }

    fn export_agreement(&self, status: &Status, figures: &mut Exposition) {
        let timers = self.cluster.timers();
        let (heartbeats, unanswered) = self.cluster.heartbeats();
        figures.gauge("rakit_raft_term", "Current Raft term").value(status.term);
        let leads = status.leader == Some(status.node);
        figures.gauge("rakit_raft_is_leader", "Whether this node believes it is the leader").value(leads);
        figures
            .counter(
                "rakit_raft_leader_changes_total",
                "Leader changes seen, not counting the first leader after the start",
            )
            .value(self.cluster.leader_changes());
        let age_ms = u64::try_from(status.leader_age_ms).map_or(Figure::Infinity, ms);
        figures
            .gauge(
                "rakit_leader_age_seconds",
                "Time since a leader was last confirmed by a majority, as seen by this node",
            )
            .value(age_ms);
        figures
            .gauge("rakit_raft_election_timeout_min_seconds", "Minimum election timeout")
            .value(ms(timers.election_min_ms));
        figures.counter("rakit_raft_heartbeats_total", "Heartbeats sent as leader").value(heartbeats);
        figures
            .counter("rakit_raft_heartbeats_unanswered_total", "Heartbeats without an answer in time")
            .value(unanswered);
        let snapshot = status.snapshot.unwrap_or_default();
        for (name, help, index) in [
            ("rakit_raft_last_index", "Last entry in this node's log", status.last_index),
            ("rakit_raft_committed_index", "Last entry known to be on a majority", status.committed),
            ("rakit_raft_applied_index", "Last entry in this node's state", status.applied),
            ("rakit_raft_purged_index", "Last entry that was removed from the log", status.purged),
            ("rakit_raft_snapshot_index", "Last entry in the newest snapshot, 0 without one", snapshot),
        ] {
            figures.gauge(name, help).value(index);
        }
        if let Some(deviation_ms) = status.clock_deviation_ms {
            figures
                .gauge("rakit_clock_deviation_seconds", "This node's clock minus the median of the voters'")
                .value(Figure::Milliseconds(deviation_ms));
        }
    }

    fn export_writes(&self, status: &Status, figures: &mut Exposition) {
        figures
            .gauge("rakit_proposals_in_flight", "Commands proposed here whose outcome is not known yet")
            .value(status.items_in_flight);
        figures
            .gauge("rakit_proposals_in_flight_bytes", "Bytes of the commands in flight")
            .value(status.bytes_in_flight);
        figures
            .counter(
                "rakit_proposals_refused_total",
                "Commands refused because the proposal queue was stalled",
            )
            .value(self.cluster.proposals_refused());
        let snapshots = self.cluster.snapshot_bytes();
        figures
            .counter("rakit_snapshot_sent_bytes_total", "Bytes of snapshots sent to other nodes")
            .value(snapshots.sent);
        figures
            .counter("rakit_snapshot_received_bytes_total", "Bytes of snapshots received")
            .value(snapshots.received);
        figures
            .counter("rakit_snapshot_resumed_bytes_total", "Snapshot bytes reused when a transfer resumed")
            .value(snapshots.resumed);
    }

    fn export_log(&self, figures: &mut Exposition) {
        let log = self.cluster.log().statistics();
        let flushes = DurationHistogram {
            bounds_us: &FSYNC_BOUNDS_US,
            counts: &log.fsync_counts,
            total_us: log.fsync_total_us,
        };
        figures.histogram("rakit_log_fsync_duration_seconds", "Flushes of the log").histogram(&[], flushes);
        figures
            .gauge(
                "rakit_log_unflushed_age_seconds",
                "Age of the oldest write that no flush has covered; 0 for none",
            )
            .value(ms(log.oldest_unsynced_ms));
        figures
            .gauge("rakit_disk_free_bytes", "Free bytes in the data directory")
            .value(self.cluster.free_bytes());
        let room = u32::from(self.cluster.disk_pressure().number());
        figures
            .gauge("rakit_disk_room", "Disk level: 0 plenty, 1 no attachments, 2 scarce, 3 critical")
            .value(room);
    }

    fn export_equality(&self, figures: &mut Exposition) {
        let equality = self.cluster.equality();
        figures
            .gauge("rakit_equality_quarantined", "Whether this node's state is quarantined")
            .value(equality.quarantine.is_some());
        figures
            .gauge("rakit_equality_differing_nodes", "Members whose state differs from a majority's")
            .value(equality.differing.len());
        figures
            .gauge("rakit_equality_split", "Whether voters differ and no state has a majority")
            .value(equality.split.is_some());
        figures
            .gauge("rakit_equality_agreed_index", "Newest index at which a majority has one state")
            .value(equality.agreed.unwrap_or_default());
        figures
            .counter("rakit_scrub_passes_total", "Scrub passes without a finding")
            .value(equality.scrub_passes);
        figures
            .gauge("rakit_scrub_index", "Log index of the last scrub pass without a finding")
            .value(equality.scrubbed_index);
        let party_totals = self.cluster.machine().party_totals_checks();
        figures
            .counter(
                "rakit_party_totals_checks_total",
                "Comparisons of the party totals with the stored sums",
            )
            .value(party_totals.checks);
        figures
            .counter("rakit_party_totals_rebuilds_total", "Rebuilds of party totals that were wrong")
            .value(party_totals.rebuilds);
    }

    fn export_attachments(&self, figures: &mut Exposition) {
        let (on_nodes, bucket) =
            (self.attachments.statistics(), self.attachments.scrub_summary().unwrap_or_default());
        for (name, help, value) in [
            ("rakit_attachments", "Attachments on this node", on_nodes.count),
            ("rakit_attachments_bytes", "Their bytes", on_nodes.bytes),
            (
                "rakit_attachments_exact",
                "Whether the count and bytes of attachments are exact",
                u64::from(on_nodes.exact),
            ),
            (
                "rakit_attachments_missing",
                "Attachments of accepted forms that this node still lacks",
                on_nodes.missing,
            ),
            ("rakit_attachments_lost", "Attachments of accepted forms that no node has", on_nodes.lost),
            ("rakit_attachments_damaged", "Damaged attachments that are not replaced yet", on_nodes.damaged),
            (
                "rakit_scanner_failing",
                "Whether the last virus scan failed",
                u64::from(self.scanner.failure().is_some()),
            ),
            (
                "rakit_bucket_failing",
                "Whether the bucket has a fault",
                u64::from(self.attachments.failure().is_some()),
            ),
            (
                "rakit_bucket_attachments",
                "Intact attachments that the scrub found in the bucket",
                bucket.intact,
            ),
            ("rakit_bucket_bytes", "Their bytes", bucket.bytes),
        ] {
            figures.gauge(name, help).value(value);
        }
        for (name, help, value) in [
            (
                "rakit_attachments_scrubbed_total",
                "Attachments checked against their hash",
                on_nodes.scrubbed_total,
            ),
            ("rakit_attachments_scrub_errors_total", "Found damaged", on_nodes.scrub_errors_total),
            (
                "rakit_attachments_fetched_total",
                "Attachments fetched from other nodes",
                on_nodes.fetched_total,
            ),
            (
                "rakit_attachments_moved_total",
                "Attachments moved to or from the bucket",
                self.attachments.moved(),
            ),
        ] {
            figures.counter(name, help).value(value);
        }
    }

    fn export_transparency(&self, figures: &mut Exposition) {
        let view = self.cluster.view();
        let (log, signatures) = (view.log().ok().flatten(), view.signatures().unwrap_or_default());
        let signed = |kind| {
            let signed = log.as_ref().and(signatures.of(kind).signed.as_ref());
            signed.and_then(|signed| Statement::parse(&signed.text)).map_or(0, |signed| signed.head.size)
        };
        let witnessed = agreement(&view).unwrap_or_default();
        let help = "Entries of the transparency log: all, and those that are signed, totalled and witnessed";
        figures
            .gauge("rakit_transparency_entries", help)
            .of(&[("stage", "logged")], log.as_ref().map_or(0, |log| log.size))
            .of(&[("stage", "signed")], signed(CheckpointKind::Tree))
            .of(&[("stage", "totalled")], signed(CheckpointKind::Totals))
            .of(&[("stage", "witnessed")], witnessed.size);
        figures
            .gauge("rakit_transparency_witnesses", "Witnesses that are registered, and those that agree")
            .of(&[("state", "registered")], witnessed.registered)
            .of(&[("state", "agreeing")], witnessed.agreeing);
        figures
            .counter("rakit_transparency_refusals_total", "Checkpoints that contradicted this node's state")
            .value(self.signer.refusals());
    }

    fn export_upkeep(&self, figures: &mut Exposition) {
        let tls = self.tls.now();
        let mut ends =
            figures.gauge("rakit_certificate_end_time_seconds", "Expiry of a certificate, as Unix time");
        for end in &tls.ends {
            ends.of(&[("certificate", end.name)], u64::try_from(end.at_s).unwrap_or_default());
        }
        figures
            .gauge(
                "rakit_backup_last_offer_time_seconds",
                "Start of this node's last confirmed backup, as Unix time; 0 if none since the process started",
            )
            .value(ms(self.offers.offered_ms.load(Ordering::Relaxed)));
        figures
            .gauge(
                "rakit_backup_last_stored_time_seconds",
                "The time up to which this node's last stored backup is complete, as Unix time; 0 if none",
            )
            .value(ms(self.offers.stored_ms.load(Ordering::Relaxed)));
        if let Some(lag_ms) = self.backup_lag_ms() {
            figures
                .gauge(
                    "rakit_backup_lag_seconds",
                    "Time that the furthest behind of the continuous backups lacks",
                )
                .value(ms(lag_ms));
        }
    }
}
