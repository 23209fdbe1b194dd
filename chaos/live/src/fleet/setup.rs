//! Prepares a fleet's disks and listening sockets before any node runs.
//!
//! Invariant: all ports lie in one range that was free when probed. The range includes ports for nodes that join later.

use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kit::ports;

use crate::disk::PowerDisk;
use crate::doctor::run;
use crate::{RunError, harness};

/// Number of nodes that can join later (guests). Their ports are reserved in advance.
pub(super) const GUESTS_MAX: usize = 20;
/// Number of port blocks in the fleet's port range: three for the initial nodes, `GUESTS_MAX` for nodes that join
/// later, and one for the harness.
pub(super) const PORT_PLACES: u16 = 24;
/// Offset from the fleet's base port to a second cluster's base port. The second cluster's ports overlap the ports
/// reserved for the last nodes that may join the fleet (guests).
pub(super) const SECOND_CLUSTER_OFFSET: u16 = 150;

/// Creates the disks. On failure, the error says why this machine cannot create them.
pub(super) fn disks(folder: &Path, count: usize) -> Result<Vec<PowerDisk>, String> {
    (0..count).map(|number| PowerDisk::new(folder, &format!("disk-{number}"))).collect()
}

/// Binds the listening sockets that the harness keeps open for a node. The peer socket is left out: it may be behind a
/// proxy, and peers retry anyway.
pub(super) fn sockets(
    base_port: u16,
    place: usize,
) -> Result<Vec<(&'static str, Arc<TcpListener>)>, RunError> {
    let [public, officer, _, ops] = ports::of(base_port, place);
    let open = |(name, port)| {
        let listener = TcpListener::bind(("127.0.0.1", port)).map_err(harness)?;
        Ok((name, Arc::new(listener)))
    };
    [("public", public), ("officer", officer), ("ops", ops)].into_iter().map(open).collect()
}

/// Copies a node's `directory` onto `disk`. Returns the path of the copy.
pub(super) fn move_to_disk(directory: &Path, disk: &PowerDisk) -> Result<PathBuf, RunError> {
    let target = disk.path().join("node");
    run("cp", &["-a", &directory.display().to_string(), &target.display().to_string()]).map_err(harness)?;
    disk.settle().map_err(harness)?;
    Ok(target)
}
