//! Startup and shutdown of a node.
//!
//! Invariant: the node's identity is the same in the settings, the log database and the state database. A planned
//! shutdown flushes the state, so that the next start replays almost nothing.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use openraft::Raft;
use openraft::raft::VoteRequest;
use openraft::type_config::TypeConfigExt as _;
use store::{Engine, Identity, Log, Machine, StoreError};

use super::features::{Features, Replication};
use super::{Cluster, Inner};
use crate::adapter::RaftHandle;
use crate::adapter::log_store::LogStore;
use crate::adapter::network::Network;
use crate::adapter::state_machine::StateMachine;
use crate::apply::ApplyWorker;
use crate::config::config;
use crate::dial::Dial;
use crate::error::{OperateError, StartError};
use crate::freshness::Freshness;
use crate::latency::Latency;
use crate::local::LocalNode;
use crate::rpc::clones::Runs;
use crate::rpc::identity::LocalIdentity;
use crate::rpc::peers::Peers;
use crate::settings::Settings;
use crate::types::{TypeConfig, raft_log_id, raft_vote};
use crate::{runtime, simulation};

/// Longest wait for Raft's first response at startup.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(10);
/// Longest wait for each step of a shutdown.
const STOP_DEADLINE: Duration = Duration::from_secs(10);
/// A shutdown skips the flush if at most this many bytes are unflushed. Replaying that little data at the next start is
/// faster than flushing it.
pub(crate) const REPLAYED_BYTES_MAX: u64 = 256 * 1024;

impl<E: Engine> Cluster<E> {
    /// Starts Raft on a log and a state. Afterwards the node can serve peers and be elected.
    pub async fn start(
        settings: Settings,
        log: Log<E>,
        machine: Machine<E>,
        dial: Arc<dyn Dial>,
    ) -> Result<Self, StartError> {
        check_data(&settings, &log, &machine)?;
        let worker = ApplyWorker::new(machine.clone(), settings.apply_inline).map_err(storage)?;
        let applied = worker.applied();
        let applied_bytes = worker.applied_bytes();
        let runs = Runs::new(settings.run, &settings.name);
        let peers = Arc::new(Peers::new(myself(&settings), dial, runs, Latency::new(&settings)));
        let raft_config = Arc::new(config(&settings, machine.quarantine().is_none())?);
        let freshness = Arc::new(Freshness::new(applied.clone()));
        let replication = Replication::new(freshness);
        let network: Network<E> = Network {
            peers: Arc::clone(&peers),
            freshness: Arc::clone(&replication.freshness),
            fence: Arc::clone(&replication.fence),
            transfers: Arc::clone(&replication.transfers),
            heartbeats: Arc::clone(&replication.heartbeats),
            followers: Arc::clone(&replication.followers),
            machine: machine.clone(),
            log: log.clone(),
        };
        let latency = Arc::clone(peers.latency());
        let log_store = LogStore { log: log.clone(), machine: machine.clone(), latency };
        let state = StateMachine { worker, log: log.clone() };
        let raft = Raft::new(settings.node.0, raft_config, network, log_store, state).await;
        let raft = raft.map_err(storage)?;
        restore_leader(&raft, &log, settings.node.0).await;
        let node = Arc::new(LocalNode::new(settings, raft.clone(), log, machine, peers, applied));
        let features = Features::new(raft, node, replication, applied_bytes);
        let server = Arc::new(features.peer_server());
        Self { inner: Arc::new(Inner { features, server }) }.begin().await
    }

    /// Starts all background tasks.
    async fn begin(self) -> Result<Self, StartError> {
        self.features().spawn_tasks().map_err(storage)?;
        self.verify_data().map_err(storage)?;
        // Until Raft has responded once, its metrics list no members, not even this node. If Raft fails instead of
        // responding, [`Self::failure`] has the reason.
        drop(runtime::timeout(FIRST_ANSWER_MAX, self.features().raft.with_raft_state(|_| ())).await);
        Ok(self)
    }

    /// Shuts this node down gracefully: transfers leadership, stops Raft, and flushes the state if replaying it would
    /// slow the next start.
    pub async fn shutdown(&self) -> Result<(), OperateError> {
        if self.is_leader()
            && let Err(error) = self.features().transfer.transfer_here(None).await
        {
            // Continue the shutdown. The other nodes still elect a leader, but that takes longer than a transfer.
            tracing::warn!(%error, "leadership transfer before shutdown failed");
        }
        self.features().node.set_stopping();
        if runtime::timeout(STOP_DEADLINE, self.features().raft.shutdown()).await.is_err() {
            tracing::warn!("raft did not stop in time");
        }
        // Wait until the current batch of entries is applied, so that the flush includes it and the next start need not
        // replay it.
        let mut applied = self.features().node.applied();
        let ended = async { while applied.changed().await.is_ok() {} };
        if runtime::timeout(STOP_DEADLINE, ended).await.is_err() {
            tracing::warn!("the apply thread did not stop in time");
        }
        let machine = self.features().node.machine().clone();
        let flushed = TypeConfig::spawn_blocking(move || {
            if let Err(error) = machine.attachment_files().save_totals() {
                // A warning is enough: the next start recounts the attachments.
                tracing::warn!(%error, "the attachment totals could not be saved");
            }
            if machine.bytes_since_flush() > REPLAYED_BYTES_MAX { machine.flush().map(drop) } else { Ok(()) }
        });
        await_flush(flushed).await
    }

    /// Flushes the state, so that the next start replays less. Call it before a shutdown, while the node still serves.
    pub async fn flush(&self) -> Result<(), OperateError> {
        let machine = self.features().node.machine().clone();
        await_flush(TypeConfig::spawn_blocking(move || machine.flush().map(drop))).await
    }

    /// Verifies all data once in the background. Skipped in the simulator, which has no threads and no bit rot.
    fn verify_data(&self) -> Result<(), StoreError> {
        if self.features().node.settings().apply_inline {
            return Ok(());
        }
        let node = Arc::downgrade(&self.features().node);
        let should_continue = move || node.upgrade().is_some_and(|node| !node.is_stopping());
        self.features().node.machine().verify_in_background(should_continue)
    }
}

/// Injects the leader-restore bug, if the simulation enables it for this process. Normally Raft demotes a restarted
/// leader. This function passes the node's stored, committed vote back to Raft, so the node leads again in the same
/// term without an election. With debug assertions, openraft panics instead if the log has an entry of that term.
async fn restore_leader<E: Engine>(raft: &RaftHandle<E>, log: &Log<E>, node: u64) {
    if !simulation::restores_leaders() {
        return;
    }
    if let Ok(Some(vote)) = log.vote()
        && vote.committed
        && vote.node == node
    {
        // Ignore the result. The call fails only if Raft has stopped, and the simulator reports a stopped Raft.
        drop(raft.vote(VoteRequest::new(raft_vote(vote), log.state().last.map(raft_log_id))).await);
    }
}

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes the error by value")]
fn storage(error: impl ToString) -> StartError {
    StartError::Storage(error.to_string())
}

/// Waits for a flush before a shutdown. A timeout is not an error: the next start replays the unflushed entries.
async fn await_flush(
    flush: impl Future<Output = io::Result<Result<(), StoreError>>> + Send,
) -> Result<(), OperateError> {
    let Ok(result) = runtime::timeout(STOP_DEADLINE, flush).await else {
        tracing::warn!("the state was not flushed in time");
        return Ok(());
    };
    let result = result.map_err(OperateError::failed)?;
    result.map_err(OperateError::failed)
}

fn myself(settings: &Settings) -> LocalIdentity {
    LocalIdentity {
        cluster: settings.cluster,
        epoch: settings.epoch,
        node: settings.node,
        incarnation: settings.incarnation,
        edge: settings.edge,
    }
}

/// Checks that the log and the state both belong to this node, are not fenced, and are consistent with each other.
fn check_data<E: Engine>(settings: &Settings, log: &Log<E>, machine: &Machine<E>) -> Result<(), StartError> {
    check_identity(settings, &log.identity(), &machine.identity())?;
    if let Some(reason) = machine.fence() {
        return Err(storage(reason));
    }
    store::check_together(log, machine).map_err(storage)
}

fn check_identity(settings: &Settings, log: &Identity, state: &Identity) -> Result<(), StartError> {
    let wanted = Identity {
        cluster: settings.cluster,
        epoch: settings.epoch,
        node: settings.node.0,
        incarnation: settings.incarnation,
        edge: settings.edge,
    };
    // Ignore the stored `edge` flag, because the certificate decides the node's role. This lets an edge node keep its
    // data when it gets a voter's certificate.
    let same = |found: &Identity| Identity { edge: wanted.edge, ..*found } == wanted;
    if !same(log) || !same(state) {
        return Err(StartError::Settings(format!(
            "the data belongs to node {} of cluster {}, epoch {}; the settings name node {} of cluster {}, epoch {}",
            log.node,
            log.cluster_text(),
            log.epoch,
            wanted.node,
            wanted.cluster_text(),
            wanted.epoch,
        )));
    }
    Ok(())
}
