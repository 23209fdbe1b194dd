//! Stores attachments as files, each named by the SHA-256 of its bytes. They are not part of the Raft log, the state or
//! snapshots.
//!
//! Invariant: after any crash, an attachment's file is complete or absent. Readers get only bytes that match the hash
//! in the file's name. Files are spread over 4,096 directories, which are listed one at a time, so reads and writes do
//! not slow down as files accumulate.

mod read;
mod record;
mod totals;
mod write;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use tally::ids::{AttachmentId, LogTime, hex};

pub use crate::records::{
    AttachmentMetadata, AttachmentRecord, ENGINE_BYTES_MAX, MediaType, Scan, ScanResult, Totals,
};
pub use read::{AttachmentFileReader, PART_BYTES_MAX};
pub use record::{TRAILER_BYTES, file_of, is_intact};
pub use tally::attachment::parse_name;
pub use write::AttachmentWriter;

use crate::engine::Disk;
use crate::error::StoreError;
use totals::{Change, TotalsTracker};

/// Where attachments live below the data directory.
const ROOT: &str = "blobs";
/// Incomplete uploads; removed at the next start.
const STAGING: &str = "blobs/staging";
/// Damaged files, kept for inspection until an intact copy arrives.
const DAMAGED: &str = "blobs/damaged";
const TOTALS_FILE: &str = "blobs/TOTALS";
/// Number of directories. Each is named after the first three hexadecimal digits of the attachment ids in it. With five
/// million files, a directory holds about 1,221.
const SHARDS: usize = 4_096;
const SHARD_DIGITS: usize = 3;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Condition {
    Absent,
    /// The content matches the SHA-256 in the file name.
    Whole,
    Damaged,
}

fn shard_of(id: AttachmentId) -> usize {
    let [first, second, ..] = id.0;
    usize::from(first) * 16 + usize::from(second >> 4)
}

fn directory(shard: usize) -> String {
    format!("{ROOT}/{shard:03x}")
}

/// An attachment's file, below a data directory or a directory of backups.
pub fn path_of(id: AttachmentId) -> String {
    format!("{}/{}", directory(shard_of(id)), hex(&id.0))
}

struct Shared<F> {
    files: F,
    tracker: TotalsTracker,
    /// One lock per directory, held while its files are added, removed or counted.
    shards: Vec<Mutex<()>>,
    /// Directories that this process has created or synced.
    made: Vec<AtomicBool>,
    /// Whether the top-level directories exist.
    prepared: Mutex<bool>,
    staged: AtomicU64,
    damaged: AtomicU64,
}

/// The attachment store of a node. Clones share it. Every call may block on the disk.
pub struct AttachmentFiles<F> {
    shared: Arc<Shared<F>>,
}

impl<F> Clone for AttachmentFiles<F> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared) }
    }
}

fn failed(what: &str, path: &str) -> impl FnOnce(std::io::Error) -> StoreError {
    StoreError::file(format!("{what} {path}"))
}

impl<F: Disk> AttachmentFiles<F> {
    /// Opens the store and removes incomplete uploads. Writes nothing if no attachment was ever stored.
    pub fn open(files: F) -> Result<Self, StoreError> {
        files.remove_tree(STAGING).map_err(failed("clearing", STAGING))?;
        let damaged = files.list(DAMAGED).map_err(failed("reading", DAMAGED))?.len();
        let tracker = TotalsTracker::open(&files)?;
        let shared = Shared {
            files,
            tracker,
            shards: (0..SHARDS).map(|_| Mutex::new(())).collect(),
            made: (0..SHARDS).map(|_| AtomicBool::new(false)).collect(),
            prepared: Mutex::new(false),
            staged: AtomicU64::new(0),
            damaged: AtomicU64::new(tally::units::to_u64(damaged)),
        };
        Ok(Self { shared: Arc::new(shared) })
    }

    /// Starts writing an attachment of at most `bytes_max` bytes.
    pub fn begin(&self, bytes_max: u64) -> Result<AttachmentWriter<F>, StoreError> {
        AttachmentWriter::new(self.clone(), bytes_max)
    }

    /// Whether the attachment's file exists. Use [`Self::check`] to detect damage.
    pub fn contains(&self, id: AttachmentId) -> Result<bool, StoreError> {
        let path = path_of(id);
        self.shared.files.exists(&path).map_err(failed("looking for", &path))
    }

    /// The record of an attachment; `None` if the attachment is missing. An unreadable record is reported as damage.
    pub fn record(&self, id: AttachmentId) -> Result<Option<AttachmentRecord>, StoreError> {
        if !self.contains(id)? {
            return Ok(None);
        }
        let path = path_of(id);
        let read = record::read(&self.shared.files, &path, id).map_err(failed("reading", &path))?;
        let (record, _) = read.ok_or_else(|| StoreError::AttachmentDamaged(hex(&id.0)))?;
        Ok(Some(record))
    }

    /// Verifies an attachment and returns a reader for it; `None` if it is missing.
    pub fn open_checked(&self, id: AttachmentId) -> Result<Option<AttachmentFileReader<F>>, StoreError> {
        match self.record(id)? {
            Some(record) => {
                AttachmentFileReader::check(self.shared.files.clone(), path_of(id), record).map(Some)
            }
            None => Ok(None),
        }
    }

    /// Reads a whole attachment and checks it against the SHA-256 in its file name.
    pub fn check(&self, id: AttachmentId) -> Result<Condition, StoreError> {
        match self.open_checked(id) {
            Ok(Some(_)) => Ok(Condition::Whole),
            Ok(None) => Ok(Condition::Absent),
            Err(StoreError::AttachmentDamaged(_)) => Ok(Condition::Damaged),
            Err(error) => Err(error),
        }
    }

    /// Returns part of an attachment and its record, without verifying the bytes. The peer that requests them verifies
    /// the whole file itself.
    pub fn read_unchecked(
        &self,
        id: AttachmentId,
        offset: u64,
        length: usize,
    ) -> Result<Option<(AttachmentRecord, Bytes)>, StoreError> {
        let Some(record) = self.record(id)? else { return Ok(None) };
        let rest = usize::try_from(record.size.saturating_sub(offset)).unwrap_or(usize::MAX);
        let length = length.min(rest).min(PART_BYTES_MAX);
        let path = path_of(id);
        let bytes = self.shared.files.read_at(&path, offset.min(record.size), length);
        Ok(Some((record, bytes.map_err(failed("reading", &path))?)))
    }

    /// Records that the attachment is still needed at `at`, a timestamp from the Raft log. Returns whether the
    /// attachment exists and has a readable record.
    pub fn renew(&self, id: AttachmentId, at: LogTime) -> Result<bool, StoreError> {
        self.rewrite(id, |record| AttachmentRecord { stored_at: record.stored_at.max(at), ..record })
    }

    /// Replaces the metadata, for example after a later malware scan. Returns whether the attachment exists and has a
    /// readable record.
    pub fn set_metadata(&self, id: AttachmentId, about: &AttachmentMetadata) -> Result<bool, StoreError> {
        check_metadata(about)?;
        self.rewrite(id, |record| AttachmentRecord { about: about.clone(), ..record })
    }

    fn rewrite(
        &self,
        id: AttachmentId,
        change: impl FnOnce(AttachmentRecord) -> AttachmentRecord,
    ) -> Result<bool, StoreError> {
        let path = path_of(id);
        let _shard = self.shard(shard_of(id));
        if !self.contains(id)? {
            return Ok(false);
        }
        let files = &self.shared.files;
        let Some((present, slot)) = record::read(files, &path, id).map_err(failed("reading", &path))? else {
            return Ok(false);
        };
        let changed = change(present.clone());
        if changed != present {
            let changed = AttachmentRecord { generation: present.generation.saturating_add(1), ..changed };
            record::write(files, &path, &changed, slot).map_err(failed("writing", &path))?;
        }
        Ok(true)
    }

    /// Removes an attachment. Returns whether it existed.
    pub fn remove(&self, id: AttachmentId) -> Result<bool, StoreError> {
        self.remove_checked(id, None)
    }

    /// Like [`Self::remove`], and also removes a quarantined copy.
    pub fn purge(&self, id: AttachmentId) -> Result<bool, StoreError> {
        let existed = self.remove(id)?;
        write::remove_quarantined(self, id);
        Ok(existed)
    }

    /// Removes an attachment, unless its last upload or renewal was at `since` or later. The check and the removal are
    /// one atomic step, so a renewal is never lost.
    pub fn remove_unwanted(&self, id: AttachmentId, since: LogTime) -> Result<bool, StoreError> {
        self.remove_checked(id, Some(since))
    }

    fn remove_checked(&self, id: AttachmentId, unwanted_since: Option<LogTime>) -> Result<bool, StoreError> {
        let path = path_of(id);
        let shard = shard_of(id);
        let _shard = self.shard(shard);
        if !self.contains(id)? {
            return Ok(false);
        }
        let files = &self.shared.files;
        if let Some(since) = unwanted_since {
            let found = record::read(files, &path, id).map_err(failed("reading", &path))?;
            if found.is_some_and(|(record, _)| record.stored_at >= since) {
                return Ok(false);
            }
        }
        let size = self.size(&path)?;
        self.shared.tracker.begin(files)?;
        let removed = files.remove_tree(&path);
        self.shared.tracker.end(shard, removed.is_ok().then_some(Change::Removed(size)));
        removed.map_err(failed("removing", &path))?;
        Ok(true)
    }

    /// Quarantines a damaged attachment, so that it counts as missing until an intact copy arrives. Returns whether a
    /// file was quarantined.
    pub fn quarantine(&self, id: AttachmentId) -> Result<bool, StoreError> {
        let shard = shard_of(id);
        let path = path_of(id);
        let _shard = self.shard(shard);
        // Check again: an intact copy may have arrived meanwhile.
        if self.check(id)? != Condition::Damaged {
            return Ok(false);
        }
        let size = self.size(&path)?;
        let files = &self.shared.files;
        files.make_directory(DAMAGED).map_err(failed("making", DAMAGED))?;
        self.shared.tracker.begin(files)?;
        let moved = files.rename(&path, &quarantine_path(id));
        self.shared.tracker.end(shard, moved.is_ok().then_some(Change::Removed(size)));
        moved.map_err(failed("setting aside", &path))?;
        self.shared.damaged.fetch_add(1, Ordering::Relaxed);
        Ok(true)
    }

    /// The ids of up to `limit` attachments after `after`, in order.
    pub fn list(&self, after: Option<AttachmentId>, limit: usize) -> Result<Vec<AttachmentId>, StoreError> {
        let files = &self.shared.files;
        let first = after.map_or_else(String::new, |id| format!("{:03x}", shard_of(id)));
        let mut found = Vec::new();
        for name in files.list(ROOT).map_err(failed("reading", ROOT))? {
            if name.len() != SHARD_DIGITS || name < first {
                continue;
            }
            let directory = format!("{ROOT}/{name}");
            let names = files.list(&directory).map_err(failed("reading", &directory))?;
            let ids = names.iter().filter_map(|name| parse_name(name));
            found.extend(ids.filter(|id| after.is_none_or(|after| *id > after)));
            if found.len() >= limit {
                found.truncate(limit);
                break;
            }
        }
        Ok(found)
    }

    pub fn totals(&self) -> Totals {
        self.shared.tracker.current()
    }

    /// The number of quarantined attachments that have no intact copy yet.
    pub fn quarantined_count(&self) -> u64 {
        self.shared.damaged.load(Ordering::Relaxed)
    }

    /// Recounts the next directory, unless the attachment count and total size are already exact. Returns whether more
    /// directories remain to be counted.
    pub fn recount_next_shard(&self) -> Result<bool, StoreError> {
        let Some(shard) = self.shared.tracker.next_to_count() else { return Ok(false) };
        let directory = directory(shard);
        let _shard = self.shard(shard);
        let names = self.shared.files.list(&directory).map_err(failed("reading", &directory))?;
        let mut count = 0_u64;
        let mut bytes = 0_u64;
        for name in names.iter().filter(|name| parse_name(name).is_some()) {
            count += 1;
            bytes = bytes.saturating_add(self.size(&format!("{directory}/{name}"))?);
        }
        self.shared.tracker.record_count(shard, count, bytes);
        Ok(self.shared.tracker.next_to_count().is_some())
    }

    /// Saves the number and total size of the attachments, so that the node need not recount them after a restart.
    pub fn save_totals(&self) -> Result<(), StoreError> {
        self.shared.tracker.save(&self.shared.files)
    }

    /// Creates the directories that every writer needs, unless an earlier call has done so.
    fn prepare(&self) -> Result<(), StoreError> {
        let mut prepared = self.shared.prepared.lock();
        if !*prepared {
            for directory in [ROOT, STAGING] {
                self.shared.files.make_directory(directory).map_err(failed("making", directory))?;
            }
            *prepared = true;
        }
        Ok(())
    }

    /// Creates and flushes an attachment's directory, once per process. Call this before confirming that an attachment
    /// is stored: a killed process may have left directory entries that are not durable.
    pub fn flush_directory(&self, id: AttachmentId) -> Result<(), StoreError> {
        let shard = shard_of(id);
        let made = &self.shared.made[shard];
        if !made.load(Ordering::Acquire) {
            let directory = directory(shard);
            self.shared.files.make_directory(&directory).map_err(failed("making", &directory))?;
            made.store(true, Ordering::Release);
        }
        Ok(())
    }

    fn shard(&self, shard: usize) -> parking_lot::MutexGuard<'_, ()> {
        self.shared.shards[shard].lock()
    }

    /// The size of an attachment's content: the length of its file without the trailer.
    fn size(&self, path: &str) -> Result<u64, StoreError> {
        let size = self.shared.files.size(path).map_err(failed("reading", path))?;
        Ok(size.saturating_sub(TRAILER_BYTES))
    }
}

fn quarantine_path(id: AttachmentId) -> String {
    format!("{DAMAGED}/{}", hex(&id.0))
}

fn check_metadata(about: &AttachmentMetadata) -> Result<(), StoreError> {
    match &about.scan {
        Some(scan) if scan.engine.len() > ENGINE_BYTES_MAX => {
            Err(StoreError::AttachmentRefused("the scanner's name is too long".to_owned()))
        }
        Some(_) | None => Ok(()),
    }
}

impl<F> std::fmt::Debug for AttachmentFiles<F> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("AttachmentFiles").finish_non_exhaustive()
    }
}
