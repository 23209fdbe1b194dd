//! A command's output: results on standard output, everything else on standard error.
//!
//! Invariant: with `--json`, standard output holds only JSON. A closed pipe does not end the command.

use std::io::{IsTerminal as _, Write as _};
use std::sync::Arc;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use node_setup::failure::Failure;
use node_setup::text;
use parking_lot::Mutex;
use serde::Serialize;

/// Maximum number of notes kept for the JSON output.
const NOTES_MAX: usize = 100;
/// Interval between progress lines when there is no terminal.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

/// Prints results as text or JSON.
#[derive(Clone, Debug)]
pub struct Output {
    json: bool,
    is_silent: bool,
    notes: Arc<Mutex<Vec<String>>>,
}

impl Output {
    pub fn new(json: bool) -> Self {
        Self { json, is_silent: false, notes: Arc::default() }
    }

    /// Keeps notes and warnings for [`Self::notes`], and prints none.
    pub fn silent() -> Self {
        Self { is_silent: true, ..Self::new(true) }
    }

    pub const fn json(&self) -> bool {
        self.json
    }

    /// Prints the result. With `--json` it prints `value` as JSON; otherwise it prints the string that `text` returns.
    pub fn answer<T: Serialize>(&self, value: &T, text: impl FnOnce() -> String) {
        let shown = if self.json {
            serde_json::to_string_pretty(value).unwrap_or_else(|error| format!("\"{error}\""))
        } else {
            text()
        };
        // A closed standard output is not an error.
        drop(writeln!(std::io::stdout(), "{shown}"));
    }

    /// Like [`Self::answer`], but prints the JSON on one line. Use it in commands that print a series of results.
    pub fn line<T: Serialize>(&self, value: &T, text: impl FnOnce() -> String) {
        let json = || serde_json::to_string(value).unwrap_or_else(|error| format!("\"{error}\""));
        let shown = if self.json { json() } else { text() };
        drop(writeln!(std::io::stdout(), "{shown}"));
    }

    /// Asks for confirmation, unless `--yes` was `given`. Without a terminal or in JSON mode, `--yes` is required.
    pub fn confirm(&self, given: bool, question: &str) -> Result<(), Failure> {
        if given {
            return Ok(());
        }
        if !std::io::stdin().is_terminal() || self.json {
            return Err(Failure::usage(text!(
                "perlu --yes bila tidak di terminal",
                "--yes is needed where this is no terminal"
            )));
        }
        if let Some(cluster) = node_setup::context::found_note() {
            self.note(&cluster);
        }
        drop(write!(std::io::stderr(), "{question} [y/N] "));
        let mut answer = String::new();
        let read = std::io::stdin().read_line(&mut answer);
        if read.is_ok() && matches!(answer.trim().to_lowercase().as_str(), "y" | "ya" | "yes") {
            return Ok(());
        }
        Err(Failure::failed(text!("dibatalkan; tidak ada yang berubah", "called off; nothing was changed")))
    }

    /// Prints a note. With `--json` it is kept for [`Self::notes`] instead.
    pub fn note(&self, text: &str) {
        if self.json {
            self.keep(text);
        } else {
            drop(writeln!(std::io::stderr(), "{text}"));
        }
    }

    /// Prints a warning, even in `--json` mode, and keeps it for [`Self::notes`].
    pub fn warn(&self, text: &str) {
        if !self.is_silent {
            node_setup::messages::print_error(text);
        }
        self.keep(text);
    }

    fn keep(&self, text: &str) {
        let mut notes = self.notes.lock();
        notes.push(text.to_owned());
        notes.truncate(NOTES_MAX);
    }

    /// The notes and warnings for a JSON summary.
    pub fn notes(&self) -> Vec<String> {
        self.notes.lock().clone()
    }
}

/// A progress bar on standard error. Without a terminal, it prints a progress line at intervals instead, so a short job
/// prints nothing. If `total` is `None`, it shows a counter.
pub fn progress(total: Option<u64>) -> ProgressBar {
    let bar = progress_with_figures(total, "{human_pos}/{human_len} {per_sec:0} {eta} {msg}");
    if bar.is_hidden() {
        let weak = bar.downgrade();
        // If the thread cannot start, only the progress lines are lost.
        drop(std::thread::Builder::new().name("progress".to_owned()).spawn(move || {
            loop {
                std::thread::park_timeout(LINE_INTERVAL);
                let Some(bar) = weak.upgrade().filter(|bar| !bar.is_finished()) else { break };
                let line = progress_line(&bar.message(), bar.position(), bar.length(), bar.elapsed());
                drop(writeln!(std::io::stderr(), "{line}"));
            }
        }));
    }
    bar
}

fn progress_line(what: &str, done: u64, total: Option<u64>, elapsed: Duration) -> String {
    let elapsed_ms = u128::max(elapsed.as_millis(), 1);
    let rate = u128::from(done) * 1_000 / elapsed_ms;
    let left_s = total.and_then(|total| {
        (u128::from(total.saturating_sub(done)) * elapsed_ms / 1_000).checked_div(done.into())
    });
    let left = left_s.map(|left_s| {
        let (minutes, seconds) = (left_s / 60, left_s % 60);
        text!(", sisa {minutes} mnt {seconds} dtk", ", {minutes} min {seconds} s left")
    });
    let (total, left) =
        (total.map(|total| format!("/{total}")).unwrap_or_default(), left.unwrap_or_default());
    let amount = format!("{done}{total} {what}");
    let amount = amount.trim_end();
    text!("kemajuan: {amount}, {rate}/dtk{left}", "progress: {amount}, {rate}/s{left}")
}

/// A progress bar followed by `figures`, an indicatif template. Without a total, it is a spinner with a counter.
pub fn progress_with_figures(total: Option<u64>, figures: &str) -> ProgressBar {
    let terminal = std::io::stderr().is_terminal();
    let target = if terminal { ProgressDrawTarget::stderr_with_hz(4) } else { ProgressDrawTarget::hidden() };
    let bar = ProgressBar::with_draw_target(total, target);
    let colored = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
    let template = match (total.is_some(), colored) {
        (true, true) => format!("{{bar:40.cyan}} {figures}"),
        (true, false) => format!("{{bar:40}} {figures}"),
        (false, _) => "{spinner} {human_pos} {per_sec:0} {msg}".to_owned(),
    };
    // The fallback style should never be needed, because the templates are constants.
    bar.set_style(ProgressStyle::with_template(&template).unwrap_or_else(|_| ProgressStyle::default_bar()));
    bar
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_line_estimates_time_left() {
        let numbers = |done, total| {
            let line = progress_line("", done, total, Duration::from_secs(20));
            line.split(|letter: char| !letter.is_ascii_digit())
                .filter_map(|part| part.parse().ok())
                .collect::<Vec<u64>>()
        };
        assert_eq!(numbers(2_000, Some(11_000)), [2_000, 11_000, 100, 1, 30]);
        assert_eq!(numbers(0, Some(7)), [0, 7, 0]);
        assert_eq!(numbers(40, None), [40, 2]);
    }
}
