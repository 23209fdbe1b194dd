//! Serves one connection: PROXY header, handshake, fast path, then hyper.
//!
//! Every request gets a response by its deadline, even if the service hangs. On shutdown, requests in flight finish and
//! idle connections close.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use http::{HeaderName, HeaderValue, Request, Response, StatusCode, header};
use http_body::Body;
use http_body_util::{Either, Full};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;
use tower::Service;

use super::body::{DiscardLimit, ResponseBody};
use super::conditions::{IfMatch, has_one_valid_host};
use super::handshakes::Handshakes;
use super::movable::{MovableSocket, register_here};
use super::ready::{self, FastPathExit};
use super::stream::{Activity, TimeoutStream};
use super::{
    Accept, BoxError, BoxedStream, ConnectionLane, Counters, HttpStream, Lane, Limits, Protocol, Proxies,
    Ready, RequestBody,
};
use crate::address::{ClientAddress, RemoteAddress};

/// During shutdown, how long a new connection may take to send its first request.
const FIRST_REQUEST_MAX: Duration = Duration::from_millis(300);

/// At this age an HTTP/2 connection stops accepting requests and the client reconnects. This bounds how long stalled
/// streams hold memory.
const HTTP2_AGE_MAX: Duration = Duration::from_mins(10);

pub(super) struct ListenerState<S> {
    pub(super) accept: Arc<dyn Accept>,
    pub(super) service: S,
    pub(super) limits: Limits,
    pub(super) ready: Option<Arc<dyn Ready>>,
    pub(super) proxies: Proxies,
    pub(super) counters: Arc<Counters>,
    /// Handshake slots; `None` on a cleartext listener.
    pub(super) handshakes: Option<Handshakes>,
}

/// Serves one connection until it ends, is idle for too long, or `stopping` turns true.
pub(super) async fn serve<S, B>(
    connection: TcpStream,
    remote: SocketAddr,
    shared: Arc<ListenerState<S>>,
    lane: Option<ConnectionLane>,
    stopping: watch::Receiver<bool>,
) where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    if connection.set_nodelay(true).is_err() {
        return;
    }
    let Some((client, accepted)) = establish(connection, remote, &shared, lane.as_ref()).await else {
        shared.counters.handshake_failed();
        return;
    };
    serve_established(accepted, remote, client, shared, lane, stopping).await;
}

/// Like [`serve`], for a connection whose handshake has ended.
pub(super) async fn serve_established<S, B>(
    accepted: HttpStream,
    remote: SocketAddr,
    client: IpAddr,
    shared: Arc<ListenerState<S>>,
    lane: Option<ConnectionLane>,
    mut stopping: watch::Receiver<bool>,
) where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    let HttpStream { mut stream, protocol, mut peer } = accepted;
    if let Some(ready) = shared.ready.as_deref().filter(|_| protocol == Protocol::Http1) {
        match ready::serve(stream, ready, &shared.limits, &shared.counters, lane.as_ref(), &mut stopping)
            .await
        {
            FastPathExit::Ended => return,
            FastPathExit::Other(rewound) => stream = Box::new(rewound),
        }
    }
    peer.insert(RemoteAddress(remote));
    if let Some(lane) = lane {
        peer.insert(lane);
    }
    let activity = Arc::new(Activity::default());
    let header_timeout = (protocol == Protocol::Http1).then_some(shared.limits.header_timeout);
    let write_timeout = shared.limits.write_timeout;
    let stream = TimeoutStream::new(stream, Arc::clone(&activity), header_timeout, write_timeout);
    // Only HTTP/1 needs `Connection: close`; HTTP/2 sends GOAWAY.
    let closing = (protocol == Protocol::Http1).then(|| stopping.clone());
    let requests = Requests { shared, peer, client, activity, closing };
    match protocol {
        Protocol::Http1 => http1(stream, requests, stopping).await,
        Protocol::Http2 => http2(stream, requests, stopping).await,
    }
}

/// Reads the PROXY header and runs the handshake. Returns the client's address and the stream.
async fn establish<S>(
    mut connection: TcpStream,
    remote: SocketAddr,
    shared: &ListenerState<S>,
    lane: Option<&ConnectionLane>,
) -> Option<(IpAddr, HttpStream)> {
    let is_known = lane.is_some_and(|lane| lane.get() == Lane::Known);
    if is_known {
        connection = register_here(connection).ok()?;
    }
    let limit = shared.limits.handshake_timeout;
    let client =
        timeout(limit, shared.proxies.read_client_address(&mut connection, remote)).await.ok()?.ok()?;
    let _place = match &shared.handshakes {
        None => None,
        Some(_) if is_known => None,
        Some(handshakes) => {
            // Wait for the first byte, so that a silent client holds no handshake slot.
            let peeked = timeout(limit, connection.peek(&mut [0])).await.ok()?.ok()?;
            if peeked == 0 {
                return None;
            }
            // A proxy forwards connections from many clients, so the per-address limit does not apply to it.
            let address = Some(client.ip()).filter(|address| !shared.proxies.contains(*address));
            Some(timeout(limit, handshakes.enter(address)).await.ok()??)
        }
    };
    let connection: BoxedStream =
        if lane.is_some() { Box::new(MovableSocket::new(connection)) } else { Box::new(connection) };
    let accepted = timeout(limit, shared.accept.accept(connection, client)).await.ok()?.ok()?;
    Some((client.ip(), accepted))
}

async fn http1<S, B>(stream: TimeoutStream, requests: Requests<S>, mut stopping: watch::Receiver<bool>)
where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    let limits = requests.shared.limits;
    let activity = Arc::clone(&requests.activity);
    let mut builder = hyper::server::conn::http1::Builder::new();
    builder
        .timer(TokioTimer::new())
        .header_read_timeout(limits.idle_timeout)
        .max_buf_size(limits.buffer_bytes_max);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), requests));
    tokio::select! {
        result = connection.as_mut() => return log_end(&result),
        () = stopped(&mut stopping) => {}
    }
    // On graceful shutdown, hyper closes a connection whose first request head is incomplete. A client that has just
    // connected is about to send a request, so wait briefly for that request. Its response then closes the connection.
    if activity.begun() == 0 {
        match timeout(FIRST_REQUEST_MAX, connection.as_mut()).await {
            Ok(result) => return log_end(&result),
            Err(_elapsed) if activity.begun() == 0 => return,
            Err(_elapsed) => {}
        }
    }
    connection.as_mut().graceful_shutdown();
    log_end(&connection.await);
}

async fn http2<S, B>(stream: TimeoutStream, requests: Requests<S>, mut stopping: watch::Receiver<bool>)
where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    const WINDOW_BYTES: u32 = 64 * 1024;
    const SEND_BYTES_MAX: usize = 64 * 1024;
    const RESET_STREAMS_MAX: usize = 20;
    let limits = requests.shared.limits;
    let activity = Arc::clone(&requests.activity);
    // The connection's window bounds the unread request bodies that it holds.
    let unread_bytes_max = u32::try_from(4 * limits.buffer_bytes_max).unwrap_or(0).max(WINDOW_BYTES);
    let mut builder = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
    builder
        .timer(TokioTimer::new())
        .keep_alive_interval(limits.idle_timeout)
        .keep_alive_timeout(limits.header_timeout)
        .max_concurrent_streams(limits.streams_max)
        .max_header_list_size(limits.header_list_bytes_max)
        .max_pending_accept_reset_streams(RESET_STREAMS_MAX)
        .max_local_error_reset_streams(RESET_STREAMS_MAX)
        .max_send_buf_size(SEND_BYTES_MAX)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(unread_bytes_max);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), requests));
    let mut begun = None;
    let mut old = pin!(tokio::time::sleep(HTTP2_AGE_MAX));
    loop {
        tokio::select! {
            result = connection.as_mut() => return log_end(&result),
            () = stopped(&mut stopping) => break,
            () = old.as_mut() => break,
            () = activity.closing.notified() => break,
            () = tokio::time::sleep(limits.idle_timeout) => {
                // The connection is idle if no request is in flight and none has started since the last check. Pings do
                // not count.
                if !activity.busy() && begun.replace(activity.begun()) == Some(activity.begun()) {
                    break;
                }
            }
        }
    }
    connection.as_mut().graceful_shutdown();
    let mut taken = activity.taken();
    loop {
        match timeout(limits.idle_timeout, connection.as_mut()).await {
            Ok(result) => return log_end(&result),
            // Close the connection: responses are pending, but the client has read nothing since the last check.
            Err(_elapsed) if !activity.busy() && taken == activity.taken() => return,
            Err(_elapsed) => taken = activity.taken(),
        }
    }
}

/// Resolves when shutdown starts or the listener is dropped.
async fn stopped(stopping: &mut watch::Receiver<bool>) {
    drop(stopping.wait_for(|stop| *stop).await);
}

fn log_end<E: std::fmt::Display>(result: &Result<(), E>) {
    if let Err(error) = result {
        // Client disconnects are normal, so this is only a debug line.
        tracing::debug!(%error, "connection ended");
    }
}

/// The service that hyper calls. Wraps the listener's service with deadlines, the client address and the `Host` check.
struct Requests<S> {
    shared: Arc<ListenerState<S>>,
    peer: http::Extensions,
    /// The client address of the connection, before `X-Forwarded-For` is applied.
    client: IpAddr,
    activity: Arc<Activity>,
    /// The shutdown signal; `None` on HTTP/2. Once it is true, responses carry `Connection: close`.
    closing: Option<watch::Receiver<bool>>,
}

/// Records the end of a request when dropped, so that cancelled requests are recorded too.
struct RequestGuard(Arc<Activity>);

impl Drop for RequestGuard {
    fn drop(&mut self) {
        self.0.end();
    }
}

impl<S, B> hyper::service::Service<Request<Incoming>> for Requests<S>
where
    S: Service<Request<RequestBody>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + Sync + 'static,
    S::Future: Send + 'static,
    B: Body<Data = Bytes> + Send + Unpin + 'static,
    B::Error: Into<BoxError>,
{
    type Response = Response<ResponseBody<Either<B, Full<Bytes>>>>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

    fn call(&self, request: Request<Incoming>) -> Self::Future {
        self.activity.begin();
        self.shared.counters.request();
        let ending = RequestGuard(Arc::clone(&self.activity));
        let limits = self.shared.limits.of(request.method(), request.uri().path());
        let mut request = request.map(|body| RequestBody::new(body, limits.body_timeout));
        let unread = (!request.body().is_end_stream()).then(|| request.body_mut().unread());
        // A refused photo is not worth a slow phone's bandwidth.
        let is_upload = limits != self.shared.limits;
        let announced_bytes = request.body().size_hint().lower();
        let expects_continue = request.headers().contains_key(header::EXPECT);
        request.extensions_mut().extend(self.peer.clone());
        let client = self.shared.proxies.client(self.client, request.headers());
        request.extensions_mut().insert(ClientAddress(client));
        let if_match = IfMatch::of(request.method(), request.headers());
        // `poll_ready` is skipped: an axum `Router` is always ready.
        let answer = has_one_valid_host(&request).then(|| self.shared.service.clone().call(request));
        let counters = Arc::clone(&self.shared.counters);
        let closing = self.closing.clone();
        let activity = Arc::clone(&self.activity);
        Box::pin(async move {
            let mut response = match answer.map(|answer| timeout(limits.request_timeout, answer)) {
                None => invalid_host().map(Either::Right),
                Some(timed) => match timed.await {
                    Ok(Ok(response)) if if_match.fails(&response) => precondition_failed().map(Either::Right),
                    Ok(Ok(response)) => response.map(Either::Left),
                    Ok(Err(never)) => match never {},
                    Err(_elapsed) => {
                        counters.request_late();
                        timed_out().map(Either::Right)
                    }
                },
            };
            if let Some(closing) = closing {
                let limit = if is_upload {
                    DiscardLimit::HTTP1
                } else {
                    DiscardLimit::http1(announced_bytes, response.status())
                };
                let is_read = match unread.map(|unread| unread.discard(limit)) {
                    None => true,
                    Some(discard) if !expects_continue => discard.await,
                    // The client sends the body only after `100 Continue`. Waiting for the body would make hyper send
                    // that response. The body is not needed, so poll only once.
                    Some(discard) => discard.now_or_never() == Some(true),
                };
                // hyper closes the connection if the request body is unread. Without `Connection: close`, the client
                // would send its next request on that connection, and the request would be lost.
                if *closing.borrow() || !is_read {
                    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
                }
            } else {
                if let Some(unread) = unread.filter(|_| !expects_continue && !response.status().is_success())
                {
                    unread.discard(DiscardLimit::HTTP2).await;
                }
                // HTTP/2 forbids the `Connection` header, so remove it and close with GOAWAY instead.
                if response.headers_mut().remove(header::CONNECTION).is_some() {
                    activity.closing.notify_one();
                }
            }
            drop(ending);
            Ok(response.map(|body| ResponseBody { body, activity }))
        })
    }
}

fn precondition_failed() -> Response<Full<Bytes>> {
    let fields = r#""type":"urn:rakit:problem:stale-revision","title":"Formulir sudah berubah","status":412,"detail":"Isinya tidak cocok dengan If-Match.","code":"stale-revision","cause":{"code":"content_changed"},"retryable":false"#;
    problem(StatusCode::PRECONDITION_FAILED, fields)
}

fn invalid_host() -> Response<Full<Bytes>> {
    let fields = r#""type":"urn:rakit:problem:bad-request","title":"Permintaan tidak sah","status":400,"detail":"Kepala Host harus sah dan ada tepat satu kali.","code":"bad-request","cause":{"code":"host_wrong"},"retryable":false"#;
    problem(StatusCode::BAD_REQUEST, fields)
}

/// The 503 for a request that exceeded its deadline.
fn timed_out() -> Response<Full<Bytes>> {
    let fields = r#""type":"urn:rakit:problem:overloaded","title":"Simpul sedang penuh","status":503,"detail":"Permintaan tidak selesai pada waktunya. Ulangi dengan kunci yang sama.","code":"overloaded","cause":{"code":"request_late"},"retryable":true"#;
    let mut response = problem(StatusCode::SERVICE_UNAVAILABLE, fields);
    response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
    response
}

/// Builds a problem response from the given JSON `fields` and a new request ID. Used for errors that occur outside the
/// router.
fn problem(status: StatusCode, fields: &str) -> Response<Full<Bytes>> {
    let id = uuid::Uuid::now_v7().to_string();
    let mut response = Response::new(Full::new(Bytes::from(format!(r#"{{{fields},"instance":"{id}"}}"#))));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.extend(HeaderValue::try_from(id).map(|id| (HeaderName::from_static("request-id"), id)));
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}
