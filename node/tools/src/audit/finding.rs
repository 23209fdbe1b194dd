//! The results of failed checks.
//!
//! Invariant: the words of [`FindingKind`] are stable, because scripts read them.

use node_setup::failure::Failure;
use serde::Serialize;

/// The check that a finding belongs to. `docs/operating/witness.md` describes each.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FindingKind {
    Signature,
    Keys,
    Fork,
    SplitView,
    WentBack,
    Tile,
    Form,
    TotalsRoot,
    Total,
    NewLog,
    Stale,
    Unreachable,
    KeysChanged,
    NoResults,
}

/// A fault or a notice.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Finding {
    pub(crate) kind: FindingKind,
    /// The URL or directory that it concerns.
    pub(crate) url: String,
    pub(crate) text: String,
    /// The signed notes that show it.
    #[serde(skip)]
    pub(crate) notes: Vec<String>,
}

impl Finding {
    pub(crate) fn new(kind: FindingKind, url: &str, text: String) -> Self {
        Self { kind, url: url.to_owned(), text, notes: Vec::new() }
    }

    pub(crate) fn with_note(mut self, note: &impl ToString) -> Self {
        self.notes.push(note.to_string());
        self
    }

    /// One line for people, with the stable word first.
    pub(crate) fn line(&self) -> String {
        let word = serde_json::to_value(self.kind).unwrap_or_default();
        // The text may quote a site, which must not control the terminal.
        let text = self.text.replace(char::is_control, " ");
        format!("[{}] {}: {text}", word.as_str().unwrap_or_default(), self.url)
    }
}

/// Why a check did not pass.
#[derive(Debug)]
pub(crate) enum AuditError {
    /// The files contradict each other or their signatures.
    Fault(Finding),
    /// The check could not be made.
    Incomplete(Failure),
}

impl From<Finding> for AuditError {
    fn from(finding: Finding) -> Self {
        Self::Fault(finding)
    }
}

impl From<Failure> for AuditError {
    fn from(failure: Failure) -> Self {
        Self::Incomplete(failure)
    }
}

impl From<AuditError> for Failure {
    fn from(error: AuditError) -> Self {
        match error {
            AuditError::Fault(finding) => Self::unhealthy(finding.line()),
            AuditError::Incomplete(failure) => failure,
        }
    }
}
