//! Checks a whole data directory offline (`rakit fsck`).
//!
//! Invariant: the directory is not changed. Every row, entry and file is read, and every sum, hash and link is
//! recomputed from its sources. Memory holds the sums of the regions and a few facts of each event, never the rows.

mod log;
mod report;
mod snapshots;
mod state;

pub use report::{Check, FINDINGS_MAX, Report};

use report::Findings;

use crate::directory::{self, LOG};
#[cfg(feature = "rocks")]
use crate::engine::rocks::RocksDisk;
use crate::engine::{Disk, Engine, OpenMode, Reader};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::log::StoredLog;
use crate::{codec, keys, machine};

/// Checks the data on a disk. Fails if the data is missing, from a newer release, or open in another process. All other
/// faults are in the report.
pub fn fsck_on<D: Disk>(disk: &D) -> Result<Report, StoreError> {
    directory::check_format(disk)?;
    let _lock = directory::lock(disk)?;
    directory::evict(disk)?;
    let mut report = Report::default();
    let identity = identity(disk, &mut report);
    let log = open(disk, LOG);
    let state = state_directory(disk).and_then(|directory| open(disk, &directory));
    same_identity(identity, &log, &state, &mut report);
    let log = log.and_then(|database| stored_log(disk, database));
    let last = match &log {
        Ok(stored) => Some(log::check(disk, stored, &mut report)),
        Err(why) => {
            report.failed("log entries", why);
            None
        }
    };
    match &state {
        Ok(engine) => state::check(engine, last, &mut report),
        Err(why) => report.failed("rows", why),
    }
    snapshots::check(disk, &mut report);
    quarantine(disk, &mut report);
    Ok(report)
}

#[cfg(feature = "rocks")]
pub fn fsck(directory: &std::path::Path) -> Result<Report, StoreError> {
    fsck_on(&RocksDisk::new(directory))
}

fn open<D: Disk>(disk: &D, directory: &str) -> Result<D::Engine, String> {
    match disk.exists(directory) {
        Ok(true) => {}
        Ok(false) => return Err(format!("{directory} is missing")),
        Err(error) => return Err(format!("{directory}: {error}")),
    }
    let opened = disk.open(directory, OpenMode::ReadOnly);
    opened.map_err(|error| format!("{directory} cannot be opened: {error}"))
}

/// Opens the log from its database and its segments. The segments' checksums depend on the node's identity, which is
/// read from the database if the `IDENTITY` file is damaged.
fn stored_log<E: Engine>(disk: &E::Disk, database: E) -> Result<StoredLog<E>, String> {
    let in_database = || codec::decode_identity(&database.get(&keys::IDENTITY).ok()??).ok();
    let identity = directory::identity_in_file(disk).or_else(|error| in_database().ok_or(error));
    identity
        .and_then(|identity| StoredLog::open(database, disk, &identity))
        .map_err(|error| error.to_string())
}

fn state_directory<D: Disk>(disk: &D) -> Result<String, String> {
    directory::current(disk).map_err(|error| error.to_string())
}

fn identity<D: Disk>(disk: &D, report: &mut Report) -> Option<Identity> {
    match directory::identity_in_file(disk) {
        Ok(identity) => {
            report.node = Some(identity.node);
            report.cluster = Some(identity.cluster_text());
            Some(identity)
        }
        Err(error) => {
            report.failed("identity file", &error.to_string());
            None
        }
    }
}

/// Checks that the identity file and both databases name the same node and cluster.
fn same_identity<R: Reader>(
    file: Option<Identity>,
    log: &Result<R, String>,
    state: &Result<R, String>,
    report: &mut Report,
) {
    let mut findings = Findings::default();
    for (name, engine) in [("log", log), ("state", state)] {
        let Ok(engine) = engine else { continue };
        findings.count();
        match engine.get(&keys::IDENTITY) {
            Err(error) => findings.wrong(format!("{name}: {error}")),
            Ok(None) => findings.wrong(format!("{name} holds no identity")),
            Ok(Some(value)) => match codec::decode_identity(&value) {
                Err(error) => findings.wrong(format!("{name}: {error}")),
                Ok(found) if Some(found) == file => {}
                Ok(found) => findings.wrong(format!(
                    "{name} belongs to node {} of cluster {}",
                    found.node,
                    found.cluster_text()
                )),
            },
        }
    }
    report.add("identity", findings);
}

/// Reports whether the state is quarantined. The other checks may find nothing wrong, because a state that has diverged
/// from its peers can still be internally consistent.
fn quarantine<D: Disk>(disk: &D, report: &mut Report) {
    let mut findings = Findings::default();
    findings.count();
    match machine::quarantine::read(disk) {
        Ok(None) => {}
        Ok(Some(reason)) => findings.wrong(format!("the state is quarantined: {reason}")),
        Err(error) => findings.wrong(error.to_string()),
    }
    report.add("quarantine", findings);
}
