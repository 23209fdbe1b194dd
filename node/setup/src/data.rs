//! A node's data directory: made once, opened on every start.
//!
//! Invariant: `rakit serve` never creates data. If the data and the certificate belong to different nodes, the data is
//! refused before anything is written.

use std::path::Path;
use std::sync::Arc;

use store::{ExpectedIdentity, Identity, Log, Machine, Options, RocksDisk, RocksEngine, StoreError};

use crate::failure::{Failure, Obstacle};
use crate::tls::identity::NodeName;
use crate::{stderr, text};

/// The epoch of a cluster that has never been restored.
const FIRST_EPOCH: u64 = 1;

/// Initialises the data directory for a node in a new cluster. Returns the node's random incarnation identifier.
pub fn create(directory: &Path, name: NodeName) -> Result<[u8; 16], Failure> {
    let Identity { incarnation, .. } = identity(name, FIRST_EPOCH)?;
    create_incarnation(directory, name, FIRST_EPOCH, incarnation)?;
    Ok(incarnation)
}

/// Builds the `Identity` for a new data directory, with a random incarnation identifier.
pub fn identity(name: NodeName, epoch: u64) -> Result<Identity, Failure> {
    let mut incarnation = [0; 16];
    getrandom::fill(&mut incarnation).map_err(|error| Failure::failed(error.to_string()))?;
    Ok(Identity { cluster: name.cluster, epoch, node: name.node.0, incarnation, edge: name.edge })
}

/// Initialises a new node's data directory with the given incarnation identifier. For example, a joining node passes
/// the identifier that it sent to the cluster.
pub fn create_incarnation(
    directory: &Path,
    name: NodeName,
    epoch: u64,
    incarnation: [u8; 16],
) -> Result<(), Failure> {
    let identity = Identity { cluster: name.cluster, epoch, node: name.node.0, incarnation, edge: name.edge };
    store::create(directory, &identity).map(drop).map_err(|error| refused(&error))
}

/// Fails if the data directory is empty, for example because its disk is not mounted.
pub fn present(directory: &Path) -> Result<(), Obstacle> {
    let shown = directory.display();
    if store::check_empty(directory).is_ok() {
        return Err(Obstacle::Brief(Failure::precondition(text!(
            "tidak ada data di {shown}; pasang diskanya, perbaiki node.data, atau buat data dengan `rakit init` atau `rakit join`",
            "there is no data in {shown}; mount its disk, correct node.data, or create data with `rakit init` or `rakit join`"
        ))));
    }
    Ok(())
}

/// Opens the node's data. The data must belong to `name`, the node named in the certificate.
pub fn open(directory: &Path, name: NodeName) -> Result<(Log<RocksEngine>, Machine<RocksEngine>), Obstacle> {
    let expected = ExpectedIdentity { cluster: name.cluster, node: name.node.0 };
    let options = Options { fatal: Arc::new(exit_after_disk_failure), ..Options::default() };
    store::open_on(&RocksDisk::new(directory), Some(&expected), options).map_err(|error| {
        let failure = refused(&error);
        if matches!(error, StoreError::Locked { .. }) { Obstacle::Brief(failure) } else { failure.into() }
    })
}

/// Ends the process after a disk failure. The kernel may drop the dirty pages of a failed flush, so the next flush
/// could falsely report success.
fn exit_after_disk_failure(what: &str) {
    tracing::error!(what, "the disk failed; this process ends now so that no lost write is acknowledged");
    stderr::drain();
    store::exit_after_disk_failure();
}

/// Turns a store error into a message for the operator.
pub fn refused(error: &StoreError) -> Failure {
    Failure::precondition(error.to_string())
}
