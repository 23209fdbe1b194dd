//! Keeps anonymous requests from delaying form submissions on the `officer` listener (P8 in `docs/start/promises.md`).
//!
//! Invariant: a handler runs on the threads that serve officers only if it needs an account or does a fixed amount of
//! work. Responses to anonymous requests are paced, that is, delayed when they exceed a rate limit. A response is not
//! paced if the node could not check the request's token.

use std::convert::Infallible;
use std::task::{Context, Poll};

use api_contract::error::{Code, Problem};
use api_http::address::client_address;
use axum::body::{Body, Bytes, HttpBody};
use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{BoxError, Router};
use futures_util::future::BoxFuture;
use tower::Service;

use super::access::{PacingExemption, is_public};
use super::{Api, HandlerState, Listener, health, short_path};

/// Runs a handler on the thread that serves the public pages. Dropping the future cancels the handler.
pub(super) async fn on_readers(
    api: &Api,
    handler: impl Future<Output = Response> + Send + 'static,
) -> Response {
    let Some(readers) = &api.0.readers else { return handler.await };
    // The task is cancelled if the thread for public pages has stopped. That happens when the node shuts down.
    api_http::run_on(readers, handler).await.unwrap_or_else(|| Problem::new(Code::Overloaded).into_response())
}

/// Wraps the `officer` listener's router. Serves public pages on the readers' thread, and rate-limits responses.
#[derive(Clone)]
pub struct OfficerService {
    state: HandlerState,
    router: Router,
}

impl OfficerService {
    pub fn new(api: &Api, router: Router) -> Self {
        Self { state: HandlerState::new(api, Listener::Officer), router }
    }
}

impl<B> Service<Request<B>> for OfficerService
where
    B: HttpBody<Data = Bytes> + Send + 'static,
    B::Error: Into<BoxError>,
{
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, _context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let Self { state, mut router } = self.clone();
        let request = request.map(Body::new);
        let (address, path) = (client_address(request.extensions()), request.uri().path());
        if let Some(names) = short_path::names(&request) {
            return Box::pin(async move {
                let response = short_path::put(&state, names, request).await;
                if response.status() == StatusCode::UNAUTHORIZED {
                    state.api.0.anonymous.wait(address, 0).await;
                }
                Ok(response)
            });
        }
        let (is_public, is_check) = (is_public(path), path == health::READY);
        let handler = async move { router.call(request).await.into_response() };
        Box::pin(async move {
            let api = &state.api;
            let response = if is_public { on_readers(api, handler).await } else { handler.await };
            if response.extensions().get::<PacingExemption>().is_none() {
                // Health checks have their own queue. Otherwise they would time out behind large pages during a flood
                // of requests, and the officers' load balancer would drop every node.
                let pacer = if is_check { &api.0.health_checks } else { &api.0.anonymous };
                let bytes = response.body().size_hint().lower();
                pacer.wait(address, bytes).await;
            }
            Ok(response)
        })
    }
}
