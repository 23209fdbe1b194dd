//! Checks this node's party totals regularly. They exist only in memory, so the state hash does not cover them.

use std::sync::Arc;
use std::time::Duration;

use openraft::type_config::TypeConfigExt as _;
use store::Engine;

use crate::local::LocalNode;
use crate::runtime;
use crate::types::TypeConfig;

/// The pause between two checks, unless the scrub interval is shorter. A check reads a few rows for each contest.
const INTERVAL: Duration = Duration::from_secs(30);

pub(crate) fn spawn<E: Engine>(node: Arc<LocalNode<E>>) {
    runtime::supervise("party totals", node, |node| async move {
        while node.pause(INTERVAL.min(node.settings().scrub.interval)).await {
            let machine = node.machine().clone();
            if let Ok(Err(error)) = TypeConfig::spawn_blocking(move || machine.check_party_totals()).await
                && node.reminders().due((node.id(), "party totals"))
            {
                tracing::warn!(%error, "party totals cannot be checked; will retry");
            }
        }
    });
}
