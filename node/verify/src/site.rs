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
use node_client::client::CallError;
use node_client::transport::HttpTransport;
use node_client::web::{BODY_BYTES_MAX, settings, transport};
use node_setup::failure::Failure;
use node_setup::text;
use tally::ids::{ContestId, LogTime};
use tally::region::RegionCode;
use tally::units;

use super::encoding::Encoding;
use super::finding::{AuditError, Finding, FindingKind};

/// Size limit for the list of contests. The list for a general election is 50 MB.
const LIST_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Timeout for one attempt to download the list of contests.
const LIST_ATTEMPT_MS: u64 = 300_000;
/// Retries after a 429 response (rate limit). They take a minute.
const THROTTLED_RETRIES_MAX: u32 = 60;
pub const IN_FLIGHT_MAX: usize = 8;

enum Backend {
    Directory(PathBuf),
    Web(Box<Clients>),
}

struct Clients {
    files: Client<HttpTransport>,
    list: Client<HttpTransport>,
    /// A client that does not retry.
    probes: Client<HttpTransport>,
    patience: Duration,
}

/// Whether a site is expected to serve a page.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Presence {
    Expected,
    /// The page may be absent, and any error is treated as absence. A missing page is not always a 404: a static copy
    /// answers 503 while no node runs, and an object store answers 403.
    Optional,
}

pub struct Site {
    name: String,
    backend: Backend,
}

pub(crate) enum SiteResponse {
    Unchanged,
    Missing,
    Body { bytes: Bytes, etag: Option<String>, encoding: Option<String> },
}

pub(crate) fn read_limited(path: &Path, bytes_max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(units::to_u64(bytes_max) + 1).read_to_end(&mut bytes)?;
    if bytes.len() > bytes_max {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(bytes)
}

fn file_of(root: &Path, path: &str) -> PathBuf {
    let file = root.join(path.trim_start_matches('/'));
    if path.starts_with("/api/") {
        file.join("index.json")
    } else if path.starts_with("/log/") || path.contains('.') {
        file
    } else {
        file.join("index.html")
    }
}

/// The names in a folder; none if it cannot be read.
fn names(folder: &Path) -> impl Iterator<Item = String> + use<> {
    fs::read_dir(folder).into_iter().flatten().filter_map(|entry| entry.ok()?.file_name().into_string().ok())
}

fn read_file(file: &Path, bytes_max: usize) -> Result<Option<Bytes>, Failure> {
    match read_limited(file, bytes_max) {
        Ok(bytes) => Ok(Some(bytes.into())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Failure::failed(format!("{}: {error}", file.display()))),
    }
}

impl Site {
    /// Sends the next requests for files to the URL at this position, as long as it answers.
    pub fn begin_at(&self, position: usize) {
        if let Backend::Web(clients) = &self.backend {
            clients.files.begin_at(position);
        }
    }

    /// A web site that can be reached at any of `urls`.
    pub fn web(transport: &HttpTransport, urls: &[String], patience: Duration) -> Self {
        let patient =
            ClientSettings { throttled_retries_max: THROTTLED_RETRIES_MAX, ..settings(urls, patience) };
        let client =
            |bytes_max, settings| Client::new(Arc::new(transport.clone().with_body_max(bytes_max)), settings);
        let files = client(BODY_BYTES_MAX, patient.clone());
        let list = client(LIST_BYTES_MAX, patient.clone());
        let probes = client(BODY_BYTES_MAX, ClientSettings { attempts_max: 1, ..patient });
        Self {
            name: urls.join(" "),
            backend: Backend::Web(Box::new(Clients { files, list, probes, patience })),
        }
    }

    pub fn at(url: &str, ca: Option<&Path>, patience: Duration) -> Result<Self, Failure> {
        Ok(Self::web(&transport(url, ca)?, &[url.to_owned()], patience))
    }

    /// Opens an output directory of `rakit publish`, one version inside that directory, or a copy. Resolves the
    /// `current` link once, so that all reads see the same version even while the publisher runs.
    pub fn directory(path: &Path) -> Result<Self, Failure> {
        let name = path.display().to_string();
        // `path` may itself be a published version. Then ignore any `current` folder inside it, because a web server
        // would not serve the site from that folder.
        let is_version = ["api", "index.html"].iter().any(|name| path.join(name).exists());
        let root = fs::canonicalize(if is_version { path.to_owned() } else { path.join("current") });
        let root = root.or_else(|_| fs::canonicalize(path));
        let root = root.ok().filter(|root| root.is_dir()).ok_or_else(|| {
            Failure::usage(text!(
                "{name}: bukan direktori, dan bukan URL yang diawali http:// atau https://",
                "{name}: neither a directory nor a URL that starts with http:// or https://"
            ))
        })?;
        Ok(Self { name, backend: Backend::Directory(root) })
    }

    /// Its URL or directory, for messages.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether its files can change between two reads.
    pub const fn is_live(&self) -> bool {
        matches!(self.backend, Backend::Web(_))
    }

    /// The site's pages must include all log entries up to the returned time. For a live site, that is the current time
    /// minus `patience`.
    pub fn deadline(&self) -> LogTime {
        let Backend::Web(clients) = &self.backend else { return LogTime(u64::MAX) };
        let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
        LogTime(now_ms.saturating_sub(units::millis(clients.patience)))
    }

    /// The contest and region of each page in the site's directory. Empty if the site is a web server.
    pub(crate) fn stored_pages(&self) -> Vec<(ContestId, RegionCode)> {
        let Backend::Directory(root) = &self.backend else { return Vec::new() };
        let mut pages = Vec::new();
        for folder in [root.clone(), root.join("api/v1/results")] {
            for contest in names(&folder).filter_map(|name| ContestId::parse(&name)) {
                let regions =
                    names(&folder.join(contest.as_str())).filter_map(|name| RegionCode::parse(&name));
                pages.extend(regions.map(|region| (contest, region)));
            }
        }
        pages
    }

    /// Fetches and decodes a page, as a client that accepts this encoding would; `None` if there is no such page.
    pub(crate) async fn page(
        &self,
        path: &str,
        encoding: Encoding,
        presence: Presence,
    ) -> Result<Option<Bytes>, AuditError> {
        let clients = match &self.backend {
            Backend::Directory(root) => return self.stored(root, path, encoding, BODY_BYTES_MAX),
            Backend::Web(clients) => clients,
        };
        let call = Call::new(Method::GET, path).with_header("accept-encoding", encoding.name());
        let call = call.map_err(|error| Failure::from(CallError::from(error)))?;
        let response = match presence {
            Presence::Expected => self.send(&clients.files, path, call).await?,
            Presence::Optional => {
                self.send(&clients.probes, path, call).await.unwrap_or(SiteResponse::Missing)
            }
        };
        let SiteResponse::Body { bytes, encoding, .. } = response else { return Ok(None) };
        let encoding = encoding.as_deref().unwrap_or(Encoding::Identity.name());
        let encoding = Encoding::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(encoding));
        let plain = encoding.and_then(|encoding| encoding.decode(bytes, BODY_BYTES_MAX));
        plain.map(Some).ok_or_else(|| self.ambiguous(path))
    }

    /// Returns the decoded content that a web server would send from this directory. Reads the compressed file if there
    /// is one, and the plain file otherwise.
    fn stored(
        &self,
        root: &Path,
        path: &str,
        encoding: Encoding,
        bytes_max: usize,
    ) -> Result<Option<Bytes>, AuditError> {
        let file = file_of(root, path);
        // An HTML file here would shadow the JSON, because Caddy tries `index.html` before `index.json`.
        if path.starts_with("/api/") && file.with_extension("html").exists() {
            return Err(self.ambiguous(path));
        }
        let variant =
            encoding.extension().filter(|_| file.exists()).map(|ending| file.with_added_extension(ending));
        match variant.map(|variant| read_file(&variant, bytes_max)).transpose()?.flatten() {
            Some(bytes) => encoding.decode(bytes, bytes_max).map(Some).ok_or_else(|| self.ambiguous(path)),
            None => Ok(read_file(&file, bytes_max)?),
        }
    }

    /// If the site is a directory, checks that the gzip and Brotli copies of a large file both decode to `plain`.
    pub(crate) fn check_variants(&self, path: &str, plain: &[u8]) -> Result<(), AuditError> {
        let Backend::Directory(root) = &self.backend else { return Ok(()) };
        for encoding in [Encoding::Gzip, Encoding::Brotli] {
            if self.stored(root, path, encoding, LIST_BYTES_MAX)?.as_deref() != Some(plain) {
                return Err(self.ambiguous(path));
            }
        }
        Ok(())
    }

    fn ambiguous(&self, path: &str) -> AuditError {
        let text = text!(
            "{path}: sebagian pembaca mendapat berkas lain, atau berkas terkompresi yang rusak",
            "{path}: some readers get another file, or a malformed compressed one"
        );
        Finding::new(FindingKind::Ambiguous, &self.name, text).into()
    }

    /// The file at a URL path; `None` if there is none.
    pub async fn get(&self, path: &str) -> Result<Option<Bytes>, Failure> {
        match &self.backend {
            Backend::Directory(root) => read_file(&file_of(root, path), BODY_BYTES_MAX),
            Backend::Web(clients) => {
                Ok(match self.send(&clients.files, path, Call::new(Method::GET, path)).await? {
                    SiteResponse::Body { bytes, .. } => Some(bytes),
                    SiteResponse::Missing | SiteResponse::Unchanged => None,
                })
            }
        }
    }

    /// Fetches a large file, unless its `ETag` still equals `etag`.
    pub(crate) async fn get_list(&self, path: &str, etag: Option<&str>) -> Result<SiteResponse, Failure> {
        match &self.backend {
            Backend::Directory(root) => {
                Ok(read_file(&file_of(root, path), LIST_BYTES_MAX)?.map_or(SiteResponse::Missing, |bytes| {
                    SiteResponse::Body { bytes, etag: None, encoding: None }
                }))
            }
            Backend::Web(clients) => {
                let mut call = Call::new(Method::GET, path).with_attempt_ms(LIST_ATTEMPT_MS);
                if let Some(etag) = etag {
                    call = call.with_header("if-none-match", etag).map_err(CallError::from)?;
                }
                self.send(&clients.list, path, call).await
            }
        }
    }

    async fn send(
        &self,
        client: &Client<HttpTransport>,
        path: &str,
        call: Call,
    ) -> Result<SiteResponse, Failure> {
        let name = &self.name;
        let (response, _) = client.send_for_any(&call).await.map_err(CallError::from)?;
        let header = |name: &str| Some(response.headers().get(name)?.to_str().ok()?.to_owned());
        let (etag, encoding) = (header("etag"), header("content-encoding"));
        match response.status() {
            StatusCode::OK => Ok(SiteResponse::Body { bytes: response.into_body(), etag, encoding }),
            StatusCode::NOT_MODIFIED => Ok(SiteResponse::Unchanged),
            StatusCode::NOT_FOUND | StatusCode::GONE => Ok(SiteResponse::Missing),
            StatusCode::FORBIDDEN => Err(Failure::unavailable(text!(
                "{name}: {path} dijawab 403; hitungannya belum dibuka untuk umum, atau URL situsnya salah",
                "{name}: {path} was answered with 403; the count is still private, or else check the site's URL"
            ))),
            status => Err(Failure::unavailable(text!(
                "{name}: {path} dijawab {status}; periksa URL situsnya",
                "{name}: {path} was answered with {status}; check the site's URL"
            ))),
        }
    }
}
