//! The HTML page of a report.
//!
//! Invariant: the page's first line says whether the run kept the guarantees in `docs/start/promises.md`. The template
//! escapes all external text.

use std::io;

use askama::Template;

use super::drawing::Drawing;
use super::operation::OperationOutcome;
use super::run::RunReport;

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    report: &'a RunReport,
    drawing: Drawing,
    /// `kept` if all guarantees held, `broken` if one was violated, or `open` if some could not be checked.
    outcome: &'static str,
    description: String,
    figures: Vec<(String, String)>,
}

pub(super) fn render(report: &RunReport) -> io::Result<String> {
    let (outcome, description) = description(report);
    let page = Page { report, drawing: Drawing::of(report), outcome, description, figures: figures(report) };
    page.render().map_err(io::Error::other)
}

fn description(report: &RunReport) -> (&'static str, String) {
    let of = |kept: Option<bool>| report.verdicts.iter().filter(|verdict| verdict.kept == kept).count();
    match report.kept() {
        Some(true) => ("kept", format!("All {} promises were kept.", report.verdicts.len())),
        Some(false) => {
            ("broken", format!("{} of {} promises broken.", of(Some(false)), report.verdicts.len()))
        }
        None => ("open", format!("{} of {} promises could not be checked.", of(None), report.verdicts.len())),
    }
}

fn figures(report: &RunReport) -> Vec<(String, String)> {
    let availability = report.availability();
    let ended = |ended: OperationOutcome| {
        report.operations.iter().filter(|operation| operation.ended == ended).count()
    };
    let mut figures = vec![
        ("took".to_owned(), format!("{} s", report.took_us / 1_000_000)),
        ("writes were answered".to_owned(), format!("{} % of the time", availability.percent())),
        ("longest wait".to_owned(), format!("{} ms", availability.longest_us() / 1_000)),
        ("waits over 100 ms".to_owned(), availability.gaps.len().to_string()),
        ("operations done".to_owned(), ended(OperationOutcome::Done).to_string()),
        ("refused".to_owned(), ended(OperationOutcome::Refused).to_string()),
        ("outcome unknown".to_owned(), ended(OperationOutcome::Unknown).to_string()),
    ];
    figures.extend(report.numbers.iter().cloned());
    figures
}
