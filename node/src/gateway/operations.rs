//! Implements the `api` trait for operator requests, on top of the cluster and the store.

use std::sync::Arc;
use std::time::Duration;

use api_contract::dto;
use api_contract::dto::cluster::{
    CertificateLife, Cluster, Equality, HashPoints, KnownLevels, MemberBody, Signals, StateHash,
};
use api_contract::dto::roles::{DiskState, NodeRole};
use api_contract::dto::rollout::Rollout;
use api_reads::exposition::Exposition;
use api_reads::ports::{HealthCheck, Leadership, NodeSummary, OperationError, Operations};
use cluster::{Member, MemberRole, OperateError};
use futures_util::future::BoxFuture;
use node_setup::tls::CertificateEnd;
use node_setup::tls::identity::cluster_from_hex;
use tally::ids::{NodeId, hex};
use tally::query::StateQueries as _;
use tally::sites::SitesChange;
use tally::storage::Storage;

use super::Gateway;

/// How long `/livez` waits for Raft to respond: half the timeout of the shipped liveness probe.
const RAFT_ANSWER_MAX: Duration = Duration::from_secs(1);

const _: () = assert!(api_contract::conditions::LAG_ENTRIES_MAX == cluster::LAG_ENTRIES_MAX);

impl Gateway {
    fn signals(&self, rehearsal: bool) -> Signals {
        let attachments = self.attachments.statistics();
        Signals {
            bucket_failure: self.attachments.failure(),
            scanner_failure: self.scanner.failure(),
            scanner_missing: self.takes_uploads && self.scanner.is_missing(),
            takes_photos: self.takes_uploads,
            attachments_lost: attachments.lost,
            // A node that has not checked yet must not promise that it has all photos.
            attachments_to_fetch: attachments
                .missing
                .saturating_sub(attachments.lost)
                .max(attachments.is_missing_unknown.into()),
            attachments_unscanned: self.attachments.scrub_summary().map_or(0, |scrub| scrub.unscanned),
            // An unreadable state must not promise that the nodes have all photos.
            bucket_in_use: !self
                .cluster
                .view()
                .storage()
                .is_ok_and(|choice| choice.storage == Storage::Nodes),
            rehearsal,
            clock_deviation_ms: self.cluster.clock_deviation_ms(),
            clock_step_ms: self.cluster.clock_step_ms(),
            log_time_ahead_ms: self.cluster.log_time_ahead_ms(),
            snapshot_failing: self.cluster.is_snapshot_failing(),
            backup_lag_ms: self.backup_lag_ms(),
            followers: self.followers(),
            device: self.device.as_deref().map(str::to_owned),
            backup_device: self.offers.stored_on.lock().clone(),
            backup_age_ms: self.backup_age_ms(),
            certificate_missing: self.acme.as_ref().is_some_and(|acme| !acme.has_valid_certificate()),
            renewal_failure: self.acme.as_ref().and_then(|acme| acme.failure()),
            pages_failing: self
                .publisher
                .get()
                .map_or(0, |pages| tally::units::to_u64(pages.failing_pages())),
            panics: crate::panics::count(),
        }
    }

    /// Days until each certificate of this node expires.
    fn certificates(&self) -> Vec<CertificateLife> {
        let now_s = (self.cluster.now().0 / 1_000).cast_signed();
        let days = |at_s: i64| (at_s - now_s).div_euclid(24 * 60 * 60);
        let tls = self.tls.now();
        let life = |end: &CertificateEnd| CertificateLife {
            name: end.name.to_owned(),
            days: days(end.at_s),
            sha256: hex(&end.sha256),
        };
        tls.ends.iter().map(life).collect()
    }

    fn equality(&self) -> Equality {
        let known = self.cluster.equality();
        Equality {
            quarantine: known.quarantine.map(|reason| reason.to_string()),
            differing: known.differing.iter().map(|node| node.0).collect(),
            agreed: known.agreed,
            split: known.split,
            scrubbed: (known.scrub_passes > 0).then_some(known.scrubbed_index),
        }
    }

    fn member(request: &MemberBody) -> Result<Member, OperationError> {
        let role = match request.role {
            NodeRole::Edge => MemberRole::Edge,
            NodeRole::Voter | NodeRole::Learner => MemberRole::Voter,
        };
        let incarnation = cluster_from_hex(&request.incarnation)
            .ok_or_else(|| OperationError::Precondition(texts::incarnation_wrong()))?;
        Ok(Member {
            id: NodeId(request.id),
            role,
            incarnation,
            peer_address: request.peer_address.clone(),
            officer_url: request.officer_url.clone(),
            public_url: request.public_url.clone(),
            ops_url: String::new(),
        })
    }
}

impl Operations for Gateway {
    fn status(&self) -> Cluster {
        let status = self.cluster.status();
        // If the ledger is unreadable, still return the rest of the status. The readiness check reports the error.
        let ledger = self.cluster.view().ledger().unwrap_or_default();
        let nodes = status.members.into_iter().map(|member| dto::cluster::Member {
            id: member.member.id.0,
            incarnation: hex(&member.member.incarnation),
            role: match member.role {
                cluster::Role::Voter => NodeRole::Voter,
                cluster::Role::Learner => NodeRole::Learner,
                cluster::Role::Edge => NodeRole::Edge,
            },
            reachable: member.reachable,
            unreached: member.unreached.iter().map(|id| id.0).collect(),
            index: member.index,
            lag: member.index.map(|index| status.last_index.saturating_sub(index)),
            release: member.release,
            levels: member.levels.map(|levels| KnownLevels { oldest: levels.oldest, newest: levels.newest }),
            draining: member.draining,
            disk: match member.disk_pressure {
                cluster::DiskLevel::Plenty => DiskState::Plenty,
                cluster::DiskLevel::NoUploads => DiskState::NoUploads,
                cluster::DiskLevel::Scarce => DiskState::Scarce,
                cluster::DiskLevel::Critical => DiskState::Critical,
            },
            lost_index: member.lost_index,
            site: member.site,
            round_trip_us: member
                .round_trip
                .filter(|_| member.reachable)
                .and_then(|time| u64::try_from(time.as_micros()).ok()),
            peer_address: member.member.peer_address,
            officer_url: member.member.officer_url,
            public_url: member.member.public_url,
        });
        let (not_ready, not_ready_causes) = self.not_ready();
        Cluster {
            cluster: hex(&self.cluster.settings().cluster),
            name: ledger.name,
            epoch: self.cluster.settings().epoch,
            level: ledger.level,
            node: status.node.0,
            run: self.run.to_string(),
            not_ready,
            not_ready_causes,
            rollout: self.rollout.load().as_deref().cloned(),
            term: status.term,
            leader: status.leader.map(|leader| leader.0),
            nodes: nodes.collect(),
            preferred_sites: self.cluster.sites().preferred,
            index: status.applied,
            last_index: status.last_index,
            committed: status.committed,
            certificates: self.certificates(),
            equality: self.equality(),
            log_key_damaged: self.signer.is_key_damaged(),
            signals: Some(self.signals(ledger.master_data.rehearsal.is_some())),
        }
    }

    fn readiness_of_peers(&self) -> BoxFuture<'_, Vec<dto::readiness::Readiness>> {
        Box::pin(async {
            let reports = self.cluster.reports_of_peers().await;
            reports.iter().filter_map(|report| serde_json::from_slice(report).ok()).collect()
        })
    }

    fn serves_officers(&self) -> bool {
        !self.cluster.settings().edge
    }

    fn live(&self) -> BoxFuture<'_, HealthCheck> {
        Box::pin(async {
            let answers = self.cluster.is_responsive(RAFT_ANSWER_MAX).await;
            Self::check("raft", answers, texts::node_frozen)
        })
    }

    fn ready_public(&self) -> Vec<HealthCheck> {
        self.public_checks()
    }

    fn ready_officer(&self) -> Vec<HealthCheck> {
        self.officer_checks()
    }

    fn allocate_node(&self) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        Box::pin(async { self.cluster.allocate_node().await.map_err(operation_error) })
    }

    fn add_member(&self, request: MemberBody) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move {
            let member = Self::member(&request)?;
            let known = self.cluster.status().members.iter().any(|known| known.member.id.0 == request.id);
            if !known || request.role != NodeRole::Voter {
                self.cluster.add_member(member).await.map_err(operation_error)?;
            }
            if request.role == NodeRole::Voter {
                self.cluster.promote(NodeId(request.id)).await.map_err(operation_error)?;
            }
            Ok(())
        })
    }

    fn remove_member(
        &self,
        id: NodeId,
        forced_by: Option<String>,
    ) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move {
            let name = self.cluster.view().ledger().unwrap_or_default().name;
            if forced_by.as_ref().is_some_and(|typed| *typed != name) {
                return Err(OperationError::Precondition(texts::cluster_name_differs(name)));
            }
            self.cluster.remove(id, forced_by.is_some()).await.map_err(operation_error)
        })
    }

    fn replace_member(&self, old: NodeId, new: NodeId) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move { self.cluster.replace(old, new).await.map_err(operation_error) })
    }

    fn move_member(&self, request: MemberBody) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move {
            let known =
                self.cluster.status().members.into_iter().find(|known| known.member.id.0 == request.id);
            let known =
                known.ok_or_else(|| OperationError::Precondition(texts::member_unknown(request.id)))?;
            let member =
                Member { role: known.member.role, ops_url: known.member.ops_url, ..Self::member(&request)? };
            self.cluster.move_member(member).await.map_err(operation_error)
        })
    }

    fn set_sites(&self, change: SitesChange) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(async move { self.cluster.set_sites(change).await.map_err(operation_error) })
    }

    fn drain(&self) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        Box::pin(async { self.cluster.drain().await.map_err(operation_error) })
    }

    fn resume(&self) {
        self.cluster.resume();
    }

    fn note_rollout(&self, note: Option<Rollout>) {
        self.cluster.note_rollout(note.is_some());
        self.rollout.store(note.map(Arc::new));
    }

    fn transfer(&self, to: Option<NodeId>) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        Box::pin(async move { self.cluster.transfer(to).await.map_err(operation_error) })
    }

    fn raise_level(&self, level: u32) -> BoxFuture<'_, Result<u32, OperationError>> {
        Box::pin(async move { self.cluster.raise_level(level).await.map_err(operation_error) })
    }

    fn replace_log_key(&self) -> BoxFuture<'_, Result<(), OperationError>> {
        Box::pin(Arc::clone(&self.signer).replace_key())
    }

    fn snapshot(&self) -> BoxFuture<'_, Result<u64, OperationError>> {
        Box::pin(async { self.cluster.snapshot().await.map_err(operation_error) })
    }

    fn state_hash(&self, index: Option<u64>) -> Result<StateHash, OperationError> {
        let machine = self.cluster.machine();
        let now = machine.state_hash();
        let Some(index) = index.filter(|index| *index != now.index) else { return Ok(state_hash(now)) };
        let points = machine.hash_points();
        let point = points.iter().find(|point| point.index == index).map(store::SumsPoint::hash_point);
        point.map(state_hash).ok_or_else(|| OperationError::Precondition(texts::hash_not_remembered()))
    }

    fn hash_points(&self) -> HashPoints {
        let machine = self.cluster.machine();
        let points = machine.hash_points();
        HashPoints {
            node: self.cluster.settings().node.0,
            now: state_hash(machine.state_hash()),
            points: points.iter().map(|point| state_hash(point.hash_point())).collect(),
            equality: self.equality(),
        }
    }

    fn summary(&self) -> NodeSummary {
        let status = self.cluster.status();
        // If the state is unreadable, use defaults. The readiness check reports the read error.
        let ledger = self.cluster.view().ledger().unwrap_or_default();
        let log = self.cluster.log().statistics();
        let attachments = self.attachments.statistics();
        let seen = self.cluster.leaderships().into_iter();
        NodeSummary {
            release: self.cluster.settings().release.clone(),
            level_newest: self.cluster.machine().levels().newest,
            leaderships: seen
                .map(|cluster::Leadership { term, leader, at }| Leadership { term, leader, at })
                .collect(),
            leader_changes: self.cluster.leader_changes(),
            forms: ledger.leaves,
            ops_urls: status.members.into_iter().map(|one| (one.member.id, one.member.ops_url)).collect(),
            proposals_in_flight: status.items_in_flight,
            proposals_refused: self.cluster.proposals_refused(),
            flush_mean_us: log.fsync_total_us.checked_div(log.fsyncs),
            free_bytes: self.cluster.free_bytes(),
            clock_deviation_ms: status.clock_deviation_ms,
            attachments_missing: attachments.missing,
            attachments_lost: attachments.lost,
        }
    }

    fn metrics(&self, figures: &mut Exposition) {
        self.export(figures);
    }
}

fn state_hash(point: store::HashPoint) -> StateHash {
    StateHash { index: point.index, hash: hex(&point.hash.to_be_bytes()) }
}

fn operation_error(error: OperateError) -> OperationError {
    match error {
        OperateError::Precondition(text) => OperationError::Precondition(text),
        OperateError::Unavailable(text) => OperationError::Unavailable(text),
        OperateError::Failed(text) => OperationError::Failed(text),
    }
}
