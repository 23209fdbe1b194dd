//! A thread that detects a stalled log disk. It shares no lock with code that could wait for that disk.
//!
//! Invariant: a node with a stalled disk first refuses proposals, then stops leading, then exits.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use store::Engine;
use tally::units;

use crate::adapter::RaftHandle;
use crate::admission::Admission;
use crate::leadership::LeaderTransfer;
use crate::local::LocalNode;
use crate::{runtime, simulation};

const ROUND: Duration = Duration::from_millis(50);
/// Check interval while all writes are synced. It can be long, because the watchdog reacts only to stalls of at least
/// 300 ms (twice the election timeout).
const IDLE_ROUND: Duration = Duration::from_millis(200);
/// If a check is this late, the process must have been paused. Load alone does not explain such a delay.
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// The process exits when a write has stalled for this long. Only an exit guarantees that another node takes over.
const EXIT_MS: u64 = 10_000;

/// The watchdog's action, chosen by the age of the oldest unsynced write.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Step {
    Fine,
    CloseAdmission,
    StopHeartbeats,
    Exit,
}

fn step(oldest_unsynced_ms: u64, election_max_ms: u64) -> Step {
    if oldest_unsynced_ms > EXIT_MS {
        Step::Exit
    } else if oldest_unsynced_ms > 3 * election_max_ms {
        Step::StopHeartbeats
    } else if oldest_unsynced_ms > 2 * election_max_ms {
        Step::CloseAdmission
    } else {
        Step::Fine
    }
}

/// Detects a stalled log disk from the age of the oldest unsynced write, and takes the matching `Step`.
pub(crate) struct Watchdog<E: Engine> {
    raft: RaftHandle<E>,
    node: Arc<LocalNode<E>>,
    admission: Arc<Admission>,
    transfer: Arc<LeaderTransfer<E>>,
}

impl<E: Engine> Watchdog<E> {
    pub(crate) const fn new(
        raft: RaftHandle<E>,
        node: Arc<LocalNode<E>>,
        admission: Arc<Admission>,
        transfer: Arc<LeaderTransfer<E>>,
    ) -> Self {
        Self { raft, node, admission, transfer }
    }

    /// Starts the watchdog thread (a task in the simulator).
    pub(crate) fn spawn(self) -> io::Result<()> {
        // The extended timeout would let a slow disk stall for longer.
        let election_max_ms = self.node.settings().timers.election_max_ms;
        if self.node.settings().apply_inline {
            runtime::spawn(async move {
                let mut before = Step::Fine;
                while !self.node.is_stopping() {
                    runtime::sleep(ROUND).await;
                    before = self.watch(before, self.node.log().oldest_unsynced_ms(), election_max_ms);
                }
            });
            return Ok(());
        }
        std::thread::Builder::new().name("rakit-watchdog".into()).spawn(move || {
            let mut before = Step::Fine;
            let mut pauses = PauseTime::default();
            let mut round = ROUND;
            while !self.node.is_stopping() {
                let began = runtime::now();
                std::thread::park_timeout(round);
                let unsynced_ms = self.node.log().oldest_unsynced_ms();
                let late = runtime::since(began).saturating_sub(round);
                round = if unsynced_ms == 0 { IDLE_ROUND } else { ROUND };
                let unsynced_ms = pauses.correct(unsynced_ms, late);
                let watch = AssertUnwindSafe(|| self.watch(before, unsynced_ms, election_max_ms));
                // After a panic, the next round tries the same step again.
                before = catch_unwind(watch).unwrap_or(before);
            }
        })?;
        Ok(())
    }

    fn watch(&self, before: Step, unsynced_ms: u64, election_max_ms: u64) -> Step {
        let step = step(unsynced_ms, election_max_ms);
        if step == before {
            return step;
        }
        match step {
            Step::Fine => tracing::info!("log writes are fast again; this node accepts writes"),
            Step::CloseAdmission => {
                tracing::warn!(unsynced_ms, "log writes are slow; this node refuses new writes");
            }
            Step::StopHeartbeats => {
                tracing::warn!(unsynced_ms, "log writes are stalled; this node stops sending heartbeats");
            }
            Step::Exit => {
                tracing::error!(unsynced_ms, "a log write timed out; this node exits, check its disk");
                if !simulation::end_current() {
                    self.node.log().fail("a flush hangs");
                }
            }
        }
        self.admission.set_closed(step >= Step::CloseAdmission);
        if before == Step::Fine {
            self.transfer.request();
        }
        self.raft.runtime_config().heartbeat(step < Step::StopHeartbeats);
        step
    }
}

/// Milliseconds during which this process was paused. They are subtracted from the measured disk delay.
#[derive(Debug, Default)]
struct PauseTime(u64);

impl PauseTime {
    /// The age of the oldest unsynced write in milliseconds, excluding time during which this process was paused.
    fn correct(&mut self, unsynced_ms: u64, late: Duration) -> u64 {
        if late >= PAUSE_MIN {
            self.0 += units::millis(late);
        }
        if unsynced_ms == 0 {
            self.0 = 0;
        }
        unsynced_ms.saturating_sub(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_pause_does_not_count_as_disk_stall() {
        let mut pauses = PauseTime::default();
        assert_eq!(pauses.correct(40, Duration::ZERO), 40);
        assert_eq!(pauses.correct(10_040, Duration::from_secs(10)), 40);
        // The process is running again, so the next 500 ms count as a disk stall.
        assert_eq!(pauses.correct(10_540, ROUND), 540);
        assert_eq!(pauses.correct(0, Duration::ZERO), 0);
        assert_eq!(pauses.correct(700, Duration::ZERO), 700);
    }

    #[test]
    fn watchdog_escalates_with_stall_duration() {
        let cases = [
            (0, Step::Fine),
            (400, Step::Fine),
            (401, Step::CloseAdmission),
            (601, Step::StopHeartbeats),
            (10_000, Step::StopHeartbeats),
            (10_001, Step::Exit),
        ];
        for (unsynced_ms, expected) in cases {
            assert_eq!(step(unsynced_ms, 200), expected, "{unsynced_ms} ms");
        }
    }
}
