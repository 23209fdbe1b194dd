//! The report of a run: one HTML page for people, JSON for programs.
//!
//! Invariant: the page is one self-contained file, and every number on it was recorded by the run. The page never shows
//! a guarantee as met if no checker could decide whether it was.

mod availability;
mod drawing;
mod operation;
mod page;
mod run;

use std::io::{self, Write as _};
use std::path::Path;

use serde::Serialize;

pub use availability::{Availability, Gap, percent_available};

pub use self::operation::{Operation, OperationOutcome, WRITE_ONCE};
pub use self::run::{FaultSpan, Role, RunReport, Stretch, Verdict, Waits};

impl RunReport {
    /// Summarizes the report in a few lines of text for a terminal.
    pub fn to_text(&self) -> String {
        let availability = self.availability();
        let mut lines = vec![format!(
            "{}: {} operations, {} faults, writes answered {} % of the time, longest wait {} ms",
            self.scenario,
            self.operations.len(),
            self.faults.len(),
            availability.percent(),
            availability.longest_us() / 1_000
        )];
        lines.extend(self.waits.iter().map(|waits| {
            let must = waits.must_ms.map_or_else(String::new, |must_ms| format!(", must {must_ms}"));
            let Waits { fault, times, median_ms, percentile_99_ms, worst_ms, .. } = waits;
            format!("  {fault:32} {times:4}x  wait median {median_ms} ms, 99 % {percentile_99_ms}, worst {worst_ms}{must}")
        }));
        lines.extend(self.numbers.iter().map(|(name, value)| format!("  {name}: {value}")));
        lines.extend(self.verdicts.iter().map(|verdict| {
            let word = match verdict.kept {
                Some(true) => "kept  ",
                Some(false) => "BROKEN",
                None => "open  ",
            };
            format!("  {word} {} ({}) {}", verdict.promise, verdict.coverage, verdict.why)
        }));
        lines.push(format!("again: {}", self.repeat));
        lines.join("\n")
    }

    /// Renders the HTML page.
    ///
    /// # Errors
    /// When the template fails to render, which is a bug.
    pub fn to_html(&self) -> io::Result<String> {
        page::render(self)
    }

    /// The summary as JSON.
    ///
    /// # Errors
    /// When serialization fails, which is a bug.
    pub fn to_json(&self) -> io::Result<String> {
        #[derive(Serialize)]
        struct Summary<'a> {
            kept: Option<bool>,
            availability_percent: String,
            longest_gap_ms: u64,
            missing_us: u64,
            operations: usize,
            unknown: usize,
            #[serde(flatten)]
            report: &'a RunReport,
        }
        let availability = self.availability();
        let summary = Summary {
            kept: self.kept(),
            availability_percent: availability.percent(),
            longest_gap_ms: availability.longest_us() / 1_000,
            missing_us: availability.missing_us(),
            operations: self.operations.len(),
            unknown: self
                .operations
                .iter()
                .filter(|operation| operation.ended == OperationOutcome::Unknown)
                .count(),
            report: self,
        };
        Ok(serde_json::to_string_pretty(&summary)?)
    }

    /// Writes page, summary and history into a directory: `report.html`, `summary.json`, `history.jsonl`.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn save(&self, directory: &Path) -> io::Result<()> {
        std::fs::create_dir_all(directory)?;
        write(&directory.join("report.html"), self.to_html()?.as_bytes())?;
        write(&directory.join("summary.json"), self.to_json()?.as_bytes())?;
        let mut lines = Vec::new();
        for operation in &self.operations {
            serde_json::to_writer(&mut lines, operation)?;
            lines.push(b'\n');
        }
        write(&directory.join("history.jsonl"), &lines)
    }
}

/// Writes without syncing: a report that a crash truncates can be made again.
fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    std::fs::File::create(path)?.write_all(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(kept: Option<bool>) -> Verdict {
        let (checker, promise) = ("sums".to_owned(), "sums hold".to_owned());
        Verdict { checker, promise, coverage: "3 regions".to_owned(), kept, why: "<b>".to_owned() }
    }

    #[test]
    fn run_with_undecided_verdict_does_not_pass() {
        let with = |kept: &[Option<bool>]| RunReport {
            verdicts: kept.iter().copied().map(verdict).collect(),
            ..RunReport::default()
        };
        assert_eq!(with(&[Some(true), Some(true)]).kept(), Some(true));
        assert_eq!(with(&[Some(true), None]).kept(), None);
        assert_eq!(with(&[None, Some(false)]).kept(), Some(false));
    }

    #[test]
    fn saving_a_report_writes_html_and_json_files() {
        let directory = tempfile::tempdir().unwrap();
        let operation = |called_us: u64, ended| Operation {
            client: "officer 1".to_owned(),
            kind: "write",
            object: "3101011001001".to_owned(),
            called_us,
            ended_us: called_us + 2_000,
            ended,
            revision: 1,
            index: 9,
        };
        let report = RunReport {
            scenario: "kills".to_owned(),
            skipped: None,
            repeat: "rakit-chaos live kills --seed 1".to_owned(),
            took_us: 1_000_000,
            nodes: vec!["node-0".to_owned()],
            stretches: vec![Stretch { node: 0, role: Role::Leader, from_us: 0, to_us: 1_000_000 }],
            faults: vec![FaultSpan { name: "kill".to_owned(), nodes: vec![0], from_us: 5, to_us: 500_000 }],
            operations: vec![
                operation(0, OperationOutcome::Done),
                operation(700_000, OperationOutcome::Unknown),
            ],
            verdicts: vec![verdict(Some(false))],
            waits: vec![Waits {
                fault: "kill".to_owned(),
                times: 1,
                must_ms: Some(1_500),
                ..Waits::default()
            }],
            numbers: vec![("leader kills".to_owned(), "1".to_owned())],
        };
        report.save(directory.path()).unwrap();
        let page = std::fs::read_to_string(directory.path().join("report.html")).unwrap();
        assert!(
            page.contains("&#60;b&#62;") && page.contains("<svg") && !page.contains("http://cdn"),
            "{page}"
        );
        let lines = std::fs::read_to_string(directory.path().join("history.jsonl")).unwrap();
        assert_eq!(lines.lines().count(), 2);
        let summary = std::fs::read(directory.path().join("summary.json")).unwrap();
        let summary: serde_json::Value = serde_json::from_slice(&summary).unwrap();
        assert_eq!(summary["kept"], false);
        assert_eq!(summary["operations"], 2);
    }
}
