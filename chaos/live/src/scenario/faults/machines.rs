//! Faults of processes, power, disks and clocks, and operator actions on nodes.
//!
//! Invariant: after a fault, every process is ready, every disk has power and space, and every clock is
//! correct.

use std::time::Duration;

use kit::wait::poll_every;
use rustix::process::Signal;
use tokio::time::{Instant, sleep};

use super::super::watch::Silence;
use super::kind::{Kind, PlannedFault};
use crate::fleet::Fleet;
use crate::{Fault, RunError, harness, require, violation};

/// Deadline for a graceful stop, including leadership transfer and final flush.
const STOP_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Longest wait for one round of checks on the surviving node. A timeout is not an error here, because the checks
/// themselves report missing answers.
const VISIT_MAX: Duration = Duration::from_secs(40);
/// The clock offset: larger than any node tolerates, and small enough for a running node to follow.
const SKEW_SECONDS: i64 = 300;

/// For a quick restart, the planned downtime is divided by this number, so that the killed node is back before the
/// other nodes notice.
const QUICK: u32 = 8;

/// Kills the targets with SIGKILL and restarts them. `KillAll` restarts them at once. Other faults wait for
/// `fault.hold`, or for an eighth of it if `first_variant` is set. The shorter wait may end before a leader election.
pub(super) async fn kill(fault: &PlannedFault, fleet: &mut Fleet) -> Result<(), RunError> {
    fault.nodes.iter().for_each(|node| fleet.kill(*node));
    if fault.kind != Kind::KillAll {
        sleep(if fault.first_variant { fault.hold / QUICK } else { fault.hold }).await;
    }
    fleet.start(&fault.nodes).await.map(drop)
}

/// Kills all nodes but one, and keeps them down at least until the survivor has been checked.
pub(super) async fn leave_one(
    fault: &PlannedFault,
    fleet: &mut Fleet,
    silence: &Silence,
) -> Result<(), RunError> {
    let survivor_place = fleet.members().into_iter().find(|node| !fault.nodes.contains(node));
    let survivor_place = survivor_place.ok_or_else(|| harness("no node survives"))?;
    fault.nodes.iter().for_each(|node| fleet.kill(*node));
    let (began, before) = (Instant::now(), silence.visits());
    silence.set_survivor(survivor_place);
    sleep(fault.hold).await;
    while silence.visits() == before && began.elapsed() < VISIT_MAX {
        sleep(POLL_INTERVAL).await;
    }
    // Clear the survivor's "unreachable" mark before the other nodes restart and can send it new data.
    silence.ends();
    fleet.start(&fault.nodes).await.map(drop)
}

/// Injects one of the `crash` scenario's faults, without running that scenario's checks.
pub(super) async fn crash(fault: &PlannedFault, fleet: &mut Fleet, crash: Fault) -> Result<(), RunError> {
    crash.inject(fleet, &fault.nodes, fault.first_variant).await?;
    fleet.revive(&fault.nodes).await.map(drop)
}

/// Skews clocks long enough for the nodes to notice. They compare clocks every two seconds.
pub(super) async fn skew(fault: &PlannedFault, fleet: &Fleet) -> Result<(), RunError> {
    let seconds = if fault.first_variant { SKEW_SECONDS } else { -SKEW_SECONDS };
    fault.nodes.iter().try_for_each(|node| fleet.set_clock(*node, seconds))?;
    sleep(fault.hold * 4).await;
    fault.nodes.iter().try_for_each(|node| fleet.set_clock(*node, 0))
}

/// Stops a node gracefully and waits for it to exit.
pub(super) async fn stop(node: usize, fleet: &mut Fleet) -> Result<(), RunError> {
    let id = fleet.id(node);
    fleet.signal(node, Signal::TERM).map_err(harness)?;
    let how = poll_every(POLL_INTERVAL, STOP_MAX, async || fleet.how_ended(node)).await;
    let seconds = STOP_MAX.as_secs();
    let how =
        how.ok_or_else(|| violation(format!("node {id} does not end within {seconds} s of SIGTERM")))?;
    require(how.contains("exit status: 0"), || format!("node {id} received SIGTERM and ended with {how}"))
}
