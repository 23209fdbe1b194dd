//! A command's failure: one line for the operator and an exit code for scripts.
//!
//! Invariant: the text says what is wrong and what to do, on one line, in the operator's language.

use std::path::Path;
use std::{fmt, io};

use crate::text;

/// The nonzero exit codes of `rakit`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Exit {
    Failed,
    /// Wrong usage or settings.
    Usage,
    /// The cluster or node is not healthy.
    Unhealthy,
    /// The cluster has no leader, a node did not respond, or the operation timed out.
    Unavailable,
    /// A directory, port, certificate or version does not meet a precondition.
    Precondition,
}

impl Exit {
    pub const fn code(self) -> u8 {
        match self {
            Self::Failed => 1,
            Self::Usage => 2,
            Self::Unhealthy => 3,
            Self::Unavailable => 4,
            Self::Precondition => 5,
        }
    }
}

/// Why a command did not do what was asked.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Failure {
    pub exit: Exit,
    /// One line: what is wrong and what to do.
    pub text: String,
}

impl Failure {
    pub fn failed(text: impl Into<String>) -> Self {
        Self { exit: Exit::Failed, text: text.into() }
    }

    pub fn usage(text: impl Into<String>) -> Self {
        Self { exit: Exit::Usage, text: text.into() }
    }

    pub fn unhealthy(text: impl Into<String>) -> Self {
        Self { exit: Exit::Unhealthy, text: text.into() }
    }

    pub fn unavailable(text: impl Into<String>) -> Self {
        Self { exit: Exit::Unavailable, text: text.into() }
    }

    pub fn precondition(text: impl Into<String>) -> Self {
        Self { exit: Exit::Precondition, text: text.into() }
    }
}

/// The failure for a file that a node needs and cannot use.
pub(crate) fn file_error(path: &Path, error: &impl fmt::Display) -> Failure {
    Failure::precondition(format!("{}: {error}", path.display()))
}

pub(crate) fn write_error(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::failed(text!("{shown}: tidak dapat ditulis: {error}", "{shown}: cannot write: {error}"))
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Library messages may contain line breaks, but a failure must fit on one line.
        let lines: Vec<&str> = self.text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        formatter.write_str(&lines.join("; "))
    }
}

impl std::error::Error for Failure {}

/// Why a startup step failed.
#[derive(Debug)]
pub enum Obstacle {
    /// A failure that does not clear until an operator fixes the cause.
    Final(Failure),
    /// A failure that may clear soon, such as a port in use or a missing file. If it persists after a short wait, it
    /// counts as a configuration error.
    Brief(Failure),
    /// A failure that may be slow to clear: another service must first set the clock or assign a network address.
    Lasting(Failure),
}

impl From<Failure> for Obstacle {
    fn from(failure: Failure) -> Self {
        Self::Final(failure)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn multiline_failure_displays_as_one_line() {
        let failure = Failure::usage("first\n  second\n\nthird");
        assert_eq!(failure.to_string(), "first; second; third");
        assert_eq!(failure.exit.code(), 2);
    }
}
