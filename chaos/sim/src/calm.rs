//! Checks that distance alone causes no election.

use super::layout::CALM_MS;
use super::moment::until_ms;
use super::world::World;

/// The cluster is founded and its timers have adapted by this time. It is then idle.
const SETTLED_MS: u64 = 15_000;
/// The clients start at this time.
const LOADED_MS: u64 = 25_000;

/// Watches the healthy cluster until [`CALM_MS`]: first idle, then under the load that `start_clients` begins.
pub(super) async fn check<T>(world: &World, start_clients: impl FnOnce() -> T) -> T {
    until_ms(SETTLED_MS).await;
    expect_no_election(world, "idle", LOADED_MS).await;
    let clients = start_clients();
    expect_no_election(world, "loaded", CALM_MS).await;
    clients
}

async fn expect_no_election(world: &World, phase: &str, end_ms: u64) {
    let term = || {
        let votes =
            world.nodes().into_iter().filter_map(|(_, node)| node.cluster.log().vote().ok().flatten());
        votes.map(|vote| vote.term).max()
    };
    let before = term();
    until_ms(end_ms).await;
    let (after, leader) = (term(), world.leader());
    if after != before || leader.is_none() {
        let what = format!(
            "a healthy {phase} cluster went from term {before:?} to {after:?}, with leader {leader:?}"
        );
        world.report_violation("liveness", &what);
    }
}
