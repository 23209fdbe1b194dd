//! The HTML page of a report.
//!
//! Invariant: the first line says whether the promises were kept. The template escapes all external text.

use std::io;

use askama::Template;

use super::drawing::Drawing;
use super::operation::OperationOutcome;
use super::run::RunReport;

#[derive(Template)]
#[template(path = "report.html")]
struct Page<'a> {
    story: &'a RunReport,
    drawing: Drawing,
    /// `kept`, `broken` or `open`.
    outcome: &'static str,
    sentence: String,
    figures: Vec<(String, String)>,
}

pub(super) fn render(story: &RunReport) -> io::Result<String> {
    let (outcome, sentence) = sentence(story);
    let page = Page { story, drawing: Drawing::of(story), outcome, sentence, figures: figures(story) };
    page.render().map_err(io::Error::other)
}

fn sentence(story: &RunReport) -> (&'static str, String) {
    let of = |kept: Option<bool>| story.verdicts.iter().filter(|verdict| verdict.kept == kept).count();
    match story.kept() {
        Some(true) => ("kept", format!("All {} promises were kept.", story.verdicts.len())),
        Some(false) => {
            ("broken", format!("{} of {} promises broken.", of(Some(false)), story.verdicts.len()))
        }
        None => ("open", format!("{} of {} promises could not be judged.", of(None), story.verdicts.len())),
    }
}

fn figures(story: &RunReport) -> Vec<(String, String)> {
    let availability = story.availability();
    let ended = |ended: OperationOutcome| {
        story.operations.iter().filter(|operation| operation.ended == ended).count()
    };
    let mut figures = vec![
        ("took".to_owned(), format!("{} s", story.took_us / 1_000_000)),
        ("writes were answered".to_owned(), format!("{} % of the time", availability.percent())),
        ("longest wait".to_owned(), format!("{} ms", availability.longest_us() / 1_000)),
        ("waits over 100 ms".to_owned(), availability.gaps.len().to_string()),
        ("operations done".to_owned(), ended(OperationOutcome::Done).to_string()),
        ("refused".to_owned(), ended(OperationOutcome::Refused).to_string()),
        ("outcome unknown".to_owned(), ended(OperationOutcome::Unknown).to_string()),
    ];
    figures.extend(story.numbers.iter().cloned());
    figures
}
