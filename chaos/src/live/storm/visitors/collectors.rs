//! Clients that download export files: CSV and JSON, compressed and plain.
//!
//! Invariant: all rows are kept until the final count can check them. A node may report that it cannot build a file or
//! has no space for it; that is no complaint.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::sleep;

use super::context::{VisitorContext, some_region, stations};
use super::table::{self, Table};
use crate::chance::Chance;
use crate::count_history::Row;
use crate::judges::files::File;
use crate::live::country;
use crate::live::storm::plant::{PlantSet, StormPlant};
use crate::live::visitor::Visit;
use crate::report::OperationOutcome;

/// Between two files.
const PAUSE: Duration = Duration::from_millis(180);
/// Timeout for one file. A node builds them one at a time.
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
    fn draw(regions: &[String], chance: &mut Chance) -> Self {
        Self { region: some_region(regions, chance), json: chance.coin(), packed: chance.coin() }
    }

    pub(super) fn path(&self) -> String {
        let ending = if self.json { "json" } else { "csv" };
        format!("/api/v1/exports/{}/{}.{ending}", country::CONTEST, self.region)
    }

    pub(super) fn headers(&self) -> Vec<(&'static str, String)> {
        let accepted = if self.packed { "gzip" } else { "identity" };
        vec![("accept-encoding", accepted.to_owned())]
    }

    pub(super) fn read(&self, visit: &Visit, planted: PlantSet<'_>) -> Result<Table, String> {
        let packed = visit.header("content-encoding") == Some("gzip");
        if packed != self.packed {
            return Err(format!("compressed: {packed}, contrary to the request"));
        }
        let torn = planted.has(StormPlant::TornFile).then(|| visit.body.len().saturating_sub(2));
        let bytes = visit.body.get(..torn.unwrap_or(visit.body.len())).unwrap_or_default();
        let plain = if packed { table::unpack(bytes)? } else { bytes.to_vec() };
        if self.json { table::json(&plain) } else { table::csv(&plain) }
    }
}

/// Downloads files until stopped.
pub(super) async fn collect(square: VisitorContext<'_>, mut chance: Chance) -> Vec<File> {
    let (regions, stations) = (country::region_codes(), stations());
    let (mut files, mut earlier) = (Vec::new(), BTreeMap::new());
    while !square.stop.get() {
        sleep(PAUSE).await;
        let wanted = CollectorRequest::draw(&regions, &mut chance);
        let Some(visitor) = square.pick(&mut chance) else { break };
        let (path, called_us) = (wanted.path(), square.record.now_us());
        let visit = visitor.get(&path, &wanted.headers(), PATIENCE).await;
        let call = (format!("collector at node {}", visitor.id), path.clone(), called_us);
        let Some(visit) = visit else {
            square.record.did(call, "read-file", OperationOutcome::Refused, 0, 0);
            continue;
        };
        if visit.status != 200 {
            square.record.did(call, "read-file", OperationOutcome::Refused, 0, 0);
            // The request is valid, so this refusal is a violation.
            let said = format!("node {}: {path} is refused with {}", visitor.id, visit.status);
            square.record.judged("files", (400..500).contains(&visit.status).then_some(said));
            continue;
        }
        let whence = format!("{path} of node {}", visitor.id);
        match wanted.read(&visit, square.planted) {
            Ok((index, mut rows)) => {
                square.record.did(call, "read-file", OperationOutcome::Done, 0, index.unwrap_or_default());
                if square.planted.has(StormPlant::MixedFile) {
                    mix(&mut rows, &mut earlier);
                }
                let file = File { whence, region: wanted.region, index, rows };
                square.record.judged("files", file.whole(&stations));
                files.push(file);
            }
            Err(said) => {
                square.record.did(call, "read-file", OperationOutcome::Done, 0, 0);
                square.record.judged("files", Some(format!("{whence}: {said}")));
            }
        }
    }
    files
}

/// Plants a fault: replaces the first changed row by its earlier version.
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
