//! Simulates rollouts, downgrades and raising the feature level.
//!
//! Invariant: a node runs the release that is installed on its machine. The old release must refuse to start if, and
//! only if, the new feature level is active.

use cluster::Cluster;
use store::MemoryEngine;

use tally::query::StateQueries as _;

use super::moment::{now_ms, sleep_ms};
use super::nemesis::FaultTarget;
use super::node::{LEVEL_NEW, LEVEL_OLD};
use super::operator::{OPERATOR_MS, asked, target};
use super::world::World;

/// How long a rollout waits for a node to return before it moves on.
const COME_BACK_MS: u64 = 3_000;

fn is_in_force(cluster: &Cluster<MemoryEngine>) -> bool {
    cluster.view().ledger().is_ok_and(|ledger| ledger.level >= LEVEL_NEW)
}

/// Requests the new feature level, and retries until it is active or `give_up_ms` is reached. Always tries at least
/// once. Returns whether the level is active.
pub(super) async fn raise_level(world: &World, give_up_ms: u64) -> bool {
    world.ask_for_level();
    loop {
        sleep_ms(50).await;
        if let Some(node) = world.leader_node() {
            let raised = asked(&node, |cluster| async move {
                cluster.raise_level(LEVEL_NEW).await.is_ok() || is_in_force(&cluster)
            });
            if raised.await == Some(true) {
                return true;
            }
        }
        if now_ms() >= give_up_ms {
            return false;
        }
    }
}

/// Installs a release on a node and restarts it.
async fn install(world: &World, id: u64, level_newest: u32) {
    let Some(site) = world.site(id) else { return };
    world.keep_down(id, false);
    site.install(level_newest);
    world.release(id).await;
}

/// Installs the new release on each node in turn, then raises the feature level.
pub(super) async fn roll_out(world: &World) {
    for id in world.ids() {
        install(world, id, LEVEL_NEW).await;
        let wanted = world.leader_node().map(|node| node.cluster.status().last_index);
        let give_up_ms = now_ms() + COME_BACK_MS;
        while now_ms() < give_up_ms {
            sleep_ms(20).await;
            let reached = world.node(id).map(|node| node.cluster.applied_index());
            if reached.is_some() && reached >= wanted {
                break;
            }
        }
    }
    raise_level(world, now_ms() + OPERATOR_MS).await;
}

/// Runs the old release on a node for a while.
pub(super) async fn go_back(world: &World, who: FaultTarget, during_ms: u64) {
    let Some(site) = target(world, who).and_then(|id| world.site(id)) else { return };
    let before = site.level_newest();
    install(world, site.id, LEVEL_OLD).await;
    sleep_ms(during_ms).await;
    install(world, site.id, before).await;
}
