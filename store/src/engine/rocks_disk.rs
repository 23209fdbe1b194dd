//! The files and databases of a data directory, written so that a crash leaves either the old or the new content.
//!
//! Invariant: a file's name is durable only after its parent directory is synced. Every function that promises
//! durability syncs the parent directory.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use rocksdb::DB;
use rocksdb::checkpoint::Checkpoint;
use rustix::fs::{Advice, FallocateFlags, FlockOperation, fadvise, fallocate, flock, statvfs};

use crate::engine::disk::{DataFile, Space};
use crate::engine::rocks::{RocksDisk, RocksEngine, found};
use crate::engine::rocks_read::{Damage, failed};
use crate::engine::{Disk, EngineError, OpenMode, rocks_options};

const LOCK_FILE: &str = "LOCK";
/// Suffix of database files that never change once written, so that a hard link can replace a copy.
const SHARED_SUFFIX: &str = "sst";

/// Held while this process owns the directory. The kernel releases it when the process ends.
#[derive(Debug)]
pub struct FileLock {
    file: File,
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Closing the file is not enough. If another thread is starting a child process, the child has a copy of the
        // descriptor until it calls `exec`, and that copy would keep the lock.
        drop(self.file.unlock());
    }
}

/// Listings omit this directory. It exists in the root of every ext4 file system, and any of the store's directories
/// may be a mount point.
const LOST_AND_FOUND: &str = "lost+found";

impl DataFile for File {
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.write_all_at(bytes, offset)
    }

    fn sync(&self) -> io::Result<()> {
        self.sync_data()
    }
}

impl RocksDisk {
    /// Flushes an open file or directory, and records the first failure.
    fn sync(&self, file: &File, path: &Path) -> io::Result<()> {
        file.sync_all().inspect_err(|error| self.note_failed_flush(path, error))
    }

    fn note_failed_flush(&self, path: &Path, error: &dyn std::fmt::Display) {
        self.failed_flush.get_or_init(|| format!("flushing {} failed: {error}", path.display()));
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        self.sync(&File::open(directory)?, directory)
    }

    fn path(&self, path: &str) -> PathBuf {
        if path.is_empty() { self.root.clone() } else { self.root.join(path) }
    }

    fn sync_parent(&self, path: &str) -> io::Result<()> {
        self.sync_directory(self.path(path).parent().unwrap_or(&self.root))
    }
}

impl Disk for RocksDisk {
    type Engine = RocksEngine;
    type Lock = FileLock;

    fn root(&self) -> &Path {
        &self.root
    }

    fn lock(&self) -> io::Result<Option<FileLock>> {
        fs::create_dir_all(&self.root)?;
        let path = self.root.join(LOCK_FILE);
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Some(FileLock { file })),
            Err(error) if error == rustix::io::Errno::WOULDBLOCK => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        let Some(entries) = found(fs::read_dir(self.path(directory)))? else { return Ok(Vec::new()) };
        let mut names = Vec::new();
        for entry in entries {
            names.push(entry?.file_name().to_string_lossy().into_owned());
        }
        names.retain(|name| name != LOST_AND_FOUND);
        names.sort();
        Ok(names)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        self.path(path).try_exists()
    }

    fn read(&self, path: &str) -> io::Result<Option<Bytes>> {
        Ok(found(fs::read(self.path(path)))?.map(Bytes::from))
    }

    fn size(&self, path: &str) -> io::Result<u64> {
        Ok(fs::metadata(self.path(path))?.len())
    }

    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes> {
        let file = File::open(self.path(path))?;
        let rest = file.metadata()?.len().saturating_sub(offset);
        let mut bytes = vec![0; length.min(usize::try_from(rest).unwrap_or(usize::MAX))];
        file.read_exact_at(&mut bytes, offset)?;
        Ok(Bytes::from(bytes))
    }

    fn make_directory(&self, path: &str) -> io::Result<()> {
        fs::create_dir_all(self.path(path))?;
        self.sync_directory(&self.path(path))?;
        self.sync_parent(path)
    }

    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        let temporary = format!("{path}.new");
        let file = File::create(self.path(&temporary))?;
        file.write_all_at(bytes, 0)?;
        self.sync(&file, &self.path(&temporary))?;
        self.rename(&temporary, path)
    }

    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(self.path(path))?;
        file.write_all_at(bytes, offset)
    }

    fn open_file(&self, path: &str) -> io::Result<Box<dyn DataFile>> {
        Ok(Box::new(OpenOptions::new().write(true).open(self.path(path))?))
    }

    fn sync_file(&self, path: &str) -> io::Result<()> {
        let target = self.path(path);
        self.sync(&OpenOptions::new().write(true).open(&target)?, &target)?;
        self.sync_parent(path)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path(from), self.path(to))?;
        self.sync_parent(from)?;
        self.sync_parent(to)
    }

    fn duplicate(&self, from: &str, to: &str) -> io::Result<()> {
        let target = self.path(to);
        fs::create_dir_all(&target)?;
        for name in self.list(from)? {
            let source = self.path(from).join(&name);
            let copy = target.join(&name);
            if Path::new(&name).extension().is_some_and(|suffix| suffix == SHARED_SUFFIX) {
                fs::hard_link(&source, &copy)?;
            } else {
                fs::copy(&source, &copy)?;
                self.sync(&OpenOptions::new().write(true).open(&copy)?, &copy)?;
            }
        }
        self.sync_directory(&target)?;
        self.sync_parent(to)
    }

    fn space(&self) -> io::Result<Space> {
        let found = statvfs(&self.root)?;
        Ok(Space {
            free_bytes: found.f_bavail.saturating_mul(found.f_frsize),
            total_bytes: found.f_blocks.saturating_mul(found.f_frsize),
        })
    }

    fn reserve(&self, path: &str, bytes: u64) -> io::Result<()> {
        let target = self.path(path);
        if target.try_exists()? {
            return Ok(());
        }
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(&target)?;
        if let Err(error) = fallocate(&file, FallocateFlags::empty(), 0, bytes) {
            // Remove the partly allocated file. Otherwise the next call would assume that all the space is reserved.
            drop(fs::remove_file(&target));
            return Err(error.into());
        }
        self.sync(&file, &target)?;
        self.sync_parent(path)
    }

    fn refer(&self, path: &str, other: &Self, other_path: &str) -> io::Result<()> {
        let name = self.path(path);
        if let Some(above) = name.parent() {
            fs::create_dir_all(above)?;
        }
        std::os::unix::fs::symlink(other.path(other_path).canonicalize()?, name)
    }

    fn remove_tree(&self, path: &str) -> io::Result<()> {
        let target = self.path(path);
        match found(fs::symlink_metadata(&target))? {
            None => return Ok(()),
            Some(found) if found.is_dir() => fs::remove_dir_all(&target)?,
            Some(_) => fs::remove_file(&target)?,
        }
        self.sync_parent(path)
    }

    fn evict(&self, path: &str) -> io::Result<()> {
        let target = self.path(path);
        let Some(file) = found(File::open(&target))? else { return Ok(()) };
        self.sync(&file, &target)?;
        if file.metadata()?.is_file() {
            return Ok(fadvise(&file, 0, None, Advice::DontNeed)?);
        }
        for name in self.list(path)? {
            if target.join(&name).is_file() {
                self.evict(&Path::new(path).join(name).to_string_lossy())?;
            }
        }
        Ok(())
    }

    fn damage(&self) -> Option<String> {
        self.damage.first()
    }

    fn failed_flush(&self) -> Option<String> {
        self.failed_flush.get().cloned()
    }

    fn open(&self, path: &str, mode: OpenMode) -> Result<RocksEngine, EngineError> {
        let options = rocks_options::database(&self.cache, mode == OpenMode::Create);
        let opened = match mode {
            OpenMode::ReadOnly => DB::open_for_read_only(&options, self.path(path), false),
            OpenMode::Create | OpenMode::Open => DB::open(&options, self.path(path)),
        };
        let database = Arc::new(opened.map_err(failed("open"))?);
        // A read-only database is not the node's live state, so its read errors must not stop the node.
        let damage = if mode == OpenMode::ReadOnly { Damage::default() } else { self.damage.clone() };
        Ok(RocksEngine { database, options: Arc::new(options), damage })
    }

    fn checkpoint(&self, engine: &RocksEngine, path: &str) -> Result<(), EngineError> {
        let checkpoint = Checkpoint::new(&engine.database).map_err(failed("checkpoint"))?;
        checkpoint.create_checkpoint(self.path(path)).map_err(failed("checkpoint")).inspect_err(|error| {
            // The library has no error kind for a failed flush, so detect it from the error message.
            if ["While fsync", "While fdatasync"].iter().any(|call| error.message.contains(call)) {
                self.note_failed_flush(&self.path(path), error);
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fsync_failure_is_recorded_unless_the_file_is_missing() {
        let directory = tempfile::tempdir().unwrap();
        let disk = RocksDisk::new(directory.path());
        disk.write_whole("photo", b"bytes").unwrap();
        disk.sync_file("missing").unwrap_err();
        assert_eq!(disk.failed_flush(), None);
        // Provoke an fsync failure: Linux refuses to flush `/dev/null`.
        std::os::unix::fs::symlink("/dev/null", disk.path("device")).unwrap();
        disk.clone().sync_file("device").unwrap_err();
        disk.sync_file("photo").unwrap();
        assert!(disk.failed_flush().unwrap().contains("device failed"));
    }

    #[test]
    fn dropped_lock_is_free_while_a_copy_of_its_descriptor_is_open() {
        let directory = tempfile::tempdir().unwrap();
        let disk = RocksDisk::new(directory.path());
        let lock = disk.lock().unwrap().unwrap();
        let _copy = lock.file.try_clone().unwrap();
        assert!(disk.lock().unwrap().is_none());
        drop(lock);
        assert!(disk.lock().unwrap().is_some());
    }
}
