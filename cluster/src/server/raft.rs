//! Handlers for Raft's own requests: appends, heartbeats, votes, leadership transfers and fencing.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use hyper::body::Incoming;
use openraft::raft::{AppendError, AppendResult};
use parking_lot::Mutex;
use store::Engine;
use store::restore::LOST_ENTRY;
use tokio::sync::mpsc;

use super::history;
use super::refusal::Refusal;
use crate::adapter::RaftHandle;
use crate::disk::DiskMonitor;
use crate::freshness::{Freshness, Pulse};
use crate::leadership::drain::LeaderContact;
use crate::local::LocalNode;
use crate::rpc::body::{Frames, PeerBody};
use crate::rpc::wire;
use crate::rpc::wire::append::Append;
use crate::runtime;
use crate::settings::FRAMES_IN_FLIGHT_MAX;
use crate::types::TypeConfig;

/// Longest wait for Raft to stop on a fenced node.
const STOP_DEADLINE: Duration = Duration::from_secs(10);

/// Passes requests to the local Raft, and records what they say about the leader.
pub(crate) struct RaftHandlers<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    freshness: Arc<Freshness>,
    disk: Arc<DiskMonitor<E>>,
    contact: Arc<LeaderContact>,
}

impl<E: Engine> RaftHandlers<E> {
    pub(crate) const fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        freshness: Arc<Freshness>,
        disk: Arc<DiskMonitor<E>>,
        contact: Arc<LeaderContact>,
    ) -> Self {
        Self { raft, node, freshness, disk, contact }
    }

    /// Serves a stream of appends. Each response is sent once its entries are durable.
    pub(super) fn stream(self: &Arc<Self>, body: Incoming) -> PeerBody {
        let (answers, receiver) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
        let responder = Arc::clone(self);
        // Each append carries a `Pulse`, which says how current the leader's data is. Use it only after Raft accepts
        // the append.
        let pulse = Arc::new(Mutex::new(Pulse::default()));
        let latest = Arc::clone(&pulse);
        let reader = Arc::clone(self);
        let requests = futures_util::stream::unfold(Frames::new(body), move |mut frames| {
            let latest = Arc::clone(&latest);
            let reader = Arc::clone(&reader);
            async move {
                let frame = frames.next().await.ok().flatten()?;
                let append = reader.admit(frame).await?;
                *latest.lock() = append.pulse;
                Some((append.request, frames))
            }
        });
        runtime::spawn(async move {
            let mut results = std::pin::pin!(responder.raft.stream_append(requests));
            while let Some(Ok(result)) = results.next().await {
                let pulse = *pulse.lock();
                responder.note_leader(&result, pulse);
                let stamp = responder.freshness.stamp();
                if answers.send(wire::append::encode_response(&result, stamp)).await.is_err() {
                    break;
                }
            }
        });
        PeerBody::Stream(receiver)
    }

    /// Decodes the next append of a stream. Returns `None` if the stream must be closed.
    async fn admit(&self, frame: Bytes) -> Option<Append> {
        let append = match self.read_append(frame) {
            Ok(append) => append,
            Err(Refusal(_, error)) => {
                tracing::warn!(error, "closing a stream of entries that this node refuses");
                return None;
            }
        };
        if !self.disk.accepts(&append.request.entries) {
            // The disk is full, which is already logged. Pause before closing the stream, because the leader retries
            // as soon as it closes. Keep the pause short, or the leader would consider the link dead.
            let pause_ms = self.node.settings().timers.election_min_ms / 2;
            runtime::sleep(Duration::from_millis(pause_ms)).await;
            return None;
        }
        self.contact.note();
        Some(append)
    }

    /// Decodes an append or a heartbeat. Fences this node if the sender has another history.
    fn read_append(&self, frame: Bytes) -> Result<Append, Refusal> {
        let Append { request, pulse } = wire::append::decode_request(frame)?;
        if let Err(error) = history::check(&self.node, &request) {
            self.node.note_failure(&error);
        }
        match self.node.machine().fence() {
            Some(reason) => Err(Refusal::unavailable(reason)),
            None => Ok(Append { request, pulse }),
        }
    }

    pub(super) async fn heartbeat(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let Append { request, pulse } = self.read_append(frame)?;
        self.contact.note();
        let vote = request.vote;
        let result = self.raft.append_entries(request).await.map_err(Refusal::unavailable)?;
        self.note_leader(&result, pulse);
        tracing::trace!(%vote, "heartbeat");
        Ok(wire::append::encode_response(&result, self.freshness.stamp()))
    }

    pub(super) async fn vote(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let frame = wire::vote::REQUEST.decode(frame)?;
        let request = if frame.transfer {
            // Read this node's vote from Raft, because the metrics may lag. Raft checks that vote again when it handles
            // the request.
            let own = self.raft.with_raft_state(|state| *state.vote_ref()).await;
            frame.request_at(own.map_err(Refusal::unavailable)?)
        } else {
            frame.request()
        };
        let response = self.raft.vote(request).await.map_err(Refusal::unavailable)?;
        Ok(wire::vote::RESPONSE.encode(&response))
    }

    pub(super) async fn pre_vote(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let request = wire::vote::REQUEST.decode(frame)?.request();
        // Raft refuses if the leader is heard meanwhile.
        let delay = self.node.peers().latency().pre_vote_delay();
        if !delay.is_zero() {
            runtime::sleep(delay).await;
        }
        let response = self.raft.pre_vote(request).await.map_err(Refusal::unavailable)?;
        Ok(wire::vote::RESPONSE.encode(&response))
    }

    /// Handles the leader's announcement of a leadership transfer.
    pub(super) async fn take_over(&self, frame: Bytes) -> Result<Bytes, Refusal> {
        let request = wire::vote::TRANSFER_REQUEST.decode(frame)?;
        if self.node.machine().is_quarantined() {
            return Err(Refusal::unavailable("this node's state is quarantined; it may not lead"));
        }
        let response = self.raft.handle_transfer_leader(request).await.map_err(Refusal::unavailable)?;
        Ok(wire::vote::TRANSFER_RESPONSE.encode(&response))
    }

    /// Handles a leader's report that this node lost an acknowledged entry. If the local log really lacks the entry,
    /// this node cannot be trusted and stops. Returns the last local index.
    pub(super) async fn fenced_by_leader(&self, index: u64) -> u64 {
        let last = self.node.log().state().last.map_or(0, |id| id.index);
        if last < index && self.node.machine().fence().is_none() {
            self.node.machine().set_fence(&format!(
                "entry {index} {LOST_ENTRY}, the log ends at {last}: this data must not be used \
                 any more; move it away and rejoin under a new number. If a majority is affected, follow \
                 docs/operating/rolled-back.md"
            ));
            tracing::error!(index, last, "the leader reports that this node lost entries; this node stops");
            if runtime::timeout(STOP_DEADLINE, self.raft.shutdown()).await.is_err() {
                tracing::warn!("raft did not stop in time");
            }
        }
        last
    }

    /// Uses the sender's `Pulse` to record how fresh this node's state is, unless Raft rejected the sender as a stale
    /// leader.
    fn note_leader(&self, result: &AppendResult<TypeConfig>, pulse: Pulse) {
        if !matches!(result, Err(AppendError::HigherVote(_))) {
            self.freshness.count(pulse);
            self.node.peers().latency().record_leader();
        }
    }
}
