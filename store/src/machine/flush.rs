//! Moves the write buffer to the database.
//!
//! Invariant: the rows, the applied position and the hash sums are stored atomically. So the database always holds the
//! state of one log index. After a failed flush nothing more is flushed or applied.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::buffer::Chunk;
use super::view::{FlushedState, StateSnapshot};
use super::{AppliedPosition, Machine};
use crate::codec::{self, AppliedRecord};
use crate::engine::{Direction, Disk as _, Engine, EngineError};
use crate::entry::LogId;
use crate::error::StoreError;
use crate::keys;

impl<E: Engine> StateSnapshot<E> {
    /// Returns a copy of the state that is ready to flush. The copy's write buffer also holds the applied position and
    /// the sums of the state hash. No more changes can be added to that buffer.
    fn closed(&self, has_failed: bool) -> Result<Self, EngineError> {
        let AppliedPosition { id, membership_id, membership } = self.applied.clone();
        let record = AppliedRecord { id, membership_id, membership, hash: self.sums.hash };
        let mut closed = self.clone();
        let mut chunk = Chunk::with_capacity(2);
        chunk.add(&keys::APPLIED, Some(&codec::encode_applied(&record)));
        chunk.add(&keys::SUMS, Some(&codec::encode_sums(&self.sums)));
        // A failed apply round may have left rows in the write buffer's current table. Start a new table, so that those
        // rows stay invisible.
        if has_failed {
            closed.buffer.close();
        }
        closed.buffer.push(chunk)?;
        closed.buffer.close();
        Ok(closed)
    }
}

impl<E: Engine> Machine<E> {
    /// Makes the current state durable and returns its last entry. Applying continues meanwhile.
    pub fn flush(&self) -> Result<Option<LogId>, StoreError> {
        self.flush_if(|| self.applied().id != self.persisted_applied())?;
        self.remove_retired();
        Ok(self.persisted_applied())
    }

    /// Flushes the write buffer if it is full. This limits its size when the regular flushes are too slow or do not
    /// run.
    pub(super) fn flush_if_full(&self) -> Result<(), StoreError> {
        if self.is_buffer_full() { self.flush_if(|| self.is_buffer_full()) } else { Ok(()) }
    }

    /// Whether applying must wait for a flush.
    pub fn is_buffer_full(&self) -> bool {
        self.bytes_since_flush() > tally::units::to_u64(self.shared.memory.buffer_bytes_max)
    }

    /// Waits until any running flush ends, then flushes if `is_due` returns true.
    fn flush_if(&self, is_due: impl Fn() -> bool) -> Result<(), StoreError> {
        let mut failure = self.shared.flushing.lock();
        if failure.is_none()
            && is_due()
            && let Err(error) = self.store_buffer()
        {
            self.shared.core.lock().failure.get_or_insert_with(|| error.to_string());
            *failure = Some(error);
        }
        failure.clone().map_or(Ok(()), |error| Err(error.into()))
    }

    fn store_buffer(&self) -> Result<(), EngineError> {
        let shared = &*self.shared;
        let (engine, closed, entries, bytes) = {
            let core = shared.core.lock();
            let closed = Arc::new(shared.state.load().closed(core.failure.is_some())?);
            shared.state.store(Arc::clone(&closed));
            (core.engine.clone(), closed, self.entries_since_flush(), self.bytes_since_flush())
        };
        engine.ingest(&mut closed.buffer.rows((&[], &keys::ROWS_END), Direction::Forward))?;
        let stored =
            FlushedState { snapshot: engine.snapshot(), id: closed.applied.id, sums: closed.sums.clone() };
        let _core = shared.core.lock();
        let mut next = StateSnapshot::clone(&shared.state.load());
        // Skip the update if a Raft snapshot replaced the database during the flush.
        if Arc::ptr_eq(&next.stored, &closed.stored) {
            next.stored = Arc::new(stored);
            next.buffer.forget(&closed.buffer);
            shared.state.store(Arc::new(next));
            shared.entries_since_flush.fetch_sub(entries, Ordering::AcqRel);
            shared.bytes_since_flush.fetch_sub(bytes, Ordering::AcqRel);
        }
        Ok(())
    }

    /// Deletes each state database that a snapshot has replaced, once its last reader has closed it.
    fn remove_retired(&self) {
        // Removal is slow, so do it without holding the lock.
        let mut retired = std::mem::take(&mut *self.shared.retired.lock());
        retired.retain(|(directory, life)| {
            if life.strong_count() > 0 {
                return true;
            }
            let removed = self.disk().remove_tree(directory);
            if let Err(error) = &removed {
                tracing::warn!(directory, %error, "cannot remove an old state directory; will retry");
            }
            removed.is_err()
        });
        self.shared.retired.lock().extend(retired);
    }

    /// The last applied entry whose changes are durable. After a restart, the state includes at least this entry.
    pub fn persisted_applied(&self) -> Option<LogId> {
        self.shared.state.load().stored.id
    }

    /// Number of applied entries that are not durable in the state yet.
    pub fn entries_since_flush(&self) -> u64 {
        self.shared.entries_since_flush.load(Ordering::Acquire)
    }

    /// Bytes in the write buffer that are not flushed yet.
    pub fn bytes_since_flush(&self) -> u64 {
        self.shared.bytes_since_flush.load(Ordering::Acquire)
    }
}
