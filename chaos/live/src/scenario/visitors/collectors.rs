//! Clients that download export files: CSV and JSON, compressed and plain.
//!
//! Invariant: all downloaded rows are kept. At the end they are compared with the recomputed vote count. A node may
//! report that it cannot build a file or has no space for it; that is not a violation.

use std::collections::BTreeMap;
use std::time::Duration;

use chaos_checkers::count_history::Row;
use chaos_checkers::files::File;
use chaos_checkers::rng::Rng;
use tokio::time::sleep;

use super::context::{VisitorContext, some_region, stations};
use super::table::{self, Table};
use crate::country;
use crate::report::OperationOutcome;
use crate::scenario::bugs::{BugSet, ScenarioBug};
use crate::visitor::Visit;

/// Pause between two files.
const PAUSE: Duration = Duration::from_millis(180);
/// Timeout for one file. A node builds export files one at a time.
const PATIENCE: Duration = Duration::from_secs(6);

/// A request for an export file.
#[derive(Clone, Debug)]
pub(super) struct CollectorRequest {
    pub(super) region: String,
    /// JSON instead of CSV.
    pub(super) json: bool,
    pub(super) packed: bool,
}

impl CollectorRequest {
    fn draw(regions: &[String], rng: &mut Rng) -> Self {
        Self { region: some_region(regions, rng), json: rng.coin(), packed: rng.coin() }
    }

    pub(super) fn path(&self) -> String {
        let ending = if self.json { "json" } else { "csv" };
        format!("/api/v1/exports/{}/{}.{ending}", country::CONTEST, self.region)
    }

    pub(super) fn headers(&self) -> Vec<(&'static str, String)> {
        let accepted = if self.packed { "gzip" } else { "identity" };
        vec![("accept-encoding", accepted.to_owned())]
    }

    pub(super) fn read(&self, visit: &Visit, injected: BugSet<'_>) -> Result<Table, String> {
        let packed = visit.header("content-encoding") == Some("gzip");
        if packed != self.packed {
            return Err(format!("compressed: {packed}, contrary to the request"));
        }
        let torn = injected.has(ScenarioBug::TornFile).then(|| visit.body.len().saturating_sub(2));
        let bytes = visit.body.get(..torn.unwrap_or(visit.body.len())).unwrap_or_default();
        let plain = if packed { table::unpack(bytes)? } else { bytes.to_vec() };
        if self.json { table::json(&plain) } else { table::csv(&plain) }
    }
}

/// Downloads files until stopped.
pub(super) async fn collect(context: VisitorContext<'_>, mut rng: Rng) -> Vec<File> {
    let (regions, stations) = (country::region_codes(), stations());
    let (mut files, mut earlier) = (Vec::new(), BTreeMap::new());
    while !context.stop.get() {
        sleep(PAUSE).await;
        let wanted = CollectorRequest::draw(&regions, &mut rng);
        let Some(visitor) = rng.pick(context.visitors) else { break };
        let (path, called_us) = (wanted.path(), context.record.now_us());
        let visit = visitor.get(&path, &wanted.headers(), PATIENCE).await;
        let call = (format!("collector at node {}", visitor.id), path.clone(), called_us);
        let Some(visit) = visit else {
            context.record.did(call, "read-file", OperationOutcome::Refused, 0, 0);
            continue;
        };
        if visit.status != 200 {
            context.record.did(call, "read-file", OperationOutcome::Refused, 0, 0);
            // The request is valid, so a 4xx is a violation.
            let detail = format!("node {}: {path} is refused with {}", visitor.id, visit.status);
            context.record.checked("files", (400..500).contains(&visit.status).then_some(detail));
            continue;
        }
        let source = format!("{path} of node {}", visitor.id);
        match wanted.read(&visit, context.injected) {
            Ok((index, mut rows)) => {
                context.record.did(call, "read-file", OperationOutcome::Done, 0, index.unwrap_or_default());
                if context.injected.has(ScenarioBug::MixedFile) {
                    mix(&mut rows, &mut earlier);
                }
                let file = File { source, region: wanted.region, index, rows };
                context.record.checked("files", file.whole(&stations));
                files.push(file);
            }
            Err(detail) => {
                context.record.did(call, "read-file", OperationOutcome::Done, 0, 0);
                context.record.checked("files", Some(format!("{source}: {detail}")));
            }
        }
    }
    files
}

/// Injects a bug: finds the first row that has changed since an earlier download, and replaces it with its earlier
/// version.
fn mix(rows: &mut [(String, Row)], earlier: &mut BTreeMap<String, Row>) {
    let mut mixed = false;
    for (station, row) in rows {
        let before = earlier.insert(station.clone(), row.clone());
        if let Some(before) = before.filter(|before| !mixed && before.revision < row.revision) {
            *row = before;
            mixed = true;
        }
    }
}
