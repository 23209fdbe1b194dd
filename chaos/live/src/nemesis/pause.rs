//! Pauses a process for a while: `SIGSTOP`, then `SIGCONT`.
//!
//! Invariant: the process is never killed. When `inject` returns, the process runs again but has not caught up yet.

use std::time::Duration;

use tokio::time::sleep;

use crate::fleet::Fleet;
use crate::{RunError, harness};

/// Pauses the targets, waits, and resumes them.
pub(crate) async fn inject(fleet: &Fleet, targets: &[usize], pause: Duration) -> Result<(), RunError> {
    for target in targets {
        fleet.signal(*target, rustix::process::Signal::STOP).map_err(harness)?;
    }
    sleep(pause).await;
    for target in targets {
        fleet.signal(*target, rustix::process::Signal::CONT).map_err(harness)?;
    }
    Ok(())
}
