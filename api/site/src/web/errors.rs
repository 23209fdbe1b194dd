//! Error responses of the public pages: not found, and retry later.

use std::sync::{Arc, LazyLock};

use api_contract::error::{Code, Problem};
use api_reads::ports::Queries;
use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use http::{HeaderValue, StatusCode, header};

use super::branded::organiser;
use super::notice;
use crate::page::{Kind, Page};

pub(super) const RETRY_AFTER_S: u32 = 2;

pub fn not_found(queries: &dyn Queries) -> Response {
    with_status_404(&notice::NOT_FOUND.of(&organiser(queries)))
}

/// The page that a stranger gets in place of the results of a private count.
pub fn private_count(queries: &dyn Queries) -> Response {
    let mut response = with_status_404(&notice::PRIVATE_COUNT.of(&organiser(queries)));
    *response.status_mut() = StatusCode::FORBIDDEN;
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// The response for an unknown file of an app. No reader sees it, so it needs no organiser.
pub(super) fn file_not_found() -> Response {
    static PAGE: LazyLock<Page> = LazyLock::new(|| Page::plain(Kind::Notice, notice::static_not_found()));
    with_status_404(&PAGE)
}

pub(super) fn with_status_404(page: &Page) -> Response {
    let mut response = page.respond(&http::Method::GET, &http::HeaderMap::new()).map(Body::new);
    *response.status_mut() = StatusCode::NOT_FOUND;
    response
}

/// Handles unknown paths: an HTML page for browsers, a JSON problem for API clients.
pub async fn fallback(queries: Arc<dyn Queries>, request: Request) -> Result<Response, Problem> {
    let program = request.uri().path().starts_with("/api/");
    let accepted = request.headers().get_all(header::ACCEPT);
    let reads_pages =
        accepted.iter().any(|value| value.to_str().is_ok_and(|value| value.contains("text/html")));
    if program || !reads_pages {
        return Err(Problem::new(Code::NotFound));
    }
    let mut response = not_found(&*queries);
    // The response differs between clients, so it must not be cached.
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}

/// The HTTP status for a page that failed to render: 429 or 503, so that the client retries.
pub(crate) fn refusal_status(problem: &Problem) -> StatusCode {
    if problem.code == Code::TooManyRequests {
        StatusCode::TOO_MANY_REQUESTS
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    }
}

pub(super) fn refused(queries: &dyn Queries, problem: &Problem) -> Response {
    let page = notice::UNAVAILABLE.of(&organiser(queries));
    retry_later(&page, refusal_status(problem), problem.retry_after_s.unwrap_or(RETRY_AFTER_S))
}

/// Responds with the page for a temporary error. The response must not be cached.
pub(super) fn retry_later(page: &Page, status: StatusCode, retry_after_s: u32) -> Response {
    let mut response = page.respond(&http::Method::GET, &http::HeaderMap::new()).map(Body::new);
    *response.status_mut() = status;
    response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(retry_after_s));
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
