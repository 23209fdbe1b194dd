//! [`Cluster`], the facade through which other crates use this one. Its methods delegate to the components in
//! `features`, and no component depends on the facade.
//!
//! Invariant: clones refer to the same node. No method blocks the caller's thread on disk I/O.

mod data;
mod features;
mod operate;
pub(crate) mod start;
mod status;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use store::{Engine, Log, Machine, View};
use tally::ids::{LogTime, NodeId};
use tokio::sync::watch;

use self::features::Features;
use crate::dial::{BoxedIo, PeerIdentity};
use crate::error::OperateError;
use crate::runtime;
use crate::server::PeerServer;
use crate::settings::Settings;

/// Raft counts as idle when log and state stay unchanged for `QUIET`. `wait_quiet` gives up after `QUIET_DEADLINE`.
const QUIET: Duration = Duration::from_millis(15);
const QUIET_DEADLINE: Duration = Duration::from_millis(100);

/// One node of the cluster.
pub struct Cluster<E: Engine> {
    inner: Arc<Inner<E>>,
}

struct Inner<E: Engine> {
    features: Features<E>,
    server: Arc<PeerServer<E>>,
}

impl<E: Engine> Clone for Cluster<E> {
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner) }
    }
}

impl<E: Engine> Cluster<E> {
    pub fn settings(&self) -> &Settings {
        self.features().node.settings()
    }

    pub fn now(&self) -> LogTime {
        self.features().node.now()
    }

    /// Returns the newest view of the local state, without waiting.
    pub fn view(&self) -> View<E> {
        self.features().node.view()
    }

    /// The state machine. Callers use it for state hashes, snapshots and the list of changed regions.
    pub fn machine(&self) -> &Machine<E> {
        self.features().node.machine()
    }

    /// The Raft log, for metrics.
    pub fn log(&self) -> &Log<E> {
        self.features().node.log()
    }

    pub fn applied(&self) -> watch::Receiver<u64> {
        self.features().node.applied()
    }

    pub fn applied_index(&self) -> u64 {
        self.features().node.applied_index()
    }

    /// The last known leader. It may have been deposed since.
    pub fn leader(&self) -> Option<NodeId> {
        self.features().node.leader()
    }

    /// Whether this node considers itself the leader.
    pub fn is_leader(&self) -> bool {
        self.features().node.is_leader()
    }

    /// Whether this node has recovered from its last stop: it has applied every entry that it may have acknowledged
    /// before.
    pub fn is_recovered(&self) -> bool {
        self.features().node.is_recovered()
    }

    /// Returns the reason if this node has failed permanently. The process must then exit.
    pub fn failure(&self) -> Option<String> {
        self.features().node.failure()
    }

    /// Resolves with the reason once Raft has stopped, through [`Cluster::shutdown`] or a failure.
    pub async fn stopped(&self) -> String {
        self.features().node.stopped().await
    }

    /// Serves an accepted peer connection until it closes. `identity` comes from the peer's certificate, and requests
    /// that contradict it are refused.
    pub fn serve_peer(
        &self,
        io: BoxedIo,
        identity: PeerIdentity,
    ) -> impl Future<Output = ()> + Send + 'static {
        self.inner.server.serve(io, identity)
    }

    /// Sets this node's copy of a secret that its peers may read. It stays in memory, and is never written to the log.
    pub fn offer_secret(&self, copy: Bytes) {
        self.features().secret.offer(copy);
    }

    /// The copies that peers have set with [`Self::offer_secret`]. Leaves out a peer that is silent for a second.
    pub async fn secrets_of_peers(&self) -> Vec<Bytes> {
        self.features().secret.copies_of_peers().await
    }

    /// Waits until peers ask for this node's report.
    pub async fn report_requests(&self) -> Vec<crate::ReportRequest> {
        self.features().reports.requests().await
    }

    /// The peers' answers to [`Self::report_requests`]. Leaves out a peer that is silent for four seconds.
    pub async fn reports_of_peers(&self) -> Vec<Bytes> {
        self.features().reports.of_peers().await
    }

    /// Closes all peer connections, inbound and outbound. On reconnecting, both sides present their certificates again,
    /// so a peer with an untrusted certificate loses access.
    pub fn reconnect(&self) {
        self.features().node.peers().reset();
        self.inner.server.close_connections();
    }

    /// Waits until this node has applied everything that it may have acknowledged before its last stop.
    pub async fn wait_ready(&self, deadline: Duration) -> Result<(), OperateError> {
        if self.features().node.wait_recovered(deadline).await {
            return Ok(());
        }
        Err(OperateError::Unavailable(texts::verbatim(self.not_ready_reason())))
    }

    fn not_ready_reason(&self) -> String {
        let status = self.status();
        let silent = status.members.iter().filter(|member| !member.reachable);
        let silent: Vec<String> = silent
            .map(|silent| format!("node {} ({})", silent.member.id.0, silent.member.peer_address))
            .collect();
        let received = self.snapshot_bytes().received;
        match status.leader {
            _ if status.members.is_empty() && received > 0 => {
                format!("receiving a snapshot, {received} bytes so far")
            }
            _ if status.members.is_empty() => {
                "waiting for the first contact from the cluster; a new one is founded by node 1".to_owned()
            }
            _ if !silent.is_empty() => format!("waiting for a leader; no answer from {}", silent.join(", ")),
            None => "waiting for a leader".to_owned(),
            Some(leader) => format!("catching up with leader {}, at index {}", leader.0, status.applied),
        }
    }

    /// Waits until Raft has processed the requests of closed peer connections. Call it before a shutdown, because
    /// openraft logs an error for each request that it drops.
    pub async fn wait_quiet(&self) {
        let reached = || {
            let metrics = self.features().node.metrics();
            (metrics.last_log_index, metrics.last_applied.map(|id| id.index))
        };
        let quiet = async {
            let mut before = reached();
            loop {
                runtime::sleep(QUIET).await;
                let now = reached();
                if now == before && self.features().node.log().oldest_unsynced_ms() == 0 {
                    return;
                }
                before = now;
            }
        };
        if runtime::timeout(QUIET_DEADLINE, quiet).await.is_err() {
            tracing::debug!("raft was still busy at the shutdown deadline");
        }
    }

    pub(crate) fn features(&self) -> &Features<E> {
        &self.inner.features
    }
}
