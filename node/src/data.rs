//! Opens a node's data directory on every start.
//!
//! Invariant: `rakit serve` never creates data. If the data and the certificate belong to different nodes, the data is
//! refused before anything is written.

use std::path::Path;
use std::sync::Arc;

use node_setup::failure::{Failure, Obstacle};
use node_setup::tls::identity::NodeName;
use node_setup::{stderr, text};
use node_tools::data::refused;
use store::{ExpectedIdentity, Log, Machine, Options, RocksDisk, RocksEngine, StoreError};

use crate::peers::PeerDialer;

/// Fails if the data directory is empty, for example because its disk is not mounted.
pub(crate) fn present(directory: &Path) -> Result<(), Obstacle> {
    let shown = directory.display();
    if store::check_empty(directory).is_ok() {
        return Err(Obstacle::Brief(Failure::precondition(text!(
            "tidak ada data di {shown}; pasang diskanya, perbaiki node.data, atau buat data dengan `rakit init` atau `rakit join`",
            "there is no data in {shown}; mount its disk, correct node.data, or create data with `rakit init` or `rakit join`"
        ))));
    }
    Ok(())
}

/// Fails if the cluster is below the floor and a member runs a release that cannot reach it. Changes nothing, so that
/// the node's earlier release can go on with the data.
pub(crate) async fn check_members(
    directory: &Path,
    dialer: impl FnOnce() -> PeerDialer,
) -> Result<(), Failure> {
    // Opening the data reports what is wrong with it.
    let Ok(Some((identity, membership))) = store::members_below_floor(&RocksDisk::new(directory)) else {
        return Ok(());
    };
    let checked = cluster::floor::check_members(identity, &membership, Arc::new(dialer())).await;
    checked.map_err(|refusal| {
        let refusal = refusal.text(node_setup::messages::language());
        Failure::precondition(text!("{refusal}. Tidak ada yang diubah", "{refusal}. Nothing was changed"))
    })
}

/// Opens the node's data. The data must belong to `name`, the node named in the certificate.
pub(crate) fn open(
    directory: &Path,
    name: NodeName,
) -> Result<(Log<RocksEngine>, Machine<RocksEngine>), Obstacle> {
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
