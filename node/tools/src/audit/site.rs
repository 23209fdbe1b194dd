//! Reads public files from a web server or from a directory of `rakit publish`.
//!
//! Invariant: every read has a size limit, and every request a deadline.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Call, Client, ClientSettings};
use bytes::Bytes;
use http::{Method, StatusCode};
use node_setup::failure::Failure;
use node_setup::text;
use tally::units;

use crate::client::CallError;
use crate::client_transport::HttpTransport;

/// Largest file: 256 items of the greatest length that a bundle can frame.
const FILE_BYTES_MAX: usize = 17 * 1024 * 1024;
/// Largest list of contests. A general election's has 50 MB.
const LIST_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Timeout of one attempt, and of one attempt at the list of contests.
const ATTEMPT_MS: u64 = 20_000;
const LIST_ATTEMPT_MS: u64 = 300_000;
/// Retries, and the pause between them, while a rate limit answers 429.
const THROTTLED_RETRIES_MAX: u32 = 60;
const THROTTLED_PAUSE: Duration = Duration::from_secs(1);
/// Concurrent requests to one site.
pub(crate) const IN_FLIGHT_MAX: usize = 8;
/// Where Linux distributions keep the public certificate authorities.
const SYSTEM_AUTHORITIES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

enum Backend {
    Directory(PathBuf),
    Web { files: Box<Client<HttpTransport>>, list: Box<Client<HttpTransport>> },
}

/// A source of public files.
pub(crate) struct Site {
    name: String,
    backend: Backend,
}

/// The response to a conditional request.
pub(crate) enum ListResponse {
    Unchanged,
    Missing,
    Body { bytes: Bytes, etag: Option<String> },
}

/// Whether a text is an HTTP or HTTPS URL.
pub(crate) fn is_url(text: &str) -> bool {
    text.starts_with("http://") || text.starts_with("https://")
}

/// A client of these equivalent URLs that retries for `patience`.
pub(crate) fn client(transport: HttpTransport, urls: &[String], patience: Duration) -> Client<HttpTransport> {
    let deadline_ms = units::millis(patience);
    let urls = urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
    let attempt_ms = ATTEMPT_MS.min(deadline_ms);
    Client::new(Arc::new(transport), ClientSettings { attempt_ms, deadline_ms, ..ClientSettings::new(urls) })
}

/// A transport for one URL. It trusts the authority in `ca`, or else the system's public authorities.
pub(crate) fn transport(url: &str, ca: Option<&Path>) -> Result<HttpTransport, Failure> {
    if !is_url(url) || url.parse::<http::Uri>().is_err() {
        return Err(Failure::usage(text!(
            "{url}: bukan URL; tulis seperti https://hasil.example",
            "{url}: not a URL; write it like https://hasil.example"
        )));
    }
    let system = SYSTEM_AUTHORITIES.into_iter().map(Path::new).find(|file| file.exists());
    let ca = ca.or(system.filter(|_| url.starts_with("https://")));
    Ok(HttpTransport::new(ca)?.with_body_max(FILE_BYTES_MAX))
}

/// Reads a file of at most `bytes_max` bytes.
pub(crate) fn read_limited(path: &Path, bytes_max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(units::to_u64(bytes_max).saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() > bytes_max {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(bytes)
}

fn read_below(root: &Path, path: &str, bytes_max: usize) -> Result<Option<Bytes>, Failure> {
    let mut file = root.join(path.trim_start_matches('/'));
    if path.starts_with("/api/") {
        file.push("index.json");
    }
    match read_limited(&file, bytes_max) {
        Ok(bytes) => Ok(Some(bytes.into())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Failure::failed(format!("{}: {error}", file.display()))),
    }
}

impl Site {
    /// A site that any of `urls` serves.
    pub(crate) fn web(transport: &HttpTransport, urls: &[String], patience: Duration) -> Self {
        let limited =
            |bytes_max| Box::new(client(transport.clone().with_body_max(bytes_max), urls, patience));
        let backend = Backend::Web { files: limited(FILE_BYTES_MAX), list: limited(LIST_BYTES_MAX) };
        Self { name: urls.join(" "), backend }
    }

    /// The site at one URL.
    pub(crate) fn at(url: &str, ca: Option<&Path>, patience: Duration) -> Result<Self, Failure> {
        Ok(Self::web(&transport(url, ca)?, &[url.to_owned()], patience))
    }

    /// A directory of `rakit publish`, one version in it, or a copy. The version is fixed here, so that a running
    /// publisher cannot mix two.
    pub(crate) fn directory(path: &Path) -> Result<Self, Failure> {
        let name = path.display().to_string();
        let root = fs::canonicalize(path.join("current")).or_else(|_| fs::canonicalize(path));
        let root = root.ok().filter(|root| root.is_dir()).ok_or_else(|| {
            Failure::usage(text!(
                "{name}: bukan direktori, dan bukan URL yang diawali http:// atau https://",
                "{name}: neither a directory nor a URL that starts with http:// or https://"
            ))
        })?;
        Ok(Self { name, backend: Backend::Directory(root) })
    }

    /// Its URL or directory, for messages.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Whether its files can change between two reads.
    pub(crate) const fn is_live(&self) -> bool {
        matches!(self.backend, Backend::Web { .. })
    }

    /// The file at a URL path; `None` if there is none.
    pub(crate) async fn get(&self, path: &str) -> Result<Option<Bytes>, Failure> {
        match &self.backend {
            Backend::Directory(root) => read_below(root, path, FILE_BYTES_MAX),
            Backend::Web { files, .. } => {
                Ok(match self.send(files, path, Call::new(Method::GET, path)).await? {
                    ListResponse::Body { bytes, .. } => Some(bytes),
                    ListResponse::Missing | ListResponse::Unchanged => None,
                })
            }
        }
    }

    /// A large file, unless it still has this `ETag`.
    pub(crate) async fn get_list(&self, path: &str, etag: Option<&str>) -> Result<ListResponse, Failure> {
        match &self.backend {
            Backend::Directory(root) => Ok(read_below(root, path, LIST_BYTES_MAX)?
                .map_or(ListResponse::Missing, |bytes| ListResponse::Body { bytes, etag: None })),
            Backend::Web { list, .. } => {
                let mut call = Call::new(Method::GET, path).with_attempt_ms(LIST_ATTEMPT_MS);
                if let Some(etag) = etag {
                    call = call.with_header("if-none-match", etag).map_err(CallError::from)?;
                }
                self.send(list, path, call).await
            }
        }
    }

    async fn send(
        &self,
        client: &Client<HttpTransport>,
        path: &str,
        call: Call,
    ) -> Result<ListResponse, Failure> {
        let name = &self.name;
        let (mut response, _) = client.send_for_any(&call).await.map_err(CallError::from)?;
        for _ in 0..THROTTLED_RETRIES_MAX {
            if response.status() != StatusCode::TOO_MANY_REQUESTS {
                break;
            }
            tokio::time::sleep(THROTTLED_PAUSE).await;
            (response, _) = client.send_for_any(&call).await.map_err(CallError::from)?;
        }
        let etag = response.headers().get("etag").and_then(|etag| etag.to_str().ok()).map(str::to_owned);
        match response.status() {
            StatusCode::OK => Ok(ListResponse::Body { bytes: response.into_body(), etag }),
            StatusCode::NOT_MODIFIED => Ok(ListResponse::Unchanged),
            StatusCode::NOT_FOUND | StatusCode::GONE => Ok(ListResponse::Missing),
            status => Err(Failure::unavailable(text!(
                "{name}: {path} dijawab {status}; periksa URL situsnya",
                "{name}: {path} was answered with {status}; check the site's URL"
            ))),
        }
    }
}
