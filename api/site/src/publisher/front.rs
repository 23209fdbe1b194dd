//! A service in front of the public routes. It serves cacheable pages and forwards all other requests.
//!
//! A response is served here only if it depends on nothing but the method, the path, `Accept-Encoding` and
//! `If-None-Match`.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll};

use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use api_reads::ports::ReadError;
use bytes::Bytes;
use futures_util::future::{BoxFuture, Either};
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, header};
use http_body_util::Full;
use tower::Service;

use super::cache::Publisher;
use super::demand::RenderOutcome;
use super::live;
use super::snapshot::{CachedPage, Moment};
use super::source::Source;
use crate::page::Page;
use crate::web::{self, BrandedPage, NOT_FOUND, UNAVAILABLE};

/// A response body from the cache or from the routes.
pub type FrontBody = http_body_util::Either<Full<Bytes>, axum::body::Body>;

/// Serves the publisher's pages and forwards other requests to `S`.
#[derive(Clone)]
pub struct Front<S> {
    publisher: Arc<Publisher>,
    routes: S,
}

impl<S> Front<S> {
    pub const fn new(publisher: Arc<Publisher>, routes: S) -> Self {
        Self { publisher, routes }
    }
}

type Answer = Result<Response<FrontBody>, Infallible>;

impl<S, B> Service<Request<B>> for Front<S>
where
    S: Service<Request<B>, Response = Response<axum::body::Body>, Error = Infallible>,
    S: Clone + Send + 'static,
    S::Future: Send + 'static,
    B: Send + 'static,
{
    type Response = Response<FrontBody>;
    type Error = Infallible;
    type Future = Either<Ready<Answer>, BoxFuture<'static, Answer>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.routes.poll_ready(context)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        if !matches!(*request.method(), Method::GET | Method::HEAD) {
            return Either::Right(forward(self.routes.call(request)));
        }
        if self.publisher.queries.withheld() {
            let page = matches!(Source::parse(request.uri().path()), Some(Source::Html(_)));
            if !page {
                return Either::Right(forward(self.routes.call(request)));
            }
            let answer = self.publisher.notice(&UNAVAILABLE, StatusCode::SERVICE_UNAVAILABLE, &request);
            return Either::Left(ready(Ok(answer)));
        }
        if let Some(response) = self.publisher.hit(&request, |cached| !cached.is_fallback()) {
            return Either::Left(ready(Ok(response)));
        }
        let source =
            Source::parse(request.uri().path()).filter(|_| !self.publisher.snapshot.load().is_private);
        let Some(source) = source.filter(|source| !source.bypasses_cache(request.uri().query())) else {
            return Either::Right(forward(self.routes.call(request)));
        };
        let publisher = Arc::clone(&self.publisher);
        let address = client_address(request.extensions());
        Either::Right(Box::pin(async move {
            let for_people = matches!(source, Source::Html(_));
            let path = request.uri().path();
            let is_kept = !(source.is_one_of_many() && is_single_use(request.headers()));
            let rendering = || render(&publisher, path, source, is_kept);
            let demanded = publisher.demand.get(path, address, is_kept, rendering).await;
            if matches!(demanded, RenderOutcome::Refused(_))
                && !publisher.queries.withheld()
                && let Some(response) = publisher.hit(&request, |_| true)
            {
                return Ok(response);
            }
            // Answer 404s here too, without forwarding them to the router. The route handler would repeat the lookup on
            // the thread that serves cache hits.
            Ok(match demanded {
                RenderOutcome::Page(cached) => publisher.answer(&cached.page, cached.moment, &request),
                RenderOutcome::Missing if for_people => {
                    publisher.notice(&NOT_FOUND, StatusCode::NOT_FOUND, &request)
                }
                RenderOutcome::Missing => publisher.problem(&Problem::new(Code::NotFound), request.method()),
                RenderOutcome::Refused(problem) if for_people => {
                    publisher.notice(&UNAVAILABLE, web::refusal_status(&problem), &request)
                }
                RenderOutcome::Refused(problem) => publisher.problem(&problem, request.method()),
            })
        }))
    }
}

/// Whether the client asks for a page that is neither cached (RFC 9111, section 5.2.1.5) nor compressed. A client that
/// copies the whole site does so, and then evicts no reader's page.
fn is_single_use(headers: &HeaderMap) -> bool {
    let is_no_store = headers.get(header::CACHE_CONTROL).is_some_and(|value| value == "no-store");
    is_no_store && !headers.contains_key(header::ACCEPT_ENCODING)
}

/// Renders a page after a cache miss, on a blocking thread.
async fn render(publisher: &Arc<Publisher>, path: &str, source: Source, is_kept: bool) -> RenderOutcome {
    let Ok(permit) = Arc::clone(&publisher.demand.renderers).acquire_owned().await else {
        return RenderOutcome::Refused(Problem::new(Code::Overloaded));
    };
    let own = Arc::clone(publisher);
    let count_failure = || publisher.failures.record(path.to_owned(), publisher.snapshot.load().round);
    let path: Box<str> = path.into();
    let rendered = tokio::task::spawn_blocking(move || {
        // Hold the permit until rendering ends, even if all requests were cancelled.
        let _permit = permit;
        let round = own.demand.round();
        let conditions = own.conditions();
        let view = own.public_view()?;
        let rendered = source.render(&*view, conditions)?;
        // Before the first round, 0 would mean that no client has requested the page.
        let read = own.snapshot.load().round.max(1);
        let cached = rendered.map(|rendered| {
            Arc::new(CachedPage::new(source, rendered, conditions, Moment::of(&*view), read))
        });
        if let Some(cached) = cached.as_ref().filter(|_| is_kept) {
            cached.page.compress();
        }
        if is_kept || cached.is_none() {
            own.demand.keep(&path, cached.as_ref(), round);
        }
        Ok::<_, ReadError>(cached)
    });
    match rendered.await {
        Ok(Ok(Some(cached))) => RenderOutcome::Page(cached),
        Ok(Ok(None)) => RenderOutcome::Missing,
        Ok(Err(error)) => {
            if matches!(error, ReadError::Store(_)) {
                count_failure();
            }
            tracing::warn!(%error, "cannot read the state to render a page");
            RenderOutcome::Refused(error.into())
        }
        Err(error) => {
            count_failure();
            tracing::error!(%error, "the page rendering task failed");
            RenderOutcome::Refused(Problem::new(Code::Internal))
        }
    }
}

fn forward(
    answer: impl Future<Output = Result<Response<axum::body::Body>, Infallible>> + Send + 'static,
) -> BoxFuture<'static, Answer> {
    Box::pin(async move { answer.await.map(|response| response.map(http_body_util::Either::Right)) })
}

impl Publisher {
    /// The response from the cache, if the page is cached and `accepts` returns true for it.
    fn hit<B>(&self, request: &Request<B>, accepts: fn(&CachedPage) -> bool) -> Option<Response<FrontBody>> {
        let snapshot = self.snapshot.load();
        let cached = snapshot.pages.get(request.uri().path())?;
        if cached.source.bypasses_cache(request.uri().query()) {
            return None;
        }
        cached.note_read(snapshot.round);
        if !accepts(cached) {
            return None;
        }
        self.hits.fetch_add(1, Ordering::Relaxed);
        Some(self.answer(&cached.page, cached.valid_at(snapshot.moment), request))
    }

    fn answer<B>(&self, page: &Page, moment: Moment, request: &Request<B>) -> Response<FrontBody> {
        let mut response = page.respond(request.method(), request.headers());
        self.add_live(response.headers_mut(), moment);
        response.map(http_body_util::Either::Left)
    }

    /// A JSON problem response with the same headers that the routes would set.
    fn problem(&self, problem: &Problem, method: &Method) -> Response<FrontBody> {
        let mut headers = HeaderMap::new();
        self.add_live(&mut headers, self.snapshot.load().moment);
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
        let id = headers.get(live::REQUEST).and_then(|id| id.to_str().ok()).unwrap_or_default();
        let mut response = problem.respond(id);
        response.headers_mut().extend(headers);
        if method == Method::HEAD {
            api_http::without_body(&mut response);
        }
        response.map(http_body_util::Either::Right)
    }

    fn notice<B>(&self, page: &BrandedPage, status: StatusCode, request: &Request<B>) -> Response<FrontBody> {
        let page = page.of(&self.snapshot.load().organiser);
        let mut headers = request.headers().clone();
        headers.remove(header::IF_NONE_MATCH);
        let mut response = page.respond(request.method(), &headers);
        *response.status_mut() = status;
        if status != StatusCode::NOT_FOUND {
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("2"));
            response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        }
        self.add_live(response.headers_mut(), self.snapshot.load().moment);
        response.map(http_body_util::Either::Left)
    }

    fn add_live(&self, headers: &mut HeaderMap, moment: Moment) {
        let snapshot = self.snapshot.load();
        let freshness = self.queries.freshness();
        let age_ms = freshness.age_of(moment.index, moment.confirmed);
        live::add(headers, &snapshot.node, moment.index, age_ms, freshness, &self.request_ids);
    }
}
