//! The `snapshot` scenario: an empty node receives a large snapshot under write load, and the transfer is interrupted.
//!
//! Invariant: bytes received before an interruption are not sent again. The leader changes only when it is killed, and
//! writes barely slow down. The byte count comes from a proxy, not from the receiver.

mod fill;
mod plan;
mod proxy;
mod report;
mod transfer;

use kit::links::{Distance, LinkProxy, Links};

use self::plan::FILLED;
pub use self::plan::Plan;
use self::proxy::Proxy;
use super::fleet::Blueprint;
use super::runner::{self, Load, Stage};
use super::{RunError, country, harness, print, say};
use report::Report;

/// Snapshot size in bytes. Below this size, the run shortens the nodes' log retention. Otherwise the nodes keep the
/// default retention.
const DEFAULT_RETENTION_FROM: u64 = 1024 * 1024 * 1024;

/// Runs the plan, and prints its figures even if it fails.
pub async fn run(plan: &Plan) -> Result<(), RunError> {
    let mut blueprint = Blueprint::new(&plan.common)?;
    blueprint.founders.extend(plan.other.clone());
    blueprint.level =
        plan.level.unwrap_or(if plan.other.is_some() { tally::LEVEL_FLOOR } else { blueprint.level });
    blueprint.stations = country::STATIONS + FILLED;
    if plan.bytes() < DEFAULT_RETENTION_FROM {
        // Shorten the log retention: even with little data, the log must be purged so that a new node needs the
        // snapshot.
        let keep = |key: &str, value: u64| (format!("RAKIT_LOG_{key}"), value.to_string());
        blueprint.overrides = vec![keep("ENTRIES_KEPT", 1_000), keep("BYTES_KEPT", 1024 * 1024)];
    }
    let mut report = Report::default();
    let result = runner::run(&blueprint, async |stage| play(stage, plan, &mut report).await).await;
    print(report.to_string().trim_end());
    result
}

async fn play(stage: &mut Stage<'_>, plan: &Plan, report: &mut Report) -> Result<(), RunError> {
    fill::fill(&stage.fleet, &stage.officers, plan.bytes(), report).await?;
    transfer::prepare(&stage.fleet).await?;
    // The leader's snapshot was built again, and can be a little larger.
    report.snapshot_bytes = fill::newest(&stage.fleet.data_of(stage.fleet.require_leader().await?)?)?;
    // The proxies must live until the new node has been checked. The first delays the bytes, and the second counts them.
    let port = stage.fleet.spare_port();
    let delaying = LinkProxy { node: 0, port, target: format!("127.0.0.1:{}", port + 1) };
    let _links = Links::uniform([delaying], Distance::of_ms(plan.round_trip_ms)).map_err(harness)?;
    let proxy = Proxy::new(port + 1, stage.fleet.next_peer_address())?;
    stage
        .under_load(Load::Strict, 0, async |stage| transfer::play(stage, &proxy, plan, report).await)
        .await?;
    report.acknowledged = stage.record.writes();
    say("checking every acknowledged write on every node");
    stage.check().await?;
    report.check(!plan.no_latency_limits)
}
