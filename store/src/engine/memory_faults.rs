//! Fault injection for in-memory databases, to test that faults are detected.
//!
//! Invariant: a database without injected faults keeps the contract of [`Engine`](crate::Engine).

use crate::engine::{Batch, Change};

/// A fault injected into a database. The byte strings are key prefixes.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum InjectedFault {
    /// Every n-th lookup of a key with this prefix finds nothing.
    Hides(Vec<u8>, u64),
    /// Every n-th write of a key with this prefix is dropped.
    Drops(Vec<u8>, u64),
    /// Database checkpoints (copies of the database) omit keys with this prefix.
    Omits(Vec<u8>),
    /// In a crash, the last batch loses its changes to keys with this prefix, even if the batch was flushed.
    Tears(Vec<u8>),
}

/// The injected faults of one database, each with its counter.
#[derive(Clone, Debug, Default)]
pub(super) struct InjectedFaults(Vec<(InjectedFault, u64)>);

/// Increments the counter. Returns true on every `every`-th call.
const fn due(count: &mut u64, every: u64) -> bool {
    *count += 1;
    every != 0 && count.is_multiple_of(every)
}

impl InjectedFaults {
    pub(super) fn add(&mut self, fault: InjectedFault) {
        if !self.0.iter().any(|(present, _)| *present == fault) {
            self.0.push((fault, 0));
        }
    }

    pub(super) fn hides(&mut self, key: &[u8]) -> bool {
        self.0.iter_mut().any(|(fault, count)| {
            let InjectedFault::Hides(prefix, every) = fault else { return false };
            key.starts_with(prefix) && due(count, *every)
        })
    }

    pub(super) fn omits(&self, key: &[u8]) -> bool {
        self.0
            .iter()
            .any(|(fault, _)| matches!(fault, InjectedFault::Omits(prefix) if key.starts_with(prefix)))
    }

    /// Returns a copy of the batch, minus the writes that a `Drops` fault discards.
    pub(super) fn cut(&mut self, batch: &Batch) -> Batch {
        let mut written = batch.clone();
        for (fault, count) in &mut self.0 {
            if let InjectedFault::Drops(prefix, every) = fault {
                written.retain(|change| match change {
                    Change::Put(key, _) => !(key.starts_with(prefix) && due(count, *every)),
                    Change::Delete(_) | Change::DeleteRange(..) => true,
                });
            }
        }
        written
    }

    /// Returns the part of an unsynced batch that survives a crash under a `Tears` fault. Returns `None` if no such
    /// fault is injected.
    pub(super) fn torn(&self, batch: &Batch) -> Option<Batch> {
        let torn = self.0.iter().find_map(|(fault, _)| {
            if let InjectedFault::Tears(prefix) = fault { Some(prefix) } else { None }
        })?;
        let mut left = batch.clone();
        left.retain(|change| match change {
            Change::Put(key, _) | Change::Delete(key) | Change::DeleteRange(key, _) => !key.starts_with(torn),
        });
        Some(left)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::memory_disk::MemoryDisk;
    use crate::engine::{Disk, Engine, OpenMode, Reader};

    fn put(key: &[u8]) -> Batch {
        let mut batch = Batch::new();
        batch.put(key, key.to_vec());
        batch
    }

    fn disk_with(fault: Option<InjectedFault>) -> (MemoryDisk, crate::engine::memory::MemoryEngine) {
        let disk = MemoryDisk::new();
        if let Some(fault) = fault {
            disk.inject_fault("state", &fault);
        }
        let engine = disk.open("state", OpenMode::Create).unwrap();
        (disk, engine)
    }

    #[test]
    fn crash_keeps_a_prefix_of_unsynced_writes() {
        let (disk, engine) = disk_with(None);
        engine.write(&put(b"a")).unwrap();
        engine.flush().unwrap();
        for key in [b"b", b"c"] {
            engine.write(&put(key)).unwrap();
        }
        let left = disk.copy_with(&mut |_, count| count - 1).database("state").unwrap();
        assert_eq!(left.get(b"b").unwrap().as_deref(), Some(&b"b"[..]));
        assert_eq!(left.get(b"c").unwrap(), None);
        assert_eq!(left.sequence() + 1, engine.sequence());
        assert_eq!(disk.copy().database("state").unwrap().get(b"b").unwrap(), None);
    }

    #[test]
    fn injected_faults_lose_or_hide_writes() {
        let (_disk, engine) = disk_with(Some(InjectedFault::Drops(b"a".to_vec(), 2)));
        for key in [b"a1", b"a2", b"b1"] {
            engine.write(&put(key)).unwrap();
        }
        assert!(engine.get(b"a1").unwrap().is_some() && engine.get(b"a2").unwrap().is_none());
        assert!(engine.get(b"b1").unwrap().is_some());
        let (_disk, engine) = disk_with(Some(InjectedFault::Hides(b"a".to_vec(), 1)));
        engine.write(&put(b"a1")).unwrap();
        assert!(engine.get(b"a1").unwrap().is_none());
        let (disk, engine) = disk_with(Some(InjectedFault::Tears(b"a".to_vec())));
        for key in [b"a1", b"b1"] {
            engine.write(&put(key)).unwrap();
        }
        let left = disk.copy().database("state").unwrap();
        assert!(left.get(b"a1").unwrap().is_none() && left.get(b"b1").unwrap().is_some());
    }
}
