//! The `https` listener: the routes of `public` and `officer` under one origin.
//!
//! Invariant: a request reaches the officers' threads only with a session, or at a limited rate.
//! Public pages never render there (P8 in `docs/start/promises.md`).

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use api_contract::error::{Code, Problem};
use api_contract::limits::READS_PER_ADDRESS_MAX;
use api_contract::routes::OfficerCall;
use api_http::address::client_address;
use api_http::{
    AddressCounters, ConnectionLane, Lane, Pacer, Ready, ReadyBody, ReadyRequest, RequestBody, run_on,
};
use api_reads::slots::address_busy;
use api_site::publisher::Front;
use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::http::header::{AUTHORIZATION, CONNECTION, STRICT_TRANSPORT_SECURITY};
use axum::http::{HeaderMap, HeaderValue, Method, Request, Uri};
use axum::response::{IntoResponse as _, Response};
use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use tower::Service;

use super::access::is_below;
use super::anonymous::{OfficerService, on_readers};
use super::{Api, RequestId, health, officer, public};
use crate::auth;

/// One year. Subdomains are left out, because other services may use them.
const HSTS: &str = "max-age=31536000";
/// The paths that only officers' routes serve, although a request for them may have no token.
const OFFICERS_PATHS: [&str; 4] = ["/entri", "/meja", "/lapor", "/api/v1/me"];

/// Passes each request to the public routes or to the officers' routes.
#[derive(Clone)]
pub struct OriginService(Arc<Routes>);

struct Routes {
    api: Api,
    public: Front<Router>,
    officer: OfficerService,
    officers_runtime: Handle,
    known_runtime: Handle,
    has_seen_session: AtomicBool,
    /// The queues of requests for the officers' routes that show no valid session. A flood of one kind delays no other.
    health_checks: Queue,
    sign_ins: Queue,
    from_known_addresses: Queue,
    others: Queue,
}

/// Limits the rate of requests, and the number that one address may have waiting.
#[derive(Default)]
struct Queue {
    pacer: Pacer,
    waiting: AddressCounters,
}

impl Queue {
    async fn wait(&self, address: IpAddr) -> Result<(), Problem> {
        let _share = self.waiting.enter(address, READS_PER_ADDRESS_MAX).ok_or_else(address_busy)?;
        self.pacer.wait(address, 0).await;
        Ok(())
    }
}

impl OriginService {
    /// The runtimes are those of [`Lane::Priority`] and [`Lane::Known`].
    pub fn new(api: &Api, officers_runtime: Handle, known_runtime: Handle) -> Self {
        Self(Arc::new(Routes {
            api: api.clone(),
            public: Front::new(Arc::clone(&api.0.publisher), public::router(api)),
            officer: OfficerService::new(api, officer::router(api)),
            officers_runtime,
            known_runtime,
            has_seen_session: AtomicBool::new(false),
            health_checks: Queue::default(),
            sign_ins: Queue::default(),
            from_known_addresses: Queue::default(),
            others: Queue::default(),
        }))
    }

    /// Whether a signed-in client has called the officers' routes since the last call of this function.
    pub fn take_session_activity(&self) -> bool {
        self.0.has_seen_session.swap(false, Ordering::Relaxed)
    }
}

fn is_for_officers(method: &Method, path: &str, has_token: bool) -> bool {
    let is_public_method = match *method {
        Method::GET | Method::HEAD => true,
        // A CORS preflight never has a token.
        Method::OPTIONS => path != OfficerCall::UploadAttachment.route().path,
        _ => false,
    };
    has_token || !is_public_method || OFFICERS_PATHS.iter().any(|root| is_below(path, root))
}

/// Whether this is a request of the entry app with credentials that no other follows: the sign-in, the worker's script
/// or its copy of the page, or a module that is loaded later.
///
/// Browsers give such requests a connection of their own. It is closed, so that the app can reach another machine with a
/// new one when its usual connection is silent (`server.js`).
fn ends_spare_connection(uri: &Uri, headers: &HeaderMap) -> bool {
    match uri.path().strip_prefix("/entri/") {
        None => uri.query() == Some("app=entry"),
        Some("") => headers.get("sec-fetch-dest").is_some_and(|destination| destination == "empty"),
        Some(file) => file == "sw.js" || file.ends_with("/sms.js") || uri.query().is_some(),
    }
}

impl Routes {
    async fn answer(&self, request: Request<RequestBody>) -> Response {
        let lane = request.extensions().get::<ConnectionLane>().cloned();
        let path = request.uri().path();
        let is_for_officers = if path == health::READY {
            // The listener is ready if both kinds of routes are. The first that is not gives the answer.
            self.api.0.ports.operations.ready_public().iter().all(|check| check.failure.is_none())
        } else {
            is_for_officers(request.method(), path, request.headers().contains_key(AUTHORIZATION))
        };
        if !is_for_officers && let Some(lane) = &lane {
            lane.mark_reader();
        }
        let lane = lane.map_or(Lane::New, |lane| lane.get());
        if is_for_officers {
            self.for_officer(request, lane).await
        } else {
            self.for_reader(request, lane).await
        }
    }

    /// The queue in which a request for the officers' routes must wait; `None` for a client with a session.
    fn queue(&self, request: &Request<RequestBody>, lane: Lane) -> Option<&Queue> {
        let (headers, path) = (request.headers(), request.uri().path());
        if lane == Lane::Priority || auth::has_local_session(self.api.0.ports.queries.as_ref(), headers) {
            api_http::promote(request.extensions());
            self.has_seen_session.store(true, Ordering::Relaxed);
            None
        } else if path == health::READY {
            Some(&self.health_checks)
        } else if lane == Lane::Known {
            Some(&self.from_known_addresses)
        } else if path == OfficerCall::SignIn.route().path {
            Some(&self.sign_ins)
        } else {
            Some(&self.others)
        }
    }

    async fn for_officer(&self, request: Request<RequestBody>, lane: Lane) -> Response {
        let address = client_address(request.extensions());
        if let Some(queue) = self.queue(&request, lane)
            && let Err(problem) = queue.wait(address).await
        {
            return problem.respond(&RequestId::new().0);
        }
        let mut routes = self.officer.clone();
        let handler = async move { routes.call(request).await.into_response() };
        // A handler may start tasks that all officers share, so it must never run on a readers' thread.
        if Handle::current().id() == self.officers_runtime.id() {
            return handler.await;
        }
        let response = run_on(&self.officers_runtime, handler).await;
        response.unwrap_or_else(|| Problem::new(Code::Overloaded).respond(&RequestId::new().0))
    }

    async fn for_reader(&self, request: Request<RequestBody>, lane: Lane) -> Response {
        let (address, mut routes) = (client_address(request.extensions()), self.public.clone());
        let handler = async move {
            let Ok(response) = routes.call(request).await;
            response.map(Body::new)
        };
        if lane == Lane::Priority {
            let response = on_readers(&self.api, handler).await;
            self.api.0.anonymous.wait(address, response.body().size_hint().lower()).await;
            response
        } else if Handle::current().id() == self.known_runtime.id() {
            // The connection is leaving this thread, but the task of an HTTP/2 stream stays.
            on_readers(&self.api, handler).await
        } else {
            handler.await
        }
    }
}

impl Service<Request<RequestBody>> for OriginService {
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, _context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<RequestBody>) -> Self::Future {
        let routes = Arc::clone(&self.0);
        Box::pin(async move {
            let is_last = ends_spare_connection(request.uri(), request.headers());
            let mut response = routes.answer(request).await;
            if is_last {
                response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            }
            response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, HeaderValue::from_static(HSTS));
            Ok(response)
        })
    }
}

impl Ready for OriginService {
    fn answer(&self, request: &ReadyRequest<'_>, head: &mut Vec<u8>) -> Option<ReadyBody> {
        if is_for_officers(&Method::GET, request.path, request.values("authorization").next().is_some()) {
            return None;
        }
        let body = Ready::answer(&*self.0.api.0.publisher, request, head)?;
        // Replace the empty line that ends the head.
        head.truncate(head.len() - "\r\n".len());
        for part in ["strict-transport-security: ", HSTS, "\r\n\r\n"] {
            head.extend_from_slice(part.as_bytes());
        }
        Some(body)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn officers_get_writes_tokens_and_their_apps_and_readers_the_rest() {
        let results = "/api/v1/results/ppwp/0";
        for (method, path, has_token, expected) in [
            (Method::GET, "/", false, false),
            (Method::HEAD, results, false, false),
            (Method::OPTIONS, results, false, false),
            (Method::GET, "/mejaku/0", false, false),
            (Method::GET, "/api/v1/attachments/ab", false, false),
            (Method::GET, results, true, true),
            (Method::POST, "/api/v1/session", false, true),
            (Method::OPTIONS, "/api/v1/attachments", false, true),
            (Method::GET, "/entri", false, true),
            (Method::GET, "/meja/akun", false, true),
            (Method::GET, "/lapor/1/ppwp", false, true),
            (Method::GET, "/api/v1/me/stations", false, true),
        ] {
            assert_eq!(is_for_officers(&method, path, has_token), expected, "{method} {path}");
        }
    }
}
