//! A hanging disk: flushes block without an error.
//!
//! Invariant: the node must give up leadership in time and exit by itself. The harness never kills it here.

use std::time::Duration;

use kit::wait::poll_every;
use kit::write_file;
use tokio::time::Instant;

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
    let taken_over = async || fleet.other_node_leads(target).await.then(|| began.elapsed());
    let takeover = poll_every(PACE, TAKEOVER_MAX.saturating_sub(began.elapsed()), taken_over).await;
    let takeover = takeover.ok_or_else(|| {
        violation(format!("the leader's disk hangs for {TAKEOVER_MAX:?} and no other node leads"))
    })?;
    let end =
        poll_every(PACE, END_MAX.saturating_sub(began.elapsed()), async || fleet.how_ended(target)).await;
    let end =
        end.ok_or_else(|| violation(format!("a node whose disk hangs for {END_MAX:?} has not ended")))?;
    super::require_exit_code(&end).map(|()| takeover)
}
