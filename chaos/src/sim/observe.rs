//! Continuously inspects every node and passes the observations to the judges.

use std::sync::Arc;

use tally::query::StateQueries as _;

use super::moment::{now_us, sleep_ms};
use super::plant::Plant;
use super::trace::Kind;
use super::watch::judged;
use super::world::World;
use crate::judges::age;

const ROUND_MS: u64 = 20;
/// Sums, levels and ages are checked once in this number of rounds.
const SLOW_ROUNDS: u64 = 25;

/// Tolerance between two clocks with millisecond resolution.
const GRAIN_MS: u64 = 2;

/// Observes until the run ends.
pub(super) async fn observe(world: Arc<World>) {
    let mut round = 0_u64;
    loop {
        sleep_ms(ROUND_MS).await;
        round += 1;
        look_around(&world, round.is_multiple_of(SLOW_ROUNDS));
    }
}

/// Inspects all running nodes once.
pub(super) fn look_around(world: &World, thoroughly: bool) {
    for (id, node) in world.nodes() {
        let mut watch = world.watch.lock();
        let mut found = watch.look(id, &node);
        if found.is_ok() && thoroughly {
            found = watch.look_slowly(id, &node);
        }
        drop(watch);
        let said_ms = match world.plant {
            Some(Plant::ForgottenAge) => node.cluster.leader_age_ms().min(0),
            _ => node.cluster.leader_age_ms(),
        };
        let index = node.cluster.machine().state_hash().index;
        let asked_us = now_us().saturating_sub(GRAIN_MS * 1_000);
        let young = world.history.lock().by_time.judge(id, index, said_ms, asked_us);
        found = found.and_then(|()| judged("age", young));
        let silent_ms = world.network.links.silent_ms(id).unwrap_or_default().saturating_sub(GRAIN_MS);
        found = found.and_then(|()| judged("age", age::judge(id, said_ms, silent_ms)));
        if let Err((judge, complaint)) = found {
            world.complain(judge, &complaint);
        }
        let hash = node.cluster.machine().state_hash();
        let half = u64::try_from(hash.hash >> 64).unwrap_or_default();
        world.trace.add(Kind::Seen, &[id, hash.index, half]);
    }
}
