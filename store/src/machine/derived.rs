//! Derived files: they can be recomputed from the state, and exist only to speed up a start.
//!
//! Invariant: such a file is in no hash, snapshot or backup. Its reader must check it.

use std::io;

use bytes::Bytes;
use tally::units;

use super::Machine;
use crate::engine::{Disk as _, Engine};

/// Bytes between two syncs. Syncing a large file at once would delay the log's flush.
const UNSYNCED_BYTES_MAX: usize = 1024 * 1024;
/// Below this free disk space no derived file is written, to leave the space to the log.
const FREE_BYTES_MIN: u64 = 1024 * 1024 * 1024;

impl<E: Engine> Machine<E> {
    /// Reads a derived file of the data directory; `None` if it is not there.
    pub fn read_derived(&self, name: &str) -> io::Result<Option<Bytes>> {
        self.disk().read(name)
    }

    /// Replaces a derived file, unless the disk is nearly full.
    pub fn write_derived(&self, name: &str, parts: impl Iterator<Item = impl AsRef<[u8]>>) -> io::Result<()> {
        let disk = self.disk();
        let unfinished = format!("{name}.new");
        disk.remove_tree(&unfinished)?;
        if disk.space()?.free_bytes < FREE_BYTES_MIN {
            return Ok(());
        }
        let mut parts = parts.peekable();
        let mut buffer = Vec::new();
        let mut offset = 0;
        while let Some(part) = parts.next() {
            buffer.extend_from_slice(part.as_ref());
            if buffer.len() >= UNSYNCED_BYTES_MAX || parts.peek().is_none() {
                disk.write_at(&unfinished, offset, &buffer)?;
                disk.sync_file(&unfinished)?;
                offset += units::to_u64(buffer.len());
                buffer.clear();
            }
        }
        disk.rename(&unfinished, name)
    }
}
