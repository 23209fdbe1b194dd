//! Adds an empty node to the cluster, interrupts its snapshot transfer, and measures the effect on writes and
//! heartbeats.
//!
//! Invariant: the transfer cannot finish before it is interrupted. Each interruption is planned for a given byte count,
//! and the proxy stops forwarding when it reaches that count.

use std::cell::Cell;
use std::time::Duration;

use api_contract::client::Call;
use futures_util::future::join;
use http::Method;
use kit::node::Guest;
use kit::wait::poll_every;
use tally::units::millis;
use tokio::time::{Instant, interval};

use super::plan::Plan;
use super::proxy::Proxy;
use super::report::{Report, mebibytes};
use crate::fleet::Fleet;
use crate::runner::Stage;
use crate::transport::HttpClient;
use crate::window::{Window, progress};
use crate::{RunError, harness, require, say, violation};

/// Number of writes before the transfer. They give the latency baseline.
const USUAL_WRITES: u64 = 2_000;
/// Deadlines for the log purge, for each part of the transfer, and for the new node to become ready.
const PURGE_MAX: Duration = Duration::from_mins(1);
const PART_MAX: Duration = Duration::from_mins(5);
const READY_MAX: Duration = Duration::from_mins(15);
const PACE: Duration = Duration::from_millis(5);
/// Interval for polling how long ago each voter heard from a leader.
const AGE_PACE: Duration = Duration::from_millis(20);

/// Builds a snapshot on each node and waits until its log is purged, so that any leader must send a snapshot to a new
/// node. Call this before the writes start.
pub(super) async fn prepare(fleet: &Fleet) -> Result<(), RunError> {
    for member in fleet.members() {
        fleet.build_snapshot(member).await?;
        let cut = async || fleet.metric(member, "rakit_raft_purged_index").await > 0;
        until("the log is not purged after the snapshot", PURGE_MAX, cut).await?;
    }
    Ok(())
}

pub(super) async fn play(
    stage: &mut Stage<'_>,
    proxy: &Proxy,
    plan: &Plan,
    report: &mut Report,
) -> Result<(), RunError> {
    let (fleet, record) = (&mut stage.fleet, stage.record);
    let voters = fleet.status_clients();
    let window = Window::open(record);
    report.age_before_ms = oldest(&voters, progress(record, USUAL_WRITES)).await?.0;
    report.before = window.close();

    let guest = Guest { edge: false, advertised: Some(format!("127.0.0.1:{}", fleet.spare_port())) };
    let place = fleet.add_empty(&guest)?;
    let id = fleet.admit(place, &guest, false).await?;
    let term = term(fleet).await?;
    let window = Window::open(record);
    report.age_during_ms = oldest(&voters, run_transfer(fleet, place, proxy, plan, report)).await?.0;
    report.during = window.close();
    report.passed_bytes = proxy.passed();
    report.leader_changes = self::term(fleet).await?.saturating_sub(term);
    report.resumed_bytes = fleet.metric(place, "rakit_snapshot_resumed_bytes_total").await;
    for member in fleet.members() {
        let sent = fleet.metric(member, "rakit_snapshot_sent_bytes_total").await;
        report.sent_bytes = report.sent_bytes.saturating_add(sent);
    }
    fleet.order(&["node", "promote", &id.to_string()]).await
}

/// Runs the transfer, from the start of the empty node until it is ready.
async fn run_transfer(
    fleet: &mut Fleet,
    place: usize,
    proxy: &Proxy,
    plan: &Plan,
    report: &mut Report,
) -> Result<(), RunError> {
    let began = Instant::now();
    let parts = u64::from(plan.cuts) + 1;
    let mark = |number: u32| report.snapshot_bytes.saturating_mul(u64::from(number)) / parts;
    let marks: Vec<u64> = (1..=plan.cuts).map(mark).collect();
    for (number, mark) in (0_u32..).zip(marks) {
        proxy.set_mark(mark);
        if number == 0 {
            fleet.launch_only(place)?;
        }
        until("a part of the snapshot does not arrive", PART_MAX, async || proxy.passed() >= mark).await?;
        let what = match number % 3 {
            0 => {
                fleet.kill(place);
                proxy.close_all();
                fleet.launch_only(place)?;
                "the receiver was killed"
            }
            1 => {
                proxy.close_all();
                "its connections were ended"
            }
            _ => {
                let leader = fleet.require_leader().await?;
                fleet.kill(leader);
                report.leader_kills += 1;
                proxy.close_all();
                fleet.start(&[leader]).await?;
                "the leader was killed"
            }
        };
        report.cuts += 1;
        let at = began.elapsed().as_millis();
        say(&format!(
            "{what} after {} of {} MiB, {at} ms",
            mebibytes(mark),
            mebibytes(report.snapshot_bytes)
        ));
    }
    proxy.set_mark(u64::MAX);
    if plan.cuts == 0 {
        fleet.launch_only(place)?;
    }
    let whole = report.snapshot_bytes;
    until("the rest of the snapshot does not arrive", PART_MAX, async || proxy.passed() >= whole).await?;
    report.transferred_in = began.elapsed();
    until("the new node does not become ready", READY_MAX, async || fleet.is_ready(place).await).await?;
    report.ready_in = began.elapsed();
    require(fleet.metric(place, "rakit_raft_snapshot_index").await > 0, || "the new node has no snapshot")
}

async fn until(what: &str, patience: Duration, holds: impl AsyncFn() -> bool) -> Result<(), RunError> {
    let held = poll_every(PACE, patience, async || holds().await.then_some(())).await;
    held.ok_or_else(|| violation(format!("{what} in {} s", patience.as_secs())))
}

async fn term(fleet: &Fleet) -> Result<u64, RunError> {
    let leader = fleet.require_leader().await?;
    fleet.operator(leader)?.cluster().await.map(|cluster| cluster.value.term).map_err(harness)
}

/// Runs `work` while polling how long ago each voter heard from a leader. Returns the longest such time in
/// milliseconds.
async fn oldest<T>(
    voters: &[HttpClient],
    work: impl Future<Output = Result<T, RunError>>,
) -> Result<(u64, T), RunError> {
    let stop = Cell::new(false);
    let poll = async {
        let (mut oldest, mut pace) = (0, interval(AGE_PACE));
        // Each voter reports how long ago it heard from a leader. Keep each voter's latest value and its arrival time.
        // While a voter does not answer, its value is increased by the time since that arrival.
        let mut last = vec![(0, Instant::now()); voters.len()];
        while !stop.get() {
            pace.tick().await;
            for (voter, last) in voters.iter().zip(&mut last) {
                if let Some(age_ms) = age_ms(voter).await {
                    *last = (age_ms, Instant::now());
                }
                let silent_ms = millis(last.1.elapsed());
                oldest = oldest.max(last.0.saturating_add(silent_ms));
            }
        }
        oldest
    };
    let work = async {
        let done = work.await;
        stop.set(true);
        done
    };
    let (oldest, done) = join(poll, work).await;
    Ok((oldest, done?))
}

async fn age_ms(voter: &HttpClient) -> Option<u64> {
    let (response, _) = voter.send(&Call::new(Method::GET, "/api/v1/status")).await.ok()?;
    response.headers().get("rakit-leader-age-ms")?.to_str().ok()?.parse().ok()
}
