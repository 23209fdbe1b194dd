//! Destroys all nodes under a steady load, and restores the cluster from its continuous backup.
//!
//! Invariant: the restored cluster has exactly the acknowledged writes up to the restored index. The first write that
//! it lacks was acknowledged at most [`LACK_MAX`] before the destruction.

use std::fs::{self, File};
use std::time::Duration;

use futures_util::future::try_join_all;
use kit::wait::poll;
use tokio::process::Child;
use tokio::time::{Instant, MissedTickBehavior, interval_at};
use uuid::Uuid;

use super::{Plan, stored};
use crate::fleet::{Fleet, NODES};
use crate::operator::{self, COMMAND_MAX};
use crate::runner::Stage;
use crate::transport::PATIENCE;
use crate::{RunError, checks, country, harness, officers, print, violation};

const LACK_MAX: Duration = Duration::from_secs(5);
/// Each writer has one station, and sends one form at a time. So 500 forms a second allow for 400 ms each.
const WRITERS: u32 = 200;
const _: () = assert!((WRITERS as u64) < officers::STATIONS);
/// A run that reaches less of the planned rate proves too little.
const RATE_PERCENT_MIN: u64 = 80;

pub(super) async fn play(stage: &mut Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    stored::fill(stage, plan.stored).await?;
    let backups = stage.fleet.folder().join("backups").display().to_string();
    let follower = follow(&stage.fleet, &backups).await?;
    let began = Instant::now();
    write(stage, plan).await?;
    let members = stage.fleet.members();
    for place in &members {
        stage.fleet.kill(*place);
    }
    let destroyed_us = stage.record.now_us();
    let rate = stage.record.writes() * 1_000 / tally::units::millis(began.elapsed()).max(1);
    members.into_iter().try_for_each(|place| stage.fleet.destroy(place))?;
    drop(follower);

    let began = Instant::now();
    let restored = stage.fleet.restore(&backups, NODES).await?;
    let officer = stage.fleet.officer_at(stage.fleet.require_leader().await?)?;
    officer.set_token(stage.officers.token());
    // No check reads this station, because no writer has used it.
    let (station, body) = (country::station(WRITERS.into()), country::body(stage.record.next_form())?);
    let answer = officer.put_tally((country::CONTEST, &station), 0, Uuid::new_v4(), &body).await;
    answer.map_err(|error| violation(format!("the restored cluster accepts no forms: {error}")))?;
    let back_ms = began.elapsed().as_millis();

    let number = |key: &str| operator::number(&restored, key);
    let (index, forms) = (number("index")?, number("forms")?);
    let kept = checks::exact_writes(&stage.fleet, stage.record, 0, index).await?;
    checks::equal_states(&stage.fleet).await?;
    let lost = stage.record.take_operations().into_iter().filter(|write| write.index > index);
    let first_lost_us = lost.map(|write| write.ended_us).min().unwrap_or(destroyed_us);
    let lack = Duration::from_micros(destroyed_us - first_lost_us);
    let lost = stage.record.writes() - kept;
    let lack_ms = lack.as_millis();
    print(&format!(
        "all nodes destroyed at {rate} forms a second: the backup lacks the last {lack_ms} ms, {lost} writes"
    ));
    let entries = number("entries")?;
    print(&format!(
        "from nothing to accepting forms: {back_ms} ms, for {forms} stored forms and {entries} log entries"
    ));
    if lack > LACK_MAX || forms < plan.stored {
        return Err(violation(format!("the backup has {forms} forms, and lacks the last {lack_ms} ms")));
    }
    if rate * 100 < u64::from(plan.rate) * RATE_PERCENT_MIN {
        return Err(RunError::TooLittle(format!("only {rate} forms a second were accepted")));
    }
    checks::outcome(stage.record)
}

/// Starts the follower, and waits until it has taken its first full backup and reads the log.
async fn follow(fleet: &Fleet, backups: &str) -> Result<Child, RunError> {
    let log = fleet.folder().join("follower.log");
    let file = File::create(&log).map_err(harness)?;
    let mut command = fleet.command(&["--json", "backup", "follow", backups]);
    command.stdout(file.try_clone().map_err(harness)?).stderr(file);
    let mut follower = command.spawn().map_err(harness)?;
    let is_following = poll(COMMAND_MAX, async || {
        let has_begun = fs::read_to_string(&log).ok()?.contains("\"following\"");
        (has_begun || follower.try_wait().ok()?.is_some()).then_some(has_begun)
    });
    if is_following.await != Some(true) {
        return Err(violation(format!("the follower does not begin: {}", kit::process::last_lines(&log, 5))));
    }
    Ok(follower)
}

/// Writes at the planned rate for the planned time. Every write has its answer on return.
async fn write(stage: &Stage<'_>, plan: &Plan) -> Result<(), RunError> {
    let clients = stage.fleet.officer_clients(&stage.officers, WRITERS.into(), 0);
    let spacing = Duration::from_secs(1) / plan.rate;
    let began = Instant::now();
    let end = began + Duration::from_secs(plan.seconds.into());
    let writers = (0..WRITERS).zip(&clients).map(async |(writer, client)| {
        let station = u64::from(writer);
        let mut turns = interval_at(began + spacing * writer, spacing * WRITERS);
        turns.set_missed_tick_behavior(MissedTickBehavior::Skip);
        while tokio::time::timeout_at(end, turns.tick()).await.is_ok() && Instant::now() < end {
            let seen = stage.record.revision(station);
            let name = format!("officer {writer}");
            if let Some(error) = officers::write(client, stage.record, name, station, seen, PATIENCE).await? {
                return Err(violation(format!("a form was not accepted: {error}")));
            }
        }
        Ok(())
    });
    try_join_all(writers).await.map(drop)
}
