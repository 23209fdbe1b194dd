//! A per-node disk that can lose power. It is an ext4 image, and the shutdown `ioctl` simulates the power loss.
//!
//! Invariant: after [`PowerDisk::restore`], the file system holds only data that was flushed before [`PowerDisk::cut`]
//! or that the kernel wrote back by itself.

use std::fs::File;
use std::path::{Path, PathBuf};

use rustix::fs::{IFlags, ioctl_getflags, ioctl_setflags};

use crate::doctor::{Mount, without_flush};

/// Size of a disk. The image is sparse.
const SIZE_BYTES: u64 = 512 * 1024 * 1024;
/// Name of the file that fills the disk. It grows by `FILL_BYTES` at a time. When that fails, the step is halved, down
/// to `FILL_BYTES_MIN`.
const FILLER: &str = "filler";
const FILL_BYTES: u64 = 64 * 1024 * 1024;
const FILL_BYTES_MIN: u64 = 4 * 1024;

/// A loop-mounted ext4 image, unmounted on drop.
pub(super) struct PowerDisk {
    image: PathBuf,
    target: PathBuf,
    mount: Option<Mount>,
}

impl PowerDisk {
    /// Creates and mounts the file system. The error names the capability that this machine lacks.
    pub(super) fn new(folder: &Path, name: &str) -> Result<Self, String> {
        let image = folder.join(format!("{name}.img"));
        let target = folder.join(name);
        std::fs::create_dir_all(&target).map_err(|error| format!("{}: {error}", target.display()))?;
        let mount = Mount::ext4(&image, SIZE_BYTES, target.clone())?;
        Ok(Self { image, target, mount: Some(mount) })
    }

    pub(super) fn path(&self) -> &Path {
        &self.target
    }

    /// Syncs the file system.
    pub(super) fn settle(&self) -> Result<(), String> {
        let root = File::open(&self.target).map_err(|error| error.to_string())?;
        rustix::fs::syncfs(root).map_err(|error| error.to_string())
    }

    /// Fills the disk with `fallocate`. Writing real data would load the physical disk that all images share.
    pub(super) fn fill(&self) -> Result<(), String> {
        let file = File::create(self.target.join(FILLER)).map_err(|error| error.to_string())?;
        let (mut taken, mut part) = (0_u64, FILL_BYTES);
        while part >= FILL_BYTES_MIN {
            match rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), taken, part) {
                Ok(()) => taken += part,
                Err(rustix::io::Errno::NOSPC) => part /= 2,
                Err(error) => return Err(error.to_string()),
            }
        }
        Ok(())
    }

    /// Frees the space that `fill` allocated.
    pub(super) fn empty(&self) -> Result<(), String> {
        std::fs::remove_file(self.target.join(FILLER)).map_err(|error| error.to_string())
    }

    /// Makes every write to the disk fail, or succeed again. Sets or clears the image file's immutable flag, which
    /// blocks writes through the loop device.
    pub(super) fn set_failing(&self, failing: bool) -> Result<(), String> {
        let change = |image: File| {
            let mut flags = ioctl_getflags(&image)?;
            flags.set(IFlags::IMMUTABLE, failing);
            Ok(ioctl_setflags(&image, flags)?)
        };
        File::open(&self.image).and_then(change).map_err(|error| format!("{}: {error}", self.image.display()))
    }

    /// Cuts the power: no further write reaches the image.
    pub(super) fn cut(&self) -> Result<(), String> {
        let root = File::open(&self.target).map_err(|error| error.to_string())?;
        without_flush(&root).map_err(|error| format!("shutdown of {}: {error}", self.target.display()))
    }

    /// Restores the power. All processes with open files on the disk must have exited.
    pub(super) fn restore(&mut self) -> Result<(), String> {
        if let Some(mount) = self.mount.take() {
            mount.end()?;
        }
        self.mount = Some(Mount::again(&self.image, self.target.clone())?);
        // If another mount namespace holds a copy of the old mount, the kernel reuses the file system that was shut
        // down instead of mounting a fresh one. A sync fails in that case.
        self.settle().map_err(|error| {
            format!(
                "{} is still without power; another mount namespace may hold it: {error}",
                self.target.display()
            )
        })
    }
}

impl Drop for PowerDisk {
    fn drop(&mut self) {
        // Clear the immutable flag, or the image cannot be removed.
        drop(self.set_failing(false));
    }
}
