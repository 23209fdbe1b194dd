//! What the engine needs of a disk beyond [`Disk`]. The model test runs on disks in memory.

use std::io;

use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use store::RocksDisk;
use store::engine::Disk;

use crate::scratch;

pub trait Medium: Disk {
    /// Removes a scratch disk when it is dropped.
    type Guard;

    /// An empty disk.
    fn scratch() -> Result<(Self, Self::Guard), Failure>;
    /// Replaces a file durably and atomically, even beside another writer of the same file.
    fn store(&self, key: &str, bytes: &[u8]) -> io::Result<()>;
}

impl Medium for RocksDisk {
    type Guard = tempfile::TempDir;

    fn scratch() -> Result<(Self, Self::Guard), Failure> {
        scratch::create().map(|directory| (Self::new(directory.path()), directory))
    }

    fn store(&self, key: &str, bytes: &[u8]) -> io::Result<()> {
        durable::write(&self.root().join(key), bytes, Access::Owner)
    }
}

#[cfg(test)]
impl Medium for store::MemoryDisk {
    type Guard = Self;

    fn scratch() -> Result<(Self, Self), Failure> {
        let disk = Self::new();
        Ok((disk.clone(), disk))
    }

    fn store(&self, key: &str, bytes: &[u8]) -> io::Result<()> {
        self.write_whole(key, bytes)
    }
}
