//! The mark of a demo, whose numbers are synthetic.
//!
//! The mark follows from the cluster's name. The name is replicated, so every node, edge and backup has it.

use tally::row::Ledger;

/// The name of the cluster that `rakit demo` founds.
pub const CLUSTER_NAME: &str = "rakit-demo";
/// What every page and file of a demo says.
pub const NOTICE: &str = "DEMO. Angka rekaan, bukan hasil pemilu.";

/// The notice, if this is the ledger of a demo.
pub fn notice(ledger: &Ledger) -> Option<String> {
    (ledger.name == CLUSTER_NAME).then(|| NOTICE.to_owned())
}
