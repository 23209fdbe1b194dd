//! The storage that holds databases and plain files: a directory, or memory that can simulate crashes.
//!
//! Invariant: all paths are relative to one root, with `/` between names. `write_whole`, `rename` and `remove_tree` are
//! durable when they return. `write_at` is durable only after `sync_file`.

use std::io;
use std::path::Path;

use bytes::Bytes;

use crate::engine::{Engine, EngineError};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum OpenMode {
    /// The database must not exist yet.
    Create,
    Open,
    /// The database must exist and is not changed in any way.
    ReadOnly,
}

/// Disk space of the file system that contains the root directory.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Space {
    /// Bytes that this process may still write.
    pub free_bytes: u64,
    pub total_bytes: u64,
}

/// An open file that is written in place, many times a second.
pub trait DataFile: Send {
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    fn sync(&self) -> io::Result<()>;
}

/// A [`DataFile`] without an open handle: each call passes the file's path to the disk.
struct NamedFile<D>(D, String);

impl<D: Disk> DataFile for NamedFile<D> {
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_at(&self.1, offset, bytes)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync_file(&self.1)
    }
}

/// A root directory with files and databases in it.
pub trait Disk: Clone + Send + Sync + 'static {
    type Engine: Engine<Disk = Self>;
    /// The lock on the root directory. This process owns the directory while it holds the lock.
    type Lock: Send + Sync + 'static;

    /// The path of the root directory, for use in messages.
    fn root(&self) -> &Path;
    /// Creates the root directory and locks it. Returns `None` if another owner holds the lock.
    fn lock(&self) -> io::Result<Option<Self::Lock>>;
    /// Names in a directory, sorted; empty when it is not there.
    fn list(&self, directory: &str) -> io::Result<Vec<String>>;
    fn exists(&self, path: &str) -> io::Result<bool>;
    /// A whole small file; `None` when it is not there.
    fn read(&self, path: &str) -> io::Result<Option<Bytes>>;
    fn size(&self, path: &str) -> io::Result<u64>;
    /// Up to `length` bytes of a file from an offset; fewer only at its end.
    fn read_at(&self, path: &str, offset: u64, length: usize) -> io::Result<Bytes>;
    /// Creates a directory and its parents. Also makes the directory's existing entries durable.
    fn make_directory(&self, path: &str) -> io::Result<()>;
    /// Replaces a whole file atomically. Only one thread at a time may write a path.
    fn write_whole(&self, path: &str, bytes: &[u8]) -> io::Result<()>;
    /// Writes a part of a file, creating it if needed.
    fn write_at(&self, path: &str, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Syncs a file's content and name to disk.
    fn sync_file(&self, path: &str) -> io::Result<()>;
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Copies a directory. Table files are hard-linked instead, because they never change.
    fn duplicate(&self, from: &str, to: &str) -> io::Result<()>;
    /// Space on the root's file system. May block on a hung disk.
    fn space(&self) -> io::Result<Space>;
    /// Creates a placeholder file that reserves `bytes` of disk space. Does nothing if the file exists. Removing the
    /// file frees the space at once.
    fn reserve(&self, path: &str, bytes: u64) -> io::Result<()>;
    /// Creates a link at `path` to a file on another disk. The link is for reading only. Also creates the parent
    /// directories.
    fn refer(&self, path: &str, other: &Self, other_path: &str) -> io::Result<()>;
    /// Removes a file, or a directory with all its contents. Does nothing if the path does not exist.
    fn remove_tree(&self, path: &str) -> io::Result<()>;

    fn open_file(&self, path: &str) -> io::Result<Box<dyn DataFile>> {
        Ok(Box::new(NamedFile(self.clone(), path.to_owned())))
    }

    /// Flushes a file and drops it from the page cache, so that the next read shows what the disk holds. For a
    /// directory, flushes its entries and evicts its files. Does nothing if the path does not exist.
    ///
    /// This is needed because Linux marks a page clean even if writing it to disk fails. The page then stays readable
    /// but never reaches the disk.
    fn evict(&self, _path: &str) -> io::Result<()> {
        Ok(())
    }

    /// The first read error of any database on this disk; `None` if there was none.
    fn damage(&self) -> Option<String> {
        None
    }

    /// The error of the first file or directory flush that failed after the disk was locked. If there is one, the
    /// caller must stop the node.
    fn failed_flush(&self) -> Option<String> {
        None
    }

    fn open(&self, path: &str, mode: OpenMode) -> Result<Self::Engine, EngineError>;
    /// Copies a running state database into a new directory. The copy is durable on return and opens like any other.
    fn checkpoint(&self, engine: &Self::Engine, path: &str) -> Result<(), EngineError>;
}
