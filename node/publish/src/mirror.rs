//! Copies the current version to a bucket. A bucket cannot switch versions atomically, so files change one by one.
//!
//! Invariant: each file in the bucket matches the bucket's manifest or is listed in `.pending`. So the next round
//! repairs the files of an interrupted round. Only files listed in the manifest or in `.pending` are removed.

use std::collections::BTreeSet;
use std::fs::File;

use bucket::{Bucket, Headers};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use node_client::transfer::read_part;
use node_setup::failure::Failure;
use node_setup::text;

use super::address::{MANIFEST_FILE, SitePath};
use super::directory::disk_failure;
use super::draft::Base;
use super::manifest::{Entries, Manifest, State};
use super::media::Media;

/// Lists the files that a round is changing. The name cannot clash, because no site path begins with a dot.
const PENDING: &str = ".pending";
const TRANSFERS_MAX: usize = 16;
const MANIFEST_BYTES_MAX: u64 = 4 << 30;
const PAGE_CACHE: &str = "public, max-age=2, stale-while-revalidate=30, stale-if-error=86400";

pub struct Mirror {
    bucket: Bucket,
    /// The cluster whose site the operator has allowed to be replaced. A restored cluster needs this too, because it
    /// may be a drill beside the live one.
    take_over: Option<String>,
    /// The manifest that the last round uploaded, if that round succeeded.
    uploaded: Option<Manifest>,
}

/// The object key for a URL path. An attachment's key has no file extension, because its URL has none and a CDN could
/// not add it.
fn key(path: &SitePath) -> String {
    if path.is_attachment() { path.as_str().trim_start_matches('/').to_owned() } else { path.file() }
}

fn headers(path: &SitePath) -> Headers {
    let is_attachment = path.is_attachment();
    Headers {
        media_type: path.media().name(),
        cache: if is_attachment { tally::attachment::CACHE_CONTROL } else { PAGE_CACHE },
        is_download: is_attachment || path.as_str().starts_with("/api/v1/exports/"),
    }
}

/// Whether the file is uploaded last, because it refers to other files that must be in the bucket first.
fn uploads_last(path: &SitePath) -> bool {
    path.media() == Media::Html || ["/log/checkpoint", "/log/totals"].contains(&path.as_str())
}

impl Mirror {
    pub const fn new(bucket: Bucket, take_over: Option<String>) -> Self {
        Self { bucket, take_over, uploaded: None }
    }

    /// Updates the bucket to `version`. Returns the number of uploaded files, or `None` if the bucket was up to date.
    /// The bucket must hold the site of the version's cluster, or of the one to take over.
    pub async fn update(&mut self, version: &Base) -> Result<Option<usize>, Failure> {
        let (stored, pending) = match self.uploaded.take() {
            Some(uploaded) => (Some(uploaded), None),
            None => self.read_lists().await?,
        };
        let Manifest { state, entries } = &version.manifest;
        if let Some(shown) = pending.as_ref().or(stored.as_ref()) {
            self.check_succession(&shown.state, state)?;
        }
        let is_same_state = |Manifest { state: shown, .. }: &Manifest| {
            shown.origin().is_same(state.origin()) && shown.whole == state.whole
        };
        let is_settled = pending.is_none() && stored.as_ref().is_some_and(is_same_state);
        let [stored_entries, mut touched] =
            [stored.clone(), pending].map(|list| list.map_or_else(Entries::new, |list| list.entries));
        for (one, other) in [(&stored_entries, entries), (entries, &stored_entries)] {
            let differing = one
                .iter()
                .filter(|(path, entry)| other.get(path).is_none_or(|other| other.sha256 != entry.sha256));
            touched.extend(differing.map(|(path, entry)| (path.clone(), entry.clone())));
        }
        if is_settled && touched.is_empty() {
            self.uploaded = stored;
            return Ok(None);
        }
        let pending = Manifest { state: state.clone(), entries: touched };
        self.write_list(PENDING, &pending).await?;
        let (changed, gone): (BTreeSet<_>, BTreeSet<_>) =
            pending.entries.keys().partition(|path| entries.contains_key(path));
        for late in [false, true] {
            let paths = changed.iter().filter(|path| uploads_last(path) == late);
            let uploads = stream::iter(paths).map(|path| self.upload(version, path));
            uploads.buffer_unordered(TRANSFERS_MAX).try_collect::<()>().await?;
        }
        self.write_list(MANIFEST_FILE, &version.manifest).await?;
        let removals = stream::iter(gone).map(async |path| self.bucket.remove(&key(path)).await);
        removals.buffer_unordered(TRANSFERS_MAX).try_collect::<()>().await?;
        self.bucket.remove(PENDING).await?;
        (self.uploaded, self.take_over) = (Some(version.manifest.clone()), None);
        Ok(Some(changed.len()))
    }

    async fn upload(&self, version: &Base, path: &SitePath) -> Result<(), Failure> {
        let source = version.folder.join(path.file());
        let mut file = File::open(&source).map_err(|error| disk_failure(&source, &error))?;
        self.bucket.upload(&key(path), headers(path), || read_part(&mut file)).await
    }

    fn check_succession(&self, shown: &State, next: &State) -> Result<(), Failure> {
        let url = self.bucket.url();
        shown.origin().check_succession(next.origin(), url, self.take_over.as_deref())?;
        let is_taken_over = self.take_over.as_deref() == Some(shown.origin().name());
        if shown.origin().is_same(next.origin()) && next.index < shown.index && !is_taken_over {
            return Err(Failure::unavailable(text!(
                "{url}: isinya lebih baru daripada jawaban simpul, jadi tidak diubah",
                "{url}: its content is newer than the answers of the nodes, so it stays"
            )));
        }
        Ok(())
    }

    /// Reads the manifest and `.pending`. Fails if both are missing but the bucket has other files under the prefix.
    async fn read_lists(&self) -> Result<(Option<Manifest>, Option<Manifest>), Failure> {
        let lists = (self.read_list(MANIFEST_FILE).await?, self.read_list(PENDING).await?);
        if lists.0.is_none() && lists.1.is_none() {
            let top = self.bucket.entries("").await?;
            if !top.files.is_empty() || !top.folders.is_empty() {
                return Err(self.occupied());
            }
        }
        Ok(lists)
    }

    fn occupied(&self) -> Failure {
        let url = self.bucket.url();
        Failure::precondition(text!(
            "{url} tidak kosong, dan manifest.json-nya tidak ada atau tidak terbaca; pilih awalan lain",
            "{url} is not empty, and its manifest.json is missing or unreadable; choose another prefix"
        ))
    }

    async fn read_list(&self, key: &str) -> Result<Option<Manifest>, Failure> {
        let (Some(size), mut bytes) = (self.bucket.size(key).await?, Vec::new()) else { return Ok(None) };
        let keep = |part: &[u8]| {
            bytes.extend_from_slice(part);
            Ok::<_, Failure>(())
        };
        self.bucket.download(key, size.min(MANIFEST_BYTES_MAX), keep).await?;
        Manifest::decode(&bytes).map(Some).ok_or_else(|| self.occupied())
    }

    /// Uploads a manifest that lists no compressed variants, because an object store does no content negotiation.
    async fn write_list(&self, key: &str, list: &Manifest) -> Result<(), Failure> {
        let mut list = list.clone();
        for entry in list.entries.values_mut() {
            (entry.gzip, entry.brotli) = (None, None);
        }
        let bytes = list.encode().map_err(|error| Failure::failed(error.to_string()))?;
        let headers = Headers { media_type: Media::Json.name(), cache: PAGE_CACHE, is_download: false };
        let mut left = bytes.as_slice();
        self.bucket.upload(key, headers, || read_part(&mut left)).await
    }
}
