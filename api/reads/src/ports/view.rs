//! The state at one log index, as the HTTP layer reads it.

use std::sync::Arc;

use tally::query::StateQueries;
use transparency::totals::SignedTotals;

use super::errors::ReadError;
use super::freshness::ConfirmationTime;

/// A consistent view of the state at one index. Calls are short reads of memory or local disk.
pub trait StateView: StateQueries<Error = ReadError> + Send + Sync {
    /// The latest instant at which the view was known to contain all acknowledged writes. The node reads this timestamp
    /// before it takes the view's snapshot, so the view never appears fresher than it is.
    fn confirmed(&self) -> ConfirmationTime;
    /// This node's public URL without a trailing slash, for links in content that is read outside the site.
    fn public_url(&self) -> &str;
    /// The newest signed checkpoint of totals that this node has recomputed and verified. The node can serve its
    /// proofs.
    fn signed_totals(&self) -> Option<Arc<SignedTotals>> {
        None
    }
    /// Whether the national map shows the leading candidate or party of each region. An operator can turn that off.
    fn maps_leaders(&self) -> bool {
        true
    }
    /// The cluster's public URL. Pages use it so that they are identical on all nodes.
    fn site_url(&self) -> String {
        self.public_url().to_owned()
    }
}
