//! Fills a disk completely for a while.
//!
//! Invariant: a separate file takes the space. The node's files are not touched.

use std::time::Duration;

use tokio::time::sleep;

use crate::fleet::Fleet;
use crate::{RunError, harness};

/// How long the disk stays full. This gives the node time to check its disk, and to exit if it cannot continue.
const FULL: Duration = Duration::from_secs(5);

/// What a node logs when a write to a database finds no space.
const FAILED_WRITE: [&str; 2] = ["the database failed", "No space left on device"];

/// Fills the targets' disks, waits, and frees the space. Then kills each node whose database failed meanwhile. Such a
/// node might exit seconds later anyway, and `docs/operating/full-disk.md` says to restart it. All other nodes must
/// continue without help.
pub(super) async fn inject(fleet: &mut Fleet, targets: &[usize]) -> Result<(), RunError> {
    let mut failed_before = Vec::new();
    for target in targets {
        failed_before.push(failed_writes(fleet, *target)?);
        fleet.disk(*target)?.fill().map_err(harness)?;
    }
    sleep(FULL).await;
    for (target, before) in targets.iter().zip(failed_before) {
        fleet.disk(*target)?.empty().map_err(harness)?;
        if failed_writes(fleet, *target)? > before {
            fleet.kill(*target);
        }
    }
    Ok(())
}

fn failed_writes(fleet: &Fleet, node: usize) -> Result<usize, RunError> {
    let log = fleet.log_text(node)?;
    Ok(log.lines().filter(|line| FAILED_WRITE.iter().all(|part| line.contains(part))).count())
}
