//! openraft's snapshot types and builder, implemented on the store's snapshots.
//!
//! Invariant: only complete local snapshots are sent. Only completely received and verified snapshots are installed.

use std::io;
use std::time::Duration;

use openraft::RaftSnapshotBuilder;
use openraft::type_config::TypeConfigExt as _;
use store::{Engine, LogId, Machine, SnapshotHandle, VerifiedSnapshot};
use tally::units;

use crate::rpc::wire::{self, WireError};
use crate::settings::SNAPSHOT_CHUNK_BYTES;
use crate::types::{RaftMembership, RaftSnapshotMeta, RaftStoredMembership, TypeConfig, raft_log_id};

/// Pause after a snapshot could not be built. An attempt can read the whole state before it fails.
pub(crate) const SNAPSHOT_RETRY: Duration = Duration::from_secs(30);

pub(crate) enum SnapshotData<E: Engine> {
    /// A snapshot that this node built to send to a peer.
    Built(SnapshotHandle<E>),
    /// Received and verified, to be installed.
    Received(Box<VerifiedSnapshot<E>>),
    /// Stands for a snapshot that could not be built. openraft would stop the node if it got none.
    Missing(String),
}

pub(crate) type Snapshot<E> = openraft::type_config::alias::SnapshotOf<TypeConfig, SnapshotData<E>>;

pub(crate) fn meta(meta: &store::SnapshotMeta) -> io::Result<RaftSnapshotMeta> {
    let membership = stored_membership(meta.membership_id, meta.membership.as_ref());
    Ok(RaftSnapshotMeta {
        last_log_id: meta.applied.map(raft_log_id),
        last_membership: membership.map_err(io::Error::other)?,
    })
}

/// Decodes the membership stored in the state, with its log id.
pub(crate) fn stored_membership(
    id: Option<LogId>,
    membership: Option<&bytes::Bytes>,
) -> Result<RaftStoredMembership, WireError> {
    let membership = match membership {
        Some(bytes) => wire::membership::decode(bytes)?,
        None => RaftMembership::default(),
    };
    Ok(RaftStoredMembership::new(id.map(raft_log_id), membership))
}

/// Wraps a local snapshot for openraft.
pub(crate) fn built<E: Engine>(handle: SnapshotHandle<E>) -> io::Result<Snapshot<E>> {
    let meta = meta(&handle.manifest().meta)?;
    Ok(Snapshot { meta, snapshot: SnapshotData::Built(handle) })
}

/// Copies a snapshot from another state machine in this process, with the same verification as over the network.
pub(crate) async fn copy<E: Engine>(
    machine: Machine<E>,
    handle: SnapshotHandle<E>,
) -> io::Result<VerifiedSnapshot<E>> {
    let copied = TypeConfig::spawn_blocking(move || {
        let manifest = handle.manifest().clone();
        let mut receiving = machine.receive_snapshot(manifest.clone())?;
        for file in &manifest.files {
            let mut offset = receiving.offset(&file.name)?;
            while offset < file.size {
                let bytes = handle.read(&file.name, offset, SNAPSHOT_CHUNK_BYTES)?;
                receiving.write(&file.name, offset, &bytes)?;
                if bytes.is_empty() {
                    // The file ended early. No error is needed here, because the final verification detects that.
                    break;
                }
                offset += units::to_u64(bytes.len());
            }
        }
        receiving.finish()
    });
    copied.await?.map_err(io::Error::other)
}

/// Hands a snapshot to openraft, which stops the node if that fails.
pub(crate) enum Builder<E: Engine> {
    /// Returns a snapshot that `housekeeping` has built.
    Built(SnapshotHandle<E>),
    /// Builds one on the blocking pool.
    Building(Machine<E>),
}

impl<E: Engine> RaftSnapshotBuilder<TypeConfig> for Builder<E> {
    type SnapshotData = SnapshotData<E>;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot<E>> {
        let machine = match self {
            Self::Built(handle) => return built(handle.clone()),
            Self::Building(machine) => machine.clone(),
        };
        let handle =
            TypeConfig::spawn_blocking(move || machine.build_snapshot()).await?.map_err(io::Error::other)?;
        built(handle)
    }
}
