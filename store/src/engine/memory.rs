//! An in-memory engine that can simulate a crash: unsynced writes are lost, as after a power loss.
//!
//! Invariant: a snapshot sees each key as it was when the snapshot was taken. Later writes remove versions that no
//! snapshot can see, so memory is bounded by the live and pinned data.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Bound, ControlFlow};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Condvar, Mutex};

use crate::engine::memory_faults::{InjectedFault, InjectedFaults};
use crate::engine::{Batch, Change, Direction, EngineError, Reader, Visit};

/// One version of a value: the sequence number of the write, and the value itself (`None` for a delete).
type Version = (u64, Option<Bytes>);

/// The current rows, and the older versions that snapshots still see.
#[derive(Debug, Default)]
pub(super) struct Rows {
    versions: BTreeMap<Vec<u8>, Vec<Version>>,
    pub(super) sequence: u64,
    /// Keys that have obsolete versions. Each key is paired with the sequence number at which its old versions became
    /// obsolete.
    stale: VecDeque<(u64, Vec<u8>)>,
    /// The sequence numbers that open snapshots are pinned to, each with a reference count.
    pub(super) pins: BTreeMap<u64, usize>,
}

impl Rows {
    fn at(versions: &[Version], sequence: u64) -> Option<&Bytes> {
        versions.iter().rev().find(|(written, _)| *written <= sequence)?.1.as_ref()
    }

    fn set(&mut self, key: Vec<u8>, value: Option<Bytes>) {
        self.sequence += 1;
        let deleted = value.is_none();
        let versions = self.versions.entry(key.clone()).or_default();
        let older = !versions.is_empty();
        versions.push((self.sequence, value));
        if older || deleted {
            self.stale.push_back((self.sequence, key));
        }
    }

    pub(super) fn apply(&mut self, batch: &Batch) {
        for change in batch.changes() {
            match change {
                Change::Put(key, value) => self.set(key.clone(), Some(value.clone().into())),
                Change::Delete(key) => self.set(key.clone(), None),
                Change::DeleteRange(first, end) if first < end => {
                    let bounds = (Bound::Included(first.as_slice()), Bound::Excluded(end.as_slice()));
                    let found = self.versions.range::<[u8], _>(bounds);
                    let live =
                        found.filter(|(_, versions)| versions.last().is_some_and(|last| last.1.is_some()));
                    let keys: Vec<Vec<u8>> = live.map(|(key, _)| key.clone()).collect();
                    for key in keys {
                        self.set(key, None);
                    }
                }
                Change::DeleteRange(..) => {}
            }
        }
        self.prune();
    }

    /// Removes versions that neither a snapshot nor the newest state can see.
    fn prune(&mut self) {
        let oldest = self.pins.keys().next().copied().unwrap_or(self.sequence);
        while self.stale.front().is_some_and(|(sequence, _)| *sequence <= oldest) {
            let Some((_, key)) = self.stale.pop_front() else { return };
            let Some(versions) = self.versions.get_mut(&key) else { continue };
            let visible = versions.iter().rposition(|(written, _)| *written <= oldest).unwrap_or(0);
            versions.drain(..visible);
            if versions.len() == 1 && versions.first().is_some_and(|version| version.1.is_none()) {
                self.versions.remove(&key);
            }
        }
    }

    fn scan(&self, sequence: u64, bounds: (&[u8], &[u8]), direction: Direction, visit: Visit<'_>) {
        if bounds.0 >= bounds.1 {
            return;
        }
        let mut range =
            self.versions.range::<[u8], _>((Bound::Included(bounds.0), Bound::Excluded(bounds.1)));
        let mut show = |(key, versions): (&Vec<u8>, &Vec<Version>)| match Self::at(versions, sequence) {
            Some(value) => visit(key, value),
            None => ControlFlow::Continue(()),
        };
        let _ended = match direction {
            Direction::Forward => range.try_for_each(&mut show),
            Direction::Reverse => range.rev().try_for_each(&mut show),
        };
    }

    fn of(rows: &BTreeMap<Vec<u8>, Bytes>, sequence: u64) -> Self {
        let versions = rows.iter().map(|(key, value)| (key.clone(), vec![(sequence, Some(value.clone()))]));
        Self { versions: versions.collect(), sequence, ..Self::default() }
    }
}

/// The rows and the sequence number as of the last sync. They survive a crash.
#[derive(Debug, Default)]
struct Durable {
    rows: BTreeMap<Vec<u8>, Bytes>,
    sequence: u64,
}

impl Durable {
    fn apply(&mut self, batch: Batch) {
        for change in batch.changes {
            match change {
                Change::Put(key, value) => drop(self.rows.insert(key, value.into())),
                Change::Delete(key) => drop(self.rows.remove(&key)),
                Change::DeleteRange(first, end) if first < end => {
                    let mut tail = self.rows.split_off(&first);
                    let mut kept = tail.split_off(&end);
                    self.rows.append(&mut kept);
                }
                Change::DeleteRange(..) => {}
            }
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Database {
    pub(super) rows: Rows,
    durable: Durable,
    /// Written, but not durable yet.
    pub(super) pending: Vec<Batch>,
    /// Set by tests: the next `flush` fails.
    fail_next: bool,
    /// Set by tests to make `flush` block on this condition variable. `set_hangs` ends the wait by clearing the field
    /// and notifying the variable.
    pub(super) hanging: Option<Arc<Condvar>>,
    pub(super) faults: InjectedFaults,
}

impl Database {
    pub(super) fn make_durable(&mut self) -> Result<(), EngineError> {
        if std::mem::take(&mut self.fail_next) {
            return Err(EngineError { operation: "flush", message: "injected".to_owned() });
        }
        let torn = self.pending.pop_if(|batch| self.faults.torn(batch).is_some());
        for batch in std::mem::replace(&mut self.pending, torn.into_iter().collect()) {
            self.durable.apply(batch);
        }
        self.durable.sequence = self.rows.sequence;
        Ok(())
    }

    /// The database after a crash in which the first `batches` unsynced batches reached the disk.
    fn after_crash(&self, batches: usize) -> Self {
        let mut durable = Durable { rows: self.durable.rows.clone(), sequence: self.durable.sequence };
        let mut rows = Rows::of(&durable.rows, durable.sequence);
        for (batch, place) in self.pending.iter().zip(0..) {
            let left = if place < batches { Some(batch.clone()) } else { self.faults.torn(batch) };
            if let Some(left) = left {
                rows.apply(&left);
                durable.apply(left);
            }
        }
        durable.sequence = rows.sequence;
        Self { rows, durable, faults: self.faults.clone(), ..Self::default() }
    }
}

/// An in-memory [`Engine`](crate::Engine) for tests and simulation. Clones share the database.
#[derive(Clone, Debug, Default)]
pub struct MemoryEngine {
    pub(super) database: Arc<Mutex<Database>>,
}

impl MemoryEngine {
    /// Simulates a crash, which loses all unsynced writes. Snapshots taken before the crash must be dropped.
    pub fn crash(&self) {
        let mut database = self.database.lock();
        database.pending.clear();
        database.rows = Rows::of(&database.durable.rows, database.durable.sequence);
    }

    /// A copy with the durable rows and the first `batches` unsynced batches.
    pub(super) fn copy(&self, batches: usize) -> Self {
        Self { database: Arc::new(Mutex::new(self.database.lock().after_crash(batches))) }
    }

    /// Number of writes that are not durable yet.
    pub(super) fn pending(&self) -> usize {
        self.database.lock().pending.len()
    }

    pub(super) fn inject(&self, fault: InjectedFault) {
        self.database.lock().faults.add(fault);
    }

    pub(super) fn faults(&self) -> InjectedFaults {
        self.database.lock().faults.clone()
    }

    pub fn fail_next_sync(&self) {
        self.database.lock().fail_next = true;
    }

    pub fn set_hangs(&self, hangs: bool) {
        if let Some(waiting) = std::mem::replace(&mut self.database.lock().hanging, hangs.then(Arc::default))
        {
            waiting.notify_all();
        }
    }

    pub(super) fn with_rows(rows: BTreeMap<Vec<u8>, Bytes>) -> Self {
        let durable = Durable { rows, sequence: 1 };
        let database = Database { rows: Rows::of(&durable.rows, 1), durable, ..Database::default() };
        Self { database: Arc::new(Mutex::new(database)) }
    }
}

impl Reader for MemoryEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let mut database = self.database.lock();
        if database.faults.hides(key) {
            return Ok(None);
        }
        Ok(database.rows.versions.get(key).and_then(|versions| versions.last()?.1.clone()))
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        self.database.lock().rows.scan(u64::MAX, (lower, upper), direction, visit);
        Ok(())
    }
}

#[derive(Debug)]
pub struct MemorySnapshot {
    pub(super) database: Arc<Mutex<Database>>,
    pub(super) sequence: u64,
}

impl Reader for MemorySnapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, EngineError> {
        let database = self.database.lock();
        Ok(database.rows.versions.get(key).and_then(|versions| Rows::at(versions, self.sequence).cloned()))
    }

    fn scan(
        &self,
        lower: &[u8],
        upper: &[u8],
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), EngineError> {
        self.database.lock().rows.scan(self.sequence, (lower, upper), direction, visit);
        Ok(())
    }
}

impl Drop for MemorySnapshot {
    fn drop(&mut self) {
        let mut database = self.database.lock();
        let Some(pins) = database.rows.pins.get_mut(&self.sequence) else { return };
        *pins -= 1;
        if *pins == 0 {
            database.rows.pins.remove(&self.sequence);
        }
    }
}
