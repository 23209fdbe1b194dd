//! Prepares the benchmark's disk, and measures the time to flush 4 KiB: the lower bound for any durable write on it.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use crate::load::percentile_ms;
use crate::report::Report;

const FLUSHES: usize = 1_000;
const BLOCK: [u8; 4096] = [0x5a; 4096];
/// `f_type` of tmpfs and ramfs in statfs(2).
const MEMORY: [u64; 2] = [0x0102_1994, 0x8584_58f6];

pub(crate) fn is_directory_on_disk(path: &Path) -> bool {
    let kind = rustix::fs::statfs(path).map(|found| u64::try_from(found.f_type).unwrap_or_default());
    path.is_dir() && kind.is_ok_and(|kind| !MEMORY.contains(&kind))
}

/// Measures the time to append one block to a file and flush it.
pub(crate) fn measure(folder: &Path, report: &mut Report) {
    let folder = tempfile::tempdir_in(folder).expect("a folder for the probe");
    let mut file = File::create(folder.path().join("probe")).expect("a file for the probe");
    let mut micros = Vec::with_capacity(FLUSHES);
    for _ in 0..FLUSHES {
        let started = Instant::now();
        file.write_all(&BLOCK).and_then(|()| file.sync_data()).expect("the disk takes 4 KiB");
        micros.push(u32::try_from(started.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    for (name, share) in [("p50", 0.50), ("p99", 0.99)] {
        let value = percentile_ms(&micros, share);
        report.single("disk", &format!("append 4 KiB and fdatasync, {name}"), "ms", value);
    }
}

/// An ext4 file system with a journal, on a loop device. Needs root. Unmounted on drop.
pub(crate) struct JournaledDisk(tempfile::TempDir);

impl JournaledDisk {
    /// Creates and mounts an image in `folder`. It is filled with zeros first, so that later writes allocate nothing.
    pub(crate) fn mount(folder: &Path) -> Self {
        const SCRIPT: &str =
            "set -e; mkdir disk; dd if=/dev/zero of=image bs=1M count=4096 conv=fsync status=none
            mkfs.ext4 -q -F -O has_journal -E nodiscard,lazy_itable_init=0,lazy_journal_init=0 image
            mount -o loop image disk";
        let disk = Self(tempfile::tempdir_in(folder).expect("a folder for the image"));
        let status = Command::new("sh").args(["-c", SCRIPT]).current_dir(&disk.0).status();
        assert!(
            status.is_ok_and(|status| status.success()),
            "a disk with a journal needs root and loop devices"
        );
        disk
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.0.path().join("disk")
    }
}

impl Drop for JournaledDisk {
    fn drop(&mut self) {
        // Unmount lazily, because the last cluster may still be closing its files.
        drop(Command::new("umount").arg("--lazy").arg(self.path()).status());
    }
}
