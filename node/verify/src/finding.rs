//! The results of failed checks.
//!
//! Invariant: the serialised names of [`FindingKind`] are stable, because scripts read them.

use node_setup::failure::Failure;
use node_setup::text;
use serde::Serialize;

/// At most this many differences and this many faults are listed. Further differences are still counted.
const LISTED_MAX: usize = 10_000;
const NOTICES_MAX: usize = 100;
const EXCERPT_CHARS_MAX: usize = 80;

/// The check that a finding belongs to. `docs/operating/witness.md` describes each.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    Signature,
    Keys,
    Fork,
    SplitView,
    WentBack,
    Tile,
    Form,
    TotalsRoot,
    Total,
    Missing,
    Ambiguous,
    NewLog,
    Stale,
    Unreachable,
    KeysChanged,
    NoResults,
    Excluded,
    UnknownField,
    UnknownLayout,
    UnknownEntry,
    Depth,
}

/// Why a page fails a check: the kind of finding, and a human-readable message.
pub(crate) type Mismatch = (FindingKind, String);

/// A fault or a notice.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    pub kind: FindingKind,
    /// The URL or directory that the finding concerns.
    pub(crate) url: String,
    pub(crate) text: String,
    /// The signed notes that are evidence for the finding.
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

    /// The finding as one human-readable line. It starts with the kind's stable name.
    pub fn line(&self) -> String {
        let word = serde_json::to_value(self.kind).unwrap_or_default();
        // The text may quote a site. Remove control characters, so that the site cannot control the terminal.
        let text = self.text.replace(char::is_control, " ");
        format!("[{}] {}: {text}", word.as_str().unwrap_or_default(), self.url)
    }
}

/// Shortens a text that a site served, and puts it in quotes.
pub(crate) fn excerpt(text: &str) -> String {
    format!("\"{}\"", text.trim().chars().take(EXCERPT_CHARS_MAX).collect::<String>())
}

/// A published number that differs from the recount.
#[derive(Clone, Debug, Serialize)]
pub struct Difference {
    pub(super) contest: String,
    /// The region or station that the number belongs to.
    pub(super) region: String,
    /// The region whose page shows the differing number.
    pub(super) page: String,
    pub(super) index: u64,
    pub(super) field: String,
    pub(super) published: u64,
    pub(super) recounted: u64,
}

impl Difference {
    pub fn line(&self) -> String {
        let Self { contest, region, page, index, field, published, recounted } = self;
        text!(
            "{contest}, wilayah {region}, {field}: diumumkan {published}, hitung ulang {recounted} (halaman {page}, indeks {index})",
            "{contest}, region {region}, {field}: published {published}, recounted {recounted} (page {page}, index {index})"
        )
    }
}

#[derive(Debug, Default)]
pub struct Findings {
    url: String,
    pub differences: Vec<Difference>,
    pub difference_count: u64,
    pub faults: Vec<Finding>,
    /// Findings that the log neither confirms nor refutes.
    pub notices: Vec<Finding>,
    /// Whether a page contradicts the log in a way that neither a stale cache nor a changed list of contests explains.
    pub(crate) is_certain: bool,
    /// The reason to suspect that the site's files come from different points in time. If set, the check must be
    /// repeated later.
    pub(crate) unsettled: Option<String>,
}

impl Findings {
    pub(super) fn new(url: &str) -> Self {
        Self { url: url.to_owned(), ..Self::default() }
    }

    pub(super) fn differ(&mut self, difference: Difference) {
        self.difference_count += 1;
        if self.differences.len() < LISTED_MAX {
            self.differences.push(difference);
        }
    }

    /// Records a mismatch found in the file at the URL path `path`.
    pub(super) fn fault(&mut self, path: &str, (kind, text): Mismatch) {
        if self.faults.len() < LISTED_MAX {
            self.faults.push(Finding::new(kind, &self.url, format!("{path}: {text}")));
        }
    }

    /// Records a notice. The first one of each kind is kept even beyond the limit, because a kind can decide the verdict.
    pub fn notice(&mut self, kind: FindingKind, text: String) {
        let fits = self.notices.len() < NOTICES_MAX || self.notices.iter().all(|notice| notice.kind != kind);
        if fits && self.notices.iter().all(|notice| notice.text != text) {
            self.notices.push(Finding::new(kind, &self.url, text));
        }
    }

    pub(super) const fn has_faults(&self) -> bool {
        self.difference_count > 0 || !self.faults.is_empty()
    }

    /// Discards the faults and differences found so far, if the site's files may come from different points in time.
    pub(super) fn withdraw_if_unsettled(&mut self) {
        if self.unsettled.is_some() {
            (self.differences, self.difference_count, self.faults) = (Vec::new(), 0, Vec::new());
        }
    }

    /// Returns a "try again later" error if the check could not reach a result yet.
    pub fn unsettled_failure(&self) -> Option<Failure> {
        let (url, cause) = (&self.url, self.unsettled.as_ref()?);
        Some(Failure::unavailable(text!("{url}: {cause}; ulangi nanti", "{url}: {cause}; try again later")))
    }
}

#[derive(Debug)]
pub enum AuditError {
    /// The files contradict each other or their signatures.
    Fault(Finding),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_unknown_fields_do_not_hide_an_unknown_layout() {
        let mut findings = Findings::new("https://hasil.example");
        for number in 0..2 * NOTICES_MAX {
            findings.notice(FindingKind::UnknownField, number.to_string());
        }
        findings.notice(FindingKind::UnknownLayout, "layout".to_owned());
        assert_eq!(findings.notices.len(), NOTICES_MAX + 1);
        assert_eq!(findings.notices.last().unwrap().kind, FindingKind::UnknownLayout);
    }
}
