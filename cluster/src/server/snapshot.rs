//! Receives a snapshot from the leader.
//!
//! Invariant: a snapshot is installed only after it is complete and verified on the blocking pool. A failed flush
//! stops the node.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use openraft::raft::SnapshotResponse;
use openraft::type_config::TypeConfigExt as _;
use store::{Engine, IncomingSnapshot, Manifest, StoreError, VerifiedSnapshot};
use tally::units;

use crate::adapter::RaftHandle;
use crate::adapter::snapshot::{Snapshot, SnapshotData, meta};
use crate::disk::DiskMonitor;
use crate::equality::Equality;
use crate::local::LocalNode;
use crate::rpc::transfers::Transfers;
use crate::rpc::wire::snapshot::Chunk;
use crate::space::DiskLevel;
use crate::types::{RaftVote, TypeConfig};

type Response = SnapshotResponse<TypeConfig>;

/// Writes the chunks of an incoming snapshot, and installs it.
pub(crate) struct SnapshotReceiver<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    disk: Arc<DiskMonitor<E>>,
    equality: Arc<Equality<E>>,
    transfers: Arc<Transfers>,
    /// There is at most one.
    incoming: Mutex<Option<IncomingSnapshot<E>>>,
}

impl<E: Engine> SnapshotReceiver<E> {
    pub(crate) fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        disk: Arc<DiskMonitor<E>>,
        equality: Arc<Equality<E>>,
        transfers: Arc<Transfers>,
    ) -> Self {
        Self { raft, node, disk, equality, transfers, incoming: Mutex::new(None) }
    }

    /// Handles a leader's offer. Returns the bytes already received for each file.
    pub(crate) async fn offer(&self, manifest: Bytes) -> Result<Vec<u64>, String> {
        if self.disk.room() >= DiskLevel::Critical {
            return Err("this node's disk is almost full".into());
        }
        self.refuse_while_split()?;
        let machine = self.node.machine().clone();
        let settings = self.node.settings();
        let (cluster, epoch) = (settings.cluster, settings.epoch);
        let received = TypeConfig::spawn_blocking(move || {
            let manifest = Manifest::decode(&manifest).map_err(|error| error.to_string())?;
            if manifest.meta.cluster != cluster || manifest.meta.epoch != epoch {
                return Err("the snapshot is of another cluster or epoch".into());
            }
            let (found, newest) = (manifest.meta.level, machine.levels().newest);
            if found > newest {
                return Err(format!("the snapshot is of level {found}, this release reads up to {newest}"));
            }
            let receiving = machine.receive_snapshot(manifest).map_err(|error| error.to_string())?;
            let files = receiving.manifest().files.iter();
            let offsets: Result<Vec<u64>, StoreError> =
                files.map(|file| receiving.offset(&file.name)).collect();
            offsets.map(|offsets| (receiving, offsets)).map_err(|error| error.to_string())
        });
        let (receiving, offsets) = received.await.map_err(|error| error.to_string())??;
        let (there, whole) =
            (offsets.iter().fold(0, |sum: u64, here| sum.saturating_add(*here)), receiving.manifest().size());
        self.transfers.resumed(there);
        let id = &receiving.manifest().id;
        tracing::info!(
            id,
            bytes = whole,
            there,
            "receiving a snapshot; bytes already here are not sent again"
        );
        self.put(receiving);
        Ok(offsets)
    }

    /// Refuses snapshots while it is unknown which state is correct.
    fn refuse_while_split(&self) -> Result<(), String> {
        if self.equality.is_split() {
            return Err("states differ and none has a majority; nothing is installed".into());
        }
        Ok(())
    }

    /// Writes one chunk.
    pub(super) async fn chunk(&self, chunk: Chunk) -> Result<(), String> {
        let mut receiving = self.take(&chunk.snapshot)?;
        let bytes = units::to_u64(chunk.bytes.len());
        let node = Arc::clone(&self.node);
        let written = TypeConfig::spawn_blocking(move || {
            let place = usize::try_from(chunk.file).map_err(|error| error.to_string())?;
            let file =
                receiving.manifest().files.get(place).ok_or("there is no such file in the manifest")?;
            let name = file.name.clone();
            receiving.write(&name, chunk.offset, &chunk.bytes).map_err(|error| refusal(&node, &error))?;
            Ok::<_, String>(receiving)
        });
        // A failed write ends the transfer. The next offer resumes from what is on disk.
        self.put(written.await.map_err(|error| error.to_string())??);
        self.transfers.received(bytes);
        Ok(())
    }

    /// Verifies the complete snapshot and passes it to Raft.
    pub(super) async fn finish(&self, id: String, vote: RaftVote) -> Result<Response, String> {
        self.refuse_while_split()?;
        let receiving = self.take(&id)?;
        let node = Arc::clone(&self.node);
        let verify = move || receiving.finish().map_err(|error| refusal(&node, &error));
        let received: VerifiedSnapshot<E> =
            TypeConfig::spawn_blocking(verify).await.map_err(|error| error.to_string())??;
        let meta = meta(&received.manifest().meta).map_err(|error| error.to_string())?;
        let snapshot = Snapshot { meta, snapshot: SnapshotData::Received(Box::new(received)) };
        let installed = self.raft.install_full_snapshot(vote, snapshot).await;
        installed.map_err(|error| error.to_string())
    }

    fn put(&self, receiving: IncomingSnapshot<E>) {
        *self.incoming.lock().unwrap_or_else(PoisonError::into_inner) = Some(receiving);
    }

    /// Takes the snapshot with this id, so that only one caller works on it.
    fn take(&self, id: &str) -> Result<IncomingSnapshot<E>, String> {
        let mut inbox = self.incoming.lock().unwrap_or_else(PoisonError::into_inner);
        let found = inbox.take_if(|receiving| receiving.manifest().id == id);
        found.ok_or_else(|| format!("snapshot {id} is not being received here; offer it again"))
    }
}

/// The text for the sender. Stops the node after a failed flush. Call it on the blocking thread, because the sender may
/// cancel its request.
fn refusal<E: Engine>(node: &LocalNode<E>, error: &StoreError) -> String {
    if matches!(error, StoreError::FlushFailed { .. }) {
        node.set_failed_flush(error.to_string());
    }
    error.to_string()
}
