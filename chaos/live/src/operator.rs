//! Runs `rakit` commands and API requests as an operator would, and checks that they succeed.

use std::time::Duration;

use api_contract::client::Call;
use http::Method;
use kit::command::CommandOutput;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::process::Command;
use uuid::Uuid;

use super::transport::HttpClient;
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

/// Posts `body` with a new idempotency key, and decodes the answer. A refusal is a violation.
pub(super) async fn post<V: DeserializeOwned>(
    client: &HttpClient,
    path: &str,
    body: &Value,
) -> Result<V, RunError> {
    let call = Call::new(Method::POST, path).with_json(body);
    let call = call.and_then(|call| call.with_key(Uuid::new_v4())).map_err(harness)?;
    Ok(client.call(&call).await.map_err(|error| violation(format!("{path}: {error}")))?.value)
}

/// The number under `key` in a command's output.
pub(super) fn number(output: &Value, key: &str) -> Result<u64, RunError> {
    output[key].as_u64().ok_or_else(|| harness(format!("no {key} in {output}")))
}
