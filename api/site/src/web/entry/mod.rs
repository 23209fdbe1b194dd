//! Serves the officers' entry app at `/entri/`. Its files are embedded in the binary and need no sign-in.
//!
//! All files of a release share one versioned URL prefix, so a device never mixes two releases. Only the page and the
//! service worker have fixed URLs, and they are revalidated on every load.

use std::sync::{Arc, LazyLock, Once, OnceLock};
use std::thread;

use api_contract::dto::organiser::logo_path;
use axum::Router;
use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use bytes::Bytes;
use http::{HeaderValue, header};
use parking_lot::Mutex;
use tally::organiser::Organiser;

use super::embedded::{self, SCRIPT, Source, sources};
use super::errors::file_not_found;
use super::minify::{minified, minified_style, without_comment_lines};
use crate::page::{Kind, Page};

mod branding;
mod bundle;
#[cfg(test)]
mod tests;

/// The content security policy: only the app's own files and host, and no markup built from strings. `build_bundle` adds
/// the address of the upload nodes.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; manifest-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types entri";
/// The permissions policy: allows only the camera, which the app uses to scan activation codes.
const PERMISSIONS: &str = "camera=(self), microphone=(), geolocation=()";

const PAGE: &str = include_str!("index.html");
const WORKER: &str = include_str!("sw.js");

const SOURCES: &[Source] = &sources! {
    "style.css": "text/css; charset=utf-8",
    "app.js": SCRIPT,
    "backoff.js": SCRIPT,
    "bus.js": SCRIPT,
    "camera.js": SCRIPT,
    "canonical.js": SCRIPT,
    "checks.js": SCRIPT,
    "clock.js": SCRIPT,
    "conflict.js": SCRIPT,
    "copies.js": SCRIPT,
    "dom.js": SCRIPT,
    "drain.js": SCRIPT,
    "editor.js": SCRIPT,
    "form-boxes.js": SCRIPT,
    "form-findings.js": SCRIPT,
    "form-kind.js": SCRIPT,
    "form-parties.js": SCRIPT,
    "form-photos.js": SCRIPT,
    "form-state.js": SCRIPT,
    "form-view.js": SCRIPT,
    "forms.js": SCRIPT,
    "knowledge.js": SCRIPT,
    "lean-qr.mjs": SCRIPT,
    "offline.js": SCRIPT,
    "phase.js": SCRIPT,
    "photo-queue.js": SCRIPT,
    "photos.js": SCRIPT,
    "proof-check.js": SCRIPT,
    "proofs.js": SCRIPT,
    "qr.js": SCRIPT,
    "receipt.js": SCRIPT,
    "repairs.js": SCRIPT,
    "resend.js": SCRIPT,
    "restore-notices.js": SCRIPT,
    "scan.js": SCRIPT,
    "screen-form.js": SCRIPT,
    "screen-outcome.js": SCRIPT,
    "screen-parts.js": SCRIPT,
    "screen-readback.js": SCRIPT,
    "screen-signin.js": SCRIPT,
    "screen-stations.js": SCRIPT,
    "send-forms.js": SCRIPT,
    "sender.js": SCRIPT,
    "server.js": SCRIPT,
    "session.js": SCRIPT,
    "shape.js": SCRIPT,
    "sms.js": SCRIPT,
    "status.js": SCRIPT,
    "step-draft.js": SCRIPT,
    "step-receipts.js": SCRIPT,
    "step-write.js": SCRIPT,
    "step.js": SCRIPT,
    "store.js": SCRIPT,
    "texts.js": SCRIPT,
    "verdict.js": SCRIPT,
    "verifier.js": SCRIPT,
    "words.js": SCRIPT,
    "writes.js": SCRIPT,
    "manifest.webmanifest": "application/manifest+json",
    "icon.svg": "image/svg+xml",
    "icon-192.png": "image/png",
    "icon-512.png": "image/png",
};

/// The modules that load on demand: to scan a code, with the first SMS key, proof or conflict, and after a restore. The
/// phone needs a network at each of these moments anyway. The browser itself stores the worker `sender.js`.
const LAZY: &[&str] = &[
    "scan.js",
    "sms.js",
    "verifier.js",
    "proof-check.js",
    "conflict.js",
    "resend.js",
    "restore-notices.js",
    "sender.js",
];

/// The first visit's scripts that are not joined: the one that starts the app, and the third-party library.
const APART: &[&str] = &["app.js", LIBRARY];
/// It is not minified, so that it keeps its licence.
const LIBRARY: &str = "lean-qr.mjs";

struct EntryBundle {
    organiser: Arc<Organiser>,
    /// Starts [`Self::compress`].
    brotli: Once,
    version: String,
    policy: HeaderValue,
    page: Page,
    worker: Page,
    files: Vec<(&'static str, Page)>,
}

impl EntryBundle {
    /// Adds a Brotli variant of each file. The HTML page is compressed last, so once it is served in Brotli, all other
    /// files are too.
    fn compress(&self) {
        for (_, file) in &self.files {
            file.compress();
        }
        self.worker.compress();
        self.page.compress();
    }
}

static UPLOAD_ORIGIN: OnceLock<String> = OnceLock::new();
/// The app of a cluster without an organiser.
static BUNDLE: LazyLock<Arc<EntryBundle>> = LazyLock::new(|| Arc::new(build_bundle(Arc::default())));

/// Makes the app upload its photos to other nodes. Call it before [`prepare`]. `origin` is a scheme and a host, and must
/// need no escaping.
pub fn upload_to(origin: String) {
    UPLOAD_ORIGIN.get_or_init(|| origin);
}

/// The URL segment that changes whenever any file does.
fn version(organiser: &Organiser) -> String {
    let own = branding::version(organiser);
    let fixed =
        [("index.html", PAGE.as_bytes()), ("sw.js", WORKER.as_bytes()), ("organiser", own.as_bytes())];
    embedded::version(fixed.into_iter().chain(SOURCES.iter().map(|source| (source.name, source.bytes))))
}

/// A file as it is served.
struct File {
    name: &'static str,
    media_type: &'static str,
    body: Bytes,
}

impl File {
    /// Whether this file is loaded on the first visit. Home screen icons load on installation.
    fn loads_first(&self) -> bool {
        self.media_type != "image/png" && !LAZY.contains(&self.name)
    }
}

fn files(organiser: &Organiser) -> Vec<File> {
    let is_joined = |source: &&Source| {
        source.media_type == SCRIPT && !LAZY.contains(&source.name) && !APART.contains(&source.name)
    };
    let (joined, others): (Vec<&Source>, Vec<&Source>) = SOURCES.iter().partition(is_joined);
    let modules: Vec<bundle::Module<'_>> =
        joined.iter().filter_map(|source| Some((source.name, str::from_utf8(source.bytes).ok()?))).collect();
    let script = |text: &str| Bytes::from(branding::script(organiser, &minified(text)));
    let file = |source: &Source| {
        let body = match (str::from_utf8(source.bytes), source.name) {
            (Ok(text), "style.css") => (minified_style(text) + branding::style(organiser)).into(),
            (Ok(text), name) if source.media_type == SCRIPT && name != LIBRARY => {
                script(&bundle::redirect_imports(text, &modules))
            }
            _ => Bytes::from_static(source.bytes),
        };
        File { name: source.name, media_type: source.media_type, body }
    };
    let joined = File { name: bundle::NAME, media_type: SCRIPT, body: script(&bundle::join(&modules)) };
    others.into_iter().map(file).chain([joined]).collect()
}

/// The upload origin is not part of the version, so a change of it downloads only the page again.
fn build_bundle(organiser: Arc<Organiser>) -> EntryBundle {
    let upload_origin = UPLOAD_ORIGIN.get().map_or("", String::as_str);
    let version = version(&organiser);
    let page = branding::page(&organiser, PAGE);
    let logo = organiser.logo.as_ref().map(logo_path).unwrap_or_default();
    let mut worker = without_comment_lines(WORKER).replace("{{logo}}", &logo);
    if page != PAGE {
        // A browser fetches the page again only if the worker's bytes change.
        worker = format!("{worker}\n//{}", embedded::version([("index.html", page.as_bytes())]));
    }
    let files = files(&organiser);
    let address = |file: &File| format!("/entri/{version}/{}", file.name);
    let scripts = files.iter().filter(|file| file.media_type == SCRIPT && file.loads_first());
    let preloads: Vec<String> =
        scripts.map(|file| format!("<link rel=\"modulepreload\" href=\"{}\">", address(file))).collect();
    let kept = files.iter().filter(|file| file.loads_first());
    let listed: Vec<String> = kept.map(|file| format!("\"{}\"", address(file))).collect();
    let filled = |template: &str| {
        let text = template.replace("{{version}}", &version).replace("{{preloads}}", &preloads.join("\n"));
        Bytes::from(text.replace("\"{{files}}\"", &listed.join(",")).replace("{{uploads}}", upload_origin))
    };
    let compressed = |file: File| (file.name, Page::smallest(Kind::Asset(file.media_type), file.body));
    let policy =
        POLICY.replace("connect-src 'self'", format!("connect-src 'self' {upload_origin}").trim_end());
    EntryBundle {
        policy: HeaderValue::try_from(policy).unwrap_or(HeaderValue::from_static(POLICY)),
        page: Page::smallest(Kind::Asset("text/html; charset=utf-8"), filled(&page)),
        worker: Page::smallest(Kind::Asset(SCRIPT), filled(&worker)),
        files: files.into_iter().map(compressed).collect(),
        version,
        brotli: Once::new(),
        organiser,
    }
}

/// Whether a URL is immutable.
#[derive(Clone, Copy, Eq, PartialEq)]
enum Caching {
    Immutable,
    Revalidate,
}

fn answer(page: &Page, request: &Request, caching: Caching) -> Response {
    let mut response = page.respond(request.method(), request.headers()).map(Body::new);
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_SECURITY_POLICY, BUNDLE.policy.clone());
    let mut set = |name: header::HeaderName, value: &'static str| {
        headers.insert(name, HeaderValue::from_static(value));
    };
    set(header::HeaderName::from_static("cross-origin-resource-policy"), "same-origin");
    if caching == Caching::Revalidate {
        // These two apply only to a page, so the versioned files go without them.
        set(header::HeaderName::from_static("permissions-policy"), PERMISSIONS);
        set(header::HeaderName::from_static("cross-origin-opener-policy"), "same-origin");
        set(header::CACHE_CONTROL, "no-cache");
    }
    response
}

/// Prepares the app's files with gzip. It blocks for some milliseconds, and only the first call does the work.
pub fn prepare() {
    LazyLock::force(&BUNDLE);
}

/// The files that one node serves.
struct App {
    /// `None` while the node withholds its state. The files then stay as they are.
    organiser: Box<dyn Fn() -> Option<Arc<Organiser>> + Send + Sync>,
    current: Mutex<Arc<EntryBundle>>,
}

impl App {
    /// Returns the prepared responses, and builds them again if the organiser has changed. The first call starts Brotli
    /// compression in the background; until that ends, responses use gzip. Compression takes a second of processor
    /// time, so a node without visitors should not run it.
    fn bundle(&self) -> Arc<EntryBundle> {
        let mut current = self.current.lock();
        // Read under the lock, so that a slow request cannot bring an older organiser back.
        if let Some(organiser) = (self.organiser)().filter(|organiser| *organiser != current.organiser) {
            *current = Arc::new(build_bundle(organiser));
        }
        current.brotli.call_once(|| {
            let bundle = Arc::clone(&current);
            // If the thread cannot start, responses keep using gzip.
            drop(thread::Builder::new().name("rakit-brotli".into()).spawn(move || bundle.compress()));
        });
        Arc::clone(&current)
    }
}

async fn page(State(app): State<Arc<App>>, request: Request) -> Response {
    answer(&app.bundle().page, &request, Caching::Revalidate)
}

async fn worker(State(app): State<Arc<App>>, request: Request) -> Response {
    answer(&app.bundle().worker, &request, Caching::Revalidate)
}

async fn file(
    State(app): State<Arc<App>>,
    Path((version, name)): Path<(String, String)>,
    request: Request,
) -> Response {
    let bundle = app.bundle();
    let asset = bundle.files.iter().find(|(known, _)| version == bundle.version && *known == name);
    asset.map_or_else(file_not_found, |(_, page)| answer(page, &request, Caching::Immutable))
}

/// GET and HEAD routes for the entry app's files. Blocks on [`prepare`], so that no request has to wait for it.
pub fn routes(organiser: impl Fn() -> Option<Arc<Organiser>> + Send + Sync + 'static) -> Router {
    let app = App { organiser: Box::new(organiser), current: Mutex::new(Arc::clone(&BUNDLE)) };
    Router::new()
        .route("/entri", get(async || Redirect::permanent("/entri/").into_response()))
        .route("/entri/", get(page))
        .route("/entri/sw.js", get(worker))
        .route("/entri/{version}/{file}", get(file))
        .with_state(Arc::new(app))
}
