//! The witness's report on one round of checks, as text and as JSON.

use std::path::PathBuf;

use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;

use crate::finding::Finding;
use crate::signed::SignedCheckpoint;

/// Limit for the faults listed in the text. The evidence file has all of them.
const LINES_MAX: usize = 20;

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Outcome {
    Cosigned,
    Verified,
    Fault,
    #[default]
    Unreachable,
    Refused,
}

#[derive(Debug, Default, Serialize)]
pub struct RoundReport {
    pub(crate) outcome: Outcome,
    /// `origin`, `size`, `index` and `time` describe the checkpoint that the round examined.
    origin: Option<String>,
    size: Option<u64>,
    index: Option<u64>,
    time: Option<String>,
    /// Whether the pinned key list is the one given with `--keys`, or a successor of it.
    pub(super) trusted_keys: bool,
    /// Number of JSON pages that were compared.
    pub(super) compared: usize,
    pub(super) html_pages: usize,
    pub(super) sirekap_files: usize,
    pub(super) not_compared: &'static [&'static str],
    pub(super) faults: Vec<Finding>,
    pub(super) notices: Vec<Finding>,
    pub(super) evidence: Option<PathBuf>,
    /// If a new transparency log has replaced the witnessed one: how many witnessed entries the new log lacks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) missing: Option<u64>,
    /// The cause, if the outcome is `Unreachable` or `Refused`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) error: Option<String>,
}

impl RoundReport {
    pub(super) fn describe(&mut self, checkpoint: &SignedCheckpoint) {
        let statement = &checkpoint.statement;
        (self.origin, self.time) = (Some(statement.origin.clone()), Some(checkpoint.time()));
        (self.size, self.index) = (Some(statement.head.size), Some(statement.index));
    }

    /// The notices and faults, and what the witness did.
    pub fn text(&self) -> String {
        let (size, time, compared) =
            (self.size.unwrap_or(0), self.time.as_deref().unwrap_or("?"), self.compared);
        let mut lines: Vec<String> =
            self.notices.iter().chain(self.faults.iter().take(LINES_MAX)).map(Finding::line).collect();
        let Self { html_pages, sirekap_files, .. } = self;
        let keys = if self.trusted_keys {
            String::new()
        } else {
            text!(
                "; kuncinya dari situs itu sendiri, bukan dari --keys",
                "; the keys are the site's own, not from --keys"
            )
        };
        let scope = text!(
            "{size} entri sampai {time}; {compared} halaman hasil, {html_pages} halaman HTML, dan {sirekap_files} berkas Sirekap cocok{keys}",
            "{size} entries up to {time}; {compared} pages of results, {html_pages} HTML pages and {sirekap_files} of Sirekap's files match{keys}"
        );
        lines.push(match self.outcome {
            Outcome::Cosigned => text!("ikut ditandatangani: {scope}", "cosigned: {scope}"),
            Outcome::Verified => text!(
                "diperiksa, tidak ditandatangani karena tanpa --officer: {scope}",
                "checked, and not cosigned without --officer: {scope}"
            ),
            Outcome::Fault | Outcome::Unreachable | Outcome::Refused => {
                text!("tidak ditandatangani", "not cosigned")
            }
        });
        lines.join("\n")
    }

    /// The failure of a round that did not pass.
    pub fn result(&self) -> Result<(), Failure> {
        let error = self.error.clone().unwrap_or_default();
        match self.outcome {
            Outcome::Cosigned | Outcome::Verified => Ok(()),
            Outcome::Unreachable => Err(Failure::unavailable(error)),
            Outcome::Refused => Err(Failure::precondition(error)),
            Outcome::Fault => {
                let first = self.faults.first().map(Finding::line).unwrap_or_default();
                let saved = self.evidence.as_ref().map(|path| {
                    let shown = path.display();
                    text!("; buktinya ada di {shown}", "; the evidence is in {shown}")
                });
                let saved = saved.unwrap_or_default();
                Err(Failure::unhealthy(text!(
                    "pemeriksaan gagal: {first}{saved}",
                    "a check failed: {first}{saved}"
                )))
            }
        }
    }
}
