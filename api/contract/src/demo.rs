//! The notice that marks a demo cluster, whose results are synthetic.
//!
//! The cluster's name identifies a demo. The name is replicated, so every node, edge and backup has it.

use tally::row::Ledger;

pub const CLUSTER_NAME: &str = "rakit-demo";
/// The notice on every page and in every file of a demo.
pub const NOTICE: &str = "DEMO. Angka rekaan, bukan hasil pemilu.";

/// Returns `NOTICE` if the ledger belongs to a demo cluster.
pub fn notice(ledger: &Ledger) -> Option<String> {
    (ledger.name == CLUSTER_NAME).then(|| NOTICE.to_owned())
}
