//! Runs the `rakit` command as an operator would, and checks its output.

use std::time::Duration;

use kit::command::CommandOutput;
use serde_json::Value;
use tokio::process::Command;

use super::{RunError, harness, violation};

pub(super) const COMMAND_MAX: Duration = Duration::from_mins(15);

pub(super) async fn run(command: &mut Command) -> Result<CommandOutput, RunError> {
    kit::command::run(command, COMMAND_MAX).await.map_err(harness)
}

/// Runs a command that must succeed. `what` names it in the violation.
pub(super) async fn succeed(command: &mut Command, what: &str) -> Result<CommandOutput, RunError> {
    let output = run(command).await?;
    if output.done() {
        return Ok(output);
    }
    Err(violation(format!("{what}: exit {}: {}", output.code, output.reason())))
}

/// Like [`succeed`], and parses the output as JSON.
pub(super) async fn json(command: &mut Command, what: &str) -> Result<Value, RunError> {
    let printed = succeed(command, what).await?.stdout;
    serde_json::from_str(&printed).map_err(|error| harness(format!("{what}: {error}: {printed}")))
}
