//! The files of a continuous backup's log, in a directory or a bucket.
//!
//! ```text
//! log/EPOCH/FIRST.open        the newest entries; replaced as it grows
//! log/EPOCH/FIRST-LAST.log    what such a file became
//! log/EPOCH/FIRST-LAST.gap    entries that the cluster purged before the follower had them
//! ```
//!
//! Invariant: a file is replaced atomically, and an open file is removed only after its sealed file is stored. Files
//! may overlap, because a follower fetches damaged entries again. Nothing here needs the right to delete.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use bucket::{Bucket, BucketError};
use node_client::transfer::{archived, upload};
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use store::backup::LogBatch;

use super::place::Place;

pub(super) const LOG: &str = "log";
/// Several times the largest file that a follower writes. A larger one is truncated, and then counts as damaged.
const FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct LogFile {
    /// Index of its first entry; at least 1.
    pub(super) first: u64,
    pub(super) kind: FileKind,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum FileKind {
    Open,
    Sealed { last: u64 },
    Gap { last: u64 },
}

impl LogFile {
    fn name(self) -> String {
        let first = self.first;
        match self.kind {
            FileKind::Open => format!("{first:020}.open"),
            FileKind::Sealed { last } => format!("{first:020}-{last:020}.log"),
            FileKind::Gap { last } => format!("{first:020}-{last:020}.gap"),
        }
    }

    fn parse(name: &str) -> Option<Self> {
        let (range, suffix) = name.split_once('.')?;
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let first = first.parse::<u64>().ok().filter(|first| *first > 0)?;
        let last = last.parse::<u64>().ok().filter(|last| (first..u64::MAX).contains(last))?;
        let kind = match suffix {
            "open" => FileKind::Open,
            "log" => FileKind::Sealed { last },
            "gap" => FileKind::Gap { last },
            _ => return None,
        };
        Some(Self { first, kind }).filter(|file| file.name() == name)
    }

    /// Index of its last entry, if its name has it.
    pub(super) const fn last(self) -> Option<u64> {
        match self.kind {
            FileKind::Open => None,
            FileKind::Sealed { last } | FileKind::Gap { last } => Some(last),
        }
    }

    pub(super) const fn is_sealed(self) -> bool {
        matches!(self.kind, FileKind::Sealed { .. })
    }
}

/// What follows an index in the stored log.
pub(super) enum Continuation {
    /// A batch that has the next entry.
    Batch(LogFile, LogBatch),
    End,
    /// The follower never got the next entries, up to this index.
    Gap(u64),
    /// The next entry is damaged or missing. The text names the file or the entries.
    Fault(String),
}

/// The log of one epoch.
pub(super) struct LogFolder {
    root: PathBuf,
    bucket: Option<Bucket>,
    pub(super) epoch: u64,
    /// The files and their sizes when the folder was opened.
    pub(super) files: BTreeMap<LogFile, u64>,
}

fn on_disk(path: &Path, error: &io::Error) -> Failure {
    Failure::failed(format!("{}: {error}", path.display()))
}

/// The names and sizes in a directory; empty if it does not exist.
fn list_directory(path: &Path) -> Result<Vec<(String, u64)>, Failure> {
    let entries = match fs::read_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.and_then(Iterator::collect::<io::Result<Vec<_>>>),
    };
    let describe = |entry: fs::DirEntry| {
        (entry.file_name().to_string_lossy().into_owned(), entry.metadata().map_or(0, |file| file.len()))
    };
    Ok(entries.map_err(|error| on_disk(path, &error))?.into_iter().map(describe).collect())
}

pub(super) fn missing(epoch: u64, first: u64, last: u64) -> String {
    text!(
        "{LOG}/{epoch}: berkas dengan entri {first} sampai {last} tidak ada",
        "{LOG}/{epoch}: the files with entries {first} to {last} are missing"
    )
}

impl LogFolder {
    pub(super) async fn open(place: &Place, epoch: u64) -> Result<Self, Failure> {
        let mut folder =
            Self { root: place.dir().to_owned(), bucket: place.bucket()?, epoch, files: BTreeMap::new() };
        folder.files = folder.list().await?;
        Ok(folder)
    }

    /// The logs of all epochs, oldest first.
    pub(super) async fn all(place: &Place) -> Result<Vec<Self>, Failure> {
        let names = match place.bucket()? {
            Some(bucket) => bucket.entries(&format!("{LOG}/")).await?.folders,
            None => list_directory(&place.dir().join(LOG))?.into_iter().map(|(name, _)| name).collect(),
        };
        let mut folders = Vec::new();
        for epoch in names.iter().filter_map(|name| name.parse().ok()) {
            folders.push(Self::open(place, epoch).await?);
        }
        folders.retain(|folder| !folder.files.is_empty());
        folders.sort_by_key(|folder| folder.epoch);
        Ok(folders)
    }

    async fn list(&self) -> Result<BTreeMap<LogFile, u64>, Failure> {
        let folder = format!("{LOG}/{}/", self.epoch);
        let files = match &self.bucket {
            Some(bucket) => {
                bucket.entries(&folder).await?.files.into_iter().map(|file| (file.name, file.size)).collect()
            }
            None => list_directory(&self.root.join(folder))?,
        };
        Ok(files.into_iter().filter_map(|(name, size)| Some((LogFile::parse(&name)?, size))).collect())
    }

    /// A file's path below the backups.
    pub(super) fn key(&self, file: LogFile) -> String {
        format!("{LOG}/{}/{}", self.epoch, file.name())
    }

    /// Whether a sealed file begins at `first`.
    pub(super) fn has_sealed(&self, first: u64) -> bool {
        let from = self.files.range(LogFile { first, kind: FileKind::Open }..);
        from.take_while(|(file, _)| file.first == first).any(|(file, _)| file.is_sealed())
    }

    /// Whether a sealed file has replaced this open file. The newest one never counts as replaced, because a second
    /// follower may still be adding to it.
    pub(super) fn is_replaced(&self, file: LogFile) -> bool {
        let is_newest = self.files.last_key_value().is_some_and(|(newest, _)| newest.first == file.first);
        file.kind == FileKind::Open && self.has_sealed(file.first) && !is_newest
    }

    fn open_files(&self) -> impl DoubleEndedIterator<Item = LogFile> {
        self.files.keys().copied().filter(|file| file.kind == FileKind::Open && !self.is_replaced(*file))
    }

    async fn bytes(&self, file: LogFile) -> Result<io::Result<Vec<u8>>, Failure> {
        let key = self.key(file);
        let mut bytes = Vec::new();
        let Some(bucket) = &self.bucket else {
            let read = File::open(self.root.join(key))
                .and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes));
            return Ok(read.map(|_| bytes));
        };
        let keep = |part: &[u8]| {
            bytes.extend_from_slice(part);
            Ok::<_, Failure>(())
        };
        // An open file may have grown since it was listed.
        match bucket.download_unless_archived(&key, FILE_BYTES_MAX, keep).await {
            Ok(true) => Ok(Ok(bytes)),
            Ok(false) => Err(archived(bucket, &key)),
            Err(_) if bucket.size(&key).await?.is_none() => Ok(Err(io::ErrorKind::NotFound.into())),
            Err(failure) => Err(failure),
        }
    }

    /// Reads and checks a file. The inner error names its damage; the outer one is a failure of the store.
    pub(super) async fn read(&self, mut file: LogFile) -> Result<Result<LogBatch, String>, Failure> {
        let mut bytes = self.bytes(file).await?;
        // A running follower may have sealed the file since it was listed.
        if file.kind == FileKind::Open && bytes.is_err() {
            let mut files = self.list().await?.into_keys();
            file = files.rfind(|other| other.first == file.first && other.is_sealed()).unwrap_or(file);
            bytes = self.bytes(file).await?;
        }
        let key = self.key(file);
        let damaged = |why: &dyn std::fmt::Display| text!("{key} rusak: {why}", "{key} is damaged: {why}");
        let batch = bytes.map_err(|error| damaged(&error));
        let batch = batch.and_then(|bytes| LogBatch::decode(&bytes).map_err(|error| damaged(&error)));
        Ok(batch.and_then(|batch| {
            let has_range = batch.previous.id.next_index() == file.first
                && file.last().is_none_or(|last| last == batch.last().id.index);
            if has_range && batch.epoch == self.epoch && !batch.entries.is_empty() {
                return Ok(batch);
            }
            Err(damaged(&text!("isinya tidak sesuai namanya", "it has other entries than its name says")))
        }))
    }

    /// Finds the entry after the index `after`.
    pub(super) async fn after(&self, after: u64) -> Result<Continuation, Failure> {
        let next = after.saturating_add(1);
        let covers = |file: &LogFile| file.first <= next && file.last().is_none_or(|last| last >= next);
        let sealed = self.files.keys().rev().copied().filter(|file| file.is_sealed());
        let nearest = self.files.keys().map(|file| file.first).rfind(|first| *first <= next);
        let mut fault = None;
        for file in sealed.chain(self.open_files().rev()).filter(covers) {
            match self.read(file).await? {
                Ok(batch) if batch.last().id.index > after => return Ok(Continuation::Batch(file, batch)),
                // An open file that other files follow has probably ended before them.
                Err(damage) if file.is_sealed() || Some(file.first) == nearest => {
                    fault = fault.or(Some(damage));
                }
                Ok(_) | Err(_) => {}
            }
        }
        let gap = self.files.keys().find(|file| matches!(file.kind, FileKind::Gap { .. }) && covers(file));
        let later = self.files.keys().find(|file| file.first > next);
        let fault = fault.or_else(|| later.map(|later| missing(self.epoch, next, later.first - 1)));
        Ok(match (gap.and_then(|gap| gap.last()), fault) {
            (Some(last), _) => Continuation::Gap(last),
            (None, Some(fault)) => Continuation::Fault(fault),
            (None, None) => Continuation::End,
        })
    }

    /// The file with the newest entry. Leaves out damaged files.
    pub(super) async fn end(&self) -> Result<Option<(LogFile, LogBatch)>, Failure> {
        let sealed =
            self.files.keys().copied().filter(|file| file.is_sealed()).max_by_key(|file| file.last());
        let mut end: Option<(LogFile, LogBatch)> = None;
        for file in sealed.into_iter().chain(self.open_files()) {
            if let Ok(batch) = self.read(file).await?
                && end.as_ref().is_none_or(|(_, end)| end.last().id.index < batch.last().id.index)
            {
                end = Some((file, batch));
            }
        }
        Ok(end)
    }

    /// Stores a file durably, or replaces it.
    pub(super) async fn write(&self, file: LogFile, bytes: &[u8]) -> Result<(), Failure> {
        let key = self.key(file);
        let Some(bucket) = &self.bucket else { return store_file(None, &self.root, &key, bytes).await };
        // An object that reads back differently stays. It may be an earlier version, with entries that were reported.
        bucket.upload_bytes(&key, bytes.to_vec().into()).await?;
        let is_stored = self.bytes(file).await?.is_ok_and(|stored| stored == bytes);
        if is_stored { Ok(()) } else { Err(BucketError::Damaged(key).into()) }
    }

    /// Removes a file. Returns `false` if the store forbids that.
    pub(super) async fn remove(&self, file: LogFile) -> Result<bool, Failure> {
        let key = self.key(file);
        if let Some(bucket) = &self.bucket {
            return Ok(bucket.remove_if_allowed(&key).await?);
        }
        let path = self.root.join(key);
        durable::remove(&path).map(|()| true).map_err(|error| on_disk(&path, &error))
    }
}

/// Stores the file `key` durably and atomically: in `bucket`, or without one below `root`.
pub(super) async fn store_file(
    bucket: Option<&Bucket>,
    root: &Path,
    key: &str,
    bytes: &[u8],
) -> Result<(), Failure> {
    if let Some(bucket) = bucket {
        return upload(bucket, key, bytes).await;
    }
    let path = root.join(key);
    let folders: Vec<&Path> = path.ancestors().skip(1).take_while(|folder| *folder != root).collect();
    // Never create `root`: if it has vanished, the backups that this file continues are gone too.
    for folder in folders.into_iter().rev().filter(|folder| !folder.exists()) {
        let made =
            fs::create_dir(folder).and_then(|()| durable::sync_directory(folder.parent().unwrap_or(root)));
        made.map_err(|error| on_disk(folder, &error))?;
    }
    durable::write(&path, bytes, Access::Owner).map_err(|error| on_disk(&path, &error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_have_one_spelling() {
        for (name, kind) in [
            ("00000000000000000007.open", FileKind::Open),
            ("00000000000000000007-00000000000000000009.log", FileKind::Sealed { last: 9 }),
            ("00000000000000000007-00000000000000000009.gap", FileKind::Gap { last: 9 }),
        ] {
            assert_eq!(LogFile::parse(name), Some(LogFile { first: 7, kind }));
        }
        for name in [
            "7.open",
            "00000000000000000000.open",
            "00000000000000000007.log",
            ".00000000000000000007.open.0a1b2c3d.new",
            "00000000000000000009-00000000000000000007.log",
            "00000000000000000007-18446744073709551615.log",
        ] {
            assert_eq!(LogFile::parse(name), None, "{name}");
        }
    }
}
