//! The receiving side of a backup: a directory that holds many backups.
//!
//! Invariant: a file under its final name is never rewritten. A damaged object is removed before it is fetched again.

use std::collections::BTreeSet;

use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use super::{
    BACKUP_FORMAT, BACKUP_FORMAT_WITH_LOG, BACKUPS, BackupManifest, BackupObject, FORMAT, FORMAT_PREFIX,
    HASH_SUFFIX, MANIFEST, MANIFEST_SUFFIX, OBJECTS, PARTIAL,
};
use crate::directory::{place, refuse_occupied};
use crate::engine::Disk;
use crate::error::StoreError;
use crate::snapshot::{CHUNK_BYTES_MAX, digest};

/// A directory of backups that share their objects. [`super`] describes the layout.
pub struct BackupDirectory<D: Disk> {
    pub(super) disk: D,
    /// The directory lock. Held only if the directory was opened for writing.
    _lock: Option<D::Lock>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ObjectProgress {
    /// The object is complete and has the right hash.
    Whole,
    /// This many bytes have arrived. Resume from that offset.
    Partly(u64),
}

pub(super) fn refused<T>(why: impl Into<String>) -> Result<T, StoreError> {
    Err(StoreError::BackupRefused(why.into()))
}

pub fn object_path(sha256: &[u8; 32]) -> String {
    let name = hex(sha256);
    let begin = &name[..2];
    format!("{OBJECTS}/{begin}/{name}")
}

/// The content of the file `FORMAT`.
pub fn format_line(format: u32) -> String {
    format!("{FORMAT_PREFIX}{format}\n")
}

pub(super) fn manifest_path(id: &str) -> String {
    format!("{BACKUPS}/{id}{MANIFEST_SUFFIX}")
}

pub(super) fn hash_path(id: &str) -> String {
    format!("{BACKUPS}/{id}{HASH_SUFFIX}")
}

/// The content of a manifest's checksum file, in the format of `sha256sum --check`.
fn hash_line(id: &str, frame: &[u8]) -> String {
    let digest = hex(&Sha256::digest(frame));
    format!("{digest}  {id}{MANIFEST_SUFFIX}\n")
}

impl<D: Disk> BackupDirectory<D> {
    /// Opens or creates a directory to add a backup. Locks it against other writers.
    pub fn open_or_create(disk: D) -> Result<Self, StoreError> {
        let dir = place(&disk);
        let failed = || StoreError::file(format!("opening {dir}"));
        let Some(lock) = disk.lock().map_err(failed())? else {
            return Err(StoreError::Locked { dir });
        };
        if disk.read(FORMAT).map_err(failed())?.is_none() {
            refuse_occupied(&disk)?;
            disk.write_whole(FORMAT, format_line(BACKUP_FORMAT).as_bytes()).map_err(failed())?;
        }
        let directory = Self { disk, _lock: Some(lock) };
        directory.check_format()?;
        for name in [BACKUPS, OBJECTS, PARTIAL] {
            directory.disk.make_directory(name).map_err(failed())?;
        }
        Ok(directory)
    }

    pub fn open(disk: D) -> Result<Self, StoreError> {
        let directory = Self { disk, _lock: None };
        directory.check_format()?;
        Ok(directory)
    }

    pub(crate) fn disk(&self) -> &D {
        &self.disk
    }

    fn check_format(&self) -> Result<(), StoreError> {
        let dir = place(&self.disk);
        let text = self.disk.read(FORMAT).map_err(StoreError::file(format!("reading {FORMAT} in {dir}")))?;
        let Some(text) = text else { return refused(format!("{dir} holds no backups: {FORMAT} is missing")) };
        let text = String::from_utf8_lossy(&text).into_owned();
        match text.strip_prefix(FORMAT_PREFIX).and_then(|number| number.trim_end().parse::<u32>().ok()) {
            Some(BACKUP_FORMAT | BACKUP_FORMAT_WITH_LOG) => Ok(()),
            Some(found) if found > BACKUP_FORMAT_WITH_LOG => {
                Err(StoreError::Newer { dir, found, known: BACKUP_FORMAT_WITH_LOG })
            }
            _ => refused(format!("{dir}/{FORMAT} is damaged")),
        }
    }

    /// Names of the backups, oldest first.
    pub fn list(&self) -> Result<Vec<String>, StoreError> {
        let names = self.disk.list(BACKUPS).map_err(StoreError::file(format!("reading {BACKUPS}")))?;
        let ids: BTreeSet<&str> =
            names.iter().filter_map(|name| name.strip_suffix(MANIFEST_SUFFIX)).collect();
        Ok(ids.into_iter().map(str::to_owned).collect())
    }

    /// Whether a manifest matches its checksum file. An intact manifest that cannot be decoded is from a newer release.
    pub fn is_intact(&self, id: &str) -> bool {
        let read = |path: String| self.disk.read(&path).ok().flatten();
        let files = read(manifest_path(id)).zip(read(hash_path(id)));
        files.is_some_and(|(frame, line)| line == hash_line(id, &frame).as_bytes())
    }

    /// The manifest of a backup. Fails if it is damaged.
    pub fn manifest(&self, id: &str) -> Result<BackupManifest, StoreError> {
        let path = manifest_path(id);
        let hash_file = hash_path(id);
        let read = |path: &str| self.disk.read(path).map_err(StoreError::file(format!("reading {path}")));
        let Some(frame) = read(&path)? else { return refused(format!("{path} is missing")) };
        let manifest = match BackupManifest::decode(&frame) {
            Ok(manifest) if manifest.id == id => manifest,
            Ok(_) => return refused(format!("{path} is the manifest of another backup")),
            Err(error) => return refused(format!("{path} is damaged: {error}")),
        };
        if read(&hash_file)?.is_none_or(|kept| kept != hash_line(id, &frame).as_bytes()) {
            return refused(format!(
                "{hash_file} does not name the hash of {path}: one of the two is damaged"
            ));
        }
        Ok(manifest)
    }

    /// Records which backup is being fetched, so that its objects are kept for the next run after an interruption.
    pub fn begin(&mut self, manifest: &BackupManifest) -> Result<(), StoreError> {
        let written = self.disk.write_whole(&begun_path(), &manifest.encode());
        written.map_err(StoreError::file(format!("writing {}", begun_path())))
    }

    pub fn begun(&self) -> Result<Option<BackupManifest>, StoreError> {
        let frame = self
            .disk
            .read(&begun_path())
            .map_err(StoreError::file("reading the manifest of the unfinished backup"))?;
        // Treat a damaged manifest as missing. The backup then restarts, but reuses the objects already fetched.
        Ok(frame.and_then(|frame| BackupManifest::decode(&frame).ok()))
    }

    /// Checks how much of an object is present. Removes it if its bytes are wrong.
    pub fn placed(&self, object: &BackupObject) -> Result<ObjectProgress, StoreError> {
        let path = object_path(&object.sha256);
        let failed = || StoreError::file(format!("reading {path}"));
        if self.disk.exists(&path).map_err(failed())? {
            let found = digest(&self.disk, &path, &object.name)?;
            if found.sha256 == object.sha256 && found.size == object.size {
                return Ok(ObjectProgress::Whole);
            }
            self.disk.remove_tree(&path).map_err(failed())?;
        }
        let partial = partial_path(object);
        let failed = || StoreError::file(format!("reading {partial}"));
        if !self.disk.exists(&partial).map_err(failed())? {
            return Ok(ObjectProgress::Partly(0));
        }
        let size = self.disk.size(&partial).map_err(failed())?;
        if size > object.size {
            self.disk.remove_tree(&partial).map_err(failed())?;
            return Ok(ObjectProgress::Partly(0));
        }
        Ok(ObjectProgress::Partly(size))
    }

    /// Writes a chunk of an incomplete object. The chunk must not exceed [`CHUNK_BYTES_MAX`], and `offset` must not
    /// leave a gap in the file.
    pub fn write(&mut self, object: &BackupObject, offset: u64, bytes: &[u8]) -> Result<(), StoreError> {
        let path = partial_path(object);
        let failed = || StoreError::file(format!("writing {path}"));
        let there = if self.disk.exists(&path).map_err(failed())? {
            self.disk.size(&path).map_err(failed())?
        } else {
            0
        };
        let end = u64::try_from(bytes.len()).ok().and_then(|length| offset.checked_add(length));
        if bytes.len() > CHUNK_BYTES_MAX || end.is_none_or(|end| end > object.size) || offset > there {
            return refused(format!("a chunk of {} at {offset} does not fit", object.name));
        }
        self.disk.write_at(&path, offset, bytes).map_err(failed())
    }

    /// Verifies a received object by reading it from disk, then gives it its final name. Removes the object if its hash
    /// is wrong.
    pub fn finish_object(&mut self, object: &BackupObject) -> Result<(), StoreError> {
        let partial = partial_path(object);
        let path = object_path(&object.sha256);
        let failed = || StoreError::file(format!("keeping {path}"));
        if object.size == 0 {
            self.disk.write_at(&partial, 0, &[]).map_err(failed())?;
        }
        self.disk.sync_file(&partial).map_err(failed())?;
        let found = digest(&self.disk, &partial, &object.name)?;
        if found.sha256 != object.sha256 || found.size != object.size {
            self.disk.remove_tree(&partial).map_err(failed())?;
            return refused(format!("{} did not arrive as it was sent; run the backup again", object.name));
        }
        let folder = path.rsplit_once('/').map_or(OBJECTS, |(folder, _)| folder);
        self.disk.make_directory(folder).map_err(failed())?;
        self.disk.rename(&partial, &path).map_err(failed())
    }

    /// Completes a backup and returns the stored manifest. All objects must be present. If another backup has the same
    /// id, the new id gets a numeric suffix; this happens when two nodes are backed up at the same index. Also removes
    /// leftover partial objects.
    pub fn finish(&mut self, manifest: &BackupManifest) -> Result<BackupManifest, StoreError> {
        let id = &manifest.id;
        let failed = || StoreError::file(format!("completing backup {id}"));
        for object in &manifest.objects {
            let path = object_path(&object.sha256);
            if !self.disk.exists(&path).map_err(failed())? {
                return refused(format!("{path} ({}) is missing", object.name));
            }
        }
        let mut stored = manifest.clone();
        for number in 2_u32.. {
            if !self.disk.exists(&manifest_path(&stored.id)).map_err(failed())? {
                let name = &stored.id;
                let frame = stored.encode();
                self.disk
                    .write_whole(&hash_path(name), hash_line(name, &frame).as_bytes())
                    .map_err(failed())?;
                self.disk.write_whole(&manifest_path(name), &frame).map_err(failed())?;
                break;
            }
            if self.manifest(&stored.id).is_ok_and(|found| found.encode() == stored.encode()) {
                break;
            }
            stored.id = format!("{id}-{number:03}");
        }
        for name in self.disk.list(PARTIAL).map_err(failed())? {
            self.disk.remove_tree(&format!("{PARTIAL}/{name}")).map_err(failed())?;
        }
        Ok(stored)
    }

    /// The paths of the objects that are still needed once the backups `ids` are removed. `None` if the manifest of
    /// another backup is unreadable: the fault may pass, and any object could belong to that backup. Fails on a
    /// manifest from a newer release.
    pub fn needed_without(&self, ids: &[String]) -> Result<Option<BTreeSet<String>>, StoreError> {
        let paths =
            |manifest: BackupManifest| manifest.objects.into_iter().map(|object| object_path(&object.sha256));
        let mut needed = Some(self.begun()?.into_iter().flat_map(paths).collect::<BTreeSet<_>>());
        for id in self.list()?.iter().filter(|id| !ids.contains(id)) {
            let manifest = if self.is_intact(id) {
                Some(self.manifest(id)?)
            } else {
                // The damage may be in the checksum file alone.
                let frame = self.disk.read(&manifest_path(id)).ok().flatten();
                frame.and_then(|frame| BackupManifest::decode(&frame).ok()).filter(|found| found.id == *id)
            };
            match (&mut needed, manifest) {
                (Some(needed), Some(manifest)) => needed.extend(paths(manifest)),
                _ => needed = None,
            }
        }
        Ok(needed)
    }

    /// Removes the backups `ids`, then every object that [`Self::needed_without`] does not list. Returns the number of
    /// bytes freed. If the needed objects are unknown, removes no object and returns `None`. Manifests are removed
    /// first, so a crash leaves only unreferenced objects. The next call removes those.
    pub fn remove(&mut self, ids: &[String]) -> Result<Option<u64>, StoreError> {
        let failed = || StoreError::file("removing backups");
        let needed = self.needed_without(ids)?;
        for path in ids.iter().flat_map(|id| [manifest_path(id), hash_path(id)]) {
            self.disk.remove_tree(&path).map_err(failed())?;
        }
        let Some(needed) = needed else { return Ok(None) };
        let mut freed_bytes = 0_u64;
        for folder in self.disk.list(OBJECTS).map_err(failed())? {
            let folder = format!("{OBJECTS}/{folder}");
            let paths =
                self.disk.list(&folder).map_err(failed())?.into_iter().map(|name| format!("{folder}/{name}"));
            for path in paths.filter(|path| !needed.contains(path)) {
                freed_bytes = freed_bytes.saturating_add(self.disk.size(&path).map_err(failed())?);
                self.disk.remove_tree(&path).map_err(failed())?;
            }
        }
        Ok(Some(freed_bytes))
    }
}

fn begun_path() -> String {
    format!("{PARTIAL}/{MANIFEST}")
}

fn partial_path(object: &BackupObject) -> String {
    format!("{PARTIAL}/{}", hex(&object.sha256))
}
