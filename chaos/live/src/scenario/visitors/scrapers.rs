//! Clients that read the Sirekap-compatible files: region totals and station forms.
//!
//! Invariant: every file read during the run must show the votes as they were at some log index. After the run, every
//! node must show the final votes.

use std::collections::BTreeMap;
use std::time::Duration;

use chaos_checkers::count_history::{CountHistory, Sums};
use chaos_checkers::rng::Rng;
use chaos_checkers::sirekap::{File, SirekapContent};
use serde::Deserialize;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::context::{PATIENCE, VisitorContext, some_region, stations};
use crate::country;
use crate::report::OperationOutcome;
use crate::scenario::bugs::{BugSet, ScenarioBug};
use crate::visitor::{Visit, Visitor};

/// Pause between two files.
const PAUSE: Duration = Duration::from_millis(120);
/// Percentage of requests that ask for a station's file instead of a region's file.
const STATIONS_PERCENT: u64 = 30;
/// After writes have stopped, all nodes must show the final vote count within this time.
const REST_MAX: Duration = Duration::from_secs(20);

/// The fields of a region's file that are checked.
#[derive(Deserialize)]
struct Region {
    chart: BTreeMap<String, Value>,
    table: BTreeMap<String, BTreeMap<String, Value>>,
    progres: Progress,
}

#[derive(Deserialize)]
struct Progress {
    progres: u64,
}

/// A station's file.
#[derive(Deserialize)]
struct Station {
    chart: Option<BTreeMap<String, Value>>,
}

/// The path of a region's or station's file.
pub(super) fn path(code: &str) -> String {
    let mut path = format!("/pemilu/hhcw/{}", country::CONTEST);
    let codes = [2, 4, 6, 10, 13].into_iter().filter_map(|digits| code.get(..digits));
    codes.for_each(|step| {
        path.push('/');
        path.push_str(step);
    });
    path.push_str(".json");
    path
}

pub(super) fn read(code: &str, bytes: &[u8]) -> Result<SirekapContent, String> {
    let wrong = |error: serde_json::Error| error.to_string();
    let votes = |chart: &BTreeMap<String, Value>| -> Vec<u64> {
        let of = |option: &str| chart.get(option).and_then(Value::as_u64).unwrap_or_default();
        country::OPTIONS.into_iter().map(of).collect()
    };
    if code.len() == 13 {
        let file: Station = serde_json::from_slice(bytes).map_err(wrong)?;
        return Ok(SirekapContent::Station(file.chart.as_ref().map(votes)));
    }
    let file: Region = serde_json::from_slice(bytes).map_err(wrong)?;
    let is_in = |line: &&BTreeMap<String, Value>| line.get("persen") == Some(&Value::from(100.0));
    let reported = file.table.values().filter(is_in).count() as u64;
    Ok(SirekapContent::Region {
        sums: Sums { reported: file.progres.progres, votes: votes(&file.chart) },
        children: file.table.values().map(votes).collect(),
        reported: (code.len() == 10).then_some(reported),
    })
}

/// Reads files until stopped.
pub(super) async fn scrape(context: VisitorContext<'_>, mut rng: Rng) -> Vec<File> {
    let regions = country::region_codes();
    let stations: Vec<String> = stations().into_iter().collect();
    let mut files = Vec::new();
    while !context.stop.get() {
        sleep(PAUSE).await;
        let codes = if rng.percent(STATIONS_PERCENT) { &stations } else { &regions };
        let code = some_region(codes, &mut rng);
        let Some(visitor) = rng.pick(context.visitors) else { break };
        let file = fetch(context, visitor, &code).await;
        files.extend(file.map(|file| File { content: inject_bug(file.content, context.injected), ..file }));
    }
    files
}

async fn fetch(context: VisitorContext<'_>, visitor: &Visitor, code: &str) -> Option<File> {
    let called_us = context.record.now_us();
    let visit = visitor.get(&path(code), &[], PATIENCE).await;
    let call = (format!("scraper at node {}", visitor.id), code.to_owned(), called_us);
    let Some(Visit { body, .. }) = visit.filter(|visit| visit.status == 200) else {
        context.record.did(call, "read-sirekap", OperationOutcome::Refused, 0, 0);
        return None;
    };
    context.record.did(call, "read-sirekap", OperationOutcome::Done, 0, 0);
    let source = format!("Sirekap's file of node {}", visitor.id);
    match read(code, &body) {
        Ok(parsed) => {
            let file = File { source, code: code.to_owned(), content: parsed };
            context.record.checked("sirekap", file.check());
            Some(file)
        }
        Err(error) => {
            context.record.checked("sirekap", Some(format!("{source}, {code}: no such file: {error}")));
            None
        }
    }
}

fn inject_bug(content: SirekapContent, injected: BugSet<'_>) -> SirekapContent {
    match content {
        SirekapContent::Region { mut sums, mut children, reported: None }
            if injected.has(ScenarioBug::WrongSirekap) =>
        {
            // Keep the file self-consistent, so that only the comparison with the recomputed vote count fails.
            let votes = sums.votes.first_mut().into_iter();
            let line = children.first_mut().and_then(|line| line.first_mut());
            votes.chain(line).for_each(|votes| *votes = votes.saturating_add(1));
            SirekapContent::Region { sums, children, reported: None }
        }
        SirekapContent::Region { .. } | SirekapContent::Station(_) => content,
    }
}

/// Checks that all nodes show the final count. Call after writes have stopped.
pub(super) async fn finish(context: VisitorContext<'_>, history: &CountHistory) {
    let began = Instant::now();
    for code in country::region_codes() {
        for visitor in context.visitors {
            loop {
                let violation = match fetch(context, visitor, &code).await {
                    Some(file) => file.end(history, true),
                    None => Some(format!("node {} does not show {code} after writes stopped", visitor.id)),
                };
                if violation.is_none() || began.elapsed() > REST_MAX {
                    context.record.checked("sirekap", violation);
                    break;
                }
                sleep(PAUSE).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sirekap_path_nests_region_codes() {
        for (code, end) in [
            ("0", "ppwp.json"),
            ("31", "ppwp/31.json"),
            ("3101011001", "ppwp/31/3101/310101/3101011001.json"),
            ("3101011001001", "ppwp/31/3101/310101/3101011001/3101011001001.json"),
        ] {
            assert_eq!(path(code), format!("/pemilu/hhcw/{end}"));
        }
    }

    #[test]
    fn region_and_station_files_are_parsed() {
        let village = br#"{"ts":null,"psu":"Reguler","mode":"hhcw","chart":{"100025":3,"100026":4,"100027":0,"persen":50.0},
            "table":{"3101011001001":{"100025":3,"100026":4,"100027":0,"psu":"Reguler","persen":100.0,"status_progress":true},
            "3101011001002":{"psu":"Reguler","persen":0.0,"status_progress":false}},"progres":{"total":2,"progres":1}}"#;
        let sums = Sums { reported: 1, votes: vec![3, 4, 0] };
        let children = vec![vec![3, 4, 0], vec![0, 0, 0]];
        assert_eq!(
            read("3101011001", village),
            Ok(SirekapContent::Region { sums, children, reported: Some(1) })
        );
        let station = br#"{"mode":"hhcw","chart":{"100025":3,"100026":4,"100027":0,"null":null},"ts":null}"#;
        assert_eq!(read("3101011001001", station), Ok(SirekapContent::Station(Some(vec![3, 4, 0]))));
        assert_eq!(read("3101011001001", br#"{"chart":null}"#), Ok(SirekapContent::Station(None)));
        assert!(read("31", b"{}").is_err());
    }
}
