//! The layout of a data directory: the file names, the lock, and the small files `FORMAT`, `IDENTITY` and `CURRENT`.
//!
//! Nothing here opens a database.

mod line;
mod marker;

use std::sync::Arc;

use crate::codec::{self, CodecError};
use crate::engine::{Disk, EngineError};
use crate::error::StoreError;
use crate::identity::Identity;

#[cfg(any(test, fuzzing))]
pub(crate) use line::{read as line_text, write as line_of};
pub use marker::DATA_FORMAT;
pub(crate) use marker::check as check_format;

pub(crate) const LOG: &str = "log";
pub(crate) const SEGMENTS: &str = "segments";
pub(crate) const SNAPSHOTS: &str = "snapshots";
/// The file that holds the name of the state database's directory.
const CURRENT: &str = "CURRENT";
/// The identity file. Checked before any database is opened, because opening one replays its log and rewrites its
/// files.
const IDENTITY: &str = "IDENTITY";
pub(crate) const STATE_PREFIX: &str = "state-";
/// The lock file. It may exist in an otherwise empty directory.
pub(crate) const LOCK: &str = "LOCK";
/// Files whose names never change. `log/CURRENT` belongs to `RocksDB`.
pub(crate) const FIXED_FILES: [&str; 4] = [marker::FILE, IDENTITY, CURRENT, "log/CURRENT"];

pub(crate) fn state_directory(number: u64) -> String {
    format!("{STATE_PREFIX}{number:06}")
}

pub(crate) fn next_state_directory(current: &str) -> String {
    let number: u64 = current.strip_prefix(STATE_PREFIX).and_then(|digits| digits.parse().ok()).unwrap_or(0);
    state_directory(number.saturating_add(1))
}

/// The path of a disk's root directory, for use in messages.
pub(crate) fn place<D: Disk>(disk: &D) -> String {
    disk.root().display().to_string()
}

pub(crate) fn lock<D: Disk>(disk: &D) -> Result<Arc<D::Lock>, StoreError> {
    let lock = disk.lock().map_err(StoreError::file(format!("locking {}", place(disk))))?;
    lock.map(Arc::new).ok_or_else(|| StoreError::Locked { dir: place(disk) })
}

/// Makes later reads come from the disk instead of the page cache; see [`Disk::evict`]. Call it while holding the
/// directory lock, before any file is treated as durable.
///
/// Attachments and finished snapshots need no eviction, because they get their final names only after they are flushed.
/// The databases need no eviction either. Opening a database turns its write-ahead log into tables, writes a new
/// manifest, and flushes these new files.
pub(crate) fn evict<D: Disk>(disk: &D) -> Result<(), StoreError> {
    ["", SEGMENTS, SNAPSHOTS].into_iter().try_for_each(|name| {
        disk.evict(name).map_err(StoreError::file(format!("flushing {}", disk.root().join(name).display())))
    })
}

/// The directory's entries, except the lock file.
pub(crate) fn contents<D: Disk>(disk: &D) -> Result<Vec<String>, StoreError> {
    let mut names = disk.list("").map_err(StoreError::file(format!("reading {}", place(disk))))?;
    names.retain(|name| name != LOCK);
    Ok(names)
}

/// Fails if the directory is not empty. The error lists the first few entries.
pub(crate) fn refuse_occupied<D: Disk>(disk: &D) -> Result<(), StoreError> {
    const NAMED_MAX: usize = 5;
    let mut names = contents(disk)?;
    if names.is_empty() {
        return Ok(());
    }
    if names.len() > NAMED_MAX {
        names.splice(NAMED_MAX.., ["...".to_owned()]);
    }
    Err(StoreError::NotEmpty { dir: place(disk), names: names.join(", ") })
}

/// Writes `CURRENT`, `IDENTITY` and `FORMAT`. The databases must exist already.
pub(crate) fn complete<D: Disk>(disk: &D, state: &str, identity: &Identity) -> Result<(), StoreError> {
    let failed = || StoreError::file(format!("creating {}", place(disk)));
    point_to(disk, state).map_err(failed())?;
    disk.write_whole(IDENTITY, &codec::encode_identity(identity)).map_err(failed())?;
    // Written last: it marks the directory as complete.
    disk.write_whole(marker::FILE, &marker::text()).map_err(failed())
}

/// Locks an existing data directory. Never creates one.
pub(crate) fn lock_existing<D: Disk>(disk: &D) -> Result<Arc<D::Lock>, StoreError> {
    marker::check(disk)?;
    lock(disk)
}

/// Durably points `CURRENT` to a state directory.
pub(crate) fn point_to<D: Disk>(disk: &D, state: &str) -> std::io::Result<()> {
    disk.write_whole(CURRENT, &line::write(state))
}

/// The directory that holds the state.
pub(crate) fn current<D: Disk>(disk: &D) -> Result<String, StoreError> {
    let found =
        disk.read(CURRENT).map_err(StoreError::file(format!("reading {CURRENT} in {}", place(disk))))?;
    let found = found.ok_or_else(|| StoreError::FileMissing { dir: place(disk), file: CURRENT })?;
    let state = line::read(&found).filter(|state| state.starts_with(STATE_PREFIX));
    Ok(state.ok_or_else(|| damaged_file(disk, CURRENT, CodecError::Checksum))?.to_owned())
}

/// Reads the identity and the current state directory without opening a database.
pub(crate) fn inspect<D: Disk>(disk: &D) -> Result<(Identity, String), StoreError> {
    let found = inspect_state(disk)?;
    require(disk, LOG, "log").map(|()| found)
}

/// Like [`inspect`], but does not require the log database to exist.
pub(crate) fn inspect_state<D: Disk>(disk: &D) -> Result<(Identity, String), StoreError> {
    let state = current(disk)?;
    require(disk, &state, "state")?;
    Ok((identity_in_file(disk)?, state))
}

fn require<D: Disk>(disk: &D, database: &str, which: &'static str) -> Result<(), StoreError> {
    let exists = disk.exists(database).map_err(StoreError::file(format!("reading {}", place(disk))))?;
    if exists { Ok(()) } else { Err(StoreError::HalfMissing { dir: place(disk), which }) }
}

/// Builds the error for a damaged file in the data directory. The error includes the file's path.
pub(crate) fn damaged_file<D: Disk>(disk: &D, file: &str, source: CodecError) -> StoreError {
    StoreError::Damaged { what: disk.root().join(file).display().to_string(), source }
}

pub(crate) fn identity_in_file<D: Disk>(disk: &D) -> Result<Identity, StoreError> {
    let failed = StoreError::file(format!("reading {IDENTITY} in {}", place(disk)));
    let frame = disk.read(IDENTITY).map_err(failed)?;
    let frame = frame.ok_or_else(|| StoreError::FileMissing { dir: place(disk), file: IDENTITY })?;
    codec::decode_identity(&frame).map_err(|source| damaged_file(disk, IDENTITY, source))
}

/// Builds the error for a database that does not open. `RocksDB` usually names the damaged file. It gives no path for
/// `CURRENT` and write-ahead logs, so this function adds the path.
pub(crate) fn unopenable<D: Disk>(
    disk: &D,
    which: &'static str,
    directory: &str,
    source: EngineError,
) -> StoreError {
    let path = disk.root().join(directory).display().to_string();
    let EngineError { operation, mut message } = source;
    if !message.contains(&path) {
        message = if message.contains("CURRENT") {
            format!("{message}: {path}/CURRENT")
        } else {
            format!("{message}: {path} with {}", write_ahead_logs(disk, directory))
        };
    }
    StoreError::Unopenable { dir: place(disk), which, source: EngineError { operation, message } }
}

/// Names of a database's write-ahead logs, for an error message. Listing errors are ignored.
pub(crate) fn write_ahead_logs<D: Disk>(disk: &D, directory: &str) -> String {
    let names = disk.list(directory).unwrap_or_default();
    let logs: Vec<String> = names.into_iter().filter(|name| name.strip_suffix(".log").is_some()).collect();
    if logs.is_empty() {
        "no write-ahead log".to_owned()
    } else {
        format!("write-ahead log {}", logs.join(", "))
    }
}
