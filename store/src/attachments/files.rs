//! The subset of [`Disk`] that attachments use. A separate trait, so that tests can inject failures.
//!
//! Invariant: the durability guarantees are those of [`Disk`].

use std::io;

use bytes::Bytes;

use crate::engine::Disk;

/// File operations for attachments. Each method behaves like the [`Disk`] method of the same name.
pub trait AttachmentDisk: Clone + Send + Sync + 'static {
    fn list(&self, directory: &str) -> io::Result<Vec<String>>;
    fn exists(&self, path: &str) -> io::Result<bool>;
    fn read(&self, path: &str) -> io::Result<Option<Bytes>>;
    fn size(&self, path: &str) -> io::Result<u64>;
    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes>;
    fn make_directory(&self, path: &str) -> io::Result<()>;
    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()>;
    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()>;
    fn sync_file(&self, path: &str) -> io::Result<()>;
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    fn remove_tree(&self, path: &str) -> io::Result<()>;
}

impl<D: Disk> AttachmentDisk for D {
    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        Disk::list(self, directory)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        Disk::exists(self, path)
    }

    fn read(&self, path: &str) -> io::Result<Option<Bytes>> {
        Disk::read(self, path)
    }

    fn size(&self, path: &str) -> io::Result<u64> {
        Disk::size(self, path)
    }

    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes> {
        Disk::read_at(self, path, offset, length)
    }

    fn make_directory(&self, path: &str) -> io::Result<()> {
        Disk::make_directory(self, path)
    }

    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        Disk::write_whole(self, path, bytes)
    }

    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        Disk::write_at(self, path, offset, bytes)
    }

    fn sync_file(&self, path: &str) -> io::Result<()> {
        Disk::sync_file(self, path)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        Disk::rename(self, from, to)
    }

    fn remove_tree(&self, path: &str) -> io::Result<()> {
        Disk::remove_tree(self, path)
    }
}
