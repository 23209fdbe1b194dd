//! Exit codes, and printing that ignores a closed stream.

use std::io::Write as _;

pub(crate) const BROKEN: u8 = 1;

pub(crate) const TOO_LITTLE: u8 = 2;

pub(crate) const HARNESS: u8 = 3;

/// Some faults could not be injected.
pub(crate) const SKIPPED: u8 = 4;

/// Prints to standard error, ignoring a closed stream.
pub(crate) fn print_stderr(text: &str) {
    drop(writeln!(std::io::stderr(), "{text}"));
}

/// Prints to standard output, ignoring a closed stream.
pub(crate) fn print(text: &str) {
    drop(writeln!(std::io::stdout(), "{text}"));
}
