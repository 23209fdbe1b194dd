//! Simulates a transient disk error. A flush fails, and the node restarts twice: first on the same mount, then after a
//! remount.
//!
//! Invariant: the failed flush covers several pages of the page cache, and the leader needs this node for a majority.
//! This exposes a node that treats cached data as durable: it would acknowledge forms that only the leader's disk
//! holds.

use futures_util::future::try_join;
use kit::wait::{PATIENCE, poll};

use crate::fleet::{Fleet, NODES};
use crate::nemesis::require_exit_code;
use crate::officers::{OFFICERS, first_own};
use crate::runner::Stage;
use crate::{RunError, batches, harness, say, violation};

/// Makes a follower's flush fail. Returns that follower's position once all nodes are up again. Call only while writes
/// are stopped.
pub(super) async fn inject(stage: &mut Stage<'_>) -> Result<usize, RunError> {
    let Stage { fleet, officers, record, .. } = stage;
    let leader = fleet.require_leader().await?;
    let (target, absent) = ((leader + 1) % NODES, (leader + 2) % NODES);
    fleet.kill(absent);
    fleet.disk(target)?.settle().map_err(harness)?;
    fleet.disk(target)?.set_failing(true).map_err(harness)?;
    officers.begin_at(leader);
    let batch = batches::write_all(officers, record, first_own(0)..first_own(OFFICERS));
    let ((), end) = try_join(batch, restart(fleet, target)).await?;

    // Restart the followers `target` and `absent` before the old leader. `absent` never received the batch, so the
    // batch survives only if it reached the disk of `target`.
    fleet.kill(leader);
    fleet.kill(target);
    fleet.disk(target)?.restore().map_err(harness)?;
    fleet.start(&[target, absent]).await?;
    fleet.start(&[leader]).await?;
    require_exit_code(&end).map(|()| target)
}

/// Waits until the node has exited, repairs its disk and restarts the node at once. Returns the exit status.
async fn restart(fleet: &mut Fleet, target: usize) -> Result<String, RunError> {
    let end = poll(PATIENCE, async || fleet.how_ended(target)).await;
    fleet.disk(target)?.set_failing(false).map_err(harness)?;
    let end = end.ok_or_else(|| violation("a node runs on after a failed flush"))?;
    if let Err(error) = fleet.start(&[target]).await {
        // The node may be unable to start until a remount: ext4 may have lost its journal, or may refuse to read the
        // file.
        let refusal = fleet.last_lines(target, 1);
        if !["Input/output error", "Read-only file system"].iter().any(|error| refusal.contains(error)) {
            return Err(error);
        }
        say("the node refuses its old mount");
        fleet.disk(target)?.restore().map_err(harness)?;
        fleet.start(&[target]).await?;
    }
    Ok(end)
}
