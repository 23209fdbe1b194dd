//! Creates and opens a store: the log and the state of one data directory.
//!
//! Invariant: the format is checked before anything else is opened, and a refused directory is not changed. Only
//! `create` creates data; `open` never does.

#[cfg(feature = "rocks")]
use std::path::Path;
use std::sync::Arc;

use crate::directory::{
    DATA_FORMAT, LOG, STATE_PREFIX, check_format, complete, contents, damaged_file, evict, inspect, lock,
    place, refuse_occupied, state_directory, unopenable, write_ahead_logs,
};
#[cfg(feature = "rocks")]
use crate::engine::rocks::{RocksDisk, RocksEngine};
use crate::engine::{Disk, Engine, OpenMode, Reader};
use crate::error::StoreError;
use crate::identity::{ExpectedIdentity, Identity};
use crate::log::{self, Log};
use crate::machine::{self, Machine};
use crate::options::Options;
use crate::{codec, keys, reserve};

pub type Pair<E> = (Log<E>, Machine<E>);

pub fn create_on<D: Disk>(
    disk: &D,
    identity: &Identity,
    options: Options,
) -> Result<Pair<D::Engine>, StoreError> {
    refuse_occupied(disk)?;
    let held = lock(disk)?;
    let state = state_directory(1);
    log::create(disk, identity, None, options.segment_bytes)?;
    machine::create(&disk.open(&state, OpenMode::Create)?, identity)?;
    complete(disk, &state, identity)?;
    open_locked(disk, None, options, held)
}

/// Opens the data of a node. Refuses data that is missing, incomplete, from a newer release, of another cluster or
/// node, or open already. Also refuses a log that lost acknowledged writes.
pub fn open_on<D: Disk>(
    disk: &D,
    expected: Option<&ExpectedIdentity>,
    options: Options,
) -> Result<Pair<D::Engine>, StoreError> {
    check_format(disk)?;
    // Opening the store writes to the disk. If the disk is full, first delete the `RESERVE` file to free space.
    reserve::release_when_needed(disk)
        .map_err(StoreError::file(format!("checking free space in {}", place(disk))))?;
    open_locked(disk, expected, options, lock(disk)?)
}

fn open_locked<D: Disk>(
    disk: &D,
    expected: Option<&ExpectedIdentity>,
    options: Options,
    held: Arc<D::Lock>,
) -> Result<Pair<D::Engine>, StoreError> {
    let dir = || place(disk);
    let failed = || StoreError::file(format!("reading {}", place(disk)));
    evict(disk)?;
    let (identity, state) = inspect(disk)?;
    check_expected(disk, &identity, expected)?;
    // List the write-ahead log files now, so that error messages can name them. Opening the database turns them into
    // table files.
    let replayed = write_ahead_logs(disk, LOG);
    let log_engine = disk.open(LOG, OpenMode::Open);
    let log_engine = log_engine.map_err(|source| unopenable(disk, "log", LOG, source))?;
    let state_engine = disk.open(&state, OpenMode::Open);
    let state_engine = state_engine.map_err(|source| unopenable(disk, "state", &state, source))?;
    for (which, directory, engine) in [("log", LOG, &log_engine), ("state", &*state, &state_engine)] {
        if identity_of(disk, which, directory, engine)? != identity {
            return Err(StoreError::IdentitiesDiffer { dir: dir() });
        }
    }
    // Run all checks first: nothing may be removed from a directory that is refused.

    let named = |error| {
        if let StoreError::Engine(source) = error { unopenable(disk, "state", &state, source) } else { error }
    };
    machine::check_level_of(&state_engine, disk.root(), &state, options.levels).map_err(named)?;
    let state_options = options.clone();
    let log = log::open(log_engine, &replayed, disk, identity, options, Arc::clone(&held))?;
    let machine = machine::open(state_engine, state.clone(), disk, identity, &state_options, held);
    let machine = machine.map_err(named)?;
    for name in contents(disk)? {
        if name.starts_with(STATE_PREFIX) && name != state {
            disk.remove_tree(&name).map_err(failed())?;
        }
    }
    Ok((log, machine))
}

/// Refuses a state that ends before the log begins, because the entries in the gap are lost. `Log` and `Machine` are
/// independent, so a caller that uses both must run this check.
pub fn check_together<E: Engine>(log: &Log<E>, machine: &Machine<E>) -> Result<(), StoreError> {
    let applied = machine.applied().id.map_or(0, |id| id.index);
    match log.state().purged {
        Some(purged) if purged.index > applied => {
            Err(StoreError::StateBehind { dir: place(machine.disk()), applied, purged: purged.index })
        }
        Some(_) | None => Ok(()),
    }
}

fn identity_of<D: Disk>(
    disk: &D,
    which: &'static str,
    directory: &str,
    engine: &D::Engine,
) -> Result<Identity, StoreError> {
    let row = |key: &[u8]| engine.get(key).map_err(|source| unopenable(disk, which, directory, source));
    if let Some(format) = row(&keys::FORMAT)? {
        let Ok(bytes) = <[u8; 4]>::try_from(format.as_ref()) else {
            let source = codec::CodecError::Value("data format");
            return Err(damaged_file(disk, &format!("{directory} (format)"), source));
        };
        let found = u32::from_be_bytes(bytes);
        if found > DATA_FORMAT {
            return Err(StoreError::Newer { dir: place(disk), found, known: DATA_FORMAT });
        }
    }
    let value = row(&keys::IDENTITY)?.ok_or_else(|| StoreError::Incomplete { dir: place(disk) })?;
    codec::decode_identity(&value)
        .map_err(|source| damaged_file(disk, &format!("{directory} (identity)"), source))
}

fn check_expected<D: Disk>(
    disk: &D,
    identity: &Identity,
    expected: Option<&ExpectedIdentity>,
) -> Result<(), StoreError> {
    let Some(expected) = expected else { return Ok(()) };
    if expected.cluster != identity.cluster {
        let found = identity.cluster_text();
        let expected = tally::ids::hex(&expected.cluster);
        return Err(StoreError::OtherCluster { dir: place(disk), found, expected });
    }
    if expected.node != identity.node {
        return Err(StoreError::OtherNode {
            dir: place(disk),
            found: identity.node,
            expected: expected.node,
        });
    }
    Ok(())
}

/// Creates the storage of a new node. The directory must be empty or missing.
#[cfg(feature = "rocks")]
pub fn create(dir: &Path, identity: &Identity) -> Result<Pair<RocksEngine>, StoreError> {
    create_on(&RocksDisk::new(dir), identity, Options::default())
}

#[cfg(feature = "rocks")]
pub fn open(dir: &Path, expected: Option<&ExpectedIdentity>) -> Result<Pair<RocksEngine>, StoreError> {
    open_on(&RocksDisk::new(dir), expected, Options::default())
}

/// Checks that a directory is missing or empty. A lock file and `lost+found` do not count.
#[cfg(feature = "rocks")]
pub fn check_empty(directory: &Path) -> Result<(), StoreError> {
    refuse_occupied(&RocksDisk::new(directory))
}

/// Empties a directory whose creation was interrupted. The directory stays, because it may be a mount point.
#[cfg(feature = "rocks")]
pub fn clear(directory: &Path) -> Result<(), StoreError> {
    let disk = RocksDisk::new(directory);
    let failed = || StoreError::file(format!("emptying {}", place(&disk)));
    contents(&disk)?.iter().try_for_each(|name| disk.remove_tree(name).map_err(failed()))
}

/// Locks a data directory, so that no node can run on it until the returned guard is dropped.
///
/// # Errors
/// [`StoreError::Locked`] while a node runs on it.
#[cfg(feature = "rocks")]
pub fn hold(directory: &Path) -> Result<impl Sized + use<>, StoreError> {
    lock(&RocksDisk::new(directory))
}
