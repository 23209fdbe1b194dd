//! The directory that holds the site's versions: the current one, some older ones, and at most one under construction.
//!
//! Invariant: the link `current` is replaced atomically, and only after the new version is flushed to disk. The next
//! process to lock the directory removes versions that are incomplete or never became current. Only files that the
//! publisher created are removed.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use node_setup::durable::sync_directory;
use node_setup::failure::Failure;
use node_setup::text;
use rustix::fs::{FlockOperation, flock, syncfs};

const CURRENT: &str = "current";
const VERSIONS: &str = "versions";
const PARTIAL: &str = ".partial";
const NEXT: &str = ".current";
const LOCK: &str = ".lock";
/// Number of digits in a version's name. The fixed width makes names sort in numeric order.
const DIGITS: usize = 10;

/// The publishing directory, locked until this value is dropped.
#[derive(Debug)]
pub struct Directory {
    root: PathBuf,
    _lock: File,
}

/// The failure for an I/O error at `path`. Its text says that the published version is unchanged.
pub(super) fn disk_failure(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::failed(text!(
        "{shown}: {error}; versi yang tampil tidak berubah",
        "{shown}: {error}; the version that is shown is unchanged"
    ))
}

fn unusable(path: &Path, fault: &dyn std::fmt::Display) -> Failure {
    Failure::precondition(format!("{}: {fault}", path.display()))
}

fn name(number: u64) -> String {
    format!("{number:0DIGITS$}")
}

fn number(name: &str) -> Option<u64> {
    let digits = name.len() >= DIGITS && name.bytes().all(|byte| byte.is_ascii_digit());
    name.parse().ok().filter(|_| digits)
}

/// Removes a file, if it exists.
pub(super) fn remove_file(path: &Path) -> Result<(), Failure> {
    ignore_missing(fs::remove_file(path), path)
}

fn remove_folder(path: &Path) -> Result<(), Failure> {
    ignore_missing(fs::remove_dir_all(path), path)
}

fn ignore_missing(removed: io::Result<()>, path: &Path) -> Result<(), Failure> {
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(disk_failure(path, &error)),
        Ok(()) | Err(_) => Ok(()),
    }
}

impl Directory {
    /// Opens or creates the directory, and removes incomplete versions.
    pub fn open(root: &Path) -> Result<Self, Failure> {
        let versions = root.join(VERSIONS);
        fs::create_dir_all(&versions).map_err(|error| unusable(&versions, &error))?;
        let lock = root.join(LOCK);
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(&lock);
        let file = file.map_err(|error| unusable(&lock, &error))?;
        flock(&file, FlockOperation::NonBlockingLockExclusive).map_err(|_| {
            let fault = text!(
                "sedang dipakai `rakit publish` lain; hentikan dulu atau pilih direktori lain",
                "another `rakit publish` is at work here; stop it or choose another directory"
            );
            unusable(root, &fault)
        })?;
        let directory = Self { root: root.to_owned(), _lock: file };
        directory.clean()?;
        Ok(directory)
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn current(&self) -> Result<Option<u64>, Failure> {
        let link = self.root.join(CURRENT);
        let target = match fs::read_link(&link) {
            Ok(target) => target,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(unusable(&link, &error)),
        };
        let below = target.strip_prefix(VERSIONS).ok().and_then(Path::to_str);
        let shown = below.and_then(number).ok_or_else(|| {
            let fault = text!(
                "bukan tautan buatan `rakit publish`; pindahkan atau pilih direktori lain",
                "not a link made by `rakit publish`; move it away or choose another directory"
            );
            unusable(&link, &fault)
        })?;
        Ok(Some(shown))
    }

    pub fn version(&self, number: u64) -> PathBuf {
        self.root.join(VERSIONS).join(name(number))
    }

    /// The directory of the site version that is being built.
    pub fn partial(&self) -> PathBuf {
        self.root.join(PARTIAL)
    }

    pub fn discard(&self) -> Result<(), Failure> {
        remove_folder(&self.partial())
    }

    /// Flushes the new version and makes it current. Returns its number.
    pub fn publish(&self) -> Result<u64, Failure> {
        let next = self.current()?.unwrap_or(0).saturating_add(1);
        let (partial, version) = (self.partial(), self.version(next));
        // Flush the whole file system once, instead of flushing thousands of files one by one.
        let flushed = File::open(&partial).and_then(|partial| Ok(syncfs(&partial)?));
        flushed.map_err(|error| disk_failure(&partial, &error))?;
        fs::rename(&partial, &version).map_err(|error| disk_failure(&version, &error))?;
        let versions = self.root.join(VERSIONS);
        sync_directory(&versions).map_err(|error| disk_failure(&versions, &error))?;
        let (link, next_link) = (self.root.join(CURRENT), self.root.join(NEXT));
        remove_file(&next_link)?;
        let switched = symlink(Path::new(VERSIONS).join(name(next)), &next_link)
            .and_then(|()| fs::rename(&next_link, &link))
            .and_then(|()| sync_directory(&self.root));
        switched.map_err(|error| disk_failure(&link, &error))?;
        Ok(next)
    }

    /// Removes all but the newest `keep` versions. Returns the removed names.
    pub fn prune(&self, keep: usize) -> Result<Vec<String>, Failure> {
        let mut numbers = self.numbers()?;
        numbers.sort_unstable();
        let old = numbers.len().saturating_sub(keep.max(1));
        let mut removed = Vec::new();
        for number in numbers.into_iter().take(old) {
            remove_folder(&self.version(number))?;
            removed.push(name(number));
        }
        Ok(removed)
    }

    fn numbers(&self) -> Result<Vec<u64>, Failure> {
        let versions = self.root.join(VERSIONS);
        let entries = fs::read_dir(&versions).map_err(|error| disk_failure(&versions, &error))?;
        Ok(entries.flatten().filter_map(|entry| number(entry.file_name().to_str()?)).collect())
    }

    /// Removes the leftovers of a crashed publisher: a version that is incomplete or never became current.
    fn clean(&self) -> Result<(), Failure> {
        self.discard()?;
        remove_file(&self.root.join(NEXT))?;
        let shown = self.current()?.unwrap_or(0);
        for number in self.numbers()?.into_iter().filter(|number| *number > shown) {
            remove_folder(&self.version(number))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use node_setup::durable::{self, Access};

    use super::*;

    fn make(directory: &Directory, text: &str) -> u64 {
        let partial = directory.partial();
        fs::create_dir_all(&partial).expect("a folder");
        durable::write(&partial.join("x"), text.as_bytes(), Access::Everyone).expect("a file");
        directory.publish().expect("shown")
    }

    fn shown(root: &Path) -> String {
        fs::read_to_string(root.join(CURRENT).join("x")).expect("a version")
    }

    #[test]
    fn pruning_removes_only_the_oldest_version() {
        let folder = tempfile::tempdir().expect("a folder");
        let directory = Directory::open(folder.path()).expect("opens");
        assert_eq!(directory.current(), Ok(None));
        for text in ["a", "b", "c"] {
            make(&directory, text);
            assert_eq!(shown(folder.path()), text);
        }
        assert_eq!(directory.prune(2), Ok(vec!["0000000001".to_owned()]));
        assert_eq!(directory.prune(2), Ok(vec![]));
        assert_eq!(make(&directory, "d"), 4);
    }

    #[test]
    fn opening_the_directory_removes_only_unpublished_versions() {
        let folder = tempfile::tempdir().expect("a folder");
        let directory = Directory::open(folder.path()).expect("opens");
        make(&directory, "a");
        drop(directory);
        for left in [".partial/ppwp/31", "versions/0000000002/ppwp", "versions/keep-me"] {
            fs::create_dir_all(folder.path().join(left)).expect("a folder");
        }
        symlink("versions/0000000002", folder.path().join(NEXT)).expect("a link");
        let directory = Directory::open(folder.path()).expect("opens");
        assert_eq!((directory.current(), shown(folder.path()).as_str()), (Ok(Some(1)), "a"));
        for (path, there) in [
            (".partial", false),
            (".current", false),
            ("versions/0000000002", false),
            ("versions/keep-me", true),
        ] {
            assert_eq!(folder.path().join(path).symlink_metadata().is_ok(), there, "{path}");
        }
    }

    #[test]
    fn locked_or_foreign_directory_fails_to_open() {
        let folder = tempfile::tempdir().expect("a folder");
        let directory = Directory::open(folder.path()).expect("opens");
        let failure = Directory::open(folder.path()).expect_err("locked");
        assert_eq!(failure.exit, node_setup::failure::Exit::Precondition);
        drop(directory);
        symlink("/etc", folder.path().join(CURRENT)).expect("a link");
        let failure = Directory::open(folder.path()).expect_err("a foreign link");
        assert_eq!(failure.exit, node_setup::failure::Exit::Precondition);
    }
}
