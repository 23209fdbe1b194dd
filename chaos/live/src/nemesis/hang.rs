//! A hanging disk: flushes block without an error.
//!
//! Invariant: the node must give up leadership in time and exit by itself. The harness never kills it here.

use std::time::Duration;

use kit::write_file;
use tokio::time::{Instant, interval};

use crate::fleet::Fleet;
use crate::{RunError, harness, violation};

const TAKEOVER_MAX: Duration = Duration::from_secs(3);
/// Deadline for the node to exit. A node exits when a flush has hung for ten seconds. The rest is a margin for a busy
/// machine.
const END_MAX: Duration = Duration::from_secs(20);
const PACE: Duration = Duration::from_millis(10);

/// Makes the targets' disks hang. Waits until those nodes have lost leadership and exited, then unblocks the disks.
pub(super) async fn inject(fleet: &mut Fleet, targets: &[usize]) -> Result<Duration, RunError> {
    let began = Instant::now();
    let mut takeover = None;
    for target in targets {
        let file = fleet.hang_file(*target)?;
        write_file(&file, "").map_err(harness)?;
        let watched = watch(fleet, *target, began).await;
        std::fs::remove_file(&file).map_err(harness)?;
        takeover = Some(watched?);
        fleet.kill(*target);
    }
    takeover.ok_or_else(|| harness("the fault has no target"))
}

async fn watch(fleet: &mut Fleet, target: usize, began: Instant) -> Result<Duration, RunError> {
    let mut pace = interval(PACE);
    loop {
        pace.tick().await;
        if fleet.other_node_leads(target).await {
            break;
        }
        if began.elapsed() > TAKEOVER_MAX {
            let seconds = TAKEOVER_MAX.as_secs();
            return Err(violation(format!(
                "the leader's disk hangs for {seconds} s and no other node leads"
            )));
        }
    }
    let takeover = began.elapsed();
    while !fleet.ended(target) {
        pace.tick().await;
        if began.elapsed() > END_MAX {
            let seconds = END_MAX.as_secs();
            return Err(violation(format!("a node whose disk hangs for {seconds} s has not ended")));
        }
    }
    super::require_exit_code(&fleet.how_ended(target).unwrap_or_default()).map(|()| takeover)
}
