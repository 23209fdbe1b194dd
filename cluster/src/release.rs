//! Records each node's release in the replicated state, for later audits. Needs feature level 2.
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

/// The first feature level at which the cluster records which release a node runs.
const LEVEL: u32 = 2;
/// Retry interval while the feature level is below `LEVEL` or there is no leader.
const PAUSE: Duration = Duration::from_secs(5);
/// The task that waits for this node to catch up checks for shutdown at this interval.
const RECOVERY_ROUND: Duration = Duration::from_secs(5);

/// How the recorded release compares with the running one.
enum ReleaseRecord {
    /// Releases cannot be recorded yet, because the cluster's feature level is too low.
    Unsupported,
    /// The recorded release is the one that is running.
    Current,
    /// The recorded release differs from the running one, or no release is recorded.
    Outdated,
}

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

/// Records this node's release as soon as the active feature level supports release records.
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
        match recorded(node) {
            Ok(ReleaseRecord::Unsupported) => {}
            Ok(ReleaseRecord::Current) => return,
            Ok(ReleaseRecord::Outdated) => {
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

/// Compares the recorded release with the running one.
fn recorded<E: Engine>(node: &LocalNode<E>) -> Result<ReleaseRecord, StoreError> {
    let view = node.view();
    if view.ledger()?.level < LEVEL {
        return Ok(ReleaseRecord::Unsupported);
    }
    let known = view.node_release(node.id())?;
    let same = known.is_some_and(|known| known.release == node.settings().release);
    Ok(if same { ReleaseRecord::Current } else { ReleaseRecord::Outdated })
}
