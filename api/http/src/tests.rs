//! Tests of the accept loop over real sockets, with limits small enough to reach quickly.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt as _, Empty, Full};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinHandle;

use super::{
    Accept, BoxedStream, Counters, HttpStream, Limits, Plain, Protocol, Ready, ReadyBody, ReadyRequest,
    RemoteAddress, RequestBody, Server,
};

mod backpressure;
mod handshakes;
mod keep_alive;
mod lanes;
mod shares;
mod stopping;
mod unread_bodies;

const LONG: Duration = Duration::from_mins(1);
const SHORT: Duration = Duration::from_millis(40);
const MEGABYTE: usize = 1 << 20;

/// Limits that no test reaches by accident.
fn generous_limits() -> Limits {
    Limits {
        handshake_timeout: LONG,
        header_timeout: LONG,
        idle_timeout: LONG,
        request_timeout: LONG,
        body_timeout: LONG,
        write_timeout: LONG,
        shutdown_timeout: LONG,
        ..Limits::public()
    }
}

struct Running {
    address: SocketAddr,
    counters: Arc<Counters>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<io::Result<()>>,
}

/// Lets a test observe and release a request that blocks in the service.
#[derive(Clone, Default)]
struct Gate {
    entered: Arc<Notify>,
    release: Arc<Notify>,
}

fn start(limits: Limits, accept: Arc<dyn Accept>, gate: Gate) -> Running {
    start_with(limits, accept, gate, |server| server)
}

fn start_with(
    limits: Limits,
    accept: Arc<dyn Accept>,
    gate: Gate,
    more: impl FnOnce(Server) -> Server,
) -> Running {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let server = more(Server::new(listener, accept, limits));
    let counters = server.counters();
    let service = tower::service_fn(move |request: Request<RequestBody>| answer(request, gate.clone()));
    let (stop, stopped) = oneshot::channel();
    // Dropping the sender at the end of a test also stops the server.
    let task = tokio::spawn(server.run(service, async { drop(stopped.await) }));
    Running { address, counters, stop, task }
}

async fn answer(request: Request<RequestBody>, gate: Gate) -> Result<Response<Full<Bytes>>, Infallible> {
    let remote = request.extensions().get::<RemoteAddress>().copied();
    let mut response = Response::new(Full::new(Bytes::from(format!("{remote:?}"))));
    let path = request.uri().path().to_owned();
    if path == "/megabyte" {
        *response.body_mut() = Full::new(vec![b'x'; MEGABYTE].into());
    }
    if path == "/forbidden" {
        *response.status_mut() = StatusCode::FORBIDDEN;
    }
    if path == "/wait" {
        gate.entered.notify_one();
        gate.release.notified().await;
    }
    if path == "/body" && request.into_body().collect().await.is_err() {
        *response.status_mut() = StatusCode::REQUEST_TIMEOUT;
    }
    Ok(response)
}

async fn connect(running: &Running) -> TcpStream {
    TcpStream::connect(running.address).await.unwrap()
}

/// Reads until the server closes the connection, with a generous deadline.
async fn read_all(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::new();
    // An aborted connection may end in a reset; keep the bytes read before it.
    drop(tokio::time::timeout(LONG, stream.read_to_end(&mut bytes)).await.unwrap());
    String::from_utf8(bytes).unwrap()
}

async fn read_head(stream: &mut TcpStream) -> String {
    let mut text = String::new();
    let mut byte = [0];
    while !text.ends_with("\r\n\r\n") {
        let count = tokio::time::timeout(LONG, stream.read(&mut byte)).await.unwrap().unwrap();
        assert_eq!(count, 1, "closed after {text}");
        text.push(char::from(byte[0]));
    }
    text
}

async fn get(stream: &mut TcpStream, path: &str, more: &str) {
    let request = format!("GET {path} HTTP/1.1\r\nHost: rakit\r\n{more}\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
}

async fn wait_until(condition: impl Fn() -> bool) {
    let wait = async {
        while !condition() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(LONG, wait).await.unwrap();
}

async fn end(running: Running) {
    running.stop.send(()).unwrap();
    tokio::time::timeout(LONG, running.task).await.unwrap().unwrap().unwrap();
    assert_eq!(running.counters.counts().open, 0);
}

#[tokio::test]
async fn request_carries_remote_address() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    let own = client.local_addr().unwrap();
    get(&mut client, "/", "Connection: close\r\n").await;
    let text = read_all(&mut client).await;
    assert!(text.starts_with("HTTP/1.1 200 OK\r\n"), "{text}");
    assert!(text.contains(&own.to_string()), "{text}");
    end(running).await;
}

#[tokio::test]
async fn incomplete_request_head_times_out() {
    let limits = Limits { header_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    client.write_all(b"GET / HTTP/1.1\r\nHos").await.unwrap();
    let text = read_all(&mut client).await;
    assert!(!text.contains("200"), "{text}");
    assert_eq!(running.counters.counts().requests, 0);
    end(running).await;
}

#[tokio::test]
async fn incomplete_second_request_head_times_out() {
    let limits = Limits { header_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    get(&mut client, "/", "").await;
    read_head(&mut client).await;
    client.write_all(b"GET /").await.unwrap();
    read_all(&mut client).await;
    assert_eq!(running.counters.counts().requests, 1);
    end(running).await;
}

#[tokio::test]
async fn idle_connection_is_closed() {
    let limits = Limits { idle_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let (mut silent, mut idle) = (connect(&running).await, connect(&running).await);
    get(&mut idle, "/", "").await;
    assert_eq!(read_all(&mut silent).await, "");
    assert!(read_all(&mut idle).await.starts_with("HTTP/1.1 200 OK"));
    end(running).await;
}

#[tokio::test]
async fn new_connection_is_closed_while_all_slots_are_taken() {
    let limits = Limits { connections_max: 1, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut first = connect(&running).await;
    get(&mut first, "/", "").await;
    read_head(&mut first).await;
    let mut second = connect(&running).await;
    assert_eq!(read_all(&mut second).await, "");
    assert_eq!(running.counters.counts().shed, 1);
    drop(first);
    wait_until(|| running.counters.counts().open == 0).await;
    let mut third = connect(&running).await;
    get(&mut third, "/", "Connection: close\r\n").await;
    assert!(read_all(&mut third).await.starts_with("HTTP/1.1 200 OK"));
    end(running).await;
}

#[tokio::test]
async fn slow_handler_times_out_with_503() {
    let limits = Limits { request_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    get(&mut client, "/wait", "Connection: close\r\n").await;
    let text = read_all(&mut client).await;
    assert!(text.starts_with("HTTP/1.1 503 "), "{text}");
    assert!(text.contains("application/problem+json") && text.contains("retry-after: 1"), "{text}");
    assert_eq!(running.counters.counts().requests_late, 1);
    end(running).await;
}

#[tokio::test]
async fn incomplete_request_body_times_out() {
    let limits = Limits { body_timeout: SHORT, header_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    let request = b"POST /body HTTP/1.1\r\nHost: rakit\r\nContent-Length: 9\r\n\r\nabc";
    client.write_all(request).await.unwrap();
    let text = read_all(&mut client).await;
    assert!(text.starts_with("HTTP/1.1 408 "), "{text}");
    end(running).await;
}

#[tokio::test]
async fn cleartext_http2_preface_is_refused() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    client.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
    let text = read_all(&mut client).await;
    assert!(!text.contains("200"), "{text}");
    assert_eq!(running.counters.counts().requests, 0);
    end(running).await;
}

/// A fake TLS handshake that negotiates HTTP/2, or hangs.
struct FakeAlpn {
    ends: bool,
}

impl Accept for FakeAlpn {
    fn accept(
        &self,
        connection: BoxedStream,
        _remote: SocketAddr,
    ) -> BoxFuture<'static, io::Result<HttpStream>> {
        if !self.ends {
            return Box::pin(async move {
                let _open = connection;
                std::future::pending().await
            });
        }
        let stream = connection;
        let peer = http::Extensions::new();
        Box::pin(async { Ok(HttpStream { stream, protocol: Protocol::Http2, peer }) })
    }
}

#[tokio::test]
async fn http2_connection_is_served_until_idle_timeout() {
    let limits = Limits { idle_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(FakeAlpn { ends: true }), Gate::default());
    let stream = TokioIo::new(connect(&running).await);
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = Request::get("http://rakit/").body(Empty::<Bytes>::new()).unwrap();
    let response = sender.send_request(request).await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);
    let body = response.into_body().collect().await.unwrap().to_bytes();
    assert!(String::from_utf8_lossy(&body).contains("127.0.0.1"));
    // With no more requests, the server closes the connection.
    drop(tokio::time::timeout(LONG, connection).await.unwrap());
    end(running).await;
}

#[tokio::test]
async fn stalled_handshake_times_out() {
    let limits = Limits { handshake_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(FakeAlpn { ends: false }), Gate::default());
    let mut client = connect(&running).await;
    assert_eq!(read_all(&mut client).await, "");
    assert_eq!(running.counters.counts().handshakes_failed, 1);
    end(running).await;
}

/// Serves `/small`, `/large` and `/huge`, with a new body for each response.
struct SampleResponses;

/// A non-repeating body larger than any socket buffer.
fn huge() -> Vec<u8> {
    (0_u32..8 * 1024 * 1024).map(|place| place.wrapping_mul(2_654_435_761).to_be_bytes()[0]).collect()
}

impl Ready for SampleResponses {
    fn answer(&self, request: &ReadyRequest<'_>, head: &mut Vec<u8>) -> Option<ReadyBody> {
        let body = match request.path {
            "/small" => vec![b'x'; 5],
            "/large" => vec![b'x'; 100_000],
            "/huge" => huge(),
            _ => return None,
        };
        let length = body.len();
        head.extend_from_slice(
            format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\nready: 1\r\n\r\n").as_bytes(),
        );
        Some(ReadyBody::shared(body.into()))
    }
}

fn start_fast_path(limits: Limits) -> Running {
    start_with(limits, Arc::new(Plain), Gate::default(), |server| {
        server.with_ready(Arc::new(SampleResponses))
    })
}

#[tokio::test]
async fn pipelined_requests_sent_in_fragments_are_answered_in_order() {
    let running = start_fast_path(generous_limits());
    let mut stream = connect(&running).await;
    let many = "GET /small HTTP/1.1\r\nHost: a\r\n\r\nHEAD /large?q HTTP/1.1\r\nHost: a\r\n\r\nGET /large HTTP/1.1\r\nHost: a\r\n\r\nGET /other HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    for part in many.as_bytes().chunks(7) {
        stream.write_all(part).await.unwrap();
        tokio::task::yield_now().await;
    }
    let text = read_all(&mut stream).await;
    let heads: Vec<&str> = text.split("HTTP/1.1 200 OK\r\n").skip(1).collect();
    assert_eq!(heads.len(), 4, "{} bytes", text.len());
    assert!(heads[0].ends_with("\r\n\r\nxxxxx") && heads[1].ends_with("ready: 1\r\n\r\n"));
    assert_eq!(heads[2].matches('x').count(), 100_000);
    assert!(!heads[3].contains("ready") && heads[3].contains("RemoteAddress"), "{}", heads[3]);
    assert_eq!(running.counters.counts().requests, 4);
}

#[tokio::test]
async fn freeing_a_memfd_extent_does_not_corrupt_a_response_in_flight() {
    assert!(ReadyBody::shared(huge().into()).in_memfd().is_some(), "this machine has no such memory");
    let running = start_fast_path(generous_limits());
    let mut stream = connect(&running).await;
    get(&mut stream, "/huge", "").await;
    stream.write_all(b"GET /other HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.unwrap();
    let begin = answer.windows(4).position(|end| end == b"\r\n\r\n").unwrap() + 4;
    let (body, next) = answer[begin..].split_at(huge().len());
    assert!(body == huge(), "other bytes");
    assert!(next.starts_with(b"HTTP/1.1 200 OK\r\n"));
}

#[tokio::test]
async fn unusual_requests_fall_back_to_hyper() {
    for request in [
        "POST /small HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
        "GET /small HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nConnection: close\r\n\r\nx",
        "GET /small HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n0\r\n\r\n",
        "GET /small HTTP/1.0\r\n\r\n",
        "GET http://a/small HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
        "GET /small HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
    ] {
        let running = start_fast_path(generous_limits());
        let mut stream = connect(&running).await;
        stream.write_all(request.as_bytes()).await.unwrap();
        let text = read_all(&mut stream).await;
        assert!(text.starts_with("HTTP/1.") && !text.contains("ready"), "{request}: {text}");
    }
    let running = start_fast_path(generous_limits());
    let mut stream = connect(&running).await;
    stream.write_all(b"GET /small HTTP/1.1\r\nHost\x00: a\r\n\r\n").await.unwrap();
    let text = read_all(&mut stream).await;
    assert!(text.is_empty() || text.starts_with("HTTP/1.1 400 "), "as hyper ends it: {text}");
}

#[tokio::test]
async fn fast_path_closes_idle_and_stalled_connections() {
    for begun in [&b"GET /sm"[..], b"", b"GET /small HTTP/1.1\r\nHost: a\r\n\r\nGET"] {
        let limits = Limits { header_timeout: SHORT, idle_timeout: SHORT, ..generous_limits() };
        let running = start_fast_path(limits);
        let mut stream = connect(&running).await;
        stream.write_all(begun).await.unwrap();
        assert!(!read_all(&mut stream).await.contains(" 4"), "{begun:?}");
        wait_until(|| running.counters.counts().open == 0).await;
    }
}
