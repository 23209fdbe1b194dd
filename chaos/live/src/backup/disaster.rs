//! Destroys a majority of the nodes under write load and recovers from the remaining node.
//!
//! Invariant: the node that keeps its data (the survivor) is killed first, so that it misses acknowledged writes. The
//! run can then check that `rakit recover` reports these lost writes correctly.

use serde_json::Value;

use super::epoch::check;
use crate::fleet::{Fleet, NAME};
use crate::operator;
use crate::record::Record;
use crate::window::progress;
use crate::{RunError, harness, print, violation};

/// Kills a follower, waits for more writes, then destroys all other members. Returns the follower's position.
pub(crate) async fn inject(fleet: &mut Fleet, record: &Record, writes: u64) -> Result<usize, RunError> {
    let survivor = fleet.require_follower().await?;
    fleet.kill(survivor);
    progress(record, writes).await?;
    fleet
        .members()
        .into_iter()
        .filter(|place| *place != survivor)
        .try_for_each(|place| fleet.destroy(place))?;
    Ok(survivor)
}

/// Runs `rakit recover plan` and `apply` on the surviving node. The plan announces which writes will be lost. Checks
/// that those writes, and no others, are gone.
pub(super) async fn recover(fleet: &mut Fleet, survivor: usize, record: &Record) -> Result<(), RunError> {
    let (kept, _) = plan_and_apply(fleet, survivor).await?;
    let writes = check(fleet, record, kept).await?;
    let lost = record.writes() - writes;
    if lost == 0 {
        return Err(RunError::TooLittle("nothing was lost".to_owned()));
    }
    print(&format!(
        "two of three destroyed: {writes} writes kept through {kept}; {lost} lost, all of them announced"
    ));
    Ok(())
}

/// Recovers and starts the surviving node. Returns the last log index that the node keeps, and the recovery plan.
pub(crate) async fn plan_and_apply(fleet: &mut Fleet, survivor: usize) -> Result<(u64, Value), RunError> {
    let (data, old) = (fleet.data_of(survivor)?, fleet.directory(survivor)?.join("data-old"));
    std::fs::rename(&data, &old).map_err(harness)?;
    let old = old.display().to_string();
    let mut plan = kit::command::rakit(fleet.rakit(), ["--json", "recover", "plan", &old]);
    let plan = operator::json(&mut plan, "a plan of recovery").await?;
    let kept = operator::number(&plan, "kept_through")?;
    if plan["may_be_lost_after"] != kept {
        return Err(violation(format!("a majority is gone, and nothing may be lost: {plan}")));
    }
    let gone = plan.get("unreachable").and_then(Value::as_array).cloned().unwrap_or_default();
    let config = fleet.directory(survivor)?.join("rakit.toml").display().to_string();
    let args = ["--json", "recover", "apply", "--from", &old, "--config", &config, "--name", NAME];
    let mut apply = kit::command::rakit(fleet.rakit(), args);
    for id in gone.iter().filter_map(Value::as_u64) {
        apply.args(["--unreachable", &id.to_string()]);
    }
    operator::json(&mut apply, "a recovery").await?;
    fleet.start(&[survivor]).await?;
    Ok((kept, plan))
}
