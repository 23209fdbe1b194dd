//! The short path of `PUT /tallies` and `POST /batches`: no router, no layers, no span and no tree of JSON values.
//!
//! Invariant: it calls the same envelope, authentication and handlers as the router, so both refuse alike. While debug
//! logs or traces are on, every request takes the router, which has the span that they need.

use std::convert::Infallible;
use std::task::{Context, Poll};

use api_contract::error::Problem;
use api_contract::routes::OfficerCall;
use api_http::address::client_address;
use axum::body::{Body, Bytes, HttpBody};
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::{BoxError, Router};
use futures_util::future::BoxFuture;
use tally::ids::ContestId;
use tally::region::StationCode;
use tower::Service;

use super::precheck::Parser;
use super::{Api, HandlerState, Listener, RequestId, anonymous, batches, envelope, health, officer, tallies};

/// The service of the `officer` listener: its router, with a short path for forms in front of it.
#[derive(Clone)]
pub struct OfficerService {
    state: HandlerState,
    router: Router,
}

// Taken from the table of routes at compile time, so that matching a request costs only a few comparisons.
const FORM_METHOD: Method = OfficerCall::PutTally.route().verb.method();
const FORM_PREFIX: &str = OfficerCall::PutTally.route().prefix();
const BATCH_METHOD: Method = OfficerCall::SubmitBatch.route().verb.method();
const BATCH_PATH: &str = OfficerCall::SubmitBatch.route().path;

/// A request that takes the short path.
enum Call {
    Form { contest: ContestId, station: String },
    Batch,
}

impl Call {
    fn of(method: &Method, path: &str) -> Option<Self> {
        if method != FORM_METHOD {
            return (method == BATCH_METHOD && path == BATCH_PATH).then_some(Self::Batch);
        }
        let (contest, station) = path.strip_prefix(FORM_PREFIX)?.split_once('/')?;
        StationCode::parse(station)?;
        Some(Self::Form { contest: ContestId::parse(contest)?, station: station.to_owned() })
    }

    async fn handle(
        self,
        state: &HandlerState,
        id: &RequestId,
        request: Request,
    ) -> Result<Response, Problem> {
        let caller = officer::authenticate(state, request.headers()).await?;
        let address = client_address(request.extensions());
        let handled = match self {
            Self::Form { contest, station } => {
                tallies::write(state, &caller, (contest.as_str(), &station), request, Parser::PlainFirst)
                    .await
            }
            Self::Batch => Box::pin(batches::write(state, &caller, id, request, Parser::PlainFirst)).await,
        };
        let response = handled.into_response();
        officer::audit_denial(state, &response, &caller.account.username, address);
        Ok(response)
    }
}

impl OfficerService {
    pub fn new(api: &Api) -> Self {
        Self { state: HandlerState::new(api, Listener::Officer), router: officer::router(api) }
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
        let call = Call::of(request.method(), request.uri().path());
        let (state, request) = (self.state.clone(), request.map(Body::new));
        let address = client_address(request.extensions());
        let Some(call) = call.filter(|_| !tracing::enabled!(tracing::Level::DEBUG)) else {
            let path = request.uri().path();
            let (is_public, is_check) = (anonymous::is_public(path), path == health::READY);
            let mut router = self.router.clone();
            let handler = async move { router.call(request).await.into_response() };
            return Box::pin(async move {
                let response =
                    if is_public { anonymous::on_readers(&state.api, handler).await } else { handler.await };
                Ok(anonymous::paced(anonymous::pacer(&state.api, is_check), address, response).await)
            });
        };
        Box::pin(async move {
            let (state, id) = (&state, &RequestId::new());
            let run = |request| async move { call.handle(state, id, request).await.into_response() };
            let response = envelope::around(state, &id.0, request, run).await;
            if response.status() == StatusCode::UNAUTHORIZED {
                state.api.0.anonymous.wait(address, 0).await;
            }
            Ok(response)
        })
    }
}
