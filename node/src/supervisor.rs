//! Notifies the service manager (`sd_notify(3)`) of readiness, shutdown and liveness.
//!
//! Invariant: watchdog pings end when the process is frozen, or when the Raft loop stops responding. The service manager
//! then restarts the node. Without a service manager nothing is sent.

use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use cluster::Cluster;
use parking_lot::Mutex;
use sd_notify::NotifyState;
use store::RocksEngine;
use tokio::runtime::Runtime;

/// Each startup notification to systemd extends the startup timeout by this many microseconds (ten minutes).
const START_EXTENSION_US: u32 = 600_000_000;
const START_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Startup counts as stuck if the process reads and writes fewer than this many bytes between two checks. The check
/// itself reads about 100 bytes.
const START_PROGRESS_BYTES_MIN: u64 = 4_096;
/// A shorter watchdog timeout applies only to a frozen process. A Raft loop that does not respond gets this long.
const RAFT_SILENCE_MAX: Duration = Duration::from_secs(20);
const RAFT_CHECK_INTERVAL: Duration = Duration::from_secs(1);
const PINGS_PER_TIMEOUT: u32 = 6;

/// Reports what startup is waiting for, and extends the startup timeout.
pub fn waiting(reason: &str) {
    send_states(&[
        NotifyState::Status(&format!("waiting: {reason}")),
        NotifyState::ExtendTimeoutUsec(START_EXTENSION_US),
    ]);
}

/// Runs `work`, the slow part of startup. Extends systemd's startup timeout as long as the process keeps doing I/O.
pub fn starting<T>(work: impl FnOnce() -> T) -> T {
    let (_working, ended) = mpsc::channel::<()>();
    let watch = move || {
        let mut before = crate::process::io_bytes();
        while ended.recv_timeout(START_CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let now = crate::process::io_bytes();
            if now.saturating_sub(std::mem::replace(&mut before, now)) >= START_PROGRESS_BYTES_MIN {
                send_states(&[NotifyState::ExtendTimeoutUsec(START_EXTENSION_US)]);
            }
        }
    };
    // If the thread cannot start, the systemd unit's startup timeout applies without extensions.
    drop(std::thread::Builder::new().name("rakit-start".into()).spawn(watch));
    work()
}

/// Reports readiness and starts the watchdog pings.
pub fn serving(cluster: &Cluster<RocksEngine>, runtime: &Runtime) {
    send_states(&[NotifyState::Ready, NotifyState::Status("serving")]);
    let mut microseconds = 0;
    if sd_notify::watchdog_enabled(false, &mut microseconds) {
        let timeout = Duration::from_micros(microseconds);
        let responded = Arc::new(Mutex::new(Instant::now()));
        let check = |(cluster, responded)| check_raft(cluster, responded);
        runtime.spawn(api_http::supervise("raft check", (cluster.clone(), Arc::clone(&responded)), check));
        // The pings have a thread of their own, so that no load on a runtime delays them.
        let pings = std::thread::Builder::new().name("rakit-watchdog".into());
        if let Err(error) = pings.spawn(move || ping_watchdog(&responded, timeout)) {
            tracing::error!(%error, "cannot start the watchdog pings; the service manager will restart the node");
        }
    }
}

/// Reports a graceful shutdown.
pub fn stopping() {
    send_states(&[
        NotifyState::Stopping,
        NotifyState::Status("handing over and finishing what is under way"),
    ]);
}

fn send_states(what: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(false, what) {
        tracing::warn!(%error, "cannot notify the service manager");
    }
}

/// Records when the Raft loop last responded.
async fn check_raft(cluster: Cluster<RocksEngine>, responded: Arc<Mutex<Instant>>) {
    while cluster.failure().is_none() {
        if cluster.is_responsive(RAFT_SILENCE_MAX / 2).await {
            *responded.lock() = Instant::now();
        } else {
            tracing::error!("Raft does not respond; the service manager will restart the node");
        }
        tokio::time::sleep(RAFT_CHECK_INTERVAL).await;
    }
}

/// Sends watchdog pings until the process ends. `timeout` is the service manager's watchdog timeout.
fn ping_watchdog(responded: &Mutex<Instant>, timeout: Duration) {
    let grace = RAFT_SILENCE_MAX.saturating_sub(timeout).max(2 * RAFT_CHECK_INTERVAL);
    loop {
        if responded.lock().elapsed() < grace {
            send_states(&[NotifyState::Watchdog]);
        }
        std::thread::park_timeout((timeout / PINGS_PER_TIMEOUT).min(RAFT_CHECK_INTERVAL));
    }
}
