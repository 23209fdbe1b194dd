//! Implements [`Engine`] for the in-memory database. A separate module, because it depends on both the database and its
//! disk.

use std::any::Any;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use crate::engine::memory::{Database, MemoryEngine, MemorySnapshot};
use crate::engine::memory_disk::MemoryDisk;
use crate::engine::{Batch, Change, Engine, EngineError, SortedRow};

impl Engine for MemoryEngine {
    type Disk = MemoryDisk;
    type Snapshot = MemorySnapshot;

    fn write(&self, batch: &Batch) -> Result<(), EngineError> {
        let mut database = self.database.lock();
        let batch = database.faults.cut(batch);
        database.rows.apply(&batch);
        database.pending.push(batch);
        Ok(())
    }

    fn flush(&self) -> Result<(), EngineError> {
        let mut database = self.database.lock();
        while let Some(hanging) = database.hanging.clone() {
            hanging.wait(&mut database);
        }
        database.make_durable()
    }

    fn ingest(&self, rows: &mut dyn Iterator<Item = SortedRow<'_>>) -> Result<(), EngineError> {
        let change = |(key, value): SortedRow<'_>| match value {
            Some(value) => Change::Put(key.to_vec(), value.to_vec()),
            None => Change::Delete(key.to_vec()),
        };
        self.write(&Batch { changes: rows.map(change).collect() })?;
        self.flush()
    }

    fn snapshot(&self) -> MemorySnapshot {
        let mut database = self.database.lock();
        let sequence = database.rows.sequence;
        *database.rows.pins.entry(sequence).or_default() += 1;
        MemorySnapshot { database: Arc::clone(&self.database), sequence }
    }

    fn sequence(&self) -> u64 {
        self.database.lock().rows.sequence
    }

    fn life(&self) -> Weak<dyn Any + Send + Sync> {
        Arc::<Mutex<Database>>::downgrade(&self.database)
    }
}
