//! openraft's storage test suite, run on both engines.

use std::io;
use std::marker::PhantomData;

use futures_util::{Stream, StreamExt as _, stream};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::{EntryPayload, OptionalSend};
use store::engine::Disk;
use store::{Engine, MemoryDisk, RocksDisk};

use super::harness::{identity, settings};
use crate::adapter::log_store::LogStore;
use crate::adapter::snapshot::{Builder as SnapshotBuilder, Snapshot, SnapshotData};
use crate::adapter::state_machine::StateMachine;
use crate::apply::ApplyWorker;
use crate::types::{RaftEntry, RaftLogId, RaftSnapshotMeta, RaftStoredMembership, TypeConfig};

/// Wraps the state machine for openraft's test suite, and fills the gaps in the suite's log indexes with blank entries.
/// A real log has no gaps, and the store refuses them.
struct Gapless<E: Engine>(StateMachine<E>);

impl<E: Engine> RaftStateMachine<TypeConfig> for Gapless<E> {
    type SnapshotData = SnapshotData<E>;
    type SnapshotBuilder = SnapshotBuilder<E>;

    async fn applied_state(&mut self) -> io::Result<(Option<RaftLogId>, RaftStoredMembership)> {
        self.0.applied_state().await
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let (applied, _) = self.0.applied_state().await?;
        let mut next = applied.map(|id| id.index + 1);
        let blank = |log_id| Ok((RaftEntry { log_id, payload: EntryPayload::Blank }, None));
        let gapless = entries.flat_map(move |item| {
            let mut items = Vec::new();
            if let Ok((entry, _)) = &item {
                let id = entry.log_id;
                let missing = next.unwrap_or(id.index)..id.index;
                items.extend(missing.map(|index| blank(RaftLogId { index, ..id })));
                next = Some(id.index + 1);
            }
            items.push(item);
            stream::iter(items)
        });
        self.0.apply(gapless).await
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder<E> {
        self.0.get_snapshot_builder().await
    }

    async fn install_snapshot(&mut self, meta: &RaftSnapshotMeta, data: SnapshotData<E>) -> io::Result<()> {
        self.0.install_snapshot(meta, data).await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot<E>>> {
        self.0.get_current_snapshot().await
    }
}

struct Builder<D, F>(F, PhantomData<fn() -> D>);

/// Keeps an engine's temporary directory alive until the test ends.
type Guard = Option<tempfile::TempDir>;

impl<D, F> StoreBuilder<TypeConfig, LogStore<D::Engine>, Gapless<D::Engine>, Guard> for Builder<D, F>
where
    D: Disk,
    F: Fn() -> (Guard, D) + Send + Sync,
{
    async fn build(
        &self,
    ) -> Result<(Guard, LogStore<D::Engine>, Gapless<D::Engine>), openraft::StorageError<TypeConfig>> {
        let (guard, disk) = (self.0)();
        let (log, machine) =
            store::create_on(&disk, &identity(&settings(1)), store::Options::default()).unwrap();
        let worker = ApplyWorker::new(machine.clone(), false).unwrap();
        let latency = crate::latency::Latency::new(&settings(1)).into();
        Ok((guard, LogStore { log: log.clone(), machine, latency }, Gapless(StateMachine { worker, log })))
    }
}

async fn run_suite<D: Disk>(disk: impl Fn() -> (Guard, D) + Send + Sync + 'static) {
    let builder = Builder::<D, _>(disk, PhantomData);
    Suite::<TypeConfig, _, _, _, _>::test_all(builder).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn memory_engine_passes_openraft_storage_suite() {
    run_suite(|| (None, MemoryDisk::new())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rocksdb_passes_openraft_storage_suite() {
    run_suite(|| {
        let directory = tempfile::tempdir().unwrap();
        let disk = RocksDisk::new(directory.path());
        (Some(directory), disk)
    })
    .await;
}
