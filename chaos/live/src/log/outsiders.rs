//! Runs `rakit witness` and `rakit verify`, as an outsider would, and checks that they report the expected verdict.
//!
//! Invariant: the exit code and the kind of fault must both be the documented ones.

use std::path::{Path, PathBuf};

use serde_json::Value;
use tokio::process::Command;

use crate::fleet::Fleet;
use crate::{RunError, harness, operator, violation};

/// The exit code of `rakit witness` and `rakit verify` after a failed check.
const FAULT: i32 = 3;
/// The exit code of `rakit verify` if everything matches, but only under the site's own keys.
const INCONCLUSIVE: i32 = 5;

/// A transparency log witness. Each round of checks runs it as a new process.
pub(crate) struct Witness {
    pub(super) name: &'static str,
    state: PathBuf,
    pub(super) environment: Vec<(String, String)>,
}

/// Returns the `kind` field of each item in the JSON array `report[list]`.
pub(super) fn kinds<'r>(report: &'r Value, list: &str) -> Vec<&'r str> {
    let items = report.get(list).and_then(Value::as_array).into_iter().flatten();
    items.filter_map(|item| item.get("kind")?.as_str()).collect()
}

/// Runs a checking command, whose JSON report must list an error of type `kind`. Returns that error's text.
async fn fault(command: &mut Command, who: &str, kind: &str) -> Result<String, RunError> {
    let output = operator::run(command).await?;
    let report: Value = serde_json::from_str(&output.stdout).unwrap_or_default();
    let mut faults = report.get("faults").and_then(Value::as_array).into_iter().flatten();
    let text = faults.find(|fault| fault.get("kind").is_some_and(|found| found == kind));
    let text = text.and_then(|fault| fault.get("text")?.as_str()).map(str::to_owned);
    // The verifier lists wrong totals under `differences` instead of `faults`.
    let difference = report.pointer("/differences/0").filter(|_| kind == "total").map(Value::to_string);
    let text = text.or(difference).filter(|_| output.code == FAULT);
    let missed = || violation(format!("{who} must report `{kind}` and exit with {FAULT}: {output:?}"));
    text.map(|text| format!("{who}: {kind}: {text}")).ok_or_else(missed)
}

fn verify(fleet: &Fleet, url: &str) -> Command {
    kit::command::rakit(fleet.rakit(), ["--json", "verify", "results", url])
}

/// `rakit verify results` must find no fault in the site.
pub(super) async fn verified(fleet: &Fleet, url: &str) -> Result<(), RunError> {
    let output = operator::run(&mut verify(fleet, url)).await?;
    if output.code == INCONCLUSIVE && output.stdout.contains("\"trusted_keys\"") {
        return Ok(());
    }
    Err(violation(format!("a recount of an honest log: exit {}: {}", output.code, output.reason())))
}

/// Checks that `rakit verify results` rejects the site with a fault of the given `kind`.
pub(super) async fn rejected(fleet: &Fleet, url: &str, kind: &str) -> Result<String, RunError> {
    fault(&mut verify(fleet, url), "verify", kind).await
}

impl Witness {
    /// Creates a witness key and registers it with the cluster.
    pub(crate) async fn register(fleet: &Fleet, name: &'static str) -> Result<Self, RunError> {
        let witness =
            Self { name, state: fleet.folder().join(format!("{name}.json")), environment: Vec::new() };
        let key =
            operator::succeed(witness.command(fleet).arg("--print-key"), "a witness's key").await?.stdout;
        fleet.order(&["witnesses", "add", key.trim()]).await?;
        Ok(witness)
    }

    /// Clones the witness and gives the clone its own copy of the state file. If the clone detects a fault, the
    /// original's later checks are not affected.
    pub(super) fn copy(&self, folder: &Path) -> Result<Self, RunError> {
        let folder = tempfile::tempdir_in(folder).map_err(harness)?.keep();
        let state = folder.join("witness.json");
        std::fs::copy(&self.state, &state).map_err(harness)?;
        Ok(Self { name: self.name, state, environment: self.environment.clone() })
    }

    pub(crate) fn command(&self, fleet: &Fleet) -> Command {
        let mut command = kit::command::rakit(fleet.rakit(), ["witness", "--name", self.name, "--state"]);
        command.arg(&self.state).envs(self.environment.clone());
        command
    }

    /// Builds a witness command that checks `url` once and submits no cosignature.
    pub(super) fn check(&self, fleet: &Fleet, url: &str) -> Command {
        let mut command = self.command(fleet);
        command.args(["--json", "--once", "--patience", "3", "--url", url]);
        command
    }

    /// Builds a witness command that checks `url` once and submits its cosignature to the fleet's first node.
    pub(super) fn round(&self, fleet: &Fleet, url: &str) -> Result<Command, RunError> {
        let mut command = self.check(fleet, url);
        command.args(["--officer", &fleet.spec(0)?.officer, "--ca"]).arg(fleet.authority());
        Ok(command)
    }

    /// Runs the witness once. It must cosign the log of the fleet's first node. Returns the witness's report.
    pub(super) async fn cosigns(&self, fleet: &Fleet) -> Result<Value, RunError> {
        operator::json(&mut self.round(fleet, &fleet.spec(0)?.public)?, "a witness of an honest log").await
    }

    /// Runs a copy of this witness against `url`. The copy must report a fault of this kind instead of cosigning.
    pub(super) async fn refuses(&self, fleet: &Fleet, url: &str, kind: &str) -> Result<String, RunError> {
        fault(&mut self.copy(fleet.folder())?.round(fleet, url)?, "witness", kind).await
    }
}
