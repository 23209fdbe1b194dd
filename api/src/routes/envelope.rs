//! The outermost layer of every response: common headers, problem bodies, 304 and metrics.
//!
//! Invariant: every response names its node and log index. A panic in a handler fails only that request.

use std::panic::AssertUnwindSafe;

use api_contract::error::{Code, Problem};
use api_contract::routes::OfficerCall;
use api_desk::bodies;
use api_http::TlsMarker;
use api_http::address::client_address;
use api_site::page::accepts_gzip;
use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::http::header::{
    ACCEPT_ENCODING, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD, ALLOW,
    CACHE_CONTROL, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, ETAG, IF_NONE_MATCH, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use futures_util::FutureExt as _;
use tokio::time::Instant;
use tracing::{Instrument as _, field};

use super::access::PacingExemption;
use super::meters::ResponseSample;
use super::slow::SLOW;
use super::{HandlerState, Listener, PlainTextError, RequestId, ViewStamp, compression};

/// Public responses expire quickly, but caches may serve them while revalidating, and for a day if no node answers.
const PUBLIC_CACHING: &str = "public, max-age=2, stale-while-revalidate=15, stale-if-error=86400";

/// A node counts as partitioned if it returns 503 and has had no contact with a leader for this many milliseconds.
const CUT_OFF_MS: i64 = 1_500;

const KEY: &str = "idempotency-key";

/// The middleware around a router. It opens a tracing span that ties the handlers' log lines to the request. The span
/// records the idempotency key, which identifies the stored outcome on every node.
pub(super) async fn envelope(State(state): State<HandlerState>, request: Request, next: Next) -> Response {
    let id = RequestId::new();
    let (key, method, path) = (key_of(request.headers().get(KEY)), request.method(), request.uri().path());
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    let scheme = if request.extensions().get::<TlsMarker>().is_some() { "https" } else { "http" };
    let span =
        tracing::info_span!("request", id = %id.0, key, %method, scheme, path, route, status = field::Empty);
    let run = |mut request: Request| {
        request.extensions_mut().insert(id.clone());
        next.run(request).instrument(span.clone())
    };
    let response = around(&state, &id.0, request, run).await;
    span.record("status", response.status().as_u16());
    response
}

/// Runs the handler, then adds the common headers to its response and records the metrics.
pub(super) async fn around<F: Future<Output = Response>>(
    state: &HandlerState,
    id: &str,
    mut request: Request,
    run: impl FnOnce(Request) -> F,
) -> Response {
    let began = Instant::now();
    let (method, path) = (request.method().clone(), request.uri().path().to_owned());
    let key = request.headers().get(KEY).cloned();
    let client_tags = request.headers().get_all(IF_NONE_MATCH).iter().cloned().collect::<Vec<_>>();
    let gzip = request.headers().get_all(ACCEPT_ENCODING).iter().any(|value| accepts_gzip(value.as_bytes()));
    let reads = matches!(method, Method::GET | Method::HEAD);
    let fresh = request.uri().query().is_some_and(asks_for_freshness);
    let waits = request.uri().query().is_some_and(asks_to_wait);
    // The entry app may come from another host than the node that takes its photos. An upload needs a bearer token and
    // uses no cookie, so any origin may send it.
    let is_upload = state.listener == Listener::Officer && path == OfficerCall::UploadAttachment.route().path;
    let mut response = if state.listener == Listener::Public && !reads {
        let refusal = Problem { allow: Some("GET, HEAD".to_owned()), ..Problem::new(Code::MethodNotAllowed) };
        preflight(&request, "GET, HEAD", "*").unwrap_or_else(|| refusal.respond(id))
    } else if is_upload && let Some(allowed) = preflight(&request, "POST", "Authorization, Content-Type") {
        allowed
    } else {
        let _reservation = (!reads).then(|| open_reservation(state, &mut request));
        let answered = AssertUnwindSafe(run(request)).catch_unwind().await;
        answered.unwrap_or_else(|_| {
            tracing::error!(request = %id, "a handler panicked");
            Problem::new(Code::Internal).respond(id)
        })
    };
    response = with_problem_body(response, id);
    compression::negotiate(&mut response, gzip);
    if reads && response.status() == StatusCode::OK && matches_tag(response.headers(), &client_tags) {
        response = not_modified(response);
    }
    if method == Method::HEAD {
        api_http::without_body(&mut response);
    }
    if fresh {
        // The client asked for fresh data, and a cached copy would not be fresh. Caches must not store this response,
        // even for use in an outage.
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    }
    complete(state, &mut response, id);
    if state.listener == Listener::Public || is_upload {
        response.headers_mut().insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
        response.headers_mut().insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
    }
    let took = (!waits).then(|| began.elapsed());
    let status = response.status();
    if let Some(took) = took.filter(|took| *took >= SLOW)
        && let Some(left_out) = state.api.0.slow.admit(Instant::now())
    {
        let (key, listener, took_ms) = (key_of(key.as_ref()), state.listener.name(), took.as_millis());
        tracing::warn!(request = %id, key, listener, %method, path, status = status.as_u16(), took_ms, left_out, "slow request");
    }
    state.api.0.meters.record_response(state.listener, ResponseSample { status, writes: !reads, took });
    response
}

/// Opens the request's part of the body budget. It lasts while the handler runs, because the parsed body does too.
fn open_reservation(state: &HandlerState, request: &mut Request) -> bodies::Reservation {
    let reservation = state.api.0.bodies.open(client_address(request.extensions()));
    request.extensions_mut().insert(reservation.clone());
    if state.listener == Listener::Ops {
        // Operators share one part. No account has an empty name.
        bodies::charge_to(request.extensions(), "");
    }
    reservation
}

/// The response to a CORS preflight request; `None` for any other request.
fn preflight(request: &Request, methods: &'static str, headers: &'static str) -> Option<Response> {
    let is_preflight =
        request.method() == Method::OPTIONS && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD);
    let allowed = [
        (ACCESS_CONTROL_ALLOW_METHODS, methods),
        (ACCESS_CONTROL_ALLOW_HEADERS, headers),
        (ACCESS_CONTROL_MAX_AGE, "86400"),
    ];
    is_preflight.then(|| (StatusCode::NO_CONTENT, allowed).into_response())
}

/// The request's idempotency key in the format used in logs and stored state: 32 hexadecimal digits, regardless of how
/// the client wrote it.
fn key_of(header: Option<&HeaderValue>) -> Option<String> {
    let key = header?.to_str().ok()?;
    let digits: String = key.chars().filter(char::is_ascii_hexdigit).take(32).collect();
    (digits.len() == 32).then(|| digits.to_ascii_lowercase())
}

/// Whether a query limits staleness or waits for new data. Also true if any parameter name is percent-encoded.
fn asks_for_freshness(query: &str) -> bool {
    const OPTIONS: [&str; 4] = ["consistency", "max_age_ms", "min_index", "wait_ms"];
    let names = query.split('&').map(|pair| pair.split('=').next().unwrap_or_default());
    names.into_iter().any(|name| name.contains('%') || OPTIONS.contains(&name))
}

/// Whether the query string has `min_index` or `wait_ms`, which can make the node wait before it answers.
fn asks_to_wait(query: &str) -> bool {
    ["min_index", "wait_ms"].iter().any(|name| query.contains(name))
}

/// Writes a `Problem` as the response body. Also converts the router's own error responses to problems.
fn with_problem_body(mut response: Response, id: &str) -> Response {
    if let Some(problem) = response.extensions_mut().remove::<Problem>() {
        return replaced(&response, problem.respond(id));
    }
    let failed = response.status().is_client_error() || response.status().is_server_error();
    if !failed || response.extensions().get::<PlainTextError>().is_some() || has_own_body(response.headers())
    {
        return response;
    }
    let code =
        Code::ALL.into_iter().find(|code| code.status() == response.status()).unwrap_or(Code::BadRequest);
    let allow = response.headers().get(ALLOW).and_then(|allow| allow.to_str().ok());
    let allow = allow.map(|allow| allow.split(',').map(str::trim).collect::<Vec<_>>().join(", "));
    replaced(&response, Problem { allow, ..Problem::new(code) }.respond(id))
}

/// Copies the `PacingExemption` to `new`, so that an error response to an officer is not paced as anonymous traffic.
fn replaced(old: &Response, mut new: Response) -> Response {
    if let Some(&mark) = old.extensions().get::<PacingExemption>() {
        new.extensions_mut().insert(mark);
    }
    new
}

/// Whether a response's body comes from a handler. The router's own refusals are either empty or plain text.
fn has_own_body(headers: &HeaderMap) -> bool {
    let kind = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    ["application/", "text/html"].iter().any(|start| kind.starts_with(start))
}

fn matches_tag(headers: &HeaderMap, client_tags: &[HeaderValue]) -> bool {
    let Some(tag) = headers.get(ETAG).and_then(|tag| tag.to_str().ok()) else { return false };
    let strong = tag.trim_start_matches("W/");
    let mut listed =
        client_tags.iter().filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(','));
    listed.any(|one| {
        let one = one.trim();
        one == "*" || one.trim_start_matches("W/") == strong
    })
}

fn not_modified(mut response: Response) -> Response {
    *response.status_mut() = StatusCode::NOT_MODIFIED;
    *response.body_mut() = Body::empty();
    response.headers_mut().remove(CONTENT_TYPE);
    response.headers_mut().remove(CONTENT_LENGTH);
    response
}

fn complete(state: &HandlerState, response: &mut Response, id: &str) {
    let freshness = state.ports().queries.freshness();
    let pinned = response.extensions().get::<ViewStamp>().copied();
    let index = pinned.map_or(freshness.index, |pinned| pinned.index);
    let age_ms = pinned.map_or(freshness.leader_age_ms, |pinned| freshness.age_of(index, pinned.confirmed));
    let fresh = matches!(response.status(), StatusCode::OK | StatusCode::NOT_MODIFIED);
    let is_unavailable = response.status() == StatusCode::SERVICE_UNAVAILABLE;
    let is_cut_off = is_unavailable && !(0..CUT_OFF_MS).contains(&freshness.leader_age_ms);
    let headers = response.headers_mut();
    headers.reserve(8);
    // Close the connection so that the client can fail over. A phone retries on its open connection, and only a new
    // connection can reach another node.
    if state.listener == Listener::Officer && (freshness.draining || is_cut_off) {
        headers.insert(CONNECTION, HeaderValue::from_static("close"));
    }
    headers.insert(const { HeaderName::from_static("rakit-node") }, HeaderValue::from(freshness.node.0));
    headers.insert(const { HeaderName::from_static("rakit-index") }, HeaderValue::from(index));
    headers.insert(const { HeaderName::from_static("rakit-leader-age-ms") }, HeaderValue::from(age_ms));
    // `rakit-draining` makes clients fail over. Omit it on the `ops` listener: operators address a specific node.
    if freshness.draining && state.listener != Listener::Ops {
        headers.insert(const { HeaderName::from_static("rakit-draining") }, HeaderValue::from_static("true"));
    }
    if freshness.demo {
        headers.insert(
            const { HeaderName::from_static("rakit-demo") },
            HeaderValue::from_static(api_contract::demo::NOTICE),
        );
    }
    headers.extend(
        HeaderValue::from_str(id).ok().map(|id| (const { HeaderName::from_static("request-id") }, id)),
    );
    if !headers.contains_key(CACHE_CONTROL) {
        let caching = match state.listener {
            Listener::Public if fresh => PUBLIC_CACHING,
            Listener::Officer if fresh => "private, no-cache",
            Listener::Public | Listener::Officer | Listener::Ops => "no-store",
        };
        headers.insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    }
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logged_idempotency_key_is_lowercase_hex() {
        let logged = |key: &'static str| key_of(Some(&HeaderValue::from_static(key)));
        let digits = "0197f0c1d2e37a4b8c5d6e7f80910a1b";
        assert_eq!(logged("0197F0C1-d2e3-7a4b-8c5d-6e7f80910a1b").as_deref(), Some(digits));
        assert_eq!(logged(digits).as_deref(), Some(digits));
        assert_eq!(logged("short"), None);
        assert_eq!(key_of(None), None);
    }
}
