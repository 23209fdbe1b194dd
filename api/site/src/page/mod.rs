//! A rendered page with its compressed variants and headers, ready to send.
//!
//! Everything that does not depend on the request is built once, so a response copies no body bytes. An encoding is
//! made when it is first needed. The `ETag` depends only on content and encoding, so all nodes produce the same one.

mod encoding;

use std::sync::OnceLock;

use api_http::{ReadyBody, ReadyRequest, packing};
use bytes::Bytes;
use http::header::{self, HeaderName};
use http::{HeaderMap, HeaderValue, Method, Response, StatusCode};
use http_body_util::Full;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use self::encoding::Encoding;

/// The content security policy of all pages: only same-origin styles, scripts, images and data.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";
/// Like [`POLICY`], but also allows images from the CDN. Photo URLs redirect to the CDN, and browsers apply the policy
/// to redirect targets too.
static CDN_POLICY: OnceLock<String> = OnceLock::new();
/// The content security policy of the pages that other sites may embed. These pages contain no `<form>`.
const EMBEDDED_POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors *";
/// Caches may serve results for 2 s, for another 30 s while they revalidate, and for a day if no node responds.
const RESULTS_CACHE: &str = "public, max-age=2, stale-while-revalidate=30, stale-if-error=86400";
/// Estimated memory overhead per page: its path, metadata and allocations.
const OVERHEAD_BYTES: usize = 1_024;
/// Headers omitted from a 304 to keep it small. Caches keep their stored values (RFC 9110, section 15.4.5).
const BODY_HEADERS: [HeaderName; 4] = [
    header::CONTENT_TYPE,
    header::CONTENT_ENCODING,
    header::CONTENT_SECURITY_POLICY,
    header::REFERRER_POLICY,
];
const BROTLI_QUALITY_MAX: u32 = 11;

/// The kind of a page, which determines its headers.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Kind {
    Html,
    /// An HTML results page that other sites may embed.
    Embedded,
    /// Results as a PNG.
    Picture,
    Json,
    /// An error page, which caches keep only briefly.
    Notice,
    /// An immutable file with a content hash in its URL. Holds the media type.
    Asset(&'static str),
    /// A static file whose URL has the content hash of another release. This node sends its own version of the file.
    /// Caches keep the response only briefly, because another node may run that release and have the right file.
    AssetOfNow(&'static str),
}

impl Kind {
    const fn media_type(self) -> &'static str {
        match self {
            Self::Html | Self::Embedded | Self::Notice => "text/html; charset=utf-8",
            Self::Picture => "image/png",
            Self::Json => "application/json",
            Self::Asset(media_type) | Self::AssetOfNow(media_type) => media_type,
        }
    }

    const fn cache_control(self) -> &'static str {
        match self {
            Self::Html | Self::Embedded | Self::Picture | Self::Json => RESULTS_CACHE,
            Self::Notice | Self::AssetOfNow(_) => "public, max-age=2",
            Self::Asset(_) => "public, max-age=31536000, immutable",
        }
    }
}

/// One encoding of a page.
#[derive(Clone, Debug)]
struct Variant {
    encoding: Encoding,
    body: ReadyBody,
    etag: HeaderValue,
    /// The HTTP/1.1 response heads for 200 and 304. They omit the per-response headers and the final empty line.
    head_200: Bytes,
    head_304: Bytes,
}

/// A page in all its encodings.
#[derive(Clone, Debug)]
pub struct Page {
    kind: Kind,
    identity: Variant,
    digest: String,
    brotli_quality: u32,
    /// Built on first use. Holds `None` if the page has no variant in this encoding.
    gzip: OnceLock<Option<Variant>>,
    brotli: OnceLock<Option<Variant>>,
}

impl Page {
    /// Creates an uncompressed page.
    pub fn plain(kind: Kind, body: Bytes) -> Self {
        Self { gzip: None.into(), brotli: None.into(), ..Self::of(kind, body.into(), 0) }
    }

    /// Creates a page with gzip and Brotli variants. A variant that is not smaller is omitted.
    pub fn compressed(kind: Kind, body: Bytes) -> Self {
        Self::of(kind, ReadyBody::shared(body), packing::PAGE_QUALITY)
    }

    /// Creates a page with the best compression, for a file that each process compresses only once. The gzip variant is
    /// built immediately. Brotli at its highest quality would delay a request too long, so [`Self::compress`] builds
    /// that variant later.
    pub fn smallest(kind: Kind, body: Bytes) -> Self {
        let page = Self::of(kind, ReadyBody::shared(body), BROTLI_QUALITY_MAX);
        page.gzip();
        page
    }

    fn of(kind: Kind, body: ReadyBody, brotli_quality: u32) -> Self {
        let digest = digest(body.bytes());
        let identity = variant(kind, &digest, Encoding::Identity, body);
        Self { kind, identity, digest, brotli_quality, gzip: OnceLock::new(), brotli: OnceLock::new() }
    }

    fn gzip(&self) -> Option<&Variant> {
        self.gzip
            .get_or_init(|| self.packed(Encoding::Gzip, packing::gzip(self.body(), packing::PAGE_EFFORT)))
            .as_ref()
    }

    fn brotli(&self) -> Option<&Variant> {
        let pack = || self.packed(Encoding::Brotli, packing::brotli(self.body(), self.brotli_quality));
        self.brotli.get_or_init(pack).as_ref()
    }

    /// Returns the Brotli variant, and builds it if needed. The highest Brotli quality is too slow to build on demand.
    /// A page that uses this quality returns `None` until `compress` has run.
    fn brotli_without_waiting(&self) -> Option<&Variant> {
        if self.brotli_quality == BROTLI_QUALITY_MAX { self.brotli.get()?.as_ref() } else { self.brotli() }
    }

    fn packed(&self, encoding: Encoding, bytes: Option<Vec<u8>>) -> Option<Variant> {
        let bytes = bytes.filter(|bytes| bytes.len() < self.body().len())?;
        Some(variant(self.kind, &self.digest, encoding, ReadyBody::shared(bytes.into())))
    }

    /// Builds all encodings now, so that the threads that serve connections do not have to.
    pub fn compress(&self) {
        self.gzip();
        self.brotli();
    }

    /// Whether any compressed variant has been built.
    pub fn is_compressed(&self) -> bool {
        self.gzip.get().is_some() || self.brotli.get().is_some()
    }

    /// Approximate memory use, in bytes. An encoding that is not built yet is estimated at a quarter of the
    /// uncompressed size.
    pub fn size(&self) -> usize {
        let size = |variant: &Variant| variant.body.size() + variant.head_200.len() + variant.head_304.len();
        let plain = size(&self.identity);
        let packed = [&self.gzip, &self.brotli]
            .map(|packed| packed.get().map_or(plain / 4, |made| made.as_ref().map_or(0, size)));
        OVERHEAD_BYTES + plain + packed.iter().sum::<usize>()
    }

    /// Returns a copy of this page with the same body and the response headers for `kind`.
    #[must_use]
    pub fn as_kind(&self, kind: Kind) -> Self {
        let other =
            |from: &Variant| variant_tagged(kind, from.etag.clone(), from.encoding, from.body.clone());
        Self {
            kind,
            identity: other(&self.identity),
            digest: self.digest.clone(),
            brotli_quality: self.brotli_quality,
            gzip: self.gzip().map(other).into(),
            brotli: self.brotli().map(other).into(),
        }
    }

    pub fn body(&self) -> &Bytes {
        self.identity.body.bytes()
    }

    /// Answers a GET or HEAD request, with 304 if `If-None-Match` matches.
    pub fn respond(&self, method: &Method, request: &HeaderMap) -> Response<Full<Bytes>> {
        let variant = self.variant_for(request);
        let fresh = request
            .get_all(header::IF_NONE_MATCH)
            .iter()
            .any(|tags| encoding::matches_tag(tags.as_bytes(), variant.etag.as_bytes()));
        let mut headers = headers(self.kind, variant.encoding, &variant.etag);
        if fresh {
            for name in BODY_HEADERS {
                headers.remove(name);
            }
            return response(StatusCode::NOT_MODIFIED, headers, Bytes::new());
        }
        if method == Method::HEAD {
            headers.insert(header::CONTENT_LENGTH, HeaderValue::from(variant.body.bytes().len()));
            return response(StatusCode::OK, headers, Bytes::new());
        }
        response(StatusCode::OK, headers, variant.body.bytes().clone())
    }

    /// Like [`Self::respond`], for the fast path. Returns the response head, without its final empty line, and the
    /// body. For a 304 the body is empty.
    pub(crate) fn wire(&self, request: &ReadyRequest<'_>) -> (&Bytes, ReadyBody) {
        let variant = self.variant_in(request.values("accept-encoding"));
        let mut tags = request.values("if-none-match");
        if tags.any(|tags| encoding::matches_tag(tags, variant.etag.as_bytes())) {
            return (&variant.head_304, ReadyBody::default());
        }
        (&variant.head_200, variant.body.clone())
    }

    fn variant_for(&self, request: &HeaderMap) -> &Variant {
        self.variant_in(request.get_all(header::ACCEPT_ENCODING).iter().map(HeaderValue::as_bytes))
    }

    fn variant_in<'a>(&self, accepted: impl Iterator<Item = &'a [u8]>) -> &Variant {
        let accepted = encoding::accepted(accepted);
        let brotli = accepted.brotli.then(|| self.brotli_without_waiting()).flatten();
        brotli.or_else(|| accepted.gzip.then(|| self.gzip()).flatten()).unwrap_or(&self.identity)
    }
}

fn response(status: StatusCode, headers: HeaderMap, body: Bytes) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = status;
    *response.headers_mut() = headers;
    response
}

fn digest(body: &[u8]) -> String {
    let digest = Sha256::digest(body);
    hex(digest.get(..16).unwrap_or_default())
}

fn variant(kind: Kind, digest: &str, encoding: Encoding, body: ReadyBody) -> Variant {
    let tag = HeaderValue::try_from(format!("\"{digest}{}\"", encoding.tag_suffix()));
    // Quoted hex digits are always a valid header value.
    let etag = tag.unwrap_or_else(|_| HeaderValue::from_static("\"\""));
    variant_tagged(kind, etag, encoding, body)
}

fn variant_tagged(kind: Kind, etag: HeaderValue, encoding: Encoding, body: ReadyBody) -> Variant {
    let mut headers = headers(kind, encoding, &etag);
    let head_200 = head("200 OK", &headers, Some(body.bytes().len()));
    for name in BODY_HEADERS {
        headers.remove(name);
    }
    let head_304 = head("304 Not Modified", &headers, None);
    Variant { encoding, body, etag, head_200, head_304 }
}

/// Lets the pages of this process show photos from a CDN. Call it before the first page is rendered. `origin` is a scheme
/// and a host, in visible ASCII.
pub fn allow_photos_from(origin: &str) {
    CDN_POLICY.get_or_init(|| POLICY.replacen("img-src 'self'", &format!("img-src 'self' {origin}"), 1));
}

fn policy() -> &'static str {
    CDN_POLICY.get().map_or(POLICY, String::as_str)
}

fn headers(kind: Kind, encoding: Encoding, etag: &HeaderValue) -> HeaderMap {
    // Reserve space for the per-response headers to avoid a reallocation.
    let mut headers = HeaderMap::with_capacity(24);
    let mut set = |name: HeaderName, value: &'static str| {
        headers.insert(name, HeaderValue::from_static(value));
    };
    set(header::CONTENT_TYPE, kind.media_type());
    set(header::CACHE_CONTROL, kind.cache_control());
    set(header::VARY, "Accept-Encoding");
    set(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
    if kind != Kind::Json {
        set(header::CONTENT_SECURITY_POLICY, if kind == Kind::Embedded { EMBEDDED_POLICY } else { policy() });
        set(header::REFERRER_POLICY, "no-referrer");
    }
    if let Some(name) = encoding.name() {
        set(header::CONTENT_ENCODING, name);
    }
    headers.insert(header::ETAG, etag.clone());
    headers
}

/// Serializes a response head for the public listener. Omits the per-response headers and the final empty line.
fn head(status: &str, headers: &HeaderMap, length: Option<usize>) -> Bytes {
    let mut head = format!(
        "HTTP/1.1 {status}\r\naccess-control-allow-origin: *\r\naccess-control-expose-headers: *\r\n"
    )
    .into_bytes();
    for (name, value) in headers {
        head.extend_from_slice(name.as_str().as_bytes());
        head.extend_from_slice(b": ");
        head.extend_from_slice(value.as_bytes());
        head.extend_from_slice(b"\r\n");
    }
    if let Some(length) = length {
        head.extend_from_slice(format!("content-length: {length}\r\n").as_bytes());
    }
    Bytes::from(head)
}

pub fn accepts_gzip(value: &[u8]) -> bool {
    encoding::accepted([value]).gzip
}
