//! The log's background work: writing `SYNCED`, recycling purged segments, and preparing spare ones.
//!
//! Invariant: purged entries are never read, so their removal can be late or skipped.

use super::Shared;
use super::mark::{MARK_FILE, MarkFile};
use super::worker::UpkeepTasks;
use crate::engine::Engine;

/// The state of the log's background work, kept from one run to the next.
pub(super) struct Upkeep {
    mark: MarkFile,
    first_segment: u64,
}

impl Upkeep {
    pub(super) const fn new(mark: MarkFile) -> Self {
        Self { mark, first_segment: 0 }
    }

    fn run<E: Engine>(
        &mut self,
        shared: &Shared<E>,
        tasks: &UpkeepTasks,
        closing: bool,
    ) -> Result<(), String> {
        let Shared { disk, spares, .. } = shared;
        self.mark.record(disk, tasks.mark, closing).map_err(|error| format!("{MARK_FILE}: {error}"))?;
        // When closing, skip the other tasks. The next start repeats them.
        if closing {
            return Ok(());
        }
        if tasks.first_segment > self.first_segment {
            let recycled = spares.recycle(disk, tasks.first_segment);
            recycled.map_err(|error| format!("recycling a segment: {error}"))?;
            self.first_segment = tasks.first_segment;
        }
        if tasks.refill {
            spares.refill(disk, shared.segment_bytes);
        }
        Ok(())
    }
}

/// Runs the pending tasks. If `closing` is set, it only records the log's durable position in the `SYNCED` file and
/// flushes that file.
pub(super) fn run_once<E: Engine>(shared: &Shared<E>, closing: bool) {
    let Some(tasks) = shared.worker.take_tasks().filter(|_| !shared.worker.failed()) else { return };
    if let Err(message) = shared.upkeep.lock().run(shared, &tasks, closing) {
        shared.worker.fail(&message);
    }
}
