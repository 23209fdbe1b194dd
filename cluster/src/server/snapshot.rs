//! Receives a snapshot from the leader. The sender may also be a former leader, if it began the transfer as leader.
//!
//! Invariant: only a complete, verified snapshot is installed. Verification runs on the blocking pool. A failed flush
//! stops the node.

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Incoming;
use openraft::raft::SnapshotResponse;
use openraft::type_config::TypeConfigExt as _;
use parking_lot::Mutex;
use store::{Engine, IncomingSnapshot, Manifest, StoreError, VerifiedSnapshot};
use tally::ids::NodeId;
use tally::units;
use tokio::sync::mpsc;

use crate::adapter::RaftHandle;
use crate::adapter::snapshot::{Snapshot, SnapshotData, meta};
use crate::disk::DiskMonitor;
use crate::equality::Equality;
use crate::local::LocalNode;
use crate::rpc::body::{Frames, PeerBody};
use crate::rpc::chunks::CHUNK_DEADLINE;
use crate::rpc::snapshot::OTHER_SENDER;
use crate::rpc::transfers::Transfers;
use crate::rpc::wire::snapshot::{CHUNK, Chunk, STATE};
use crate::runtime::{self, Instant};
use crate::space::DiskLevel;
use crate::types::{RaftMetrics, RaftVote, TypeConfig, store_vote};

type Response = SnapshotResponse<TypeConfig>;

/// Another node may start a new transfer only after the current sender has been silent for at least this long.
const SILENCE_MIN: Duration = Duration::from_secs(3);
/// Another node may start a new transfer only after the current sender has been silent for this many election timeouts,
/// and for at least `SILENCE_MIN`.
const SILENT_ELECTIONS: u64 = 10;

/// The snapshot transfer that this node is receiving. It accepts only one at a time.
struct IncomingTransfer<E: Engine> {
    sender: NodeId,
    active_at: Instant,
    /// Each running request of the sender holds a clone of this `Arc`, so the reference count shows whether a request
    /// is running.
    requests: Arc<()>,
    /// The snapshot being received. `None` while a request is using it.
    snapshot: Option<IncomingSnapshot<E>>,
}

/// Clones share the transfer.
#[derive(Clone)]
pub(crate) struct SnapshotReceiver<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    disk: Arc<DiskMonitor<E>>,
    equality: Arc<Equality<E>>,
    transfers: Arc<Transfers>,
    incoming: Arc<Mutex<Option<IncomingTransfer<E>>>>,
}

impl<E: Engine> SnapshotReceiver<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        disk: Arc<DiskMonitor<E>>,
        equality: Arc<Equality<E>>,
        transfers: Arc<Transfers>,
    ) -> Self {
        Self { raft, node, disk, equality, transfers, incoming: Arc::default() }
    }

    /// Handles a leader's offer. Returns the bytes already received for each file.
    pub(crate) async fn offer(&self, sender: NodeId, manifest: Bytes) -> Result<Vec<u64>, String> {
        if self.disk.pressure() >= DiskLevel::Critical {
            return Err("this node's disk is almost full".into());
        }
        self.refuse_while_split()?;
        let _running = self.admit(sender)?;
        let machine = self.node.machine().clone();
        let received = TypeConfig::spawn_blocking(move || {
            let manifest = Manifest::decode(&manifest).map_err(|error| error.to_string())?;
            let receiving = machine.receive_snapshot(manifest).map_err(|error| error.to_string())?;
            let files = receiving.manifest().files.iter();
            let offsets: Result<Vec<u64>, StoreError> =
                files.map(|file| receiving.offset(&file.name)).collect();
            offsets.map(|offsets| (receiving, offsets)).map_err(|error| error.to_string())
        });
        let (receiving, offsets) = received.await.map_err(|error| error.to_string())??;
        let resumed_bytes: u64 = offsets.iter().sum();
        let total_bytes = receiving.manifest().size();
        self.transfers.resumed(resumed_bytes);
        let id = &receiving.manifest().id;
        tracing::info!(
            id,
            bytes = total_bytes,
            there = resumed_bytes,
            "receiving a snapshot; bytes already here are not sent again"
        );
        self.put(sender, Some(receiving));
        Ok(offsets)
    }

    /// Refuses snapshots while the voters' states differ and no majority of the voters has the same state.
    fn refuse_while_split(&self) -> Result<(), String> {
        if self.equality.is_split() {
            return Err("states differ and none has a majority; nothing is installed".into());
        }
        Ok(())
    }

    pub(super) async fn chunk(&self, sender: NodeId, chunk: Chunk) -> Result<(), String> {
        let (mut receiving, _running) = self.take(sender, &chunk.snapshot)?;
        let bytes = units::to_u64(chunk.bytes.len());
        let node = Arc::clone(&self.node);
        let written = TypeConfig::spawn_blocking(move || {
            let position = usize::try_from(chunk.file).map_err(|error| error.to_string())?;
            let file =
                receiving.manifest().files.get(position).ok_or("there is no such file in the manifest")?;
            let name = file.name.clone();
            receiving.write(&name, chunk.offset, &chunk.bytes).map_err(|error| refusal(&node, &error))?;
            Ok::<_, String>(receiving)
        });
        // A failed write ends the transfer. The next offer resumes from what is on disk.
        self.put(sender, Some(written.await.map_err(|error| error.to_string())??));
        self.transfers.received(bytes);
        Ok(())
    }

    /// Starts a task that writes a stream of chunks, and answers each. The stream belongs to the sender's last offer.
    pub(super) fn stream(&self, sender: NodeId, body: Incoming) -> Result<PeerBody, String> {
        let offer = self.offer_of(sender).ok_or("no snapshot is being received here; offer it again")?;
        let (answers, answered) = mpsc::channel(1);
        let receiver = self.clone();
        runtime::spawn(async move {
            if let Err(error) = receiver.write_stream(sender, &offer, Frames::new(body), &answers).await {
                tracing::warn!(
                    peer = sender.0,
                    error,
                    "a snapshot chunk was refused; the sender offers it again"
                );
            }
        });
        Ok(PeerBody::Stream(answered))
    }

    /// Reads one chunk at a time, so HTTP/2's window bounds the rest. Ends without an error if the stream breaks.
    async fn write_stream(
        &self,
        sender: NodeId,
        offer: &Weak<()>,
        mut frames: Frames,
        answers: &mpsc::Sender<Bytes>,
    ) -> Result<(), String> {
        while let Ok(Ok(Some(frame))) = runtime::timeout(CHUNK_DEADLINE, frames.next()).await {
            // A broken stream can still hold chunks when the next offer arrives. They must not disturb that transfer.
            if self.node.should_stop() || !self.offer_of(sender).is_some_and(|current| current.ptr_eq(offer))
            {
                break;
            }
            self.chunk(sender, CHUNK.decode(frame).map_err(|error| error.to_string())?).await?;
            // If the sender is gone, the chunks that have arrived are still written.
            if runtime::timeout(CHUNK_DEADLINE, answers.send(STATE.encode(&Vec::new()))).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Identifies the offer that began the current transfer, if that is from `sender`.
    fn offer_of(&self, sender: NodeId) -> Option<Weak<()>> {
        let incoming = self.incoming.lock();
        incoming
            .as_ref()
            .filter(|incoming| incoming.sender == sender)
            .map(|incoming| Arc::downgrade(&incoming.requests))
    }

    /// Verifies the complete snapshot and passes it to Raft.
    pub(super) async fn finish(
        &self,
        sender: NodeId,
        id: String,
        vote: RaftVote,
    ) -> Result<Response, String> {
        self.refuse_while_split()?;
        let (receiving, _running) = self.take(sender, &id)?;
        let node = Arc::clone(&self.node);
        let verify = move || receiving.finish().map_err(|error| refusal(&node, &error));
        let received: VerifiedSnapshot<E> =
            TypeConfig::spawn_blocking(verify).await.map_err(|error| error.to_string())??;
        let meta = meta(&received.manifest().meta).map_err(|error| error.to_string())?;
        let snapshot = Snapshot { meta, snapshot: SnapshotData::Received(Box::new(received)) };
        let installed = self.raft.install_full_snapshot(self.vote_for_install(vote).await, snapshot).await;
        // Mark this sender as active, so that other senders are refused a little longer. That gives them time to
        // request this node's status and learn that it has installed a snapshot.
        self.put(sender, None);
        installed.map_err(|error| error.to_string())
    }

    /// Returns the vote with which to install the snapshot: the sender's, or that of a later leader. A snapshot holds
    /// only committed entries, so any later leader could have sent it. If an election is running, waits for it to end,
    /// because Raft would discard the snapshot during an election.
    async fn vote_for_install(&self, sent: RaftVote) -> RaftVote {
        let decided = |metrics: &RaftMetrics| metrics.vote <= sent || store_vote(&metrics.vote).committed;
        let metrics = self.raft.wait(Some(self.silence_max())).metrics(decided, "a leader is known").await;
        match metrics.map(|metrics| metrics.vote) {
            Ok(own) if own > sent && store_vote(&own).node != self.node.id().0 => own,
            Ok(_) | Err(_) => sent,
        }
    }

    fn silence_max(&self) -> Duration {
        SILENCE_MIN.max(Duration::from_millis(SILENT_ELECTIONS * self.node.timers().election_min_ms))
    }

    /// Accepts a transfer from `sender`. Refuses it while another sender is active, because a new transfer would delete
    /// the files received so far.
    fn admit(&self, sender: NodeId) -> Result<Arc<()>, String> {
        let mut incoming = self.incoming.lock();
        let is_active = |incoming: &IncomingTransfer<E>| {
            Arc::strong_count(&incoming.requests) > 1
                || runtime::since(incoming.active_at) < self.silence_max()
        };
        if incoming.as_ref().is_some_and(|incoming| incoming.sender != sender && is_active(incoming)) {
            return Err(OTHER_SENDER.to_owned());
        }
        let requests = Arc::new(());
        *incoming = Some(IncomingTransfer {
            sender,
            active_at: runtime::now(),
            requests: Arc::clone(&requests),
            snapshot: None,
        });
        Ok(requests)
    }

    /// Stores the partly received snapshot. Does nothing unless the current transfer is still from `sender`.
    fn put(&self, sender: NodeId, snapshot: Option<IncomingSnapshot<E>>) {
        if let Some(incoming) = self.incoming.lock().as_mut().filter(|incoming| incoming.sender == sender) {
            incoming.active_at = runtime::now();
            incoming.snapshot = snapshot;
        }
    }

    /// Takes the incoming snapshot, so that only one request works on it. The sender must match as well as the id,
    /// because two senders may use one id for different files.
    fn take(&self, sender: NodeId, id: &str) -> Result<(IncomingSnapshot<E>, Arc<()>), String> {
        let mut incoming = self.incoming.lock();
        if let Some(incoming) = incoming.as_mut()
            && incoming.sender == sender
            && let Some(snapshot) = incoming.snapshot.take_if(|receiving| receiving.manifest().id == id)
        {
            return Ok((snapshot, Arc::clone(&incoming.requests)));
        }
        Err(format!("snapshot {id} is not being received here; offer it again"))
    }
}

/// Converts a store error into the refusal text for the sender, and stops this node if it must. Call it on the
/// blocking thread: the async handler does not continue if the sender cancels its request.
fn refusal<E: Engine>(node: &LocalNode<E>, error: &StoreError) -> String {
    node.note_failure(error);
    error.to_string()
}
