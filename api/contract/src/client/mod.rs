//! The typed client that the `rakit` command and the chaos tests use to talk to a cluster.
//!
//! Invariant: all attempts of a call send the same request with the same key, so a successful call takes effect once.
//! Clock, randomness and sockets come from the [`Transport`].

mod calls;
mod dry_run;
mod retry;
mod transport;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Response, StatusCode};
use parking_lot::RwLock;
use serde::de::DeserializeOwned;

pub use retry::{Backoff, Endpoints, retry_after_s};
pub use transport::{Transport, TransportError};

use crate::error::ProblemBody;
use crate::routes::Route;

/// How long the client avoids a draining node, in milliseconds. Each response that reports the drain restarts this
/// period. The period is short, because a draining node stops within seconds and restarts soon after.
const DRAINING_MS: u64 = 5_000;
/// The pause after a 429. The limits for each address free capacity within a second.
const THROTTLED_PAUSE_MS: u64 = 1_000;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ClientSettings {
    /// Base URLs of the nodes, without a path, such as `https://10.0.0.1:8443`. There must be at least one, and all
    /// must be for the same kind of listener.
    pub endpoints: Vec<String>,
    /// How long one call may take over all its attempts, in milliseconds.
    pub deadline_ms: u64,
    /// Timeout of one attempt in milliseconds. Should exceed the node's own deadline.
    pub attempt_ms: u64,
    /// First backoff before retrying a node, in milliseconds. Doubles with each failure.
    pub backoff_first_ms: u64,
    pub backoff_ms_max: u64,
    /// A call gives up on a node after this many failed attempts.
    pub attempts_max: u32,
    /// How often a call is repeated after a 429, each time with a new deadline.
    pub throttled_retries_max: u32,
}

impl ClientSettings {
    /// Settings that let a call outlast a leader change: 30 s per call, 7 s per attempt, backoff from 50 ms to 2 s.
    pub const fn new(endpoints: Vec<String>) -> Self {
        Self {
            endpoints,
            deadline_ms: 30_000,
            attempt_ms: 7_000,
            backoff_first_ms: 50,
            backoff_ms_max: 2_000,
            attempts_max: u32::MAX,
            throttled_retries_max: 0,
        }
    }
}

/// A request that can be sent to any node and retried.
#[derive(Clone, Debug)]
pub struct Call {
    method: Method,
    path: String,
    headers: HeaderMap,
    body: Bytes,
    /// Overrides the attempt timeout for slow calls.
    attempt_ms: Option<u64>,
}

/// A response value with metadata from its headers.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CallResponse<V> {
    pub value: V,
    pub status: u16,
    /// Whether the node replayed the stored outcome of this idempotency key.
    pub replay: bool,
    /// Log index that the node had applied.
    pub index: Option<u64>,
    pub node: Option<u64>,
    pub attempts: u32,
}

/// The error of an attempt that timed out.
pub const NO_ANSWER: &str = "no answer in time";

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum ClientError {
    /// A node refused the request. It is not retried; the caller must change it.
    #[error("{} ({}): {}", .0.title, .0.code, .0.detail)]
    Refused(Box<ProblemBody>),
    /// No node answered in time. A write may or may not be stored; retry with the same key to find out.
    #[error("no node answered within the deadline after {attempts} attempts; last: {last}")]
    Unavailable {
        attempts: u32,
        /// The error of the last attempt.
        last: String,
        /// The problem body of the error in `last`, if a node sent one.
        problem: Option<Box<ProblemBody>>,
    },
    /// The response violates the contract, or the request could not be built.
    #[error("API contract violation: {0}")]
    Malformed(String),
}

impl ClientError {
    /// The stable code of a refusal.
    pub fn code(&self) -> Option<&str> {
        match self {
            Self::Refused(problem) => Some(&problem.code),
            Self::Unavailable { .. } | Self::Malformed(_) => None,
        }
    }
}

pub struct Client<T: Transport + ?Sized> {
    transport: Arc<T>,
    settings: ClientSettings,
    /// The node that answered last.
    preferred: AtomicUsize,
    /// For each node, the time until which it counts as draining, on the clock of [`Transport::now_ms`].
    draining_until_ms: Vec<AtomicU64>,
    token: RwLock<Option<String>>,
    /// Whether any node has ever answered, which shows that the client is configured correctly.
    connected: AtomicBool,
}

impl Call {
    pub fn new(method: Method, path: impl Into<String>) -> Self {
        Self { method, path: path.into(), headers: HeaderMap::new(), body: Bytes::new(), attempt_ms: None }
    }

    /// A call of `operation`. `values` fill the parameters of its path.
    pub fn of(operation: impl Into<&'static Route>, values: &[&str]) -> Self {
        let route = operation.into();
        Self::new(route.verb.method(), route.path_with(values))
    }

    fn with_query(self, query: Option<String>) -> Self {
        let Some(query) = query else { return self };
        let separator = if self.path.contains('?') { '&' } else { '?' };
        Self { path: format!("{}{separator}{query}", self.path), ..self }
    }

    pub fn with_json<B: serde::Serialize>(mut self, body: &B) -> Result<Self, ClientError> {
        let body = serde_json::to_vec(body).map_err(malformed)?;
        self.body = body.into();
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        Ok(self)
    }

    #[must_use]
    pub fn with_bytes(mut self, media_type: &'static str, bytes: Bytes, attempt_ms: u64) -> Self {
        self.body = bytes;
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        self.attempt_ms = Some(attempt_ms);
        self
    }

    #[must_use]
    pub fn with_attempt_ms(self, attempt_ms: u64) -> Self {
        Self { attempt_ms: Some(attempt_ms), ..self }
    }

    pub fn with_header(mut self, name: &'static str, value: &str) -> Result<Self, ClientError> {
        let value = HeaderValue::from_str(value).map_err(malformed)?;
        self.headers.insert(HeaderName::from_static(name), value);
        Ok(self)
    }

    pub fn with_key(self, key: uuid::Uuid) -> Result<Self, ClientError> {
        self.with_header("idempotency-key", &key.hyphenated().to_string())
    }

    /// Makes the call conditional on the stored form's revision (`If-Match`).
    fn with_revision(self, revision: u32) -> Result<Self, ClientError> {
        self.with_header("if-match", &format!("\"{revision}\""))
    }

    fn decode<V: DeserializeOwned>(&self, response: &Response<Bytes>) -> Result<V, ClientError> {
        serde_json::from_slice(response.body()).map_err(|error| malformed(format!("{}: {error}", self.path)))
    }
}

impl<T: Transport + ?Sized> Client<T> {
    pub fn new(transport: Arc<T>, settings: ClientSettings) -> Self {
        let draining_until_ms = settings.endpoints.iter().map(|_| AtomicU64::new(0)).collect();
        let (preferred, token) = (AtomicUsize::new(0), RwLock::new(None));
        Self { transport, settings, preferred, draining_until_ms, token, connected: AtomicBool::new(false) }
    }

    /// Makes the next call try the endpoint at `position` first, unless it is draining. By default, a call starts at
    /// the endpoint that answered last.
    pub fn begin_at(&self, position: usize) {
        self.preferred.store(position, Ordering::Relaxed);
    }

    pub fn transport(&self) -> Arc<T> {
        Arc::clone(&self.transport)
    }

    pub fn set_token(&self, token: Option<String>) {
        *self.token.write() = token;
    }

    pub fn token(&self) -> Option<String> {
        self.token.read().clone()
    }

    /// Tries the nodes in turn until one answers, and decodes the JSON response.
    pub async fn call<V: DeserializeOwned>(&self, call: &Call) -> Result<CallResponse<V>, ClientError> {
        let (response, attempts) = self.send(call).await?;
        Ok(call_response(&response, call.decode(&response)?, attempts))
    }

    /// Like [`Self::call`], for non-JSON responses.
    pub async fn call_for_bytes(&self, call: &Call) -> Result<CallResponse<Bytes>, ClientError> {
        let (response, attempts) = self.send(call).await?;
        let bytes = response.body().clone();
        Ok(call_response(&response, bytes, attempts))
    }

    /// Like [`Self::call`], for answers without a body.
    pub async fn call_without_result(&self, call: &Call) -> Result<CallResponse<()>, ClientError> {
        let (response, attempts) = self.send(call).await?;
        Ok(call_response(&response, (), attempts))
    }

    /// Like [`Self::call`], but returns `None` for 202 (result not ready yet).
    pub async fn call_if_there<V: DeserializeOwned>(&self, call: &Call) -> Result<Option<V>, ClientError> {
        let (response, _) = self.send(call).await?;
        if response.status() == StatusCode::ACCEPTED {
            return Ok(None);
        }
        call.decode(&response).map(Some)
    }

    /// Retries a call while nodes respond with 500, 502, 503 or 504. Any other 4xx or 5xx status is returned as an
    /// error.
    pub async fn send(&self, call: &Call) -> Result<(Response<Bytes>, u32), ClientError> {
        let (response, attempts) = self.send_for_any(call).await?;
        let (status, body) = (response.status(), response.body());
        if status.is_client_error() || status.is_server_error() {
            return Err(refusal(status, body));
        }
        Ok((response, attempts))
    }

    /// Like [`Self::send`], but returns a refusal as a response. For HTML pages, whose errors have no problem body.
    pub async fn send_for_any(&self, call: &Call) -> Result<(Response<Bytes>, u32), ClientError> {
        let transport = self.transport.as_ref();
        let attempt_ms = call.attempt_ms.unwrap_or(self.settings.attempt_ms);
        let deadline = || transport.now_ms().saturating_add(self.settings.deadline_ms.max(attempt_ms));
        let mut ends_ms = deadline();
        let mut throttled_retries_left = self.settings.throttled_retries_max;
        let draining = self.draining_until_ms.iter().map(|until_ms| until_ms.load(Ordering::Relaxed));
        let mut endpoints =
            Endpoints::new(&self.settings, self.preferred.load(Ordering::Relaxed)).draining_until(draining);
        let mut attempts = 0_u32;
        // The next three variables record errors, one of which is reported if the deadline passes. A node's error
        // response (`answer`) takes priority, because it is more informative than a timeout.
        let (mut last, mut answer, mut permanent) = ("nothing was sent".to_owned(), None, None);
        loop {
            let now_ms = transport.now_ms();
            let Some((position, wait_ms)) = endpoints.next(now_ms) else {
                return Err(malformed("no endpoints are set"));
            };
            if now_ms.saturating_add(wait_ms) >= ends_ms {
                let last = answer.as_ref().map(ClientError::to_string).or(permanent).unwrap_or(last);
                let problem =
                    if let Some(ClientError::Refused(problem)) = answer { Some(problem) } else { None };
                return Err(ClientError::Unavailable { attempts, last, problem });
            }
            if wait_ms > 0 {
                transport.pause(wait_ms).await;
            }
            attempts += 1;
            let left_ms = ends_ms.saturating_sub(transport.now_ms()).min(attempt_ms);
            let outcome = self.attempt(call, position, left_ms).await?;
            self.connected.fetch_or(outcome.is_ok(), Ordering::Relaxed);
            let server_delay_s = match outcome {
                Ok(response)
                    if response.status() == StatusCode::TOO_MANY_REQUESTS && throttled_retries_left > 0 =>
                {
                    throttled_retries_left -= 1;
                    transport.pause(THROTTLED_PAUSE_MS).await;
                    ends_ms = deadline();
                    continue;
                }
                Ok(response) if !is_node_failure(response.status()) => {
                    self.preferred.store(position, Ordering::Relaxed);
                    self.note_draining(position, response.headers());
                    return Ok((response, attempts));
                }
                Ok(response) => {
                    answer = Some(refusal(response.status(), response.body()));
                    retry_after_s(response.headers())
                }
                Err(error) => {
                    last = error.to_string();
                    permanent = permanent.or_else(|| error.permanent.then(|| last.clone()));
                    0
                }
            };
            endpoints.failed(position, transport.now_ms(), server_delay_s, transport.random());
            if let Some(last) =
                permanent.take_if(|_| endpoints.all_failed() && !self.connected.load(Ordering::Relaxed))
            {
                return Err(ClientError::Unavailable { attempts, last, problem: None });
            }
        }
    }

    /// Records that a node is draining, if its response says so. Later calls then prefer other nodes instead of
    /// awaiting its restart.
    fn note_draining(&self, position: usize, headers: &HeaderMap) {
        if headers.contains_key("rakit-draining")
            && let Some(until_ms) = self.draining_until_ms.get(position)
        {
            until_ms.store(self.transport.now_ms() + DRAINING_MS, Ordering::Relaxed);
        }
    }

    /// One attempt at one node. The outer error means that the request itself is invalid.
    async fn attempt(
        &self,
        call: &Call,
        position: usize,
        limit_ms: u64,
    ) -> Result<Result<Response<Bytes>, TransportError>, ClientError> {
        let base = self.settings.endpoints.get(position).map_or("", |base| base.trim_end_matches('/'));
        let mut request = Request::builder()
            .method(call.method.clone())
            .uri(format!("{base}{}", call.path))
            .body(call.body.clone())
            .map_err(malformed)?;
        *request.headers_mut() = call.headers.clone();
        if let Some(token) = self.token() {
            let value = HeaderValue::from_str(&format!("Bearer {token}")).map_err(malformed)?;
            request.headers_mut().insert(AUTHORIZATION, value);
        }
        let sent = self.transport.send(base, request);
        let limit = self.transport.pause(limit_ms);
        Ok(match futures_util::future::select(sent, limit).await {
            futures_util::future::Either::Left((answer, _)) => answer,
            futures_util::future::Either::Right(_) => Err(TransportError::new(NO_ANSWER)),
        })
    }
}

/// Whether the status means a failure of the node, not an error in the request. A retry on any node may then succeed.
fn is_node_failure(status: StatusCode) -> bool {
    matches!(
        status,
        StatusCode::INTERNAL_SERVER_ERROR
            | StatusCode::BAD_GATEWAY
            | StatusCode::SERVICE_UNAVAILABLE
            | StatusCode::GATEWAY_TIMEOUT
    )
}

fn malformed(cause: impl std::fmt::Display) -> ClientError {
    ClientError::Malformed(cause.to_string())
}

fn refusal(status: StatusCode, body: &Bytes) -> ClientError {
    match serde_json::from_slice::<ProblemBody>(body) {
        Ok(problem) => ClientError::Refused(Box::new(problem)),
        Err(_) => ClientError::Malformed(format!("status {status} without a problem body")),
    }
}

fn call_response<V>(response: &Response<Bytes>, value: V, attempts: u32) -> CallResponse<V> {
    let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    CallResponse {
        value,
        status: response.status().as_u16(),
        replay: header("idempotent-replay") == Some("true"),
        index: header("rakit-index").and_then(|text| text.parse().ok()),
        node: header("rakit-node").and_then(|text| text.parse().ok()),
        attempts,
    }
}
