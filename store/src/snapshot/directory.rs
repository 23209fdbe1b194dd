//! The snapshots on this node.
//!
//! Invariant: the two newest snapshots are kept. An older one is kept while a `SnapshotHandle` to it exists.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::Mutex;

use super::manifest::digest;
use super::{CHUNK_BYTES_MAX, MANIFEST, Manifest, STATE, UNFINISHED, path};
use crate::directory::SNAPSHOTS;
use crate::engine::{Disk, Engine};
use crate::error::StoreError;

const KEPT: usize = 2;

/// A complete snapshot on disk.
struct StoredSnapshot<E: Engine> {
    disk: E::Disk,
    manifest: Manifest,
}

/// A complete snapshot on this node. It stays on disk while a handle lives.
pub struct SnapshotHandle<E: Engine> {
    kept: Arc<StoredSnapshot<E>>,
}

impl<E: Engine> Clone for SnapshotHandle<E> {
    fn clone(&self) -> Self {
        Self { kept: Arc::clone(&self.kept) }
    }
}

impl<E: Engine> SnapshotHandle<E> {
    pub fn manifest(&self) -> &Manifest {
        &self.kept.manifest
    }

    /// Directory of the snapshot's database, relative to the disk's root.
    pub(crate) fn state_path(&self) -> String {
        path(&[SNAPSHOTS, &self.kept.manifest.id, STATE])
    }

    /// Reads up to `length` bytes of a file from `offset`. One call returns at most [`CHUNK_BYTES_MAX`].
    pub fn read(&self, file: &str, offset: u64, length: usize) -> Result<Bytes, StoreError> {
        let manifest = &self.kept.manifest;
        if manifest.file(file).is_none() {
            return Err(StoreError::SnapshotGone(format!("{}/{file}", manifest.id)));
        }
        let path = path(&[SNAPSHOTS, &manifest.id, STATE, file]);
        let bytes = self.kept.disk.read_at(&path, offset, length.min(CHUNK_BYTES_MAX));
        bytes.map_err(StoreError::file(format!("reading {path}")))
    }
}

/// The list of this node's complete snapshots, and the locks for adding one.
pub(crate) struct SnapshotDirectory<E: Engine> {
    disk: E::Disk,
    /// The complete snapshots, oldest first.
    kept: Mutex<Vec<Arc<StoredSnapshot<E>>>>,
    /// Held while a snapshot is built or finished: one at a time.
    pub(crate) building: Mutex<()>,
    /// The staging directory is in use while this has a strong reference: during a snapshot's verification and install.
    staged: Mutex<Weak<()>>,
}

impl<E: Engine> SnapshotDirectory<E> {
    /// Finds the complete snapshots on a disk and removes incomplete ones.
    pub(crate) fn open(disk: &E::Disk) -> Result<Self, StoreError> {
        let failed = || StoreError::file("reading the snapshots");
        disk.make_directory(SNAPSHOTS).map_err(failed())?;
        let mut kept = Vec::new();
        for name in disk.list(SNAPSHOTS).map_err(failed())? {
            let manifest = disk.read(&path(&[SNAPSHOTS, &name, MANIFEST])).map_err(failed())?;
            match manifest.map(|bytes| Manifest::decode(&bytes)) {
                Some(Ok(manifest)) if manifest.id == name && name != UNFINISHED => {
                    kept.push(Arc::new(StoredSnapshot { disk: disk.clone(), manifest }));
                }
                found => {
                    if let Some(Err(error)) = found.filter(|_| name != UNFINISHED) {
                        let file =
                            disk.root().join(path(&[SNAPSHOTS, &name, MANIFEST])).display().to_string();
                        tracing::warn!(file, %error, "removing a damaged snapshot; a new one will replace it");
                    }
                    disk.remove_tree(&path(&[SNAPSHOTS, &name])).map_err(failed())?;
                }
            }
        }
        kept.sort_by_key(|snapshot| snapshot.manifest.meta.applied);
        let snapshots = Self {
            disk: disk.clone(),
            kept: Mutex::new(kept),
            building: Mutex::new(()),
            staged: Mutex::new(Weak::new()),
        };
        snapshots.trim()?;
        Ok(snapshots)
    }

    /// Claims the staging directory for one received snapshot. Dropping the returned `Arc` releases the claim. Returns
    /// `None` if the directory is already claimed.
    pub(crate) fn claim_staging(&self) -> Option<Arc<()>> {
        let mut staged = self.staged.lock();
        if staged.strong_count() > 0 {
            return None;
        }
        let claim = Arc::new(());
        *staged = Arc::downgrade(&claim);
        Some(claim)
    }

    pub(crate) fn newest(&self) -> Option<SnapshotHandle<E>> {
        self.kept.lock().last().map(|kept| SnapshotHandle { kept: Arc::clone(kept) })
    }

    pub(crate) fn holds(&self, id: &str) -> bool {
        self.kept.lock().iter().any(|kept| kept.manifest.id == id)
    }

    /// Removes copies of received snapshots that were never installed. The caller must hold the `building` lock and the
    /// guard from `claim_staging`, so that no copy in progress is removed.
    pub(crate) fn sweep(&self) -> Result<(), StoreError> {
        let failed = || StoreError::file("sweeping the snapshots");
        for name in self.disk.list(SNAPSHOTS).map_err(failed())? {
            if name != UNFINISHED && !self.holds(&name) {
                self.disk.remove_tree(&path(&[SNAPSHOTS, &name])).map_err(failed())?;
            }
        }
        Ok(())
    }

    /// Completes the snapshot in the `UNFINISHED` directory: writes the manifest, and renames the directory to the
    /// snapshot's ID.
    pub(crate) fn finish(&self, manifest: &Manifest) -> Result<(), StoreError> {
        let failed = || StoreError::file(format!("keeping snapshot {}", manifest.id));
        let unfinished = path(&[SNAPSHOTS, UNFINISHED]);
        let encoded = manifest.encode();
        self.disk.write_whole(&path(&[&unfinished, MANIFEST]), &encoded).map_err(failed())?;
        self.disk.rename(&unfinished, &path(&[SNAPSHOTS, &manifest.id])).map_err(failed())
    }

    /// Publishes a finished snapshot as the newest.
    pub(crate) fn publish(&self, manifest: Manifest) -> Result<SnapshotHandle<E>, StoreError> {
        let added = Arc::new(StoredSnapshot { disk: self.disk.clone(), manifest });
        {
            let mut kept = self.kept.lock();
            kept.retain(|snapshot| snapshot.manifest.id != added.manifest.id);
            kept.push(Arc::clone(&added));
            kept.sort_by_key(|snapshot| snapshot.manifest.meta.applied);
        }
        self.trim()?;
        Ok(SnapshotHandle { kept: added })
    }

    /// Reads all snapshots and removes those that do not match their manifests. Returns the damaged files.
    pub(crate) fn verify(&self, should_continue: &dyn Fn() -> bool) -> Result<Vec<String>, StoreError> {
        let _building = self.building.lock();
        let kept: Vec<_> = self.kept.lock().clone();
        let mut damaged = Vec::new();
        for snapshot in kept {
            let manifest = &snapshot.manifest;
            for file in &manifest.files {
                if !should_continue() {
                    return Ok(damaged);
                }
                let path = path(&[SNAPSHOTS, &manifest.id, STATE, &file.name]);
                // An unreadable file counts as damaged.
                if !digest(&self.disk, &path, &file.name).is_ok_and(|found| found == *file) {
                    damaged.push(self.disk.root().join(path).display().to_string());
                    self.discard(&manifest.id)?;
                    break;
                }
            }
        }
        Ok(damaged)
    }

    /// Removes a snapshot. Remaining readers get an error.
    fn discard(&self, id: &str) -> Result<(), StoreError> {
        self.kept.lock().retain(|snapshot| snapshot.manifest.id != id);
        let path = path(&[SNAPSHOTS, id]);
        self.disk.remove_tree(&path).map_err(StoreError::file(format!("removing {path}")))
    }

    fn trim(&self) -> Result<(), StoreError> {
        let mut kept = self.kept.lock();
        let surplus = kept.len().saturating_sub(KEPT);
        let (unused, used): (Vec<_>, Vec<_>) =
            kept.drain(..surplus).partition(|snapshot| Arc::strong_count(snapshot) == 1);
        kept.splice(..0, used);
        for snapshot in unused {
            let path = path(&[SNAPSHOTS, &snapshot.manifest.id]);
            self.disk.remove_tree(&path).map_err(StoreError::file(format!("removing {path}")))?;
        }
        Ok(())
    }
}
