//! Formats a run's result as text or JSON, and chooses the exit code.
//!
//! Invariant: a violation that a checker finds is always reported. An inconclusive run is never reported as a success.

use std::fmt::Write as _;
use std::io::Write as _;

use serde_json::{Value, json};

use super::run::Summary;

/// Exit code: no guarantee was violated.
pub(super) const KEPT: u8 = 0;
pub(super) const BROKEN: u8 = 1;
/// The run had too few operations to prove anything, or a checker could not decide.
pub(super) const TOO_LITTLE: u8 = 2;
/// The arguments cannot be used. clap exits with the same code.
pub(super) const USAGE: u8 = 2;
pub(super) const HARNESS: u8 = 3;

pub(super) fn code(summary: &Summary) -> u8 {
    if !summary.violations.is_empty() {
        BROKEN
    } else if summary.harness.is_some() {
        HARNESS
    } else if summary.too_little.is_empty() {
        KEPT
    } else {
        TOO_LITTLE
    }
}

fn to_json(summary: &Summary) -> String {
    let violations: Vec<Value> =
        summary.violations.iter().map(|(checker, what)| json!({"judge": checker, "what": what})).collect();
    json!({
        "code": code(summary),
        "complaints": violations,
        "too_little": summary.too_little,
        "harness": summary.harness,
        "trace": format!("{:016x}", summary.trace),
        "events": summary.events,
        "virtual_ms": summary.virtual_ms,
        "written_again_ms": summary.healed_ms.0,
        "caught_up_ms": summary.healed_ms.1,
        "faults": summary.fault_counts,
        "numbers": summary.numbers,
    })
    .to_string()
}

fn to_text(summary: &Summary) -> String {
    let mut text = String::new();
    // Writing to a `String` cannot fail.
    let mut line = |content: String| writeln!(text, "{content}").unwrap_or_default();
    for (checker, what) in &summary.violations {
        line(format!("VIOLATION: {checker}: {what}"));
    }
    for why in &summary.too_little {
        line(format!("TOO LITTLE: {why}"));
    }
    if let Some(error) = &summary.harness {
        line(format!("the harness failed: {error}"));
    }
    let list = |counts: &std::collections::BTreeMap<&'static str, u64>| {
        counts.iter().map(|(name, count)| format!("{name} {count}")).collect::<Vec<_>>().join(", ")
    };
    line(format!("faults: {}", list(&summary.fault_counts)));
    line(format!("seen: {}", list(&summary.numbers)));
    let (written_ms, caught_up_ms) = summary.healed_ms;
    line(format!(
        "after the last fault: written again in {written_ms:?} ms, caught up in {caught_up_ms:?} ms"
    ));
    line(format!(
        "virtual time {} ms, {} events, trace {:016x}",
        summary.virtual_ms, summary.events, summary.trace
    ));
    text.trim_end().to_owned()
}

pub(super) fn render(summary: &Summary, json: bool) -> String {
    if json { to_json(summary) } else { to_text(summary) }
}

/// Prints the summary of a livelocked run and exits the process.
#[expect(clippy::exit, reason = "the thread that should end the run is the one that never will")]
pub(super) fn stuck(summary: &Summary, json: bool) {
    // Ignore a closed stream.
    drop(writeln!(std::io::stdout(), "{}", render(summary, json)));
    std::process::exit(i32::from(code(summary)));
}
