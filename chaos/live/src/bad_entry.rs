//! The `bad-entry` scenario. All nodes die of one log entry while officers write. `rakit recover` must name the entry and
//! skip it, and every acknowledged form must remain.
//!
//! No request makes the rules fail, so the entry is a large amendment, and the recovery gets a low limit of memory. The
//! scenario kills the nodes, as a memory limit would.

use std::path::PathBuf;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::fleet::{Blueprint, NAME, sign_in};
use crate::runner::{self, Load, Stage};
use crate::transport::HttpClient;
use crate::window::progress;
use crate::{CommonArguments, RunError, checks, country, harness, operator, require, say, violation};

/// Only a move of the station with the long history needs more memory than this.
const LIMIT: [&str; 2] = ["--entry-memory-mib", "2"];
/// Length of that history, in events.
const EVENTS: usize = 1_000;
/// No officer writes to this station, and the numbers above it are free.
const STATION: u64 = country::STATIONS - 1;
/// An attempt is void if a node saves its state between the entry and the kill.
const ATTEMPTS_MAX: u64 = 5;

/// The arguments of `bad-entry`.
#[derive(clap::Args, Clone, Debug)]
pub struct Plan {
    /// Number of writes to wait for before the entry, and after it
    #[arg(long, value_name = "N", default_value_t = 50)]
    pub writes: u64,
    #[command(flatten)]
    pub common: CommonArguments,
}

/// Runs the plan.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    runner::run(&Blueprint::new(&plan.common)?, async |stage| play(stage, plan).await).await
}

async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    write_long_history(&stage.officers).await?;
    for attempt in 0..ATTEMPTS_MAX {
        let [from, to] = [attempt, attempt + 1].map(|step| country::station(STATION + step));
        let written = stage.under_load(Load::Steady, attempt, async |stage| {
            progress(stage.record, plan.writes).await?;
            amend(&stage.officers, &[json!({"action": "move_station", "station": from, "to": to})]).await?;
            progress(stage.record, plan.writes).await.map(drop)
        });
        written.await?;
        let members = stage.fleet.members();
        let mut directories = Vec::new();
        for place in &members {
            stage.fleet.kill(*place);
            directories.push(stage.fleet.data_of(*place)?);
        }
        let mut command = kit::command::rakit(stage.fleet.rakit(), ["--json", "recover", "plan"]);
        let output = operator::run(command.args(LIMIT).args(&directories)).await?;
        let found: Value = serde_json::from_str(&output.stdout).map_err(|_| violation(output.reason()))?;
        // The entries of void attempts are in the state, so at most this attempt's is found.
        if let Some(index) = found["bad_entries"][0]["index"].as_u64() {
            require(output.done(), || format!("the plan advises no recovery: {}", output.reason()))?;
            require_loss_warning(&found, index)?;
            let best = directories.iter().position(|directory| found["best"].as_str() == directory.to_str());
            let best = best.ok_or_else(|| violation(format!("the plan has no best directory: {found}")))?;
            skip(stage, (members[best], directories), index).await?;
            return check(stage, &found, &from).await;
        }
        stage.fleet.start(&members).await?;
    }
    Err(RunError::TooLittle("the plan found no bad entry in any attempt".to_owned()))
}

async fn amend(officers: &HttpClient, amendments: &[Value]) -> Result<(), RunError> {
    // Each event holds the reason, so a long one makes the history large.
    let body = json!({"reason": "x".repeat(2_000), "amendments": amendments});
    operator::post::<Value>(officers, "/api/v1/master/amendments", &body).await.map(drop)
}

async fn write_long_history(officers: &HttpClient) -> Result<(), RunError> {
    let station = country::station(STATION);
    let form = country::body(1)?;
    officers.put_tally((country::CONTEST, &station), 0, Uuid::new_v4(), &form).await.map_err(violation)?;
    let pair =
        ["withdraw_station", "restore_station"].map(|action| json!({"action": action, "station": station}));
    amend(officers, &pair.into_iter().cycle().take(EVENTS).collect::<Vec<_>>()).await
}

/// Later forms may depend on the skipped entry `index`, so both commands must warn of their loss.
fn require_loss_warning(output: &Value, index: u64) -> Result<(), RunError> {
    require(output["may_be_lost_after"].as_u64() == index.checked_sub(1), || {
        format!("no warning that receipts from entry {index} on may be lost: {output}")
    })
}

/// Recovers the node at `best` without entry `index`, and starts it.
async fn skip(
    stage: &mut Stage<'_>,
    (best, directories): (usize, Vec<PathBuf>),
    index: u64,
) -> Result<(), RunError> {
    let fleet = &mut stage.fleet;
    let (data, directory) = (fleet.data_of(best)?, fleet.directory(best)?);
    std::fs::rename(&data, directory.join("data-old")).map_err(harness)?;
    let mut apply = kit::command::rakit(fleet.rakit(), ["--json", "recover", "apply", "--name", NAME]);
    apply.args(LIMIT).arg("--from").arg(directory.join("data-old"));
    apply.arg("--config").arg(directory.join("rakit.toml"));
    for other in directories.iter().filter(|other| **other != data) {
        apply.arg("--survivor").arg(other);
    }
    let refused = operator::run(&mut apply).await?;
    let is_named = !refused.done() && refused.stderr.contains(&format!("entry {index} "));
    require(is_named, || {
        format!("a recovery without --skip does not name entry {index}: {}", refused.reason())
    })?;
    let made = operator::json(apply.args(["--skip", &index.to_string()]), "a recovery").await?;
    require_loss_warning(&made, index)?;
    for place in fleet.members() {
        fleet.set_member(place, place == best);
    }
    fleet.start(&[best]).await.map(drop)
}

/// Checks that the recovered cluster lacks the move of `station` and nothing else, and that its epoch says so.
async fn check(stage: &mut Stage<'_>, plan: &Value, station: &str) -> Result<(), RunError> {
    let index = &plan["bad_entries"][0]["index"];
    let kept = checks::exact_writes(&stage.fleet, stage.record, 0, stage.record.index()).await?;
    let officers = stage.fleet.officers(0);
    sign_in(&officers).await?;
    // A moved station refuses forms under its old code.
    let form = country::body(2)?;
    let corrected = officers.put_tally((country::CONTEST, station), 1, Uuid::new_v4(), &form).await;
    corrected
        .map_err(|error| violation(format!("station {station} takes no form after the recovery: {error}")))?;
    let operator = stage.fleet.operator(stage.fleet.require_leader().await?)?;
    let epochs = operator.read::<Value>("/api/v1/cluster/epochs").await.map_err(violation)?.value;
    require(epochs["epochs"][0]["skipped"] == json!([index]), || {
        format!("the epoch lacks {index}: {epochs}")
    })?;
    say(&format!("entry {index} was named and skipped; all {kept} acknowledged writes are kept"));
    checks::outcome(stage.record)
}
