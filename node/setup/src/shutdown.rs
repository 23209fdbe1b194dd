//! When and how a node stops.
//!
//! Invariant: in a graceful stop, the node reports that it is not ready, transfers leadership, finishes open requests
//! and flushes, in that order. A second signal ends the process at once.

use tokio::runtime::Handle;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::failure::Failure;

#[derive(Debug)]
pub struct Signals {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    /// Installs the handlers. Needs a runtime.
    pub fn listen() -> Result<Self, Failure> {
        let listen = |kind| signal(kind).map_err(|error| Failure::failed(error.to_string()));
        Ok(Self { terminate: listen(SignalKind::terminate())?, interrupt: listen(SignalKind::interrupt())? })
    }

    /// Waits for the next signal and returns its name.
    pub async fn next(&mut self) -> &'static str {
        tokio::select! {
            _ = self.terminate.recv() => "SIGTERM",
            _ = self.interrupt.recv() => "SIGINT",
        }
    }
}

/// Waits for the first SIGTERM or SIGINT after this call, and returns its name.
pub async fn stop_signal() -> Result<&'static str, Failure> {
    Ok(Signals::listen()?.next().await)
}

/// Keeps SIGHUP from ending a server. Log rotation sends it, and so do operators who expect a reload.
pub fn survive_hangups(runtime: &Handle) -> Result<(), Failure> {
    let _inside = runtime.enter();
    let mut hangups = signal(SignalKind::hangup()).map_err(|error| Failure::failed(error.to_string()))?;
    runtime.spawn(async move {
        while hangups.recv().await.is_some() {
            tracing::info!(
                "SIGHUP is ignored: certificates are reloaded by themselves, and settings at a restart"
            );
        }
    });
    Ok(())
}
