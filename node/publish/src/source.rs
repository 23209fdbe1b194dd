//! Fetches pages from the nodes.
//!
//! Invariant: the caller passes a minimum log index and never gets an older response, whichever node answers. A
//! response also stays within the size limit and has the expected media type.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use api_contract::client::{Call, Client, ClientSettings};
use api_contract::dto::status::Status;
use api_contract::limits::LEADER_AGE_MS_MAX;
use bytes::Bytes;
use http::{HeaderMap, Method, Response, StatusCode};
use node_client::client::failure;
use node_client::download::{Download, DownloadError, DownloadRequest, Downloads};
use node_client::transport::HttpTransport;
use node_setup::failure::Failure;
use node_setup::text;
use node_verify::site::Site;
use tally::units;

use super::draft::ResponseMetadata;
use super::media::Media;

/// Maximum size of a page. It must be large enough for the contest list of a general election, which is 50 MB.
const PAGE_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Timeout of one attempt. It includes the time that a node needs to render an uncached page.
const ATTEMPT_MS: u64 = 7_000;
/// Maximum number of attempts to get a response that is at least as new as the published version. Each retry follows a
/// pause and goes to the next node. A node's pages lag behind its log by at most two refresh intervals of 250 ms.
const BEHIND_RETRIES_MAX: u32 = 40;
const BEHIND_PAUSE: Duration = Duration::from_millis(250);

#[derive(Clone, Debug)]
pub struct PageResponse {
    pub metadata: ResponseMetadata,
    /// Its body; `None` if the `ETag` matched.
    pub body: Option<Bytes>,
}

/// The outcome of fetching a file that may not fit into memory.
#[derive(Debug)]
pub(super) enum FileResponse {
    File {
        metadata: ResponseMetadata,
        media_type: String,
        /// The file; `None` if the `ETag` matched.
        download: Option<Download>,
    },
    Missing,
    Failed(String),
}

/// A client that fetches pages from the nodes' public listeners.
pub struct Source {
    client: Client<HttpTransport>,
    downloads: Downloads,
    /// A client that fetches the transparency log's files from the nodes' public listeners.
    pub(super) log: Site,
    pub(super) nodes: usize,
    turn: AtomicUsize,
}

fn header<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

impl Source {
    /// Creates a source for these base URLs (without path). TLS connections trust the certificate authority in `ca`. A
    /// request fails if no response arrives within `patience`.
    pub fn new(endpoints: Vec<String>, ca: Option<&Path>, patience: Duration) -> Result<Self, Failure> {
        let deadline_ms = units::millis(patience);
        let nodes = endpoints.len();
        let transport = HttpTransport::new(ca)?.with_body_max(PAGE_BYTES_MAX);
        let downloads = Downloads::new(transport.clone(), endpoints.clone(), patience);
        let log = Site::web(&transport, &endpoints, patience);
        let settings =
            ClientSettings { deadline_ms, attempt_ms: ATTEMPT_MS, ..ClientSettings::new(endpoints) };
        let client = Client::new(Arc::new(transport), settings);
        Ok(Self { client, downloads, log, nodes, turn: AtomicUsize::new(0) })
    }

    /// Downloads a file into `folder`, unless its `ETag` still equals `tag`. The node that responds must have reached
    /// log index `floor`.
    pub(super) async fn fetch(
        &self,
        address: &str,
        tag: Option<&str>,
        floor: u64,
        folder: &Path,
        patience: Duration,
    ) -> Result<FileResponse, Failure> {
        let asked = format!("{address}?consistency=local&min_index={floor}");
        let wanted = DownloadRequest { address: &asked, tag, folder, keep_gzip: true, patience };
        let (headers, download) = match self.downloads.fetch(wanted, |_| ()).await {
            Ok(download) => (download.headers.clone(), Some(download)),
            Err(DownloadError::Status { status: StatusCode::NOT_MODIFIED, headers, .. }) => (headers, None),
            // These statuses mean, in order: no form references the file; the virus scanner flagged the file; the file
            // would exceed the size limit of its format.
            Err(DownloadError::Status {
                status: StatusCode::NOT_FOUND | StatusCode::GONE | StatusCode::PAYLOAD_TOO_LARGE,
                ..
            }) => return Ok(FileResponse::Missing),
            Err(DownloadError::Status { detail: why, .. } | DownloadError::TimedOut(why)) => {
                return Ok(FileResponse::Failed(why));
            }
            Err(DownloadError::Failed(failure)) => return Err(failure),
        };
        let (index, _) = read_position(address, &headers)?;
        let tag = if download.is_some() { header(&headers, "etag") } else { tag };
        // `late` is false, because only pages show a notice about stale data. Files never do.
        let metadata = ResponseMetadata { index, late: false, etag: tag.map(str::to_owned) };
        let media_type = header(&headers, "content-type").unwrap_or_default().to_owned();
        Ok(FileResponse::File { metadata, media_type, download })
    }

    pub async fn status(&self) -> Result<Status, Failure> {
        Ok(self.client.status().await.map_err(failure)?.value)
    }

    /// Fetches a page from a node that has reached log index `floor`. Returns `None` if the page does not exist. The
    /// response has no body if the page's `ETag` still equals `tag`.
    pub async fn fetch_changed(
        &self,
        address: &str,
        media: Media,
        tag: Option<&str>,
        floor: u64,
    ) -> Result<Option<PageResponse>, Failure> {
        // The node then neither compresses nor caches the many pages of small regions.
        let mut call =
            Call::new(Method::GET, address).with_header("cache-control", "no-store").map_err(failure)?;
        if let Some(tag) = tag {
            call = call.with_header("if-none-match", tag).map_err(failure)?;
        }
        for _ in 0..BEHIND_RETRIES_MAX {
            let (response, _) = self.client.send_for_any(&call).await.map_err(failure)?;
            let (page, index) = read(address, media, tag, response)?;
            if index >= floor {
                return Ok(page);
            }
            // This node is behind `floor`. Try the next node, which may have applied more entries.
            let turn = self.turn.fetch_add(1, Ordering::Relaxed);
            self.client.begin_at(turn.checked_rem(self.nodes).unwrap_or(0));
            tokio::time::sleep(BEHIND_PAUSE).await;
        }
        Err(Failure::unavailable(text!(
            "{address}: semua simpul masih di belakang indeks {floor} yang sudah diterbitkan; ulangi nanti",
            "{address}: all nodes are behind index {floor}, which is published already; try again later"
        )))
    }
}

/// Reads two values from the response headers: the log index, and whether the node had no recent contact with the
/// leader.
fn read_position(address: &str, headers: &HeaderMap) -> Result<(u64, bool), Failure> {
    let number = |name: &str| header(headers, name).and_then(|text| text.parse::<i64>().ok());
    let index = number("rakit-index").and_then(|index| u64::try_from(index).ok());
    let (Some(index), Some(age_ms)) = (index, number("rakit-leader-age-ms")) else {
        return Err(Failure::failed(text!(
            "{address}: jawabannya bukan dari simpul Rakit; sebut listener publik sebuah simpul",
            "{address}: the answer is not one of a Rakit node; name the public listener of one"
        )));
    };
    Ok((index, !(0..=LEADER_AGE_MS_MAX).contains(&age_ms)))
}

fn unexpected(address: &str, status: StatusCode, content_type: &str) -> Failure {
    Failure::failed(text!(
        "{address}: jawaban tak terduga: {status} {content_type}",
        "{address}: an unexpected answer: {status} {content_type}"
    ))
}

/// Parses a response and its log index.
fn read(
    address: &str,
    media: Media,
    tag: Option<&str>,
    response: Response<Bytes>,
) -> Result<(Option<PageResponse>, u64), Failure> {
    let (parts, body) = response.into_parts();
    let (index, late) = read_position(address, &parts.headers)?;
    let content_type = header(&parts.headers, "content-type").unwrap_or_default();
    let etag = header(&parts.headers, "etag").map(str::to_owned);
    let page = match parts.status {
        StatusCode::OK if media.matches(content_type) => {
            Some(PageResponse { metadata: ResponseMetadata { index, late, etag }, body: Some(body) })
        }
        StatusCode::NOT_MODIFIED if tag.is_some() => Some(PageResponse {
            metadata: ResponseMetadata { index, late, etag: tag.map(str::to_owned) },
            body: None,
        }),
        StatusCode::NOT_FOUND => None,
        status => return Err(unexpected(address, status, content_type)),
    };
    Ok((page, index))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, headers: &[(&str, &str)]) -> Response<Bytes> {
        let response = Response::builder().status(status);
        let response =
            headers.iter().fold(response, |response, (name, value)| response.header(*name, *value));
        response.body(Bytes::from_static(b"x")).expect("a response")
    }

    #[test]
    fn page_metadata_is_read_from_the_response() {
        let common = [("rakit-index", "7"), ("rakit-leader-age-ms", "-1"), ("content-type", "text/html")];
        let (page, index) = read("/", Media::Html, None, answer(200, &common)).expect("an answer");
        let page = page.expect("a page");
        assert_eq!((index, page.metadata.index, page.metadata.late), (7, 7, true));
        let (page, _) = read("/", Media::Html, Some("\"t\""), answer(304, &common)).expect("an answer");
        let page = page.expect("a page");
        assert_eq!((page.body, page.metadata.etag.as_deref()), (None, Some("\"t\"")));
        let (page, _) = read("/", Media::Html, None, answer(404, &common)).expect("an answer");
        assert!(page.is_none());
    }

    #[test]
    fn response_with_unexpected_status_or_headers_is_refused() {
        let common = [("rakit-index", "7"), ("rakit-leader-age-ms", "5"), ("content-type", "text/html")];
        for (media, response) in [
            (Media::Json, answer(200, &common)),
            (Media::Html, answer(304, &common)),
            (Media::Html, answer(301, &common)),
            (Media::Html, answer(200, &[("content-type", "text/html")])),
            (Media::Html, answer(200, &[("rakit-index", "-7"), ("rakit-leader-age-ms", "5")])),
        ] {
            assert!(read("/", media, None, response).is_err());
        }
    }
}
