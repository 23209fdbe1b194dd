//! The SMS gateway: it carries texts from a modem or provider to the cluster, and the answers back.
//!
//! Invariant: a message is in the journal before the gateway acknowledges it. An answer is recorded as sent before it
//! leaves through a modem or an HTTP response. The gateway holds no officer's secret and decides nothing about a form.
//!
//! One thread, the `engine`, owns all state and all files. `messages` decides what happens to each message, `state`
//! holds the data that `journal` stores, and `lanes` chooses what is sent next. `inbox` and `outbox` are gammu's
//! folders. `listener`, `nodes` and `send_url` speak HTTP on another thread.
#![forbid(unsafe_code)]

mod backlog;
pub mod engine;
mod inbox;
mod journal;
mod lanes;
pub mod listener;
mod log;
mod messages;
pub mod nodes;
mod outbox;
mod posts;
mod responses;
pub mod send_url;
mod sender;
mod state;
mod steps;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::path::Path;

use node_setup::failure::Failure;

/// Builds the error for a file or directory that the gateway cannot use.
fn unusable(path: &Path, fault: &dyn Display) -> Failure {
    Failure::precondition(format!("{}: {fault}", path.display()))
}

/// Wall time, in milliseconds since 1970.
fn now_ms() -> u64 {
    u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0)
}
