//! Faults of processes, power, disks and clocks, and operator actions on nodes.
//!
//! Invariant: when a strike returns, every process is ready, every disk has power and space, and every clock is
//! correct.

use std::time::Duration;

use rustix::process::Signal;
use tokio::time::{Instant, sleep};

use super::super::watch::Silence;
use super::kind::{Kind, Strike};
use crate::live::fleet::Fleet;
use crate::live::{Fault, Trouble, harness, violation};

/// Deadline for a graceful stop, including leadership transfer and final flush.
const STOP_MAX: Duration = Duration::from_secs(30);
const LOOK_PACE: Duration = Duration::from_millis(10);
/// Longest wait for the checks of a survivor. They report missing answers themselves.
const VISIT_MAX: Duration = Duration::from_secs(40);
/// The clock offset, larger than any node tolerates.
const SKEW_SECONDS: i64 = 600;

/// Divides the downtime so that a killed node returns before the others notice.
const QUICK: u32 = 8;

/// `kill -9`. Unless all nodes die, the target stays down for a while, or so briefly that no election may start.
pub(super) async fn kill(strike: &Strike, fleet: &mut Fleet) -> Result<(), Trouble> {
    strike.nodes.iter().for_each(|node| fleet.kill(*node));
    if strike.kind != Kind::KillAll {
        sleep(if strike.first_way { strike.hold / QUICK } else { strike.hold }).await;
    }
    fleet.start(&strike.nodes).await.map(drop)
}

/// Kills all nodes but one, and keeps them down at least until the survivor has been checked.
pub(super) async fn leave_one(strike: &Strike, fleet: &mut Fleet, silence: &Silence) -> Result<(), Trouble> {
    let lonely = fleet.members().into_iter().find(|node| !strike.nodes.contains(node));
    let lonely = lonely.ok_or_else(|| harness("no node survives"))?;
    strike.nodes.iter().for_each(|node| fleet.kill(*node));
    let (began, before) = (Instant::now(), silence.visits());
    silence.leaves_alone(lonely);
    sleep(strike.hold).await;
    while silence.visits() == before && began.elapsed() < VISIT_MAX {
        sleep(LOOK_PACE).await;
    }
    // Before any node can send it new data.
    silence.ends();
    fleet.start(&strike.nodes).await.map(drop)
}

/// Injects a fault of the `crash` scenario, without that scenario's checks.
pub(super) async fn crash(strike: &Strike, fleet: &mut Fleet, fault: Fault) -> Result<(), Trouble> {
    fault.strike(fleet, &strike.nodes, strike.first_way).await?;
    fleet.revive(&strike.nodes).await.map(drop)
}

/// Skews clocks long enough for the nodes to notice. They compare clocks every two seconds.
pub(super) async fn skew(strike: &Strike, fleet: &Fleet) -> Result<(), Trouble> {
    let seconds = if strike.first_way { SKEW_SECONDS } else { -SKEW_SECONDS };
    strike.nodes.iter().try_for_each(|node| fleet.set_clock(*node, seconds))?;
    sleep(strike.hold * 4).await;
    strike.nodes.iter().try_for_each(|node| fleet.set_clock(*node, 0))
}

/// Stops a node gracefully and waits for it to exit.
pub(super) async fn stop(node: usize, fleet: &mut Fleet) -> Result<(), Trouble> {
    let id = fleet.id(node);
    fleet.signal(node, Signal::TERM).map_err(harness)?;
    let began = Instant::now();
    let how = loop {
        if let Some(how) = fleet.how_ended(node) {
            break how;
        }
        if began.elapsed() > STOP_MAX {
            let seconds = STOP_MAX.as_secs();
            return Err(violation(format!("node {id} does not end within {seconds} s of SIGTERM")));
        }
        sleep(LOOK_PACE).await;
    };
    if how.contains("exit status: 0") {
        return Ok(());
    }
    Err(violation(format!("node {id} received SIGTERM and ended with {how}")))
}
