//! Tests of the shared event loop: serving busy connections and returning them to their tasks.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::super::keep_alive::{KeepAliveHandle, KeepAliveLoop, PendingIo};
use super::super::ready::{self, FastPath};
use super::super::socket::Socket;
use super::super::{BoxedStream, Counters};
use super::{
    LONG, SHORT, SampleResponses, connect, generous_limits, get, huge, read_all, read_head, start_fast_path,
    wait_until,
};

const SMALL: &str = "GET /small HTTP/1.1\r\nHost: a\r\n\r\n";
const SMALL_ANSWER: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\nready: 1\r\n\r\nxxxxx";

/// A connected pair: the client's end and the server's.
async fn pair() -> (TcpStream, BoxedStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (client, accepted) = tokio::join!(TcpStream::connect(address), listener.accept());
    (client.unwrap(), Box::new(Socket::new(accepted.unwrap().0)))
}

fn new_loop(idle_max: Duration) -> (KeepAliveHandle, KeepAliveLoop, Arc<Counters>) {
    let counters = Arc::<Counters>::default();
    let (keep_alive, event_loop) =
        KeepAliveHandle::new(Arc::new(SampleResponses), Arc::clone(&counters), idle_max).unwrap();
    (keep_alive, event_loop, counters)
}

/// A client connected directly to the event loop, and the server side of its connection.
struct LoopClient {
    client: TcpStream,
    back: JoinHandle<std::io::Result<(BoxedStream, PendingIo)>>,
    counters: Arc<Counters>,
    stop: watch::Sender<bool>,
    ended: JoinHandle<()>,
}

impl LoopClient {
    async fn new(idle_max: Duration) -> Self {
        let (client, stream) = pair().await;
        let (keep_alive, event_loop, counters) = new_loop(idle_max);
        let (stop, stopping) = watch::channel(false);
        let ended = tokio::spawn(event_loop.run(stopping));
        let back = tokio::spawn(async move { keep_alive.serve(stream).await });
        Self { client, back, counters, stop, ended }
    }

    async fn exchange(&mut self, request: &str, answer: &str) {
        self.client.write_all(request.as_bytes()).await.unwrap();
        let mut read = vec![0; answer.len()];
        tokio::time::timeout(LONG, self.client.read_exact(&mut read)).await.unwrap().unwrap();
        assert!(read == answer.as_bytes(), "{}", String::from_utf8_lossy(&read));
    }

    async fn back(self) -> (TcpStream, BoxedStream, PendingIo) {
        let (stream, rest) = tokio::time::timeout(LONG, self.back).await.unwrap().unwrap().unwrap();
        (self.client, stream, rest)
    }
}

#[tokio::test]
async fn event_loop_returns_partial_or_unprepared_requests() {
    for other in ["GET /sm", "GET /other HTTP/1.1\r\nHost: a\r\n\r\nGET /small", "no HTTP\r\n"] {
        let mut lent = LoopClient::new(LONG).await;
        for _ in 0..3 {
            lent.exchange(SMALL, SMALL_ANSWER).await;
        }
        lent.exchange(&format!("{SMALL}{SMALL}{other}"), &SMALL_ANSWER.repeat(2)).await;
        assert_eq!(lent.counters.counts().requests, 5);
        let (mut client, mut stream, rest) = lent.back().await;
        assert_eq!(String::from_utf8(rest.read).unwrap(), other);
        assert!(rest.unsent.is_empty() && rest.body.is_none());
        client.write_all(b"more").await.unwrap();
        let mut more = [0; 4];
        stream.read_exact(&mut more).await.unwrap();
        assert_eq!(&more, b"more", "what comes later is still there");
    }
}

#[tokio::test]
async fn event_loop_returns_unsent_output_when_write_blocks() {
    let mut lent = LoopClient::new(LONG).await;
    let asked = format!("GET /huge HTTP/1.1\r\nHost: a\r\n\r\n{SMALL}");
    lent.client.write_all(asked.as_bytes()).await.unwrap();
    let (mut client, mut stream, rest) = lent.back().await;
    assert_eq!(String::from_utf8(rest.read).unwrap(), SMALL, "what came behind it");
    let body = rest.body.expect("longer than any socket holds");
    let sending = async {
        stream.write_all(&rest.unsent).await.unwrap();
        stream.write_all(body.bytes()).await.unwrap();
        drop(stream);
    };
    let mut answer = Vec::new();
    let (read, ()) = tokio::join!(client.read_to_end(&mut answer), sending);
    read.unwrap();
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nready: 1\r\n\r\n", huge().len());
    assert!(answer == [head.into_bytes(), huge()].concat(), "{} bytes, or others", answer.len());
}

#[tokio::test]
async fn event_loop_returns_idle_connection() {
    let lent = LoopClient::new(SHORT).await;
    let (client, mut stream, rest) = lent.back().await;
    assert!(rest.read.is_empty() && rest.unsent.is_empty() && rest.body.is_none());
    drop(client);
    assert_eq!(stream.read(&mut [0; 9]).await.unwrap(), 0, "the end is seen there");
}

#[tokio::test]
async fn event_loop_answers_pending_requests_at_shutdown() {
    let mut lent = LoopClient::new(LONG).await;
    lent.exchange(SMALL, SMALL_ANSWER).await;
    lent.client.write_all(format!("{SMALL}GET /sm").as_bytes()).await.unwrap();
    lent.stop.send(true).unwrap();
    let ended = tokio::time::timeout(LONG, &mut lent.ended).await;
    ended.unwrap().unwrap();
    lent.exchange("", SMALL_ANSWER).await;
    let (.., rest) = lent.back().await;
    assert_eq!(rest.read, b"GET /sm");
}

#[tokio::test]
async fn busy_connection_moves_to_event_loop() {
    let (mut client, stream) = pair().await;
    let (keep_alive, event_loop, counters) = new_loop(LONG);
    let (_stop, stopping) = watch::channel(false);
    let mut task_stopping = stopping.clone();
    let loop_counters = Arc::clone(&counters);
    let serving = tokio::spawn(async move {
        let limits = generous_limits();
        let fast_path = FastPath {
            ready: &SampleResponses,
            keep_alive: Some(&keep_alive),
            limits: &limits,
            counters: &counters,
        };
        ready::serve(stream, fast_path, &mut task_stopping).await;
    });
    let mut answer = vec![0; SMALL_ANSWER.len()];
    while event_loop.queued() == 0 {
        client.write_all(SMALL.as_bytes()).await.unwrap();
        client.read_exact(&mut answer).await.unwrap();
        tokio::task::yield_now().await;
    }
    let before = loop_counters.counts().requests;
    client.write_all(SMALL.as_bytes()).await.unwrap();
    assert_eq!(loop_counters.counts().requests, before, "the event loop does not run yet");
    let _event_loop = tokio::spawn(event_loop.run(stopping));
    client.read_exact(&mut answer).await.unwrap();
    assert_eq!(loop_counters.counts().requests, before + 1);
    drop(client);
    tokio::time::timeout(LONG, serving).await.unwrap().unwrap();
}

#[tokio::test]
async fn busy_connection_gets_all_responses_in_order() {
    let running = start_fast_path(generous_limits());
    let mut stream = connect(&running).await;
    for _ in 0..40 {
        get(&mut stream, "/small", "").await;
        assert!(read_head(&mut stream).await.contains("ready: 1"));
        stream.read_exact(&mut [0; 5]).await.unwrap();
    }
    let large =
        format!("HTTP/1.1 200 OK\r\ncontent-length: 100000\r\nready: 1\r\n\r\n{}", "x".repeat(100_000));
    // Much more than one read, with a request length that divides no buffer size.
    let small = SMALL.replace("Host: a", "Host: abc");
    let requests = format!("{}GET /large HTTP/1.1\r\nHost: a\r\n\r\n", small.repeat(700)).repeat(9);
    let answers = format!("{}{large}", SMALL_ANSWER.repeat(700)).repeat(9);
    let (mut reading, mut writing) = stream.split();
    let mut read = vec![0; answers.len()];
    let both = async { tokio::join!(writing.write_all(requests.as_bytes()), reading.read_exact(&mut read)) };
    let (written, complete) = tokio::time::timeout(LONG, both).await.unwrap();
    written.unwrap();
    complete.unwrap();
    assert!(read == answers.as_bytes(), "others, or in another order");
    wait_until(|| running.counters.counts().requests == 40 + 701 * 9).await;
    get(&mut stream, "/other", "Connection: close\r\n").await;
    assert!(read_all(&mut stream).await.contains("RemoteAddress"));
}
