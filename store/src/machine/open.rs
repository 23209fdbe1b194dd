//! Opens the state, and replaces its database.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::{ArcSwap, ArcSwapOption};
use parking_lot::Mutex;
use tally::Levels;
use tally::election::Catalog;
use tally::ids::ContestId;
use tally::row::{Ledger, Row, RowKey};
use tally::state::Contests;
use xxhash_rust::xxh3::xxh3_64;

use super::buffer::Buffer;
use super::hash::SumsPoint;
use super::recent::RecentSums;
use super::rows::{Lookup, between, read_row};
use super::shares::ShareTable;
use super::view::{FlushedState, StateSnapshot};
use super::{AppliedPosition, Core, DirtyRegions, Machine, NewAttachments, Shared};
use crate::attachments::AttachmentFiles;
use crate::codec::{self, AppliedRecord};
use crate::engine::{Batch, Direction, Disk, Engine, Reader};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::keys;
use crate::options::{Options, StateMemory};
use crate::records::StateSums;
use crate::snapshot::SnapshotDirectory;

/// Assumed size of one key's data in the write buffer, in bytes. Each table of the buffer is sized for
/// `buffer_bytes_max / BUFFER_BYTES_PER_KEY` keys. That covers the keys written between two regular flushes.
const BUFFER_BYTES_PER_KEY: usize = 384;

pub(crate) fn create<E: Engine>(engine: &E, identity: &Identity) -> Result<(), StoreError> {
    let mut batch = Batch::new();
    batch.put(keys::FORMAT, crate::directory::DATA_FORMAT.to_be_bytes().to_vec());
    batch.put(keys::IDENTITY, codec::encode_identity(identity));
    batch.put(keys::APPLIED, codec::encode_applied(&AppliedRecord::default()));
    engine.write(&batch)?;
    Ok(engine.flush()?)
}

pub(crate) fn read_applied<R: Reader>(reader: &R) -> Result<AppliedRecord, StoreError> {
    let value = reader.get(&keys::APPLIED)?;
    let record = value.map(|value| codec::decode_applied(&value)).transpose();
    Ok(record.map_err(StoreError::damaged("applied mark"))?.unwrap_or_default())
}

/// Reads the running sums of the state hash and checks them against the hash in `applied`. The sums are zero if no row
/// was ever written.
pub(crate) fn read_sums<R: Reader>(reader: &R, applied: &AppliedRecord) -> Result<StateSums, StoreError> {
    let value = reader.get(&keys::SUMS)?;
    let sums = value.map(|value| codec::decode_sums(&value)).transpose();
    let sums = sums.map_err(StoreError::damaged("running sums"))?.unwrap_or_default();
    if sums.hash != applied.hash || !sums.is_consistent() {
        let source = codec::CodecError::Value("hash");
        return Err(StoreError::damaged("running sums")(source));
    }
    Ok(sums)
}

/// Reads the state hashes that were saved at earlier log indexes (hash points), oldest first.
pub(crate) fn read_points<R: Reader>(reader: &R) -> Result<Vec<SumsPoint>, StoreError> {
    let mut points = Vec::new();
    let mut broken = None;
    reader.scan(&keys::HASH_POINT, &keys::HASH_POINT_END, Direction::Forward, &mut |key, value| {
        match (keys::hash_point_index(key), codec::decode_sums(value)) {
            (Some(index), Ok(sums)) => points.push(SumsPoint { index, sums }),
            (None, _) => {}
            (Some(index), Err(source)) => {
                broken = Some(StoreError::Damaged { what: format!("hash point {index}"), source });
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(())
    })?;
    broken.map_or(Ok(points), Err)
}

fn read_contests<R: Reader>(reader: &R) -> Result<Contests, StoreError> {
    let mut contests = BTreeMap::new();
    between(reader, &RowKey::Contest(ContestId::FIRST), &RowKey::Contest(ContestId::LAST), |key, row| {
        if let (RowKey::Contest(id), Row::Contest(contest)) = (key, row) {
            contests.insert(id, contest);
        }
        ControlFlow::Continue(())
    })?;
    Ok(Arc::new(contests))
}

pub(super) fn read_catalog<R: Reader>(reader: &R, contests: &Contests) -> Result<Catalog, StoreError> {
    Catalog::load(contests.values().cloned().collect(), |first, last| {
        let mut rows = Vec::new();
        between(reader, &first, &last, |key, row| {
            rows.push((key, row));
            ControlFlow::Continue(())
        })?;
        Ok(rows)
    })
}

/// The ledger of a state database; `None` before the first entry.
pub(crate) fn read_ledger<R: Reader>(reader: &R) -> Result<Option<Ledger>, StoreError> {
    let row = read_row(reader, &RowKey::Ledger)?;
    Ok(if let Some(Row::Ledger(ledger)) = row { Some(ledger) } else { None })
}

/// The active feature level; 0 before a cluster is founded.
pub(super) fn read_level<R: Reader>(reader: &R) -> Result<u32, StoreError> {
    Ok(read_ledger(reader)?.map_or(0, |ledger| ledger.level))
}

fn core<E: Engine>(
    engine: E,
    root: &Path,
    directory: String,
    levels: Levels,
    memory: StateMemory,
    identity: &Identity,
) -> Result<(Core<E>, Arc<StateSnapshot<E>>), StoreError> {
    check_level_of(&engine, root, &directory, levels)?;
    let applied = read_applied(&engine)?;
    let sums = read_sums(&engine, &applied)?;
    let points = Arc::new(read_points(&engine)?);
    let contests = read_contests(&engine)?;
    let catalog = read_catalog(&engine, &contests)?;
    let stored = Arc::new(FlushedState { snapshot: engine.snapshot(), id: applied.id, sums: sums.clone() });
    let buffer = Buffer::new(memory.buffer_bytes_max / BUFFER_BYTES_PER_KEY, xxh3_64(&identity.incarnation));
    let lookup = Arc::new(Lookup::new(memory));
    let applied = AppliedPosition::of(&applied);
    let shares = ShareTable::default();
    let state = StateSnapshot { stored, buffer, sums, lookup, applied, points, contests, catalog, shares };
    let recent = RecentSums::new(memory.recent_sums_bytes_max);
    Ok((Core { engine, directory, recent, failure: None }, Arc::new(state)))
}

/// Refuses a database whose feature level this build does not know.
pub(crate) fn check_level_of<R: Reader>(
    database: &R,
    root: &Path,
    directory: &str,
    levels: Levels,
) -> Result<(), StoreError> {
    let found = read_level(database)?;
    check_level(levels, found, || format!("the data in {}", root.join(directory).display()))
}

/// Refuses a feature level that this build does not know.
pub(crate) fn check_level(
    levels: Levels,
    found: u32,
    what: impl FnOnce() -> String,
) -> Result<(), StoreError> {
    if found > levels.newest {
        return Err(StoreError::LevelNewer { what: what(), found, known: levels.newest });
    }
    Ok(())
}

/// Opens the state. The caller has checked the database's identity. Refuses an unknown feature level.
pub(crate) fn open<E: Engine>(
    engine: E,
    directory: String,
    disk: &E::Disk,
    identity: Identity,
    options: &Options,
    lock: Arc<<E::Disk as Disk>::Lock>,
) -> Result<Machine<E>, StoreError> {
    let Options { levels, memory, .. } = *options;
    let (core, state) = core(engine, disk.root(), directory, levels, memory, &identity)?;
    let snapshots = SnapshotDirectory::open(disk)?;
    let attachment_files = AttachmentFiles::open(disk.clone())?;
    let shared = Shared {
        disk: disk.clone(),
        identity,
        levels,
        memory,
        dirty: Mutex::new(DirtyRegions::ALL),
        attachments: Mutex::new(NewAttachments::Any),
        state: ArcSwap::new(state),
        core: Mutex::new(core),
        flushing: Mutex::default(),
        retired: Mutex::default(),
        entries_since_flush: AtomicU64::new(0),
        bytes_since_flush: AtomicU64::new(0),
        party_totals_checks: AtomicU64::new(0),
        party_totals_rebuilds: AtomicU64::new(0),
        quarantine: ArcSwapOption::new(super::quarantine::read(disk)?.map(Arc::new)),
        fence: super::fence::read(disk)?.map_or_else(OnceLock::new, OnceLock::from),
        snapshots,
        attachment_files,
        _lock: lock,
    };
    Ok(Machine { shared: Arc::new(shared) })
}

impl<E: Engine> Machine<E> {
    pub(crate) fn directory(&self) -> String {
        self.shared.core.lock().directory.clone()
    }

    /// Switches to another state database, which must be durable already. The old database closes when its last `View`
    /// is dropped.
    pub(crate) fn replace(&self, engine: E, directory: String) -> Result<AppliedPosition, StoreError> {
        let (fresh, state) =
            core(engine, self.disk().root(), directory, self.levels(), self.shared.memory, &self.identity())?;
        let mut core = self.shared.core.lock();
        self.shared.retired.lock().push((core.directory.clone(), core.engine.life()));
        *core = Core { failure: core.failure.take(), ..fresh };
        self.shared.entries_since_flush.store(0, Ordering::Release);
        self.shared.bytes_since_flush.store(0, Ordering::Release);
        // Hold both locks until the state is published, or a caller could take `Any` and still scan the old state.
        let mut dirty = self.shared.dirty.lock();
        let mut attachments = self.shared.attachments.lock();
        *dirty = DirtyRegions::ALL;
        *attachments = NewAttachments::Any;
        self.shared.state.store(state);
        Ok(self.applied())
    }
}
