//! Adds entity tags to read responses, and compresses the responses for clients that accept gzip.
//!
//! Invariant: equal bytes have equal tags on every node, and each encoding has its own tag.

use api_http::packing;
use axum::http::HeaderValue;
use axum::http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG, VARY};
use axum::response::Response;
use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;

use super::ViewStamp;
use super::downloads::{DownloadSlot, with_guard};

/// Minimum body size for compression. A smaller body fits one packet anyway.
const COMPRESSED_BYTES_MIN: usize = 1_024;
/// Maximum size of a body that is compressed per request. Compressing a larger body would delay the thread's other
/// requests.
const COMPRESSED_BYTES_MAX: usize = 512 * 1_024;
/// Compression level for a body that many clients share.
const SHARED_EFFORT: u32 = 6;

/// A response body that is not yet encoded. The response carries it until [`negotiate`] chooses the encoding.
#[derive(Clone)]
pub(super) struct TaggedBody {
    plain: Bytes,
    gzip: Option<Bytes>,
    digest: String,
}

impl TaggedBody {
    pub(super) fn new(plain: Bytes) -> Self {
        let digest = hex(Sha256::digest(&plain).get(..16).unwrap_or_default());
        Self { plain, gzip: None, digest }
    }

    pub(super) fn precompressed(self) -> Self {
        Self { gzip: packing::gzip(&self.plain, SHARED_EFFORT).map(Bytes::from), ..self }
    }

    pub(super) fn respond(self, pinned: ViewStamp) -> Response {
        let mut response = Response::new(self.plain.clone().into());
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        self.tag(&mut response, "");
        response.extensions_mut().insert(pinned);
        let small = self.plain.len() < COMPRESSED_BYTES_MIN;
        if !small && (self.gzip.is_some() || self.plain.len() <= COMPRESSED_BYTES_MAX) {
            response.headers_mut().insert(VARY, HeaderValue::from_static("Accept-Encoding"));
            response.extensions_mut().insert(self);
        }
        response
    }

    fn tag(&self, response: &mut Response, suffix: &str) {
        if let Ok(tag) = HeaderValue::try_from(format!("\"{}{suffix}\"", self.digest)) {
            response.headers_mut().insert(ETAG, tag);
        }
    }
}

/// Compresses the answer if the client accepts gzip.
pub(super) fn negotiate(response: &mut Response, accepts_gzip: bool) {
    let slot = response.extensions_mut().remove::<DownloadSlot>().map(|slot| slot.0);
    let Some(body) = response.extensions_mut().remove::<TaggedBody>().filter(|_| accepts_gzip) else {
        return;
    };
    let Some(gzip) =
        body.gzip.clone().or_else(|| packing::gzip(&body.plain, packing::QUICK_EFFORT).map(Bytes::from))
    else {
        return;
    };
    body.tag(response, "-gz");
    response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(gzip.len()));
    *response.body_mut() = with_guard(gzip.into(), slot);
}
