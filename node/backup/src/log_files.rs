//! The files of a continuous backup's log, in a directory or a bucket.
//!
//! ```text
//! log/HISTORY/FIRST.open        the newest entries; replaced as it grows
//! log/HISTORY/FIRST-LAST.log    what such a file became
//! log/HISTORY/FIRST-LAST.gap    entries that the cluster purged before the follower had them
//! ```
//!
//! Invariant: a file is replaced atomically, and an open file is removed only after its sealed file is stored. Files
//! may overlap, because a follower fetches damaged entries again. Nothing here needs the right to delete.

use std::collections::BTreeMap;
use std::io;

use node_client::transfer::archived;
use node_setup::failure::Failure;
use node_setup::text;
use store::backup::{LogBatch, LogLink};

use crate::catalog::HistoryId;
use crate::medium::Medium;
use crate::place::{Place, Unreadable};

pub(crate) const LOG: &str = "log";
/// Several times the largest file that a follower writes. A larger one is truncated, and then counts as damaged.
const FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct LogFile {
    /// Index of its first entry; at least 1.
    pub(crate) first: u64,
    pub(crate) kind: FileKind,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum FileKind {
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
    pub(crate) const fn last(self) -> Option<u64> {
        match self.kind {
            FileKind::Open => None,
            FileKind::Sealed { last } | FileKind::Gap { last } => Some(last),
        }
    }

    pub(crate) const fn is_sealed(self) -> bool {
        matches!(self.kind, FileKind::Sealed { .. })
    }
}

/// What follows an index in the stored log.
pub(crate) enum Continuation {
    /// A batch that has the next entry.
    Batch(LogFile, LogBatch),
    End,
    /// The follower never got the next entries, up to this index.
    Gap(u64),
    /// The next entry is damaged or missing. The text names the file or the entries.
    Fault(String),
}

/// The log of one history.
pub(crate) struct LogFolder<D: Medium> {
    pub(crate) place: Place<D>,
    pub(crate) history: HistoryId,
    /// The files and their sizes when the folder was opened.
    pub(crate) files: BTreeMap<LogFile, u64>,
}

pub(crate) fn missing(history: HistoryId, first: u64, last: u64) -> String {
    text!(
        "{LOG}/{history}: berkas dengan entri {first} sampai {last} tidak ada",
        "{LOG}/{history}: the files with entries {first} to {last} are missing"
    )
}

impl<D: Medium> LogFolder<D> {
    pub(crate) async fn open(place: &Place<D>, history: HistoryId) -> Result<Self, Failure> {
        let mut folder = Self { place: place.shared(), history, files: BTreeMap::new() };
        folder.files = folder.list().await?;
        Ok(folder)
    }

    /// The logs of all histories, by epoch.
    pub(crate) async fn all(place: &Place<D>) -> Result<Vec<Self>, Failure> {
        let mut folders = Vec::new();
        for history in place.folders(LOG).await?.iter().filter_map(|name| name.parse().ok()) {
            folders.push(Self::open(place, history).await?);
        }
        folders.retain(|folder| !folder.files.is_empty());
        folders.sort_by_key(|folder| folder.history);
        Ok(folders)
    }

    async fn list(&self) -> Result<BTreeMap<LogFile, u64>, Failure> {
        let files = self.place.files(&format!("{LOG}/{}", self.history)).await?;
        Ok(files.into_iter().filter_map(|(name, size)| Some((LogFile::parse(&name)?, size))).collect())
    }

    /// A file's path below the backups.
    pub(crate) fn key(&self, file: LogFile) -> String {
        format!("{LOG}/{}/{}", self.history, file.name())
    }

    /// Whether a sealed file begins at `first`.
    pub(crate) fn has_sealed(&self, first: u64) -> bool {
        let from = self.files.range(LogFile { first, kind: FileKind::Open }..);
        from.take_while(|(file, _)| file.first == first).any(|(file, _)| file.is_sealed())
    }

    /// Whether a sealed file has replaced this open file. The newest one never counts as replaced, because a second
    /// follower may still be adding to it.
    pub(crate) fn is_replaced(&self, file: LogFile) -> bool {
        let is_newest = self.files.last_key_value().is_some_and(|(newest, _)| newest.first == file.first);
        file.kind == FileKind::Open && self.has_sealed(file.first) && !is_newest
    }

    fn open_files(&self) -> impl DoubleEndedIterator<Item = LogFile> {
        self.files.keys().copied().filter(|file| file.kind == FileKind::Open && !self.is_replaced(*file))
    }

    async fn bytes(&self, file: LogFile) -> Result<io::Result<Vec<u8>>, Failure> {
        let key = self.key(file);
        // An open file may have grown since it was listed.
        match (self.place.read(&key, FILE_BYTES_MAX).await?, &self.place.bucket) {
            (Ok(bytes), _) => Ok(Ok(bytes)),
            (Err(Unreadable::Failed(error)), _) => Ok(Err(error)),
            (Err(Unreadable::Archived), bucket) => {
                Err(bucket.as_ref().map_or_else(|| Failure::failed(&key), |bucket| archived(bucket, &key)))
            }
        }
    }

    /// Reads and checks a file. The inner error names its damage; the outer one is a failure of the store.
    pub(crate) async fn read(&self, mut file: LogFile) -> Result<Result<LogBatch, String>, Failure> {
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
                && file.last().is_none_or(|last| last == batch.end());
            if has_range && batch.epoch == self.history.epoch && !batch.entries.is_empty() {
                return Ok(batch);
            }
            Err(damaged(&text!("isinya tidak sesuai namanya", "it has other entries than its name says")))
        }))
    }

    /// Finds the entry after the index `after`.
    pub(crate) async fn after(&self, after: u64) -> Result<Continuation, Failure> {
        let next = after.saturating_add(1);
        let covers = |file: &LogFile| file.first <= next && file.last().is_none_or(|last| last >= next);
        let sealed = self.files.keys().rev().copied().filter(|file| file.is_sealed());
        let nearest = self.files.keys().map(|file| file.first).rfind(|first| *first <= next);
        let mut fault = None;
        for file in sealed.chain(self.open_files().rev()).filter(covers) {
            match self.read(file).await? {
                Ok(batch) if batch.end() > after => return Ok(Continuation::Batch(file, batch)),
                // An open file that other files follow has probably ended before them.
                Err(damage) if file.is_sealed() || Some(file.first) == nearest => {
                    fault = fault.or(Some(damage));
                }
                Ok(_) | Err(_) => {}
            }
        }
        let gap = self.files.keys().find(|file| matches!(file.kind, FileKind::Gap { .. }) && covers(file));
        let later = self.files.keys().find(|file| file.first > next);
        let fault = fault.or_else(|| later.map(|later| missing(self.history, next, later.first - 1)));
        Ok(match (gap.and_then(|gap| gap.last()), fault) {
            (Some(last), _) => Continuation::Gap(last),
            (None, Some(fault)) => Continuation::Fault(fault),
            (None, None) => Continuation::End,
        })
    }

    /// The file with the newest entry. Leaves out damaged files.
    pub(crate) async fn end(&self) -> Result<Option<(LogFile, LogBatch)>, Failure> {
        let sealed =
            self.files.keys().copied().filter(|file| file.is_sealed()).max_by_key(|file| file.last());
        let mut end: Option<(LogFile, LogBatch)> = None;
        for file in sealed.into_iter().chain(self.open_files()) {
            if let Ok(batch) = self.read(file).await?
                && end.as_ref().is_none_or(|(_, end)| end.end() < batch.end())
            {
                end = Some((file, batch));
            }
        }
        Ok(end)
    }

    /// The stored entry at `index`, if an intact file has it.
    pub(crate) async fn link(&self, index: u64) -> Result<Option<LogLink>, Failure> {
        let Continuation::Batch(_, batch) = self.after(index.saturating_sub(1)).await? else {
            return Ok(None);
        };
        Ok(batch.link(index))
    }

    /// Stores a file durably, or replaces it.
    pub(crate) async fn write(&self, file: LogFile, bytes: &[u8]) -> Result<(), Failure> {
        self.place.write(&self.key(file), bytes).await
    }

    /// Removes a file. Returns `false` if the store forbids that.
    pub(crate) async fn remove(&self, file: LogFile) -> Result<bool, Failure> {
        self.place.remove(&self.key(file)).await
    }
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
