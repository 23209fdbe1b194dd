//! Moves the pending rows into the database.
//!
//! Invariant: one batch holds the rows, the applied position, the sums and the hash points of one log index. Memory
//! changes only after the database has taken it.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tally::units;

use super::hash::SumsPoint;
use super::pending::{PendingRows, Slot, encode};
use super::view::StateSnapshot;
use super::{Core, Machine};
use crate::codec::{self, AppliedRecord};
use crate::engine::{Batch, Engine};
use crate::error::StoreError;
use crate::keys;
use crate::lock::locked;

/// Adds the changes that turn the stored hash points into the current ones.
fn replace_points(stored: &[SumsPoint], current: &[SumsPoint], batch: &mut Batch) {
    let lacks =
        |points: &[SumsPoint], index| points.binary_search_by_key(&index, |point| point.index).is_err();
    for point in stored.iter().filter(|point| lacks(current, point.index)) {
        batch.delete(keys::hash_point(point.index));
    }
    for point in current.iter().filter(|point| lacks(stored, point.index)) {
        batch.put(keys::hash_point(point.index), codec::encode_sums(&point.sums));
    }
}

impl<E: Engine> Machine<E> {
    /// Writes the changed rows to the database if memory holds too many.
    pub fn write_back_when_due(&self) -> Result<(), StoreError> {
        let mut core = locked(&self.shared.core);
        let due = core.rows.pending.count() >= self.shared.memory.pending_rows_max;
        if due { self.write_back(&mut core) } else { Ok(()) }
    }

    /// The database, with all rows that were applied so far.
    pub(crate) fn engine(&self) -> Result<E, StoreError> {
        let mut core = locked(&self.shared.core);
        self.write_back(&mut core)?;
        Ok(core.engine.clone())
    }

    /// The newest state, with all of its rows in its database snapshot.
    pub(super) fn stored_state(&self) -> Result<Arc<StateSnapshot<E>>, StoreError> {
        let mut core = locked(&self.shared.core);
        self.write_back(&mut core)?;
        Ok(self.shared.moment.load_full())
    }

    pub(super) fn write_back(&self, core: &mut Core<E>) -> Result<(), StoreError> {
        if core.stored_applied == core.applied.id {
            return Ok(());
        }
        let (mut batch, mut sums, mut bytes) = (Batch::new(), core.stored_sums.clone(), 0_usize);
        let (mut scratch, mut cached) = (Vec::new(), Vec::new());
        for row @ (key, slot) in core.rows.pending.all_below(&[]) {
            let (key_bytes, value, stored_hash) = encode(row, &mut sums, &mut scratch);
            if let Some(value) = value {
                bytes = bytes.saturating_add(key_bytes.len()).saturating_add(value.len());
                batch.put(key_bytes, value);
            } else {
                batch.delete(key_bytes);
            }
            cached.extend(
                core.rows.cache.takes(key).then(|| (key, Slot { row: slot.row.clone(), stored_hash })),
            );
        }
        replace_points(&core.stored_points, &core.points, &mut batch);
        batch.put(
            keys::APPLIED,
            codec::encode_applied(&AppliedRecord { hash: sums.hash, ..core.applied.clone() }),
        );
        batch.put(keys::SUMS, codec::encode_sums(&sums));
        core.engine.write(&batch).inspect_err(|error| core.failure = Some(error.message.clone()))?;

        core.rows.generation = core.rows.generation.saturating_add(1);
        for (key, slot) in cached {
            core.rows.cache.change(key, &slot, core.rows.generation);
        }
        core.rows.pending = PendingRows::default();
        core.stored_applied = core.applied.id;
        core.stored_sums = sums;
        core.stored_points = Arc::clone(&core.points);
        core.snapshot = Arc::new(core.engine.snapshot());
        self.shared.bytes_since_flush.fetch_add(units::to_u64(bytes), Ordering::AcqRel);
        self.shared.moment.store(StateSnapshot::of(core));
        Ok(())
    }
}
