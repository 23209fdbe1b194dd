//! The demo's terminal output.
//!
//! Invariant: text lines go to standard output, complete and in order. The progress bar goes to standard error. It is
//! drawn only on a terminal, so it never appears in a log file.

use std::io::Write as _;

use api_contract::dto::text::grouped;
use indicatif::ProgressBar;
use node_client::output::progress_with_figures;
use node_setup::text;

/// Prints lines of text and at most one progress bar.
#[derive(Clone, Debug)]
pub(super) struct Screen {
    bar: ProgressBar,
}

impl Screen {
    /// Creates an empty screen. The bar appears on the first call to `progress`.
    pub(super) fn new() -> Self {
        let bar = progress_with_figures(Some(0), "{msg}");
        bar.finish_and_clear();
        Self { bar }
    }

    /// Prints a line above the bar.
    pub(super) fn line(&self, text: &str) {
        self.bar.suspend(|| {
            let mut output = std::io::stdout().lock();
            // Ignore write errors, so that a closed pipe does not stop the demo cluster.
            drop(writeln!(output, "{text}"));
            drop(output.flush());
        });
    }

    pub(super) fn has_bar(&self) -> bool {
        !self.bar.is_hidden()
    }

    /// Shows progress on the bar, or as a line if there is no bar.
    pub(super) fn progress(&self, done: u64, whole: u64, text: &str) {
        if !self.has_bar() {
            self.line(text);
            return;
        }
        // `indicatif` does not draw a cleared bar again until it is reset.
        if self.bar.is_finished() {
            self.bar.reset();
        }
        self.bar.set_length(whole);
        self.bar.set_position(done);
        self.bar.set_message(text.to_owned());
    }

    pub(super) fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

/// A figure with the thousands separator of the user's language.
pub(super) fn figure(number: u64) -> String {
    grouped(number).replace('.', &text!(".", ","))
}
