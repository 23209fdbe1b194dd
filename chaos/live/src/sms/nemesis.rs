//! Kills gateways and a node while messages arrive.
//!
//! Invariant: the seed determines when each kill happens. That moment is counted in traffic events.

use std::time::Duration;

use chaos_checkers::rng::Rng;
use kit::wait::{PATIENCE, poll_every};
use rustix::process::Signal;

use super::gateway::Gateway;
use super::rounds::{CONCURRENT_MAX, Courier, MODEM};
use crate::fleet::Fleet;
use crate::{RunError, harness};

/// Average number of submissions (SMS messages or HTTP forms) between two gateway kills.
const EVENTS_PER_KILL: usize = 2_000;
const KILLS_MIN: usize = 6;
const PROGRESS_POLL: Duration = Duration::from_millis(2);
/// Timeout for the traffic event count to reach the next fault's threshold. Each delivery has its own, shorter timeout.
const PROGRESS_MAX: Duration = Duration::from_hours(1);
const PAUSED_TRAFFIC_MAX: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug)]
enum Fault {
    RestartGateway(usize),
    KillLeader,
    StartNode,
}

/// The faults of a run. Each is injected after the given number of events (SMS messages and forms sent online).
pub(super) struct Nemesis(Vec<(usize, Fault)>);

impl Nemesis {
    pub(super) fn plan(events: usize, mut rng: Rng) -> Self {
        let kills = (events / EVENTS_PER_KILL).max(KILLS_MIN);
        let stretch = events / kills;
        let kill = |number: usize| {
            let progress = number * stretch + rng.index(stretch);
            (progress, Fault::RestartGateway(number % 2))
        };
        let mut faults: Vec<_> = (0..kills).map(kill).collect();
        let down = events / 4 + rng.index(events / 4);
        faults.extend([(down, Fault::KillLeader), (down + events / 10, Fault::StartNode)]);
        faults.sort_by_key(|(progress, _)| *progress);
        Self(faults)
    }

    pub(super) fn gateway_kills(&self) -> usize {
        self.0.iter().filter(|(_, fault)| matches!(fault, Fault::RestartGateway(_))).count()
    }

    /// Injects the faults in turn. With `wipe`, each kill also removes the gateway's directory.
    pub(super) async fn run(
        &self,
        fleet: &mut Fleet,
        gateways: &mut [Gateway],
        courier: &Courier<'_>,
        wipe: bool,
    ) -> Result<(), RunError> {
        let mut killed = Vec::new();
        for (progress, fault) in &self.0 {
            courier.progress_max.set(progress + CONCURRENT_MAX);
            let reached = poll_every(PROGRESS_POLL, PROGRESS_MAX, async || {
                let alive = gateways.iter_mut().try_for_each(Gateway::check_alive);
                (alive.is_err() || courier.progress.get() >= *progress).then_some(alive)
            });
            reached.await.ok_or_else(|| harness("the traffic stands still"))??;
            match fault {
                Fault::RestartGateway(gateway) => {
                    let target = gateways.get_mut(*gateway).ok_or_else(|| harness("no such gateway"))?;
                    if wipe && *gateway == MODEM {
                        wipe_with_waiting_messages(fleet, target, courier).await?;
                    } else {
                        target.restart(wipe).await?;
                    }
                }
                Fault::KillLeader => {
                    let leader = fleet.leader().await.unwrap_or(0);
                    fleet.kill(leader);
                    killed.push(leader);
                }
                Fault::StartNode => drop(fleet.start(&killed).await?),
            }
        }
        courier.progress_max.set(usize::MAX);
        Ok(())
    }
}

/// Deletes a gateway's directory while the gateway has messages queued. (An idle gateway would have nothing to lose.)
/// To fill the queue, this first pauses the nodes and lets the gateway take more messages from its inbox.
async fn wipe_with_waiting_messages(
    fleet: &mut Fleet,
    gateway: &mut Gateway,
    courier: &Courier<'_>,
) -> Result<(), RunError> {
    // Skip a node that has been killed: it cannot be paused, and does not need to be.
    let paused: Vec<usize> =
        fleet.members().into_iter().filter(|node| fleet.signal(*node, Signal::STOP).is_ok()).collect();
    let progress = courier.progress.get();
    courier.progress_max.set(progress + CONCURRENT_MAX);
    // Ignore a timeout: the traffic may end early, or stall because HTTP posts are waiting for the paused nodes.
    let _ = poll_every(PROGRESS_POLL, PAUSED_TRAFFIC_MAX, async || {
        (courier.progress.get() >= courier.progress_max.get()).then_some(())
    })
    .await;
    let taken = poll_every(PROGRESS_POLL, PATIENCE, async || {
        courier.spool.backlog().is_ok_and(|files| files == 0).then_some(())
    });
    taken.await.ok_or_else(|| harness("the gateway does not empty its inbox"))?;
    gateway.restart(true).await?;
    paused.into_iter().try_for_each(|node| fleet.signal(node, Signal::CONT).map_err(harness))
}
