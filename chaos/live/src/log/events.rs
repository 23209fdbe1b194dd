//! Injects events that affect the cluster itself: a stolen key is replaced, a backup is restored, or a witness is
//! offline for a day.
//!
//! Invariant: after each of these events, a witness accepts the honest log again.

use api_contract::client::Call;
use chaos_checkers::log::SignedCheckpoint;
use http::Method;
use kit::wait::{PATIENCE, poll_every};
use serde_json::Value;
use tally::command::LOG_TIME_STEP_MS_MAX;

use super::forgery::key_of;
use super::history::{History, WRITES_LATER, copy, first, grow};
use super::lies::{Verdicts, both_detect};
use super::outsiders::kinds;
use crate::fleet::{Fleet, sign_in};
use crate::log_files::{KEYS, PACE, TOTALS, file};
use crate::runner::Stage;
use crate::{RunError, harness, log_checks, operator, require, violation};

const HOUR_MS: u64 = 3_600_000;

/// Polls until `ask` returns a value. After the deadline, fails with a violation whose text is `detail`.
async fn eventually<T>(ask: impl AsyncFnMut() -> Option<T>, detail: &str) -> Result<T, RunError> {
    poll_every(PACE, PATIENCE, ask).await.ok_or_else(|| violation(detail))
}

pub(super) async fn stolen_key(stage: &Stage<'_>, history: &History) -> Verdicts {
    let (fleet, origin) = (&stage.fleet, &history.late.statement.origin);
    // Simulate the theft of node 0's signing key. The key stays valid until it is replaced. But a checkpoint needs
    // signatures from a majority of the three keys, so the stolen key alone is not enough.
    let keys = [key_of(fleet, 0, origin)?, key_of(fleet, 1, origin)?];
    let [stolen, _] = &keys;
    let alone = history.late.forked().signed(std::slice::from_ref(stolen))?;
    let before = both_detect(fleet, history, alone, "signature").await?;

    fleet.operator(0)?.send(&Call::new(Method::POST, "/api/v1/log-key")).await.map_err(violation)?;
    let (node, stolen) = (first(fleet)?, stolen.verifier().to_string());
    let is_replaced = async || {
        let list = file(&node, KEYS).await.ok()?;
        (!String::from_utf8_lossy(&list).contains(&stolen)).then_some(())
    };
    eventually(is_replaced, "a replaced key stays in the list").await?;
    let log = copy(fleet, stage.record).await?;
    let report = history.current.cosigns(fleet).await?;
    require(kinds(&report, "notices").contains(&"keys-changed"), || {
        format!("a witness missed the new key: {report:?}")
    })?;

    // Sign the fork with the stolen key and one valid key. The two would be a majority if the stolen key still counted.
    let mirror = super::lies::serve(fleet, log.forked().signed(&keys)?).await?;
    let after = history.current.refuses(fleet, &mirror.url, "signature").await?;
    Ok([before, vec![format!("after the replacement, {after}")]].concat())
}

pub(super) async fn restored_backup(stage: &Stage<'_>, history: &History) -> Verdicts {
    let (fleet, (backup, index)) = (&stage.fleet, &history.backup);
    let (restored, _) = fleet.restore_beside(backup).await?;
    log_checks::succeeds(&restored, stage.record, *index).await?;

    let url = &restored.spec(0)?.public;
    let refused = history.current.refuses(fleet, url, "new-log").await?;
    let mut accept = history.current.copy(fleet.folder())?.check(fleet, url);
    let report = operator::json(accept.arg("--accept-new-log"), "a witness of the new log").await?;
    require(kinds(&report, "notices").contains(&"new-log"), || {
        format!("a witness missed the new log: {report:?}")
    })?;
    let names_old =
        async || page(&restored).await.filter(|page| page.contains(&history.late.statement.origin));
    eventually(names_old, "the page does not name the old log").await?;
    Ok(vec![refused, "page: names the old log".to_owned()])
}

/// Asks the first node for the last checkpoint that witness `name` cosigned. Returns that checkpoint's log time.
async fn cosigned_ms(fleet: &Fleet, name: &str) -> Option<u64> {
    let list: Value =
        serde_json::from_slice(&file(&first(fleet).ok()?, "/log/witnesses").await.ok()?).ok()?;
    let mut witnesses = list.get("witnesses")?.as_array()?.iter();
    let note =
        witnesses.find(|witness| witness.get("name").is_some_and(|own| own == name))?.get("checkpoint")?;
    Some(SignedCheckpoint::parse(note.as_str()?.as_bytes()).ok()?.statement.at.0)
}

/// The first node's public page about the transparency log.
async fn page(fleet: &Fleet) -> Option<String> {
    String::from_utf8(file(&first(fleet).ok()?, "/periksa").await.ok()?.into()).ok()
}

/// Reads the public page and returns the time up to which witness `name` has cosigned the log. The precision is one
/// minute.
async fn minute(fleet: &Fleet, name: &str) -> Option<String> {
    Some(page(fleet).await?.split_once(&format!("{name}: sampai "))?.1.split_once('<')?.0.to_owned())
}

/// Sets all clocks ahead. The nodes are ready once log time has caught up.
async fn pass_time(fleet: &mut Fleet, time_ms: u64) -> Result<(), RunError> {
    let ahead_s = i64::try_from((time_ms + LOG_TIME_STEP_MS_MAX) / 1_000).map_err(harness)?;
    fleet.restart_ahead(ahead_s).await.map(drop)
}

pub(super) async fn offline_witness(stage: &mut Stage<'_>, history: &History, hours: u8) -> Verdicts {
    let absence_ms = HOUR_MS * u64::from(hours);
    let mut online = history.current.copy(stage.fleet.folder())?;
    let mut offline = history.behind.copy(stage.fleet.folder())?;
    // The witnesses share the first node's clock.
    let environment = &stage.fleet.spec(0)?.environment;
    let clock =
        environment.iter().filter(|(name, _)| name == "LD_PRELOAD" || name.starts_with("RAKIT_CHAOS"));
    online.environment = clock.cloned().collect();
    offline.environment.clone_from(&online.environment);
    pass_time(&mut stage.fleet, absence_ms).await?;
    sign_in(&stage.officers).await?;
    grow(stage, WRITES_LATER).await?;

    let fleet = &stage.fleet;
    let totals = file(&first(fleet)?, TOTALS).await.map_err(violation)?;
    let now_ms = SignedCheckpoint::parse(&totals).map_err(harness)?.statement.at.0;
    let agrees = async |name: &str| {
        let caught_up = async || cosigned_ms(fleet, name).await.filter(|at_ms| *at_ms >= now_ms);
        eventually(caught_up, &format!("{name} is not listed as current")).await
    };
    online.cosigns(fleet).await?;
    agrees(online.name).await?;
    let behind_ms = cosigned_ms(fleet, offline.name).await.map(|at_ms| now_ms.saturating_sub(at_ms));
    require(behind_ms >= Some(absence_ms), || {
        format!("the offline witness is not listed as behind: {behind_ms:?}")
    })?;
    let older = async || {
        Some((minute(fleet, offline.name).await?, minute(fleet, online.name).await?)).filter(|(a, b)| a != b)
    };
    let (older, newer) = eventually(older, "the page does not show the offline witness's minute").await?;
    offline.cosigns(fleet).await?;
    agrees(offline.name).await?;
    let hours = behind_ms.unwrap_or_default() / HOUR_MS;
    let listed = format!("site: {} was {hours} h behind, and caught up in one round", offline.name);
    Ok(vec![listed, format!("page: until {older}, the other witness until {newer}")])
}
