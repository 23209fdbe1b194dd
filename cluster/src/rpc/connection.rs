//! A connection to one peer for one purpose. It connects on demand and reconnects after a failure.
//!
//! Invariant: at most one connect attempt runs at a time, with bounded backoff after a failure. Repeated unanswered
//! calls reset the connection, because a dead link reports no error.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared};
use http::{HeaderValue, Request, StatusCode, Uri};
use hyper::client::conn::http2::SendRequest;
use hyper_util::rt::{TokioIo, TokioTimer};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::body::{Frames, PeerBody, collect};
use super::clones::Runs;
use super::identity::{self, NewestEpoch};
use super::reach::Reach;
use super::route::Route;
use crate::dial::{BoxedIo, Dial, Purpose};
use crate::member::{Member, MemberRole};
use crate::runtime::{self, Executor, Instant};
use crate::simulation;

const CONNECT_DEADLINE: Duration = Duration::from_secs(2);
const RETRY_MS_MIN: u64 = 20;
const RETRY_MS_MAX: u64 = 200;
const KEEP_ALIVE: Duration = Duration::from_secs(1);
const UNANSWERED_MAX: u32 = 8;
/// HTTP/2 window. A receiver returns credit only after it has read up to half of it, so this keeps 8 MiB in flight.
pub(crate) const WINDOW_BYTES: u32 = 16 * 1024 * 1024;
/// When a peer refuses a call, its error text is truncated to this many bytes.
const REFUSAL_BYTES_MAX: usize = 1_000;

#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum PeerError {
    /// There is no connection; the request was not sent.
    #[error("not connected: {0}")]
    Unreachable(String),
    /// The peer refused before doing anything.
    #[error("refused: {0}")]
    Refused(String),
    /// The deadline passed. The peer may have executed the request.
    #[error("no answer in time")]
    Timeout,
    /// The connection or the response broke. The peer may have executed the request.
    #[error("broken: {0}")]
    Broken(String),
}

impl PeerError {
    pub(crate) fn broken(error: impl std::fmt::Display) -> Self {
        Self::Broken(error.to_string())
    }

    /// Whether it is certain that the peer did not execute the request.
    pub(crate) const fn not_sent(&self) -> bool {
        matches!(self, Self::Unreachable(_) | Self::Refused(_))
    }
}

type Sender = SendRequest<PeerBody>;
type Connecting = Shared<BoxFuture<'static, Result<Sender, PeerError>>>;

#[derive(Default)]
struct State {
    address: String,
    sender: Option<Sender>,
    connecting: Option<Connecting>,
    /// Number of consecutive failed connect attempts. Capped once the backoff has reached its maximum.
    failures: u32,
    /// When the backoff ends, and why the last connect attempt failed. Until then, calls fail with that error.
    retry_at: Option<(Instant, PeerError)>,
    unanswered: u32,
}

/// State that is read from the headers of the peers' answers. All links share it.
pub(crate) struct PeerHeaders {
    pub(crate) newest_epoch: NewestEpoch,
    pub(crate) runs: Runs,
    pub(crate) reach: Reach,
}

/// A lazily connected HTTP/2 client for one peer and purpose.
pub(crate) struct Link {
    peer: Member,
    purpose: Purpose,
    envelope: HeaderValue,
    dial: Arc<dyn Dial>,
    headers: Arc<PeerHeaders>,
    state: Mutex<State>,
}

impl Link {
    pub(crate) fn new(
        peer: Member,
        purpose: Purpose,
        envelope: HeaderValue,
        dial: Arc<dyn Dial>,
        headers: Arc<PeerHeaders>,
    ) -> Self {
        let state = State { address: peer.peer_address.clone(), ..State::default() };
        Self { peer, purpose, envelope, dial, headers, state: Mutex::new(state) }
    }

    pub(crate) const fn peer(&self) -> &Member {
        &self.peer
    }

    /// Whether this link connects to `peer`: both the id and the incarnation must match.
    pub(crate) fn is_to(&self, peer: &Member) -> bool {
        self.peer.id == peer.id && self.peer.incarnation == peer.incarnation
    }

    /// Switches to `address`, and drops a connection to any other address.
    pub(crate) fn set_address(&self, address: &str) {
        let mut state = self.state.lock();
        if state.address != address {
            *state = State { address: address.to_owned(), ..State::default() };
        }
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.state.lock().sender.as_ref().is_some_and(|sender| !sender.is_closed())
    }

    pub(crate) async fn call(
        &self,
        route: Route,
        frame: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, PeerError> {
        let unanswered = CallGuard { link: self, answered: false };
        let result = runtime::timeout(deadline, self.exchange(route, frame)).await;
        unanswered.record(result.unwrap_or(Err(PeerError::Timeout)))
    }

    /// Like [`Self::call`], except on cancellation: `call` records a cancelled request as unanswered, and this does
    /// not.
    pub(crate) async fn ask(
        &self,
        route: Route,
        frame: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, PeerError> {
        let result = runtime::timeout(deadline, self.exchange(route, frame)).await;
        CallGuard { link: self, answered: false }.record(result.unwrap_or(Err(PeerError::Timeout)))
    }

    /// Opens a stream of frames in both directions. Frames that `frames` already holds travel with the request.
    pub(crate) async fn open(
        &self,
        route: Route,
        frames: mpsc::Receiver<Bytes>,
        deadline: Duration,
    ) -> Result<Frames, PeerError> {
        let unanswered = CallGuard { link: self, answered: false };
        let opened = runtime::timeout(deadline, self.request(route, PeerBody::Stream(frames))).await;
        unanswered.record(opened.unwrap_or(Err(PeerError::Timeout))).map(Frames::new)
    }

    /// Drops the connection. Calls in flight fail, and the next call reconnects.
    pub(crate) fn reset(&self) {
        let mut state = self.state.lock();
        state.sender = None;
        state.unanswered = 0;
    }

    async fn exchange(&self, route: Route, frame: Bytes) -> Result<Bytes, PeerError> {
        let body = self.request(route, PeerBody::whole(frame)).await?;
        collect(body).await.map_err(PeerError::broken)
    }

    async fn request(&self, route: Route, body: PeerBody) -> Result<hyper::body::Incoming, PeerError> {
        let mut sender = self.sender().await?;
        let mut request = Request::new(body);
        *request.method_mut() = http::Method::POST;
        *request.uri_mut() = Uri::from_static(route.uri());
        request.headers_mut().insert(identity::HEADER, self.envelope.clone());
        let greeted_at = (route == Route::Hello).then(runtime::now);
        if greeted_at.is_some() {
            self.headers.runs.introduce(request.headers_mut());
        }
        let response = sender.send_request(request).await.map_err(|error| self.broken(&error))?;
        let (head, body) = response.into_parts();
        if head.status == StatusCode::OK {
            if let Some(at) = greeted_at {
                self.headers.runs.answered(self.peer.id, &head.headers, at);
                self.headers.reach.answered(self.peer.id, &head.headers);
            }
            return Ok(body);
        }
        if self.peer.role == MemberRole::Voter {
            self.headers.newest_epoch.record_header(&head.headers);
            self.headers.runs.refused(self.peer.id, &head.headers);
        }
        // The status has said that the peer refuses, even if its reason cannot be read.
        let mut reason = collect(body).await.unwrap_or_default();
        reason.truncate(REFUSAL_BYTES_MAX);
        Err(PeerError::Refused(String::from_utf8_lossy(&reason).into_owned()))
    }

    fn broken(&self, error: &hyper::Error) -> PeerError {
        self.state.lock().sender.take_if(|sender| sender.is_closed());
        if error.is_canceled() {
            // In hyper, "canceled" means that the request was never sent. So the peer counts as unreachable.
            return PeerError::Unreachable("the peer closed the connection".into());
        }
        tracing::debug!(%error, peer = self.peer.id.0, "a request to a peer failed");
        PeerError::Broken("the connection was lost".into())
    }

    async fn sender(&self) -> Result<Sender, PeerError> {
        let connecting = {
            let mut state = self.state.lock();
            if let Some(sender) = &state.sender {
                if !sender.is_closed() {
                    return Ok(sender.clone());
                }
                state.sender = None;
            }
            match (&state.connecting, &state.retry_at) {
                (Some(connecting), _) => connecting.clone(),
                (None, Some((at, error))) if runtime::now() < *at => return Err(error.clone()),
                (None, _) => {
                    let connecting = self.connect(&state.address).boxed().shared();
                    state.connecting = Some(connecting.clone());
                    connecting
                }
            }
        };
        let result = connecting.clone().await;
        self.settle(&connecting, &result);
        result
    }

    /// Records the result of a connect attempt. Further calls for the same attempt do nothing.
    fn settle(&self, connecting: &Connecting, result: &Result<Sender, PeerError>) {
        let mut state = self.state.lock();
        if !state.connecting.as_ref().is_some_and(|current| current.ptr_eq(connecting)) {
            return;
        }
        state.connecting = None;
        state.unanswered = 0;
        match result {
            Ok(sender) => {
                state.sender = Some(sender.clone());
                state.failures = 0;
                state.retry_at = None;
            }
            Err(error) => {
                tracing::debug!(%error, peer = self.peer.id.0, purpose = ?self.purpose, "no connection to a peer");
                let wait_ms = (RETRY_MS_MIN << state.failures).min(RETRY_MS_MAX);
                state.failures = (state.failures + 1).min(5);
                let at = runtime::now() + Duration::from_millis(wait_ms);
                state.retry_at = Some((at, error.clone()));
            }
        }
    }

    fn connect(&self, address: &str) -> impl Future<Output = Result<Sender, PeerError>> + Send + 'static {
        let dialled = self.dial.dial(self.peer.id, address, self.purpose);
        async move {
            let connected = runtime::timeout(CONNECT_DEADLINE, async {
                let io = dialled.await.map_err(|error| PeerError::Unreachable(error.to_string()))?;
                handshake(io).await
            });
            connected.await.unwrap_or_else(|_| Err(PeerError::Unreachable("no connection in time".into())))
        }
    }
}

async fn handshake(io: BoxedIo) -> Result<Sender, PeerError> {
    let mut builder = hyper::client::conn::http2::Builder::new(Executor);
    if simulation::current().is_some() {
        // hyper uses the real clock to decide when to forget an HTTP/2 stream that was reset. That would make a
        // simulation nondeterministic, so disable the expiry.
        builder.max_concurrent_reset_streams(usize::MAX).reset_stream_duration(Duration::MAX);
    }
    let (sender, connection) = builder
        .timer(TokioTimer::new())
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        .max_frame_size(256 * 1024)
        .keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE)
        .keep_alive_while_idle(true)
        .handshake(TokioIo::new(io))
        .await
        .map_err(|error| PeerError::Unreachable(error.to_string()))?;
    runtime::spawn(async move {
        if let Err(error) = connection.await {
            tracing::debug!(%error, "a connection to a peer ended");
        }
    });
    Ok(sender)
}

/// Counts unanswered calls, including those that the caller cancelled.
struct CallGuard<'a> {
    link: &'a Link,
    answered: bool,
}

impl CallGuard<'_> {
    fn record<T>(mut self, result: Result<T, PeerError>) -> Result<T, PeerError> {
        self.answered = !matches!(result, Err(PeerError::Timeout));
        result
    }
}

impl Drop for CallGuard<'_> {
    fn drop(&mut self) {
        let mut state = self.link.state.lock();
        if self.answered {
            state.unanswered = 0;
            return;
        }
        state.unanswered += 1;
        if state.unanswered >= UNANSWERED_MAX {
            state.unanswered = 0;
            state.sender = None;
        }
    }
}
