//! Continuously inspects every node and passes the observations to the checkers.

use std::sync::Arc;

use chaos_checkers::age;

use super::bugs::InjectedBug;
use super::moment::{now_us, sleep_ms};
use super::trace::Kind;
use super::watch::checked;
use super::world::World;

const ROUND_MS: u64 = 20;
/// The slow checks run once in this number of polling rounds. They cover sums, feature levels and recorded state
/// hashes.
const SLOW_ROUNDS: u64 = 25;

/// Allowed difference between readings of two clocks, because each clock counts whole milliseconds.
const RESOLUTION_MS: u64 = 2;

/// Observes until the run ends.
pub(super) async fn observe(world: Arc<World>) {
    let mut round = 0_u64;
    loop {
        sleep_ms(ROUND_MS).await;
        round += 1;
        inspect_all(&world, round.is_multiple_of(SLOW_ROUNDS));
    }
}

pub(super) fn inspect_all(world: &World, thoroughly: bool) {
    for (id, node) in world.nodes() {
        let mut watch = world.watch.lock();
        let mut found = watch.check(id, &node);
        if found.is_ok() && thoroughly {
            found = watch.check_slow(id, &node);
        }
        drop(watch);
        let age_ms = match world.bug {
            Some(InjectedBug::ForgottenAge) => node.cluster.leader_age_ms().min(0),
            _ => node.cluster.leader_age_ms(),
        };
        let index = node.cluster.machine().state_hash().index;
        let asked_us = now_us() - RESOLUTION_MS * 1_000;
        let young = world.history.lock().by_time.check(id, index, age_ms, asked_us);
        found = found.and_then(|()| checked("age", young));
        let silent_ms = world.network.links.silent_ms(id).unwrap_or_default().saturating_sub(RESOLUTION_MS);
        found = found.and_then(|()| checked("age", age::check(id, age_ms, silent_ms)));
        if let Err((checker, violation)) = found {
            world.report_violation(checker, &violation);
        }
        let hash = node.cluster.machine().state_hash();
        let half = u64::try_from(hash.hash >> 64).unwrap_or_default();
        world.trace.add(Kind::Seen, &[id, hash.index, half]);
    }
}
