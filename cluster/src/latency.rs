//! Adapts the election timers to the measured disk and network latency.
//!
//! The latency is the flush time plus the round trip time, because a follower flushes before it answers an append.
//! Unreachable peers are ignored. The measurement delays the node's startup, so it stops after [`MEASURE_MAX`], or as
//! soon as one series of round trips is fast enough.

use std::time::Duration;

use store::{Engine, Machine};

use crate::adapter::snapshot::stored_membership;
use crate::dial::Purpose;
use crate::member::Member;
use crate::rpc::connection::Link;
use crate::rpc::hello;
use crate::rpc::peers::Peers;
use crate::runtime;
use crate::settings::Settings;
use crate::timers::Timers;
use crate::types::named_members;

/// Time limit for the measurement at startup.
const MEASURE_MAX: Duration = Duration::from_millis(300);
/// Number of round trips in one series of measurements.
const ANSWERS: usize = 4;
const ROUNDS: usize = 6;

/// Returns the configured timers, or slower ones if disk or network require them.
pub(crate) async fn fit<E: Engine>(settings: &Settings, machine: &Machine<E>, peers: &Peers) -> Timers {
    let Some(flush) = settings.slowest_flush else { return settings.timers };
    let enough = settings.timers.answer_max().saturating_sub(flush);
    let round_trip = slowest_round_trip(&others(settings, machine), peers, enough).await;
    let slowest = flush + round_trip.unwrap_or_default();
    let timers = settings.timers.fitting(slowest);
    let flush_us = flush.as_micros();
    let round_trip_us = round_trip.map(|time| time.as_micros());
    if timers == settings.timers && timers.tolerates(slowest) {
        tracing::info!(flush_us, round_trip_us, "disk and peers are fast enough for the timers");
    } else {
        tracing::warn!(
            flush_us,
            round_trip_us,
            wanted_election_ms = settings.timers.election_min_ms,
            taken_election_ms = timers.election_min_ms,
            fits = timers.tolerates(slowest),
            "disk or peers are too slow for the timers; set a slower timers.profile on all nodes"
        );
    }
    timers
}

/// The other members in the applied membership.
fn others<E: Engine>(settings: &Settings, machine: &Machine<E>) -> Vec<Member> {
    let applied = machine.applied();
    let known = stored_membership(applied.membership_id, applied.membership.as_ref());
    let known = known.map(|stored| named_members(stored.membership())).unwrap_or_default();
    known.into_iter().filter(|member| member.id != settings.node).collect()
}

/// The round trip time of the slowest responding peer. `None` if no peer responds.
async fn slowest_round_trip(others: &[Member], peers: &Peers, enough: Duration) -> Option<Duration> {
    let asked = others.iter().map(|member| async {
        let link = peers.link(member, Purpose::Control);
        runtime::timeout(MEASURE_MAX, round_trip(&link, enough)).await.ok().flatten()
    });
    futures_util::future::join_all(asked).await.into_iter().flatten().max()
}

/// Measures several series of round trips, and takes the slowest trip of each series. Returns the shortest of these
/// times. Stops early after a series in which no trip took longer than `enough`.
async fn round_trip(link: &Link, enough: Duration) -> Option<Duration> {
    // The first request opens the connection and is not measured.
    hello::request(link).await.ok()?;
    let mut best: Option<Duration> = None;
    for _ in 0..ROUNDS {
        let mut slowest = Duration::ZERO;
        for _ in 0..ANSWERS {
            let began = runtime::now();
            hello::request(link).await.ok()?;
            slowest = slowest.max(runtime::since(began));
        }
        best = Some(best.map_or(slowest, |best| best.min(slowest)));
        if slowest <= enough {
            break;
        }
    }
    best
}
