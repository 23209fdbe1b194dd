//! openraft's state machine trait, implemented on the store's state.
//!
//! Invariant: a response is sent only after its effects are visible. The snapshot returned to openraft
//! covers every purged log entry.

use std::io;

use futures_util::{Stream, StreamExt as _};
use openraft::OptionalSend;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::TypeConfigExt as _;
use store::{Engine, Log};

use super::entry::store_entry;
use super::snapshot::{Builder, Snapshot, SnapshotData, built, copy, stored_membership};
use crate::apply::{ApplyWorker, Round};
use crate::types::{RaftLogId, RaftSnapshotMeta, RaftStoredMembership, TypeConfig, raft_log_id};

/// Maximum number of entries in one batch. Bounds the entries in memory and the latency of the batch's first entry.
/// The state machine splits a batch further, by its work.
const ROUND_ENTRIES_MAX: usize = 1_024;
const ROUND_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Applies committed entries in batches through the [`ApplyWorker`].
pub(crate) struct StateMachine<E: Engine> {
    pub(crate) worker: ApplyWorker<E>,
    pub(crate) log: Log<E>,
}

impl<E: Engine> RaftStateMachine<TypeConfig> for StateMachine<E> {
    type SnapshotData = SnapshotData<E>;
    type SnapshotBuilder = Builder<E>;

    async fn applied_state(&mut self) -> io::Result<(Option<RaftLogId>, RaftStoredMembership)> {
        let applied = self.worker.machine().applied();
        let membership = stored_membership(applied.membership_id, applied.membership.as_ref());
        Ok((applied.id.map(raft_log_id), membership.map_err(io::Error::other)?))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let mut round = Round::default();
        while let Some(entry) = entries.next().await {
            let (entry, responder) = entry?;
            let entry = store_entry(entry);
            round.bytes += entry.payload.size();
            round.entries.push(entry);
            round.responders.push(responder);
            if round.entries.len() >= ROUND_ENTRIES_MAX || round.bytes >= ROUND_BYTES_MAX {
                self.worker.apply(std::mem::take(&mut round)).await?;
            }
        }
        self.worker.apply(round).await
    }

    async fn get_snapshot_builder(&mut self) -> Builder<E> {
        Builder::Building(self.worker.machine().clone())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Builder<E>> {
        if force {
            return Some(self.get_snapshot_builder().await);
        }
        self.worker.machine().current_snapshot().map(Builder::Built)
    }

    async fn install_snapshot(&mut self, _meta: &RaftSnapshotMeta, data: SnapshotData<E>) -> io::Result<()> {
        match data {
            SnapshotData::Received(received) => self.worker.install(*received).await,
            // A snapshot built by another state machine in this process is copied and verified like a received one.
            SnapshotData::Built(handle) => {
                self.worker.install(copy(self.worker.machine().clone(), handle).await?).await
            }
            SnapshotData::Missing(why) => Err(io::Error::other(why)),
        }
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot<E>>> {
        let machine = self.worker.machine().clone();
        let Some(purged) = self.log.state().purged else {
            return machine.current_snapshot().map(built).transpose();
        };
        // The snapshot must cover all purged entries. Otherwise a follower could not continue from the log, and at
        // startup openraft would try to purge an entry that is already gone. Build a new snapshot if none covers them.
        // That can happen after a damaged snapshot is removed.
        match TypeConfig::spawn_blocking(move || machine.snapshot_through(purged)).await? {
            Ok(whole) => built(whole).map(Some),
            Err(error) => {
                let (_, last_membership) = self.applied_state().await?;
                let meta = RaftSnapshotMeta { last_log_id: Some(raft_log_id(purged)), last_membership };
                Ok(Some(Snapshot { meta, snapshot: SnapshotData::Missing(error.to_string()) }))
            }
        }
    }
}
