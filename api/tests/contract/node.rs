//! A node without a cluster: implements the API's port traits on the in-memory `Model`, with fault injection.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use api_contract::dto::cluster::{Cluster, Equality, HashPoints, MemberBody, StateHash};
use api_contract::dto::log::LogSettings;
use api_contract::dto::rollout::Rollout;
use api_reads::exposition::Exposition;
use api_reads::fixture::{ModelView, cluster_status};
use api_reads::ports::{
    Commands, Consistency, DirtyPages, Freshness, HealthCheck, Leadership, NodeSummary, OperationError,
    Operations, Queries, ReadError, ReadOptions, StateView, SubmitError,
};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tally::command::{Header, Item, Principal, Proposal};
use tally::ids::{LogTime, NodeId};
use tally::model::Model;
use tally::outcome::Answer;
use tally::row::{Row, RowKey};
use tokio::sync::watch;

const PUBLIC_URL: &str = "http://127.0.0.1:3";

pub(crate) const BEGIN_MS: u64 = 1_707_900_000_000;

/// A node whose state is an in-memory `Model`.
#[derive(Default)]
pub(crate) struct ModelNode {
    model: Mutex<Model>,
    applied: watch::Sender<u64>,
    pub(crate) clock_ms: AtomicU64,
    pub(crate) clock_step_ms: AtomicU64,
    /// Number of calls to `local`, which returns a view of this node's state.
    pub(crate) local_views: AtomicU64,
    /// The old rows and log index that local reads see. `None` unless the node is simulating lag.
    lagging: Mutex<Option<(BTreeMap<RowKey, Row>, u64)>>,
    /// How long ago this node last heard from a leader.
    pub(crate) leader_age_ms: AtomicI64,
    pub(crate) draining: AtomicBool,
    /// Number of items in the last submission.
    pub(crate) submitted: AtomicUsize,
    /// Injected error for the next submissions.
    pub(crate) submit_fault: Mutex<Option<SubmitError>>,
    /// Whether the node still applies a command before it returns the injected `submit_fault` error.
    fault_after_effect: AtomicBool,
    /// Injected error for reads that wait for the cluster.
    pub(crate) read_fault: Mutex<Option<ReadError>>,
    /// Makes `status()` panic.
    pub(crate) panicking: AtomicBool,
    /// Replaces the result of `status()`.
    pub(crate) status: Mutex<Option<Cluster>>,
    rollout: Mutex<Option<Rollout>>,
    pub(crate) failing_check: AtomicBool,
    /// Whether a backup was already requested.
    pub(crate) backup_ready: AtomicBool,
}

impl ModelNode {
    pub(crate) fn new() -> Arc<Self> {
        Self::of(Model::default(), 0)
    }

    /// Another node in the same state.
    pub(crate) fn copy(&self) -> Arc<Self> {
        Self::of(self.model.lock().unwrap().clone(), self.index())
    }

    fn of(model: Model, index: u64) -> Arc<Self> {
        Arc::new(Self {
            model: Mutex::new(model),
            applied: watch::Sender::new(index),
            clock_ms: AtomicU64::new(BEGIN_MS),
            clock_step_ms: AtomicU64::new(0),
            leader_age_ms: AtomicI64::new(42),
            ..Self::default()
        })
    }

    pub(crate) fn index(&self) -> u64 {
        *self.applied.borrow()
    }

    /// Freezes local reads at the current state.
    pub(crate) fn lag(&self) {
        *self.lagging.lock().unwrap() = Some((self.rows(), self.index()));
    }

    /// Makes the next submissions take effect, but return `fault`.
    pub(crate) fn lose_responses(&self, fault: SubmitError) {
        *self.submit_fault.lock().unwrap() = Some(fault);
        self.fault_after_effect.store(true, Ordering::Relaxed);
    }

    pub(crate) fn rows(&self) -> BTreeMap<RowKey, Row> {
        self.model.lock().unwrap().rows().clone()
    }

    /// Begins the next epoch, as a restore does.
    pub(crate) fn begin_epoch(&self) {
        let mut model = self.model.lock().unwrap();
        let mut ledger = model.ledger();
        ledger.epoch += 1;
        model.put(RowKey::Ledger, Row::Ledger(ledger));
    }

    /// Number of stored request outcomes, refusals included.
    pub(crate) fn remembered(&self) -> usize {
        let model = self.model.lock().unwrap();
        model.rows().keys().filter(|key| matches!(key, RowKey::Request(..))).count()
    }

    pub(crate) fn apply(&self, principal: Principal, items: Vec<Item>) -> Vec<Answer> {
        let proposed_at = LogTime(self.clock_ms.load(Ordering::Relaxed));
        let index = self.index() + 1;
        let header = Header { principal, node: NodeId(1), proposed_at };
        let mut model = self.model.lock().unwrap();
        let answers = model.apply(&Proposal { header, items }, index, 1).expect("a decision");
        assert_eq!(model.violations(), Vec::new());
        drop(model);
        self.applied.send_replace(index);
        answers
    }

    fn newest(&self) -> Arc<dyn StateView> {
        Arc::new(ModelView::new(self.model.lock().unwrap().rows().clone(), self.index(), 42, PUBLIC_URL))
    }
}

impl Queries for ModelNode {
    fn view(&self, options: ReadOptions) -> BoxFuture<'_, Result<Arc<dyn StateView>, ReadError>> {
        async move {
            if let Some(fault) = self.read_fault.lock().unwrap().clone() {
                return Err(fault);
            }
            if options.min_index.is_some_and(|index| index > self.index()) {
                return Err(ReadError::Stale);
            }
            if options.consistency == Consistency::Local { self.local() } else { Ok(self.newest()) }
        }
        .boxed()
    }

    fn local(&self) -> Result<Arc<dyn StateView>, ReadError> {
        self.local_views.fetch_add(1, Ordering::Relaxed);
        if let Some((rows, index)) = self.lagging.lock().unwrap().clone() {
            return Ok(Arc::new(ModelView::new(rows, index, 42, PUBLIC_URL)));
        }
        Ok(self.newest())
    }

    fn withheld(&self) -> bool {
        *self.read_fault.lock().unwrap() == Some(ReadError::Quarantined)
    }

    fn freshness(&self) -> Freshness {
        Freshness {
            node: NodeId(7),
            index: self.index(),
            leader_age_ms: self.leader_age_ms.load(Ordering::Relaxed),
            at: Duration::from_millis(self.now().0),
            draining: self.draining.load(Ordering::Relaxed),
            demo: false,
        }
    }

    fn applied(&self) -> watch::Receiver<u64> {
        self.applied.subscribe()
    }

    fn mark_dirty(&self) {}

    fn take_dirty(&self) -> DirtyPages {
        DirtyPages::All
    }

    fn now(&self) -> LogTime {
        LogTime(self.clock_ms.load(Ordering::Relaxed))
    }

    fn wall_time(&self) -> LogTime {
        LogTime(self.now().0 + self.clock_step_ms.load(Ordering::Relaxed))
    }
}

impl Commands for ModelNode {
    fn submit(
        &self,
        principal: Principal,
        items: Vec<Item>,
    ) -> BoxFuture<'_, Vec<Result<Answer, SubmitError>>> {
        async move {
            let count = items.len();
            self.submitted.store(count, Ordering::Relaxed);
            let fault = self.submit_fault.lock().unwrap().clone();
            if let Some(fault) = fault {
                if self.fault_after_effect.load(Ordering::Relaxed) {
                    self.apply(principal, items);
                }
                return vec![Err(fault); count];
            }
            self.apply(principal, items).into_iter().map(Ok).collect()
        }
        .boxed()
    }
}

impl api_reads::ports::Diagnostics for ModelNode {
    fn change_log(&self, change: LogSettings) -> Result<LogSettings, texts::Message> {
        Ok(change)
    }

    fn profile(&self, _: Duration) -> BoxFuture<'_, Result<String, OperationError>> {
        async { Ok("main;run 1\n".to_owned()) }.boxed()
    }
}

fn no_candidate() -> OperationError {
    OperationError::Unavailable(texts::verbatim("tidak ada calon"))
}

/// Only node 4 can be added or removed.
fn known_member(id: u64, refusal: &str) -> Result<(), OperationError> {
    if id == 4 { Ok(()) } else { Err(OperationError::Precondition(texts::verbatim(refusal))) }
}

impl Operations for ModelNode {
    fn note_rollout(&self, note: Option<Rollout>) {
        *self.rollout.lock().unwrap() = note;
    }

    fn status(&self) -> Cluster {
        assert!(!self.panicking.load(Ordering::Relaxed), "a handler that panics");
        let (rollout, index) = (self.rollout.lock().unwrap().clone(), self.index());
        let mut cluster = Cluster { rollout, index, last_index: index, committed: index, ..cluster_status() };
        cluster.nodes.truncate(1);
        self.status.lock().unwrap().clone().unwrap_or(cluster)
    }

    fn summary(&self) -> NodeSummary {
        NodeSummary {
            release: "0.0.0".to_owned(),
            forms: 41_091,
            leaderships: vec![Leadership { term: 3, leader: NodeId(1), at: LogTime(1_707_900_603_999) }],
            ..NodeSummary::default()
        }
    }

    fn serves_officers(&self) -> bool {
        true
    }

    fn ready_public(&self) -> Vec<HealthCheck> {
        vec![HealthCheck { name: "state", failure: None }]
    }

    fn live(&self) -> BoxFuture<'_, HealthCheck> {
        let failing = self.failing_check.load(Ordering::Relaxed);
        let check =
            HealthCheck { name: "raft", failure: failing.then(|| texts::verbatim("does not respond")) };
        async { check }.boxed()
    }

    fn ready_officer(&self) -> Vec<HealthCheck> {
        let failing = self.failing_check.load(Ordering::Relaxed);
        vec![HealthCheck { name: "leader", failure: failing.then(|| texts::verbatim("no leader was heard")) }]
    }

    fn allocate_node(&self) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        async { Ok(NodeId(4)) }.boxed()
    }

    fn add_member(&self, member: MemberBody) -> BoxFuture<'_, Result<(), OperationError>> {
        async move { known_member(member.id, "nomor ini tidak dikenal") }.boxed()
    }

    fn remove_member(
        &self,
        id: NodeId,
        _forced_by: Option<String>,
    ) -> BoxFuture<'_, Result<(), OperationError>> {
        async move { known_member(id.0, "bukan anggota") }.boxed()
    }

    fn transfer(&self, to: Option<NodeId>) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        async move { to.ok_or_else(no_candidate) }.boxed()
    }

    fn replace_member(&self, _old: NodeId, _new: NodeId) -> BoxFuture<'_, Result<(), OperationError>> {
        async { Err(no_candidate()) }.boxed()
    }

    fn move_member(&self, _member: MemberBody) -> BoxFuture<'_, Result<(), OperationError>> {
        async { Err(no_candidate()) }.boxed()
    }

    fn set_sites(&self, _change: tally::sites::SitesChange) -> BoxFuture<'_, Result<(), OperationError>> {
        async { Err(OperationError::Unavailable(texts::no_leader())) }.boxed()
    }

    fn drain(&self) -> BoxFuture<'_, Result<NodeId, OperationError>> {
        async { Err(no_candidate()) }.boxed()
    }

    fn resume(&self) {}

    fn replace_log_key(&self) -> BoxFuture<'_, Result<(), OperationError>> {
        async { Ok(()) }.boxed()
    }

    fn raise_level(&self, level: u32) -> BoxFuture<'_, Result<u32, OperationError>> {
        async move { if level == 2 { Ok(2) } else { Err(OperationError::Failed("tidak berhasil".to_owned())) } }.boxed()
    }

    fn snapshot(&self) -> BoxFuture<'_, Result<u64, OperationError>> {
        async { Ok(self.index()) }.boxed()
    }

    fn state_hash(&self, index: Option<u64>) -> Result<StateHash, OperationError> {
        match index {
            None | Some(1) => Ok(StateHash { index: index.unwrap_or(9), hash: "ab".repeat(16) }),
            Some(_) => Err(OperationError::Precondition(texts::verbatim("titik ini tidak diingat"))),
        }
    }

    fn hash_points(&self) -> HashPoints {
        let point = |index| StateHash { index, hash: "ab".repeat(16) };
        HashPoints { node: 7, now: point(9), points: vec![point(1)], equality: Equality::default() }
    }

    fn metrics(&self, figures: &mut Exposition) {
        figures.gauge("rakit_applied", "What the node tells").value(9_u64);
    }
}
