//! The log's background work: writing `SYNCED`, deleting purged entries, and preparing spare segments.
//!
//! Invariant: purged entries are never read, so their deletion can be late or skipped. Each deletion writes one range
//! tombstone, never one tombstone per entry.

use std::ops::ControlFlow;

use super::Shared;
use super::mark::{MARK_FILE, MarkFile};
use super::segments::has_free_space;
use super::worker::UpkeepTasks;
use crate::engine::{Batch, Direction, Engine, EngineError};
use crate::keys;

/// The state of the log's background work, kept from one run to the next.
pub(super) struct Upkeep {
    mark: MarkFile,
    first_segment: u64,
    database_empty: bool,
}

impl Upkeep {
    pub(super) const fn new(mark: MarkFile) -> Self {
        Self { mark, first_segment: 0, database_empty: false }
    }

    fn run<E: Engine>(
        &mut self,
        shared: &Shared<E>,
        tasks: &UpkeepTasks,
        closing: bool,
    ) -> Result<(), String> {
        let Shared { engine, disk, spares, .. } = shared;
        if let Some(mark) = tasks.mark {
            self.mark.record(disk, mark, closing).map_err(|error| format!("{MARK_FILE}: {error}"))?;
        }
        // When closing, skip the other tasks. The next start repeats them.
        if closing {
            return Ok(());
        }
        if let Some(through) = tasks.purge_through {
            delete(engine, keys::entry(through.saturating_add(1))).map_err(|error| error.to_string())?;
        }
        if let Some(first_segment) = tasks.first_segment.filter(|first| *first > self.first_segment) {
            spares.recycle(disk, first_segment).map_err(|error| format!("recycling a segment: {error}"))?;
            self.first_segment = first_segment;
        }
        if let Some(segment_bytes) = shared.segment_bytes.filter(|_| tasks.refill) {
            spares.refill(disk, segment_bytes);
        }
        if tasks.empty_database && !self.database_empty && has_free_space(disk) {
            empty(engine).map_err(|error| error.to_string())?;
            self.database_empty = true;
        }
        Ok(())
    }
}

fn delete<E: Engine>(engine: &E, end: Vec<u8>) -> Result<(), EngineError> {
    let mut batch = Batch::new();
    batch.delete_range(keys::entry(0), end);
    engine.write(&batch)
}

/// Deletes all entries of the log database. Also flushes and compacts the database, because no later write would
/// trigger a flush or compaction.
fn empty<E: Engine>(engine: &E) -> Result<(), EngineError> {
    let mut holds_entries = false;
    engine.scan(&keys::entry(0), &keys::ENTRIES_END, Direction::Forward, &mut |_, _| {
        holds_entries = true;
        ControlFlow::Break(())
    })?;
    if holds_entries {
        delete(engine, keys::ENTRIES_END.to_vec())?;
        engine.flush()?;
        engine.compact();
    }
    Ok(())
}

/// Runs the pending tasks. If `closing` is set, it only records the log's durable position in the `SYNCED` file and
/// flushes that file.
pub(super) fn run_once<E: Engine>(shared: &Shared<E>, closing: bool) {
    let Some(tasks) = shared.worker.take_tasks().filter(|_| !shared.worker.failed()) else { return };
    if let Err(message) = shared.upkeep.lock().run(shared, &tasks, closing) {
        shared.worker.fail(&message);
    }
}
