//! Receiving a snapshot, chunk by chunk, and verifying it.
//!
//! Invariant: a received snapshot is trusted only after every file digest and the hash of the rows match the manifest.
//! Until it is installed, only the staging directory and the list of snapshots change. No other transfer may start
//! during verification and installation, because a new transfer deletes the staged files.

use std::io::ErrorKind;
use std::sync::Arc;

use tally::units;

use super::{STAGING, describe, history};
use crate::directory::SNAPSHOTS;
use crate::engine::{Batch, Disk, Engine, OpenMode};
use crate::error::StoreError;
use crate::machine::{Machine, check_level, read_applied, read_sums, recompute};
use crate::snapshot::{
    CHUNK_BYTES_MAX, MANIFEST, Manifest, STATE, UNFINISHED, digest, is_info_log_or_lock, path,
};
use crate::{codec, keys};

/// A received file is flushed in steps of this size. Otherwise the kernel would write gigabytes at once, and that would
/// delay every log flush on the same disk.
const FLUSH_STEP_BYTES: u64 = 4 * 1024 * 1024;

/// A snapshot transfer in progress. Dropping it keeps the received bytes, so the next attempt can resume.
pub struct IncomingSnapshot<E: Engine> {
    machine: Machine<E>,
    manifest: Manifest,
}

/// A snapshot received and verified, ready for [`Machine::install_snapshot`].
pub struct VerifiedSnapshot<E: Engine> {
    pub(super) manifest: Manifest,
    /// The state machine that receives the snapshot. This node's `Identity` is written into the snapshot's database.
    pub(super) machine: Machine<E>,
    /// Marks the staging directory as in use until the snapshot is installed or dropped.
    pub(super) claim: Arc<()>,
}

fn refused<T>(why: impl Into<String>) -> Result<T, StoreError> {
    Err(StoreError::SnapshotRefused(why.into()))
}

fn busy<T>() -> Result<T, StoreError> {
    refused("another is being verified and installed; offer it again")
}

pub(super) fn staged(id: &str) -> String {
    path(&[STAGING, id, STATE])
}

impl<E: Engine> Machine<E> {
    /// Starts or resumes receiving a snapshot. Removes the remains of other transfers. Refused while another snapshot
    /// is being verified or installed.
    pub fn receive_snapshot(&self, manifest: Manifest) -> Result<IncomingSnapshot<E>, StoreError> {
        let identity = self.identity();
        if manifest.meta.cluster != identity.cluster || manifest.meta.epoch != identity.epoch {
            return refused("it belongs to another cluster or epoch");
        }
        check_level(self.levels(), manifest.meta.level, || "the received snapshot".to_owned())?;
        // Validate the manifest as if it came from the network, so that no file name can escape the directory.
        let encoded = manifest.encode();
        if let Err(error) = Manifest::decode(&encoded) {
            return refused(format!("its manifest: {error}"));
        }
        let Some(_claim) = self.snapshots().claim_staging() else { return busy() };
        let disk = self.disk();
        let failed = || StoreError::file("preparing to receive a snapshot");
        let manifest_path = path(&[STAGING, &manifest.id, MANIFEST]);
        for name in disk.list(STAGING).map_err(failed())? {
            let same = name == manifest.id
                && disk.read(&manifest_path).map_err(failed())?.is_some_and(|m| m == encoded);
            if !same {
                disk.remove_tree(&path(&[STAGING, &name])).map_err(failed())?;
            }
        }
        disk.make_directory(&staged(&manifest.id)).map_err(failed())?;
        disk.write_whole(&manifest_path, &encoded).map_err(failed())?;
        Ok(IncomingSnapshot { machine: self.clone(), manifest })
    }
}

impl<E: Engine> IncomingSnapshot<E> {
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    fn file_path(&self, file: &str) -> Result<(String, u64), StoreError> {
        match self.manifest.file(file) {
            Some(found) => Ok((path(&[&staged(&self.manifest.id), file]), found.size)),
            None => refused(format!("it has no file {file}")),
        }
    }

    /// The bytes of a file received so far: the offset at which to resume.
    pub fn offset(&self, file: &str) -> Result<u64, StoreError> {
        let (path, size) = self.file_path(file)?;
        let failed = || StoreError::file(format!("reading {path}"));
        let disk = self.machine.disk();
        if !disk.exists(&path).map_err(failed())? {
            return Ok(0);
        }
        Ok(disk.size(&path).map_err(failed())?.min(size))
    }

    /// Writes a chunk of a file. The chunk must be at most [`CHUNK_BYTES_MAX`] long, and must not leave a gap in the
    /// file.
    pub fn write(&mut self, file: &str, offset: u64, bytes: &[u8]) -> Result<(), StoreError> {
        let (path, size) = self.file_path(file)?;
        let end = offset.saturating_add(units::to_u64(bytes.len()));
        if bytes.len() > CHUNK_BYTES_MAX || end > size || offset > self.offset(file)? {
            return refused(format!("a chunk of {file} at {offset} does not fit"));
        }
        self.machine
            .disk()
            .write_at(&path, offset, bytes)
            .map_err(StoreError::file(format!("writing {path}")))?;
        let due = end == size || end / FLUSH_STEP_BYTES > offset / FLUSH_STEP_BYTES;
        if due { self.flush(&path) } else { Ok(()) }
    }

    /// Flushes a file, and removes it if that fails. Otherwise a later flush could report success for bytes that never
    /// reached the disk.
    fn flush(&self, path: &str) -> Result<(), StoreError> {
        let disk = self.machine.disk();
        match disk.sync_file(path) {
            Ok(()) => Ok(()),
            // The file was removed when the transfer of another snapshot began. The disk is not at fault.
            Err(error) if error.kind() == ErrorKind::NotFound => refused(format!("{path} was removed")),
            Err(error) => {
                let cause = match disk.remove_tree(path) {
                    Ok(()) => error.to_string(),
                    Err(removal) => format!("{error}; removing the file failed too: {removal}"),
                };
                Err(StoreError::FlushFailed { path: path.to_owned(), cause })
            }
        }
    }

    /// Verifies files and rows, and writes this node's identity into the database. Slow: call it from a thread that may
    /// block. A file that does not match the manifest is removed, so that the next attempt fetches it again.
    pub fn finish(self) -> Result<VerifiedSnapshot<E>, StoreError> {
        let Some(claim) = self.machine.snapshots().claim_staging() else { return busy() };
        {
            let snapshots = self.machine.snapshots();
            let _building = snapshots.building.lock();
            snapshots.sweep()?;
            self.verify_files()?;
            self.verify_rows()?;
            if !snapshots.holds(&self.manifest.id) {
                self.keep_copy()?;
            }
            self.take_ownership()?;
        }
        Ok(VerifiedSnapshot { machine: self.machine, manifest: self.manifest, claim })
    }

    fn verify_files(&self) -> Result<(), StoreError> {
        let disk = self.machine.disk();
        let directory = staged(&self.manifest.id);
        let failed = || StoreError::file(format!("verifying {directory}"));
        for file in &self.manifest.files {
            let path = path(&[&directory, &file.name]);
            if file.size == 0 {
                disk.write_at(&path, 0, &[]).map_err(failed())?;
            }
            if !disk.exists(&path).map_err(failed())? {
                return refused(format!("{} did not arrive", file.name));
            }
            self.flush(&path)?;
            // Verify the bytes on disk, not those in the page cache. The two can differ if an earlier process received
            // the file, failed to flush it and exited.
            disk.evict(&path).map_err(failed())?;
            if digest(disk, &path, &file.name)? != *file {
                disk.remove_tree(&path).map_err(failed())?;
                return refused(format!("{} is not what was sent", file.name));
            }
        }
        for name in disk.list(&directory).map_err(failed())? {
            if self.manifest.file(&name).is_none() && !is_info_log_or_lock(&name) {
                return refused(format!("{name} is not part of it"));
            }
        }
        Ok(())
    }

    fn verify_rows(&self) -> Result<(), StoreError> {
        let disk = self.machine.disk();
        let engine = disk.open(&staged(&self.manifest.id), OpenMode::ReadOnly)?;
        let found = describe(&engine, &self.machine.identity())?;
        if found != self.manifest.meta {
            return refused("its rows are of another state than its manifest says");
        }
        let kept = read_sums(&engine, &read_applied(&engine)?)?;
        if recompute(&engine)? != kept {
            return refused("its rows do not have the hash it states");
        }
        match found.applied.map_or(Ok(()), |last| history::check(&self.machine.view(), &engine, last)) {
            // Either state may be the wrong one. Keep this one, but do not blame the other nodes.
            Err(StoreError::HistoryDiffers { .. }) if self.machine.is_quarantined() => {
                refused("it does not continue this node's quarantined state")
            }
            checked => checked,
        }
    }

    /// Keeps an unchanged copy of the snapshot, which this node can send to its peers.
    fn keep_copy(&self) -> Result<(), StoreError> {
        let disk = self.machine.disk();
        let unfinished = path(&[SNAPSHOTS, UNFINISHED]);
        let failed = || StoreError::file(format!("copying the snapshot to {unfinished}"));
        disk.remove_tree(&unfinished).map_err(failed())?;
        disk.make_directory(&unfinished).map_err(failed())?;
        disk.duplicate(&staged(&self.manifest.id), &path(&[&unfinished, STATE])).map_err(failed())?;
        disk.remove_tree(&path(&[SNAPSHOTS, &self.manifest.id])).map_err(failed())?;
        self.machine.snapshots().finish(&self.manifest)
    }

    /// Replaces the sender's identity in the received database with this node's identity. The change is durable before
    /// the node switches to that database.
    fn take_ownership(&self) -> Result<(), StoreError> {
        let disk = self.machine.disk();
        // Opening the database changes its files. Remove the manifest first, so that a crash does not leave a transfer
        // that looks resumable but can never pass verification.
        let manifest = path(&[STAGING, &self.manifest.id, MANIFEST]);
        disk.remove_tree(&manifest).map_err(StoreError::file(format!("removing {manifest}")))?;
        let engine = disk.open(&staged(&self.manifest.id), OpenMode::Open)?;
        let mut batch = Batch::new();
        batch.put(keys::IDENTITY, codec::encode_identity(&self.machine.identity()));
        engine.write(&batch)?;
        let path = staged(&self.manifest.id);
        engine.flush().map_err(|error| StoreError::FlushFailed { path, cause: error.to_string() })
    }
}

impl<E: Engine> VerifiedSnapshot<E> {
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }
}
