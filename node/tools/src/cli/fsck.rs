//! `rakit fsck`: checks all data of a stopped node.
//!
//! Invariant: the data is not changed. Every check prints one line, with or without findings.

use std::path::PathBuf;

use clap::Args;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::{log_key, text};
use serde_json::json;
use store::fsck::{Check, Report};
use tally::ids::hex;
use tally::units;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Data directory of the node
    /// | Direktori data simpul
    #[arg(value_name = "DIR")]
    directory: PathBuf,
}

/// Exits with 3 on any finding. Exits with 5 if the directory has no data or a running node is using it.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let report = store::fsck::fsck(&arguments.directory);
    let mut report = report.map_err(|error| Failure::precondition(error.to_string()))?;
    let wrong = report.checks.iter().filter(|check| check.wrong > 0).count();
    let key = log_key::read(&arguments.directory);
    let (count, findings) =
        (u64::from(!matches!(key, Ok(None))), Vec::from_iter(key.err().map(|error| error.to_string())));
    report.checks.push(Check { name: "log key", count, wrong: units::to_u64(findings.len()), findings });
    output.answer(&as_json(&report), || as_text(&report));
    if report.sound() {
        return Ok(());
    }
    if wrong == 0 {
        return Err(Failure::unhealthy(text!(
            "hanya kunci log yang rusak; nyalakan simpul ini, lalu jalankan `rakit node replace-key`",
            "only the log key is damaged; start this node, then run `rakit node replace-key`"
        )));
    }
    Err(Failure::unhealthy(text!(
        "{wrong} pemeriksaan menemukan kerusakan; jangan jalankan simpul ini lagi dengan data ini",
        "{wrong} checks found damage; do not start this node with this data again"
    )))
}

fn as_json(report: &Report) -> serde_json::Value {
    let checks: Vec<_> = report
        .checks
        .iter()
        .map(|check| {
            json!({"name": check.name, "count": check.count, "wrong": check.wrong, "findings": check.findings})
        })
        .collect();
    json!({
        "sound": report.sound(),
        "cluster": report.cluster,
        "node": report.node,
        "index": report.applied,
        "last_index": report.last,
        "hash": report.hash.map(|hash| hex(&hash.to_be_bytes())),
        "checks": checks,
    })
}

fn as_text(report: &Report) -> String {
    let mut lines: Vec<String> = report.checks.iter().flat_map(lines).collect();
    let number = |number: Option<u64>| number.map_or_else(|| "-".to_owned(), |number| number.to_string());
    let (node, index, last) = (number(report.node), number(report.applied), number(report.last));
    let hash = report.hash.map_or_else(|| "-".to_owned(), |hash| hex(&hash.to_be_bytes()));
    lines.push(text!(
        "simpul {node}, indeks {index}, akhir log {last}, sidik keadaan {hash}",
        "node {node}, index {index}, end of the log {last}, state hash {hash}"
    ));
    lines.join("\n")
}

/// A check's summary line, followed by its findings.
fn lines(check: &Check) -> Vec<String> {
    let Check { name, count, wrong, findings } = check;
    let verdict = if *wrong == 0 { "ok".to_owned() } else { text!("{wrong} SALAH", "{wrong} WRONG") };
    let mut lines = vec![format!("{name:<16} {count:>12}  {verdict}")];
    lines.extend(findings.iter().map(|finding| format!("    {finding}")));
    let named = units::to_u64(findings.len());
    if *wrong > named {
        let more = wrong - named;
        lines.push(text!("    dan {more} lagi", "    and {more} more"));
    }
    lines
}
