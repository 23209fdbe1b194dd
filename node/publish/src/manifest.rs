//! The manifest of a published version. It lists every file with its size and hash, and records which state of the vote
//! count the version shows.
//!
//! Invariant: a decoded manifest holds only valid [`SitePath`]s, so no entry escapes its directory. An unknown format
//! is rejected.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::address::SitePath;
use super::depth::Depth;
use super::links::Links;
use super::origin::Origin;
use super::variants::Packing;

pub const FORMAT: u32 = 1;

/// The state of the vote count that a published version shows.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct State {
    pub cluster: String,
    pub epoch: u64,
    /// `history` of `/status`. Release 0.5.0 has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<String>,
    /// The log index up to which the version is complete: the lowest `index` in `contests`.
    pub index: u64,
    /// When the newest form was stored, by the leader's clock (RFC 3339); null before the first form.
    pub at: Option<String>,
    /// Whether, within each contest, all pages are valid at the same log index and so agree with each other. Even if
    /// this is false, the sums within each page are correct.
    pub whole: bool,
    pub depth: Depth,
    pub sirekap: bool,
    /// If the pages link only to published paths, a hash of the plan that decides those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link_scope: Option<String>,
    pub contests: Vec<ContestState>,
}

impl State {
    pub(crate) const fn links(&self) -> Links {
        if self.link_scope.is_some() { Links::Published } else { Links::All }
    }

    pub(crate) fn origin(&self) -> Origin<'_> {
        Origin { cluster: &self.cluster, epoch: self.epoch, history: self.history.as_deref() }
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ContestState {
    pub contest: String,
    /// The contest's pages show the state at this log index.
    pub index: u64,
    /// When the contest's newest form was stored, by the leader's clock, RFC 3339. Null if the contest has no form yet.
    pub at: Option<String>,
    /// Number of changes made to the contest's forms.
    pub version: u64,
    /// Whether the contest's pages are consistent: they all show the state at log index `index`.
    pub whole: bool,
}

/// Size and hash of a file, or of a compressed variant of it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct FileDigest {
    pub size: u64,
    /// SHA-256, hexadecimal.
    pub sha256: String,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct ResultsVersion {
    /// Number of times the region's results have changed.
    pub version: u64,
    /// Log index at which the region's results last changed.
    pub changed: u64,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Entry {
    pub size: u64,
    /// SHA-256, hexadecimal.
    pub sha256: String,
    /// The nodes' `ETag`; `None` for files that the publisher generates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etag: Option<String>,
    /// Log index at which the file was last confirmed to be current.
    pub index: u64,
    /// Whether the node that served the page had no recent contact with the leader. The page then shows a staleness
    /// notice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub late: bool,
    /// The version of the region's results that this file shows. Always set for a results page. Set for a download only
    /// if no form arrived while it was being fetched.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub results: Option<ResultsVersion>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gzip: Option<FileDigest>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brotli: Option<FileDigest>,
}

impl Entry {
    pub const fn variant(&self, packing: Packing) -> Option<&FileDigest> {
        match packing {
            Packing::Gzip => self.gzip.as_ref(),
            Packing::Brotli => self.brotli.as_ref(),
        }
    }

    /// The sizes in bytes of the file and its compressed variants.
    pub(super) fn sizes(&self) -> impl Iterator<Item = u64> {
        self.gzip.iter().chain(&self.brotli).map(|variant| variant.size).chain([self.size])
    }
}

pub type Entries = BTreeMap<SitePath, Entry>;

/// The serialised form of an entry.
#[derive(Deserialize, Serialize)]
struct Line {
    path: String,
    file: String,
    media_type: String,
    #[serde(flatten)]
    entry: Entry,
}

/// The serialised form of the manifest.
#[derive(Deserialize, Serialize)]
struct Document {
    format: u32,
    #[serde(flatten)]
    state: State,
    files: Vec<Line>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Manifest {
    /// The state of the vote count that this version shows.
    pub state: State,
    pub entries: Entries,
}

impl Manifest {
    pub fn encode(&self) -> Result<Vec<u8>, serde_json::Error> {
        let line = |(path, entry): (&SitePath, &Entry)| Line {
            path: path.to_string(),
            file: path.file(),
            media_type: path.media().name().to_owned(),
            entry: entry.clone(),
        };
        let files = self.entries.iter().map(line).collect();
        serde_json::to_vec(&Document { format: FORMAT, state: self.state.clone(), files })
    }

    /// Parses a manifest; `None` for anything that this release would not write.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let Document { format, state, files } = serde_json::from_slice(bytes).ok()?;
        let line = |line: Line| {
            let path = SitePath::parse_as(&line.path, &line.media_type)?;
            (line.file == path.file()).then_some((path, line.entry))
        };
        let entries = files.into_iter().map(line).collect::<Option<Entries>>()?;
        (format == FORMAT).then_some(Self { state, entries })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest() -> Manifest {
        let contest = ContestState {
            contest: "ppwp".to_owned(),
            index: 12,
            at: Some("2024-02-14T08:40:03Z".to_owned()),
            version: 3,
            whole: true,
        };
        let state = State {
            cluster: "01".repeat(16),
            epoch: 1,
            history: None,
            index: 12,
            at: contest.at.clone(),
            whole: true,
            depth: Depth::District,
            sirekap: false,
            link_scope: None,
            contests: vec![contest],
        };
        let entry = Entry {
            size: 10,
            sha256: "ab".repeat(32),
            etag: Some("\"x\"".to_owned()),
            index: 12,
            late: false,
            results: Some(ResultsVersion { version: 3, changed: 11 }),
            gzip: Some(FileDigest { size: 5, sha256: "cd".repeat(32) }),
            brotli: None,
        };
        let path = SitePath::parse("/api/v1/results/ppwp/0").expect("a path");
        Manifest { state, entries: Entries::from([(path, entry)]) }
    }

    #[test]
    fn manifest_round_trips() {
        let manifest = manifest();
        let bytes = manifest.encode().expect("JSON");
        assert_eq!(Manifest::decode(&bytes), Some(manifest.clone()));
        let text = String::from_utf8(bytes).expect("JSON");
        assert!(text.contains("\"file\":\"api/v1/results/ppwp/0/index.json\""), "{text}");
        assert!(text.starts_with("{\"format\":1,"), "{text}");
    }

    #[test]
    fn manifest_with_unknown_format_or_unsafe_path_is_refused() {
        let text = String::from_utf8(manifest().encode().expect("JSON")).expect("JSON");
        for (from, to) in [
            ("\"format\":1", "\"format\":2"),
            ("\"/api/v1/results/ppwp/0\"", "\"/../../x\""),
            ("\"api/v1/results/ppwp/0/index.json\"", "\"../x\""),
        ] {
            assert!(text.contains(from), "{text}");
            assert_eq!(Manifest::decode(text.replace(from, to).as_bytes()), None, "{to}");
        }
    }
}
