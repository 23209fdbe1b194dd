//! Power loss: the process dies and unflushed writes are lost.
//!
//! Invariant: if the simulated power cut happens during a flush, the node never sees that flush return. This matches a
//! real power loss. It matters because ext4 can report success for such a flush and still lose its data.

use std::time::Duration;

use kit::wait::poll_every;
use rustix::process::Signal;

use crate::fleet::Fleet;
use crate::{RunError, harness};

/// How long a node may take to finish its flushes and stop.
const STOP_MAX: Duration = Duration::from_secs(10);
/// How long a node may run without its disk. It usually ends by itself sooner.
const WITHOUT_DISK_MAX: Duration = Duration::from_millis(50);
const POLL_PAUSE: Duration = Duration::from_millis(1);

/// Cuts and restores the targets' power. Their processes stay down.
pub(super) async fn inject(fleet: &mut Fleet, targets: &[usize], disk_first: bool) -> Result<(), RunError> {
    if disk_first {
        signal(fleet, targets, Signal::STOP)?;
        if !wait_until_halted(fleet, targets, STOP_MAX).await {
            return Err(harness("a node did not stop before its power loss"));
        }
        cut(fleet, targets)?;
        signal(fleet, targets, Signal::CONT)?;
        wait_until_halted(fleet, targets, WITHOUT_DISK_MAX).await;
    } else {
        // Kill before cutting the power. A flush may still be running at the cut, but its killed thread never sees the
        // result.
        signal(fleet, targets, Signal::KILL)?;
        cut(fleet, targets)?;
    }
    for target in targets {
        fleet.kill(*target);
    }
    targets.iter().try_for_each(|target| fleet.disk(*target)?.restore().map_err(harness))
}

/// Sends a signal to the targets that have not ended.
fn signal(fleet: &mut Fleet, targets: &[usize], signal: Signal) -> Result<(), RunError> {
    for target in targets {
        if !fleet.ended(*target) {
            fleet.signal(*target, signal).map_err(harness)?;
        }
    }
    Ok(())
}

/// Returns whether all targets stopped or ended within `limit`.
async fn wait_until_halted(fleet: &mut Fleet, targets: &[usize], limit: Duration) -> bool {
    let halted = async || targets.iter().all(|target| fleet.is_halted(*target)).then_some(());
    poll_every(POLL_PAUSE, limit, halted).await.is_some()
}

fn cut(fleet: &mut Fleet, targets: &[usize]) -> Result<(), RunError> {
    targets.iter().try_for_each(|target| fleet.disk(*target)?.cut().map_err(harness))
}
