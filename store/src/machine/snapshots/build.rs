//! Builds a snapshot of the current state.

use super::describe;
use crate::directory::SNAPSHOTS;
use crate::engine::{Disk, Engine, OpenMode};
use crate::entry::LogId;
use crate::error::StoreError;
use crate::machine::Machine;
use crate::snapshot::{Manifest, STATE, SnapshotHandle, UNFINISHED, digest, is_info_log_or_lock, path};

impl<E: Engine> Machine<E> {
    /// Builds a snapshot, unless the newest snapshot is up to date and can be returned instead. Applying continues
    /// meanwhile. Building reads all files once, so call it from a thread that may block.
    pub fn build_snapshot(&self) -> Result<SnapshotHandle<E>, StoreError> {
        self.build_unless(|newest| newest == self.applied().id)
    }

    /// Returns a snapshot that includes `entry`, so it can replace the log up to that entry. Reuses the newest snapshot
    /// if possible. Otherwise builds one, like [`Self::build_snapshot`].
    pub fn snapshot_through(&self, entry: LogId) -> Result<SnapshotHandle<E>, StoreError> {
        let reaches = |newest: Option<LogId>| newest >= Some(entry);
        let newest = self.current_snapshot().filter(|newest| reaches(newest.manifest().meta.applied));
        // Another thread may be building a snapshot too, so `build_unless` evaluates `reaches` again under the build
        // lock.
        newest.map_or_else(|| self.build_unless(reaches), Ok)
    }

    fn build_unless(
        &self,
        good_enough: impl FnOnce(Option<LogId>) -> bool,
    ) -> Result<SnapshotHandle<E>, StoreError> {
        let snapshots = self.snapshots();
        let _building = snapshots.building.lock();
        let newest = snapshots.newest();
        if let Some(newest) = newest.filter(|newest| good_enough(newest.manifest().meta.applied)) {
            return Ok(newest);
        }
        let disk = self.disk();
        let unfinished = path(&[SNAPSHOTS, UNFINISHED]);
        let failed = || StoreError::file(format!("building a snapshot in {unfinished}"));
        disk.remove_tree(&unfinished).map_err(failed())?;
        disk.make_directory(&unfinished).map_err(failed())?;
        let state = path(&[&unfinished, STATE]);
        self.flush()?;
        disk.checkpoint(&self.engine(), &state)?;
        // Entries may have been applied since the check above, so read the position from the checkpoint.
        let meta = describe(&disk.open(&state, OpenMode::ReadOnly)?, &self.identity())?;
        let mut files = Vec::new();
        for name in disk.list(&state).map_err(failed())? {
            if !is_info_log_or_lock(&name) {
                files.push(digest(disk, &path(&[&state, &name]), &name)?);
            }
        }
        let last = meta.applied.unwrap_or_default();
        let name = |number: u32| format!("{:020}-{:010}-{number}", last.index, last.term);
        let id = (1..u32::MAX).map(name).find(|id| !snapshots.holds(id));
        let id = id.ok_or_else(|| StoreError::SnapshotRefused("no unused name is available".to_owned()))?;
        let manifest = Manifest { id, meta, files };
        snapshots.finish(&manifest)?;
        snapshots.publish(manifest)
    }

    /// The newest complete snapshot on this node.
    pub fn current_snapshot(&self) -> Option<SnapshotHandle<E>> {
        self.snapshots().newest()
    }
}
