//! Atomic, crash-safe file writes.
//!
//! Invariant: a path never shows a partial file. A write goes to a temporary file, which is flushed and renamed; then
//! the directory is flushed.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use serde::de::DeserializeOwned;

use crate::failure::{Failure, file_error};

/// Who may read a file.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Access {
    /// Only the file's owner. Used for keys and password hashes.
    Owner,
    Everyone,
}

impl Access {
    const fn mode(self) -> u32 {
        match self {
            Self::Owner => 0o600,
            Self::Everyone => 0o644,
        }
    }
}

/// Atomically replaces the contents of `path` with `bytes`. Concurrent writes are safe: the last rename wins.
pub fn write(path: &Path, bytes: &[u8], access: Access) -> io::Result<()> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    let directory = directory.unwrap_or_else(|| Path::new("."));
    let name = path.file_name().ok_or_else(|| io::Error::from(io::ErrorKind::InvalidInput))?;
    let mut temporary = std::ffi::OsString::from(".");
    temporary.push(name);
    // Threads share a process id, so the name is random. `tempfile` would make the path absolute, which fails below a
    // directory that the user cannot search.
    let random = getrandom::u32().map_err(|error| io::Error::other(error.to_string()))?;
    temporary.push(format!(".{random:08x}.new"));
    let temporary = directory.join(temporary);
    let written = write_and_rename(&temporary, path, bytes, access);
    if written.is_err() {
        // Ignore a failed cleanup: the caller needs the write error instead.
        drop(fs::remove_file(&temporary));
    }
    written?;
    sync_directory(directory)
}

fn write_and_rename(temporary: &Path, path: &Path, bytes: &[u8], access: Access) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(access.mode()).open(temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(temporary, path)
}

/// Reads a file; `None` if it does not exist.
pub fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}

/// Reads a JSON file; `None` if it does not exist.
pub(crate) fn read_json<T: DeserializeOwned>(path: &Path) -> Result<Option<T>, Failure> {
    let Some(bytes) = read(path).map_err(|error| file_error(path, &error))? else { return Ok(None) };
    serde_json::from_slice(&bytes).map(Some).map_err(|error| file_error(path, &error))
}

/// Removes a file and syncs its directory. A missing file is not an error.
pub fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Ok(()) => path.parent().map_or(Ok(()), sync_directory),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Creates a directory and its parents, readable by the owner only. Succeeds if the directory exists.
pub fn create_directory(path: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(path)?;
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).map_or(Ok(()), sync_directory)
}

/// Hard-links a file, or copies it if the file system has no hard links. Durable only after a flush.
pub fn link(from: &Path, to: &Path) -> io::Result<()> {
    match fs::hard_link(from, to) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => fs::copy(from, to).map(drop),
        linked => linked,
    }
}

/// Flushes a directory, so that file creations, renames and removals in it survive a power cut.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn write_replaces_file_without_leaving_temporary_files() -> io::Result<()> {
        let directory = tempfile::tempdir()?;
        let path = directory.path().join("kunci.pem");
        write(&path, b"one", Access::Owner)?;
        write(&path, b"two", Access::Owner)?;
        assert_eq!(fs::read(&path)?, b"two");
        assert_eq!(fs::metadata(&path)?.permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(directory.path())?.count(), 1);
        remove(&path)?;
        remove(&path)?;
        assert!(!path.exists());
        Ok(())
    }

    #[test]
    fn concurrent_writes_all_succeed_and_leave_whole_files() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("rakit.pid");
        let contents = [vec![b'a'; 10], vec![b'b'; 100], vec![b'c'; 1_000], vec![b'd'; 10_000]];
        let write_repeatedly = |bytes: &[u8]| {
            for _ in 0..50 {
                write(&path, bytes, Access::Everyone).unwrap();
                assert!(contents.contains(&fs::read(&path).unwrap()));
            }
        };
        std::thread::scope(|scope| {
            for bytes in &contents {
                scope.spawn(|| write_repeatedly(bytes));
            }
        });
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }

    #[test]
    fn failed_write_leaves_no_temporary_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("taken");
        create_directory(&path).unwrap();
        assert_eq!(write(&path, b"x", Access::Owner).unwrap_err().kind(), io::ErrorKind::IsADirectory);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);
    }
}
