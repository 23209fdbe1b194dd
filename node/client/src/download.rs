//! Streams files from nodes to disk. The files may be larger than memory.
//!
//! Invariant: a returned file is complete. If a transfer breaks off, the partial file is discarded and the download
//! restarts at the next node.

use std::collections::BTreeSet;
use std::fs::Permissions;
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use api_contract::client::{ClientSettings, Endpoints, Transport as _, retry_after_s};
use api_contract::error::ProblemBody;
use bytes::Bytes;
use flate2::write::GzDecoder;
use http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, IF_NONE_MATCH};
use http::{HeaderMap, Request, StatusCode};
use node_setup::failure::Failure;
use node_setup::text;
use tally::units;
use tempfile::NamedTempFile;
use tokio::time::{Instant, sleep, timeout};

use crate::translations;
use crate::transport::{HttpTransport, transport_error};

/// Longest wait for the next piece of a file.
const PIECE_MAX: Duration = Duration::from_secs(30);
/// Backoff of a node, unless it sends `Retry-After`.
const BACKOFF_MS: u64 = 1_000;
const RETRY_AFTER_S_MAX: u64 = 10;
const REFUSAL_BYTES_MAX: usize = 64 * 1024;

#[derive(Clone, Copy, Debug)]
pub struct DownloadRequest<'w> {
    /// Path and query.
    pub address: &'w str,
    /// `ETag` of the local copy.
    pub tag: Option<&'w str>,
    pub folder: &'w Path,
    pub keep_gzip: bool,
    /// Overall timeout, which must allow for files that are slow to generate. Each node is tried at least once, even
    /// after the timeout.
    pub patience: Duration,
}

#[derive(Debug)]
pub struct Download {
    pub headers: HeaderMap,
    pub file: NamedTempFile,
    /// A gzip-compressed copy of `file`. Present only if the caller set `keep_gzip` and the node sent gzip.
    pub packed: Option<NamedTempFile>,
}

#[derive(Debug)]
pub enum DownloadError {
    /// An error response that retrying cannot fix, or that every node returned.
    Status { status: StatusCode, headers: HeaderMap, detail: String },
    /// No node delivered the file in time. Holds the last error.
    TimedOut(String),
    /// Writing to disk failed.
    Failed(Failure),
}

enum AttemptError {
    /// The node could not be reached or did not answer in time. A retry may succeed.
    Unreachable(String),
    /// The node asks for a retry, after at least this many seconds.
    RetryAfter(String, u64),
    /// This node failed; another may succeed.
    NodeFailed(DownloadError),
    Final(DownloadError),
}

impl AttemptError {
    fn unreachable(why: impl std::fmt::Display) -> Self {
        Self::Unreachable(why.to_string())
    }

    fn timed_out() -> Self {
        Self::Unreachable(text!("tidak ada jawaban", "no answer"))
    }

    /// The response began, but its body is incomplete.
    fn truncated(why: impl std::fmt::Display) -> Self {
        Self::RetryAfter(why.to_string(), 0)
    }
}

pub fn write_failure(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::failed(text!("{shown}: tidak dapat ditulis: {error}", "{shown}: cannot be written: {error}"))
}

/// The nodes that files are fetched from.
pub struct Downloads {
    transport: HttpTransport,
    settings: ClientSettings,
    /// Index of the endpoint that the next download tries first, usually the one that answered last.
    preferred: AtomicUsize,
    silence_max: Duration,
}

impl Downloads {
    /// Creates a downloader for these public listeners (URLs without path). A download fails if no node responds for
    /// `silence_max`, even if its overall timeout (`patience`) is longer.
    pub fn new(transport: HttpTransport, endpoints: Vec<String>, silence_max: Duration) -> Self {
        let endpoints = endpoints.into_iter().map(|base| base.trim_end_matches('/').to_owned()).collect();
        let settings = ClientSettings {
            backoff_first_ms: BACKOFF_MS,
            backoff_ms_max: BACKOFF_MS,
            ..ClientSettings::new(endpoints)
        };
        Self { transport, settings, preferred: AtomicUsize::new(0), silence_max }
    }

    /// Tries the nodes in turn until one delivers the file. Calls `on_chunk` with the size of each chunk.
    pub async fn fetch(
        &self,
        options: DownloadRequest<'_>,
        on_chunk: impl Fn(u64),
    ) -> Result<Download, DownloadError> {
        let count = self.settings.endpoints.len();
        let mut endpoints = Endpoints::new(&self.settings, self.preferred.load(Ordering::Relaxed));
        let began = Instant::now();
        let mut responded_at = began;
        // The nodes whose last attempt got no response, and those whose last response was a failure.
        let mut silent = BTreeSet::new();
        let mut failing = BTreeSet::new();
        let mut why = String::new();
        while let Some((position, wait_ms)) = endpoints.next(self.transport.now_ms()) {
            let wait = Duration::from_millis(wait_ms);
            let is_silent = silent.len() == count && responded_at.elapsed() + wait >= self.silence_max;
            if is_silent || (endpoints.all_failed() && began.elapsed() + wait >= options.patience) {
                break;
            }
            if wait_ms > 0 {
                sleep(wait).await;
            }
            let base = &self.settings.endpoints[position];
            silent.remove(&position);
            failing.remove(&position);
            let retry_after_s = match self.attempt(base, options, &on_chunk).await {
                Ok(download) => {
                    self.preferred.store(position, Ordering::Relaxed);
                    return Ok(download);
                }
                Err(AttemptError::Final(failure)) => {
                    self.preferred.store(position, Ordering::Relaxed);
                    return Err(failure);
                }
                Err(AttemptError::Unreachable(cause)) => {
                    // This node may be hung, so later downloads start at the next node.
                    self.preferred.store(position + 1, Ordering::Relaxed);
                    why = format!("{base}: {cause}");
                    silent.insert(position);
                    0
                }
                Err(AttemptError::NodeFailed(failure)) => {
                    responded_at = Instant::now();
                    failing.insert(position);
                    if failing.len() == count {
                        return Err(failure);
                    }
                    0
                }
                Err(AttemptError::RetryAfter(cause, seconds)) => {
                    responded_at = Instant::now();
                    why = format!("{base}: {cause}");
                    seconds
                }
            };
            endpoints.failed(position, self.transport.now_ms(), retry_after_s, self.transport.random());
        }
        Err(DownloadError::TimedOut(why))
    }

    async fn attempt(
        &self,
        base: &str,
        options: DownloadRequest<'_>,
        on_chunk: &impl Fn(u64),
    ) -> Result<Download, AttemptError> {
        let address = format!("{base}{}", options.address);
        let mut request = Request::get(&address).header(ACCEPT_ENCODING, "gzip");
        if let Some(tag) = options.tag {
            request = request.header(IF_NONE_MATCH, tag);
        }
        let request = request.body(Bytes::new()).map_err(|error| {
            AttemptError::Final(DownloadError::Failed(Failure::usage(format!("{address}: {error}"))))
        })?;
        let begun =
            timeout(PIECE_MAX, self.transport.begin(request)).await.map_err(|_| AttemptError::timed_out())?;
        let response = begun.map_err(AttemptError::unreachable)?;
        if response.status() != StatusCode::OK {
            return Err(classify(response).await);
        }
        receive_body(response, options, on_chunk).await
    }
}

/// Creates a file with the permissions that the umask allows.
fn create_file(folder: &Path) -> io::Result<NamedTempFile> {
    tempfile::Builder::new().permissions(Permissions::from_mode(0o666)).tempfile_in(folder)
}

async fn receive_body(
    mut response: reqwest::Response,
    options: DownloadRequest<'_>,
    on_chunk: &impl Fn(u64),
) -> Result<Download, AttemptError> {
    let write_error =
        |error: io::Error| AttemptError::Final(DownloadError::Failed(write_failure(options.folder, &error)));
    let headers = response.headers().clone();
    let is_packed = headers.get(CONTENT_ENCODING).is_some_and(|encoding| encoding == "gzip");
    let mut file = create_file(options.folder).map_err(write_error)?;
    let mut packed = (is_packed && options.keep_gzip)
        .then(|| create_file(options.folder))
        .transpose()
        .map_err(write_error)?;
    let mut unpacked = GzDecoder::new(file.as_file_mut());
    while let Some(piece) = timeout(PIECE_MAX, response.chunk())
        .await
        .map_err(|_| AttemptError::truncated(text!("tidak ada lanjutannya", "nothing more came")))?
        .map_err(|error| AttemptError::truncated(transport_error(&error)))?
    {
        let written =
            if is_packed { unpacked.write_all(&piece) } else { unpacked.get_mut().write_all(&piece) };
        written.map_err(write_error)?;
        if let Some(packed) = &mut packed {
            packed.write_all(&piece).map_err(write_error)?;
        }
        on_chunk(units::to_u64(piece.len()));
    }
    if is_packed {
        unpacked.try_finish().map_err(AttemptError::truncated)?;
    }
    drop(unpacked);
    Ok(Download { headers, file, packed })
}

async fn classify(mut response: reqwest::Response) -> AttemptError {
    let (status, headers) = (response.status(), response.headers().clone());
    let mut body = Vec::new();
    while let Ok(Ok(Some(piece))) = timeout(PIECE_MAX, response.chunk()).await {
        body.extend_from_slice(&piece);
        if body.len() > REFUSAL_BYTES_MAX {
            break;
        }
    }
    let problem = serde_json::from_slice::<ProblemBody>(&body).ok();
    let detail = problem.map_or_else(
        || status.to_string(),
        |problem| format!("{}: {}", problem.code, translations::detail(&problem)),
    );
    if matches!(status, StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS) {
        return AttemptError::RetryAfter(detail, retry_after_s(&headers).min(RETRY_AFTER_S_MAX));
    }
    let failure = DownloadError::Status { status, headers, detail };
    if status.is_server_error() { AttemptError::NodeFailed(failure) } else { AttemptError::Final(failure) }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicU32;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    /// A mock node that sends these responses and then repeats the last. Returns its URL and a request counter.
    async fn node(responses: &'static [&'static str]) -> (String, Arc<AtomicU32>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (url, requests) = (format!("http://{}", listener.local_addr().expect("bound")), Arc::default());
        let counted: Arc<AtomicU32> = Arc::clone(&requests);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let before = counted.fetch_add(1, Ordering::Relaxed);
                let mut request = [0; 4_096];
                let length = stream.read(&mut request).await.expect("a request");
                assert!(length > 0 && !request.starts_with(b"GET //"), "another address");
                let place = usize::try_from(before).expect("small").min(responses.len() - 1);
                let response = format!("HTTP/1.1 {}", responses[place]);
                stream.write_all(response.as_bytes()).await.expect("it reads the answer");
            }
        });
        (url, requests)
    }

    async fn fetch(
        downloads: &Downloads,
        folder: &Path,
        patience: Duration,
    ) -> Result<String, DownloadError> {
        let options = DownloadRequest { address: "/x", tag: None, folder, keep_gzip: true, patience };
        let download = downloads.fetch(options, |_| ()).await?;
        Ok(std::fs::read_to_string(download.file.path()).expect("a file"))
    }

    const LONG: Duration = Duration::from_secs(20);
    const BUSY: &str =
        "503 Service Unavailable\r\nRetry-After: 10\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    const FULL: &str = "507 Insufficient Storage\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    const FILE: &str = "200 OK\r\nContent-Length: 4\r\nConnection: close\r\n\r\nisi\n";
    const NONE: &str = "404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

    #[tokio::test]
    async fn download_sticks_to_working_node_after_failover() {
        let folder = tempfile::tempdir().expect("a folder");
        let ((full, refused), (able, given)) = (node(&[FULL]).await, node(&[FILE]).await);
        let transport = HttpTransport::new(None).expect("a transport");
        let downloads = Downloads::new(transport, vec![full, format!("{able}/")], LONG);
        for _ in 0..3 {
            assert_eq!(fetch(&downloads, folder.path(), LONG).await.expect("a file"), "isi\n");
        }
        // The node that delivered a file is tried first from then on.
        assert_eq!((refused.load(Ordering::Relaxed), given.load(Ordering::Relaxed)), (1, 3));
    }

    #[tokio::test]
    async fn download_tries_every_node_despite_zero_timeout() {
        let folder = tempfile::tempdir().expect("a folder");
        let ((busy, _), (able, _)) = (node(&[BUSY]).await, node(&[FILE]).await);
        let gone = TcpListener::bind("127.0.0.1:0").await.expect("a port").local_addr().expect("bound");
        let transport = HttpTransport::new(None).expect("a transport");
        let downloads = Downloads::new(transport, vec![format!("http://{gone}"), busy, able], LONG);
        assert_eq!(fetch(&downloads, folder.path(), Duration::ZERO).await.expect("a file"), "isi\n");
    }

    #[tokio::test]
    async fn refused_download_fails_without_retries() {
        let folder = tempfile::tempdir().expect("a folder");
        let transport = HttpTransport::new(None).expect("a transport");
        for (response, status, requests) in [(&[FULL], 507, 2), (&[NONE], 404, 1)] {
            let ((one, first), (other, second)) = (node(response).await, node(response).await);
            let downloads = Downloads::new(transport.clone(), vec![one, other], LONG);
            let failure = fetch(&downloads, folder.path(), LONG).await.expect_err("no file");
            assert!(
                matches!(failure, DownloadError::Status { status: cause, .. } if cause == status),
                "{failure:?}"
            );
            assert_eq!(first.load(Ordering::Relaxed) + second.load(Ordering::Relaxed), requests);
        }
    }

    #[tokio::test]
    async fn truncated_download_is_discarded_and_fetched_elsewhere() {
        const HALF: &str = "200 OK\r\nContent-Length: 9\r\nConnection: close\r\n\r\nisi\n";
        let folder = tempfile::tempdir().expect("a folder");
        let ((half, _), (whole, _)) = (node(&[HALF]).await, node(&[FILE]).await);
        let transport = HttpTransport::new(None).expect("a transport");
        let downloads = Downloads::new(transport, vec![half, whole], LONG);
        assert_eq!(fetch(&downloads, folder.path(), LONG).await.expect("the other's"), "isi\n");
        let left = std::fs::read_dir(folder.path()).expect("a folder").count();
        assert_eq!(left, 0, "nothing half is left");
    }
}
