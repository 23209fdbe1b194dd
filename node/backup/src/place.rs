//! The location of backups: a directory, or a prefix in a bucket. Both have the same layout ([`store::backup`]).
//!
//! Invariant: checks and restores read full backups from a local directory. For a bucket, that is a scratch directory.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use bucket::{Bucket, BucketError};
use cluster::DiskLevel;
use node_client::operator::block_on;
use node_client::transfer::{bucket_address, upload};
use node_setup::failure::Failure;
use node_setup::text;
use store::RocksDisk;
use store::backup::{BACKUP_FORMAT, BACKUP_FORMAT_WITH_LOG, BackupDirectory, FORMAT, format_line};
use tally::units;

use crate::medium::Medium;
use crate::refused;

/// The folders that a place can have before its first full backup, or after it lost all of them.
pub(crate) const WITHOUT_BACKUPS: [&str; 4] = ["blobs", "histories", "log", "settings"];

/// A directory of backups, or a bucket.
pub struct Place<D: Medium = RocksDisk> {
    /// The path or URL as the operator typed it.
    pub(crate) name: PathBuf,
    pub(crate) disk: D,
    pub(crate) bucket: Option<Bucket>,
    scratch: Option<Rc<D::Guard>>,
    /// Hashes of the objects that were downloaded from the bucket and found intact.
    pub(crate) intact: BTreeSet<[u8; 32]>,
    /// Whether the bucket has returned its `FORMAT`.
    pub(crate) has_format: bool,
    /// Whether a node has its data on the same device.
    pub(crate) is_beside_node: bool,
}

/// Why a file has no content.
#[derive(Debug)]
pub(crate) enum Unreadable {
    Archived,
    Failed(io::Error),
}

impl Place {
    /// The backup location `name`, which is a directory or a bucket address. Call it on a Tokio runtime.
    pub(crate) fn new(name: &Path) -> Result<Self, Failure> {
        let Some(url) = bucket_address(name) else { return Ok(Self::on(RocksDisk::new(name))) };
        let bucket = node_setup::bucket::connect_command(&node_setup::bucket::settings_for(url)?)?;
        Self { bucket: Some(bucket), ..Self::on(RocksDisk::new(name)) }.afresh()
    }

    /// Runs `command` on the backup location `name`. Its failure names that location, not a temporary copy.
    pub fn with<T>(
        name: &Path,
        command: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        block_on(async {
            let mut place = Self::new(name)?;
            command(&mut place).await.map_err(|Failure { exit, text }| Failure {
                exit,
                text: text.replace(&place.dir().display().to_string(), &name.display().to_string()),
            })
        })
    }

    /// Identifies the device of a directory.
    pub(crate) fn device(&self) -> Option<String> {
        if self.bucket.is_some() { None } else { node_setup::file_system::device(self.dir()) }
    }

    /// Creates a directory that only its owner can read, because backups contain password hashes.
    pub(crate) fn create(&self) -> io::Result<()> {
        node_setup::durable::create_directory(self.dir())
    }
}

impl<D: Medium> Place<D> {
    pub(crate) fn on(disk: D) -> Self {
        let name = disk.root().to_owned();
        Self {
            name,
            disk,
            bucket: None,
            scratch: None,
            intact: BTreeSet::new(),
            has_format: false,
            is_beside_node: false,
        }
    }

    /// The same location, for reading and writing single files.
    pub(crate) fn shared(&self) -> Self {
        let Self { name, disk, bucket, scratch, is_beside_node, .. } = self;
        let (name, bucket, scratch) = (name.clone(), bucket.clone(), scratch.clone());
        Self { name, bucket, scratch, is_beside_node: *is_beside_node, ..Self::on(disk.clone()) }
    }

    /// The same location, without what was downloaded from it.
    pub(crate) fn afresh(&self) -> Result<Self, Failure> {
        if self.bucket.is_none() {
            return Ok(self.shared());
        }
        let (disk, guard) = D::scratch()?;
        Ok(Self { disk, scratch: Some(Rc::new(guard)), ..self.shared() })
    }

    pub(crate) fn dir(&self) -> &Path {
        self.disk.root()
    }

    fn failure(&self, key: &str, error: &io::Error) -> Failure {
        Failure::failed(format!("{}: {error}", self.dir().join(key).display()))
    }

    pub(crate) fn has_format_file(&self) -> bool {
        self.disk.exists(FORMAT).unwrap_or(false)
    }

    /// Opens the full backups for reading.
    pub(crate) async fn open(&mut self) -> Result<BackupDirectory<D>, Failure> {
        self.fetch_manifests().await?;
        self.require_format()?;
        BackupDirectory::open(self.disk.clone()).map_err(|error| refused(&error))
    }

    /// Gives a directory its `FORMAT` again if it has lost all full backups, and holds nothing foreign.
    pub(crate) fn adopt_remains(&self) -> Result<(), Failure> {
        let names = self.disk.list("").map_err(|error| self.failure("", &error))?;
        let is_own = |name: &String| {
            ["LOCK", "backups", "objects", "partial"].iter().chain(&WITHOUT_BACKUPS).any(|own| name == own)
        };
        if !names.is_empty() && names.iter().all(is_own) {
            self.disk
                .store(FORMAT, format_line(BACKUP_FORMAT).as_bytes())
                .map_err(|error| self.failure(FORMAT, &error))?;
        }
        Ok(())
    }

    /// Marks a place that holds the log of a history.
    pub(crate) async fn raise_format(&self) -> Result<(), Failure> {
        let line = format_line(BACKUP_FORMAT_WITH_LOG);
        if self.read(FORMAT, 64).await?.is_ok_and(|stored| stored == line.as_bytes()) {
            return Ok(());
        }
        self.write(FORMAT, line.as_bytes()).await
    }

    /// Fails with the remedy if a directory has backups but no `FORMAT`, like a copy of a bucket that lost it.
    pub(crate) fn require_format(&self) -> Result<(), Failure> {
        let is_manifest = |name: &String| name.rsplit_once('.').is_some_and(|(_, end)| end == "manifest");
        if self.has_format_file() || !self.disk.list("backups").unwrap_or_default().iter().any(is_manifest) {
            return Ok(());
        }
        let shown = self.dir().join(FORMAT);
        let shown = shown.display();
        Err(Failure::precondition(text!(
            "{shown} tidak ada; buat berkas itu dengan satu baris: rakit backup format {BACKUP_FORMAT}",
            "{shown} is missing; create that file with the one line: rakit backup format {BACKUP_FORMAT}"
        )))
    }

    /// Fails if `bytes` more would take the space that a node on the same device needs.
    pub(crate) fn require_room(&self, bytes: u64) -> Result<(), Failure> {
        if !self.is_beside_node {
            return Ok(());
        }
        let space = self.disk.space().map_err(|error| self.failure("", &error))?;
        if space.free_bytes.saturating_sub(bytes) >= DiskLevel::plenty_bytes(space.total_bytes) {
            return Ok(());
        }
        let shown = self.name.display();
        Err(Failure::precondition(text!(
            "{shown}: sisa diska ini diperlukan simpul; kosongkan tempat, atau pasang diska lain di sana",
            "{shown}: a node needs the rest of this disk; free some space, or mount another disk there"
        )))
    }

    /// The names and sizes of a folder's files; empty if it does not exist.
    pub(crate) async fn files(&self, folder: &str) -> Result<Vec<(String, u64)>, Failure> {
        if let Some(bucket) = &self.bucket {
            let files = bucket.entries(&format!("{folder}/")).await?.files;
            return Ok(files.into_iter().map(|file| (file.name, file.size)).collect());
        }
        let size = |name: &str| self.disk.size(&format!("{folder}/{name}")).unwrap_or(0);
        Ok(self.folders(folder).await?.into_iter().map(|name| (name.clone(), size(&name))).collect())
    }

    /// The names of a folder's folders. In a directory, of its files too.
    pub(crate) async fn folders(&self, folder: &str) -> Result<Vec<String>, Failure> {
        match &self.bucket {
            Some(bucket) => Ok(bucket.entries(&format!("{folder}/")).await?.folders),
            None => self.disk.list(folder).map_err(|error| self.failure(folder, &error)),
        }
    }

    /// The size of a file; `None` if it is missing.
    pub(crate) async fn size(&self, key: &str) -> Result<Option<u64>, Failure> {
        match &self.bucket {
            Some(bucket) => Ok(bucket.size(key).await?),
            None => Ok(self.disk.size(key).ok()),
        }
    }

    /// The first `bytes_max` of a file. The outer error is a failure of the store.
    pub(crate) async fn read(
        &self,
        key: &str,
        bytes_max: u64,
    ) -> Result<Result<Vec<u8>, Unreadable>, Failure> {
        let Some(bucket) = &self.bucket else {
            let read = self.disk.read_at(key, 0, usize::try_from(bytes_max).unwrap_or(usize::MAX));
            return Ok(read.map(Vec::from).map_err(Unreadable::Failed));
        };
        let mut bytes = Vec::new();
        let keep = |part: &[u8]| {
            bytes.extend_from_slice(part);
            Ok::<_, Failure>(())
        };
        match bucket.download_unless_archived(key, bytes_max, keep).await {
            Ok(true) => Ok(Ok(bytes)),
            Ok(false) => Ok(Err(Unreadable::Archived)),
            Err(_) if bucket.size(key).await?.is_none() => {
                Ok(Err(Unreadable::Failed(io::ErrorKind::NotFound.into())))
            }
            Err(failure) => Err(failure),
        }
    }

    /// Creates the folder of a file in a directory. Fails if the directory has lost its backups.
    pub(crate) fn make_folder_for(&self, key: &str) -> Result<(), Failure> {
        let mut ends = key.match_indices('/').map(|(end, _)| &key[..end]);
        if !self.has_format_file() {
            return Err(self.failure(FORMAT, &io::ErrorKind::NotFound.into()));
        }
        ends.try_for_each(
            |folder| {
                if self.disk.exists(folder)? { Ok(()) } else { self.disk.make_directory(folder) }
            },
        )
        .map_err(|error| self.failure(key, &error))
    }

    /// Stores a new file durably and atomically.
    pub(crate) async fn add(&self, key: &str, bytes: &[u8]) -> Result<(), Failure> {
        match &self.bucket {
            Some(bucket) => upload(bucket, key, bytes).await,
            None => self.write(key, bytes).await,
        }
    }

    /// Stores a small file durably and atomically, or replaces it.
    pub(crate) async fn write(&self, key: &str, bytes: &[u8]) -> Result<(), Failure> {
        let length = units::to_u64(bytes.len());
        let Some(bucket) = &self.bucket else {
            self.require_room(length)?;
            self.make_folder_for(key)?;
            return self.disk.store(key, bytes).map_err(|error| self.failure(key, &error));
        };
        // An object that reads back differently stays. It may be an earlier version, with entries that were reported.
        bucket.upload_bytes(key, bytes.to_vec().into()).await?;
        let is_stored = self.read(key, length + 1).await?.is_ok_and(|stored| stored == bytes);
        if is_stored { Ok(()) } else { Err(BucketError::Damaged(key.to_owned()).into()) }
    }

    /// Removes a file. Returns `false` if the store forbids that.
    pub(crate) async fn remove(&self, key: &str) -> Result<bool, Failure> {
        match &self.bucket {
            Some(bucket) => Ok(bucket.remove_if_allowed(key).await?),
            None => self.disk.remove_tree(key).map(|()| true).map_err(|error| self.failure(key, &error)),
        }
    }
}
