//! Disk space reserved for writes that must succeed on a full disk: Raft votes, the log's `SYNCED` mark, and the rest
//! of a running flush.
//!
//! Invariant: the reserve is released before its space is needed, and recreated only when there is plenty of space.

use crate::engine::disk::Space;
use crate::engine::{Disk, Engine};
use crate::error::StoreError;
use crate::machine::Machine;

pub(crate) const FILE: &str = "RESERVE";
const BYTES_MAX: u64 = 64 << 20;
/// Size of the reserve, as a percentage of the file system's size. The reserve never exceeds `BYTES_MAX`.
const PERCENT: u64 = 2;

fn bytes_of(space: Space) -> u64 {
    (space.total_bytes.saturating_mul(PERCENT) / 100).min(BYTES_MAX)
}

/// Deletes the file that reserves disk space, if the disk is nearly full. Returns whether it did.
pub(crate) fn release_when_needed<D: Disk>(disk: &D) -> std::io::Result<bool> {
    let space = disk.space()?;
    let needed = space.free_bytes < bytes_of(space) && disk.exists(FILE)?;
    if needed {
        disk.remove_tree(FILE)?;
        tracing::warn!(free_bytes = space.free_bytes, "the disk is full; the reserve was released");
    }
    Ok(needed)
}

impl<E: Engine> Machine<E> {
    /// Space on the data's file system. May block on a hung disk.
    pub fn space(&self) -> Result<Space, StoreError> {
        self.disk().space().map_err(StoreError::file("checking free space".to_owned()))
    }

    /// Creates the file that reserves disk space if `plenty` is true. Otherwise deletes it if the disk is nearly full.
    pub fn keep_reserve(&self, plenty: bool) -> Result<(), StoreError> {
        if plenty {
            self.space().map(bytes_of).and_then(|bytes| {
                self.disk().reserve(FILE, bytes).map_err(StoreError::file("reserving space".to_owned()))
            })
        } else {
            release_when_needed(self.disk())
                .map(drop)
                .map_err(StoreError::file("releasing the reserve".to_owned()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::memory_disk::MemoryDisk;

    #[test]
    fn reserve_is_released_when_disk_is_full() {
        let disk = MemoryDisk::new();
        let space = Space { free_bytes: 1 << 30, total_bytes: 10 << 30 };
        disk.set_space(space);
        disk.reserve(FILE, bytes_of(space)).unwrap();
        assert!(!release_when_needed(&disk).unwrap());
        disk.set_space(Space { free_bytes: BYTES_MAX - 1, ..space });
        assert!(release_when_needed(&disk).unwrap());
        assert!(!disk.exists(FILE).unwrap());
        assert!(!release_when_needed(&disk).unwrap());
        assert_eq!(bytes_of(Space { free_bytes: 0, total_bytes: 100 << 20 }), 2 << 20);
    }
}
