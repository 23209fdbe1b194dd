//! Records each node's release in the replicated state, for later audits.
//!
//! Invariant: a release is recorded once per node, after the node has caught up. A restart with the same release writes
//! nothing. Edges never write.

use std::sync::Arc;
use std::time::Duration;

use store::{Engine, StoreError};
use tally::command::{Command, RELEASE_BYTES_MAX};
use tally::query::StateQueries as _;

use crate::local::LocalNode;
use crate::propose::Proposals;
use crate::runtime;

/// Retry interval while the cluster is below the floor or has no leader.
const PAUSE: Duration = Duration::from_secs(5);
/// The task that waits for this node to catch up checks for shutdown at this interval.
const RECOVERY_ROUND: Duration = Duration::from_secs(5);

/// Starts the task that waits until this node has caught up, and then records its release.
pub(crate) fn spawn<E: Engine>(node: Arc<LocalNode<E>>, proposals: Arc<Proposals<E>>) {
    runtime::supervise("release", (node, proposals), |(node, proposals)| async move {
        while !node.should_stop() {
            if node.wait_recovered(RECOVERY_ROUND).await {
                record(&node, &proposals).await;
                return;
            }
        }
    });
}

/// Records this node's release as soon as the cluster serves.
async fn record<E: Engine>(node: &LocalNode<E>, proposals: &Proposals<E>) {
    let release = &node.settings().release;
    if node.settings().edge {
        return;
    }
    if release.len() > RELEASE_BYTES_MAX {
        tracing::warn!(release, "the release name is too long to be recorded");
        return;
    }
    while !node.should_stop() {
        match is_recorded(node) {
            Ok(true) => return,
            Ok(false) if !node.has_reached_floor() => {}
            Ok(false) => {
                // A failure is only logged: the next iteration reads the state, and retries if needed.
                let noted =
                    proposals.system(Command::NoteStart { node: node.id(), release: release.clone() }).await;
                if let Err(error) = noted {
                    tracing::debug!(%error, "the release is not recorded yet");
                }
            }
            Err(error) => tracing::warn!(%error, "this node's recorded release could not be read"),
        }
        node.pause(PAUSE).await;
    }
}

fn is_recorded<E: Engine>(node: &LocalNode<E>) -> Result<bool, StoreError> {
    Ok(node.view().node_release(node.id())?.is_some_and(|known| known.release == node.settings().release))
}
