//! Checks that a file system can hold a node's data: snapshots need hard links, and exclusive access needs locks.
//!
//! Invariant: the probe leaves no files. A full or read-only disk does not fail the check.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::{FlockOperation, flock};
use sha2::{Digest as _, Sha256};

use crate::failure::Failure;
use crate::text;

/// Tests the file system of `directory`. If the directory does not exist, tests its nearest existing ancestor instead.
pub fn check(directory: &Path) -> Result<(), Failure> {
    let existing = directory.ancestors().find(|path| path.is_dir()).unwrap_or(Path::new("."));
    let Ok(probe) = tempfile::Builder::new().prefix(".probe-").tempfile_in(existing) else { return Ok(()) };
    let shown = directory.display();
    if !has_links(probe.path()) {
        return Err(Failure::precondition(text!(
            "{shown}: sistem berkas ini tidak mendukung hard link, yang diperlukan snapshot; pakai diska lokal dengan ext4 atau XFS",
            "{shown}: this file system has no hard links, which snapshots need; use a local disk with ext4 or XFS"
        )));
    }
    if !has_locks(probe.as_file(), probe.path()) {
        return Err(Failure::precondition(text!(
            "{shown}: sistem berkas ini tidak mendukung kunci berkas, jadi dua proses dapat merusak data; pakai diska lokal dengan ext4 atau XFS",
            "{shown}: this file system has no file locks, so two processes could damage the data; use a local disk with ext4 or XFS"
        )));
    }
    Ok(())
}

/// Identifies the device that holds `path`, until the machine boots again. Containers of one machine agree on it.
pub fn device(path: &Path) -> Option<String> {
    // The node's unit hides the file, and passes the id without hyphens.
    let boot =
        fs::read_to_string("/proc/sys/kernel/random/boot_id").or_else(|_| std::env::var("BOOT_ID")).ok()?;
    let boot = boot.trim().replace('-', "");
    let digest = Sha256::digest(format!("{boot}{}", path.metadata().ok()?.dev()));
    Some(tally::ids::hex(&digest[..8]))
}

fn has_links(file: &Path) -> bool {
    let link = file.with_extension("link");
    let linked = fs::hard_link(file, &link).and_then(|()| fs::remove_file(&link));
    let unsupported = |error: io::Error| {
        matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::Unsupported | ErrorKind::TooManyLinks)
    };
    !linked.is_err_and(unsupported)
}

/// Whether file locks work: an exclusive lock must succeed, and a second lock on the same file must then fail.
fn has_locks(file: &File, path: &Path) -> bool {
    let lock = |file: &File| flock(file, FlockOperation::NonBlockingLockExclusive).is_ok();
    lock(file) && !File::open(path).is_ok_and(|second| lock(&second))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probe_accepts_local_disk_and_leaves_no_files() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(check(&directory.path().join("not/there")), Ok(()));
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
    }
}
