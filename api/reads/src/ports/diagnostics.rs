//! The port for a node's log settings and CPU profile.

use std::time::Duration;

use api_contract::dto::log::LogSettings;
use futures_util::future::BoxFuture;

use super::errors::OperationError;

/// Controls this process's logging and CPU profiler.
pub trait Diagnostics: Send + Sync + 'static {
    /// Changes the given log settings until the next restart, and returns all current settings. If a value is invalid,
    /// changes nothing and returns the reason.
    fn change_log(&self, change: LogSettings) -> Result<LogSettings, texts::Message>;
    /// Samples the stacks of running threads for `time`. Returns folded stacks, one per line with its count.
    fn profile(&self, time: Duration) -> BoxFuture<'_, Result<String, OperationError>>;
}
