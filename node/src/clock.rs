//! The machine's wall clock, and whether a time service has set it.

use std::path::Path;
use std::time::Duration;

use cluster::{Clock, SystemClock};
use rustix::time::{ClockId, clock_gettime};
use tally::ids::LogTime;

/// A time service may need this long after a boot, because the network returns slowly after a power cut.
const AFTER_BOOT: Duration = Duration::from_mins(3);
/// A time service that starts with the node needs this long. A machine without one never gets further.
const AFTER_START: Duration = Duration::from_secs(20);
/// The kernel's bound on the clock's error while nothing synchronises it. `timedatectl` uses the same test.
const UNSYNCHRONISED_ERROR_US: libc::c_long = 16_000_000;

#[derive(Debug)]
pub struct MachineClock {
    /// The operator's limit for every wait of a start.
    pub wait_max: Option<Duration>,
}

impl Clock for MachineClock {
    fn now(&self) -> LogTime {
        SystemClock.now()
    }

    fn may_be_corrected(&self, running: Duration) -> bool {
        let since_boot = Duration::try_from(clock_gettime(ClockId::Boottime)).unwrap_or(AFTER_BOOT);
        let is_early = running < AFTER_START || since_boot < AFTER_BOOT;
        is_early && self.wait_max.is_none_or(|limit| running < limit) && !is_synchronised()
    }
}

/// The two signs that `systemd-time-wait-sync` reads. The node's unit allows only the first.
fn is_synchronised() -> bool {
    Path::new("/run/systemd/timesync/synchronized").exists() || kernel_is_synchronised()
}

#[expect(unsafe_code, reason = "rustix has no adjtimex")]
fn kernel_is_synchronised() -> bool {
    // SAFETY: `timex` holds only integers, for which zero is valid. With `modes` at zero, the call only fills it in.
    unsafe {
        let mut state: libc::timex = std::mem::zeroed();
        libc::adjtimex(&raw mut state) >= 0 && state.maxerror < UNSYNCHRONISED_ERROR_US
    }
}
