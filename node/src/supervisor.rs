//! Notifies the service manager (`sd_notify(3)`) of readiness, shutdown and liveness.
//!
//! Invariant: a watchdog ping is sent only after the Raft loop has responded, so the service manager restarts a stuck
//! node. Without a service manager nothing is sent.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use cluster::Cluster;
use sd_notify::NotifyState;
use store::RocksEngine;
use tokio::runtime::Runtime;

/// Each startup notification to systemd extends the startup timeout by this many microseconds (ten minutes).
const START_EXTENSION_US: u32 = 600_000_000;
const START_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Startup counts as stuck if the process reads and writes fewer than this many bytes between two checks. The check
/// itself reads about 100 bytes.
const START_PROGRESS_BYTES_MIN: u64 = 4_096;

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
        let ping = move |cluster| ping_watchdog(cluster, Duration::from_micros(microseconds));
        runtime.spawn(api_http::supervise("watchdog pings", cluster.clone(), ping));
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

/// Sends watchdog pings. `timeout` is the service manager's watchdog timeout; Raft must respond within half of it.
async fn ping_watchdog(cluster: Cluster<RocksEngine>, timeout: Duration) {
    let pause = timeout / 2;
    while cluster.failure().is_none() {
        if cluster.is_responsive(pause).await {
            send_states(&[NotifyState::Watchdog]);
        } else {
            tracing::error!("Raft does not respond; skipping the watchdog ping");
        }
        tokio::time::sleep(pause / 2).await;
    }
}
