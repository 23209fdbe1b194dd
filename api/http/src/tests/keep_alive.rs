//! Tests of the shared event loop: serving busy connections and returning them to their tasks.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::super::keep_alive::{KeepAliveHandle, KeepAliveLoop};
use super::super::turn::PendingIo;
use super::super::{BoxedStream, Counters, Limits, ready};
use super::{
    LONG, SHORT, SampleResponses, connect, generous_limits, get, huge, read_all, start_fast_path, wait_until,
};

const SMALL: &str = "GET /small HTTP/1.1\r\nHost: a\r\n\r\n";
const SMALL_ANSWER: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\nready: 1\r\n\r\nxxxxx";

/// A connected pair: the client's end and the server's.
async fn pair() -> (TcpStream, BoxedStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (client, accepted) = tokio::join!(TcpStream::connect(address), listener.accept());
    (client.unwrap(), Box::new(accepted.unwrap().0))
}

/// Sends just enough requests to move the connection to the event loop.
async fn make_busy(client: &mut TcpStream) {
    for _ in 0..ready::BUSY_RESPONSES_MIN {
        client.write_all(SMALL.as_bytes()).await.unwrap();
        client.read_exact(&mut [0; SMALL_ANSWER.len()]).await.unwrap();
    }
}

fn new_loop(idle_interval: Duration) -> (KeepAliveHandle, KeepAliveLoop, Arc<Counters>) {
    let counters = Arc::<Counters>::default();
    let (keep_alive, event_loop) =
        KeepAliveHandle::new(Arc::new(SampleResponses), Arc::clone(&counters), idle_interval).unwrap();
    (keep_alive, event_loop, counters)
}

/// A client connected directly to the event loop, and the server side of its connection.
struct LoopClient {
    client: TcpStream,
    returned: JoinHandle<std::io::Result<(BoxedStream, PendingIo)>>,
    counters: Arc<Counters>,
    stop: watch::Sender<bool>,
    loop_task: JoinHandle<()>,
}

impl LoopClient {
    async fn new(idle_interval: Duration) -> Self {
        let (client, stream) = pair().await;
        let (keep_alive, event_loop, counters) = new_loop(idle_interval);
        let (stop, stopping) = watch::channel(false);
        let loop_task = tokio::spawn(event_loop.run(stopping));
        let returned = tokio::spawn(async move { keep_alive.lend(stream).await });
        Self { client, returned, counters, stop, loop_task }
    }

    async fn exchange(&mut self, request: &str, answer: &str) {
        self.client.write_all(request.as_bytes()).await.unwrap();
        self.expect_response(answer).await;
    }

    async fn expect_response(&mut self, answer: &str) {
        let mut read = vec![0; answer.len()];
        tokio::time::timeout(LONG, self.client.read_exact(&mut read)).await.unwrap().unwrap();
        assert!(read == answer.as_bytes(), "{}", String::from_utf8_lossy(&read));
    }

    async fn wait_for_return(self) -> (TcpStream, BoxedStream, PendingIo) {
        let (stream, pending) = tokio::time::timeout(LONG, self.returned).await.unwrap().unwrap().unwrap();
        (self.client, stream, pending)
    }
}

#[tokio::test]
async fn event_loop_returns_partial_or_unprepared_requests() {
    for other in ["GET /sm", "GET /other HTTP/1.1\r\nHost: a\r\n\r\nGET /small", "no HTTP\r\n"] {
        let mut connection = LoopClient::new(LONG).await;
        for _ in 0..3 {
            connection.exchange(SMALL, SMALL_ANSWER).await;
        }
        connection.exchange(&format!("{SMALL}{SMALL}{other}"), &SMALL_ANSWER.repeat(2)).await;
        assert_eq!(connection.counters.counts().requests, 5);
        let (mut client, mut stream, pending) = connection.wait_for_return().await;
        assert_eq!(String::from_utf8(pending.read).unwrap(), other);
        assert!(pending.unsent.is_empty() && pending.body.is_none());
        client.write_all(b"more").await.unwrap();
        let mut more = [0; 4];
        stream.read_exact(&mut more).await.unwrap();
        assert_eq!(&more, b"more", "later input is not lost");
    }
}

#[tokio::test]
async fn event_loop_returns_unsent_output_when_write_blocks() {
    let mut connection = LoopClient::new(LONG).await;
    let requests = format!("GET /huge HTTP/1.1\r\nHost: a\r\n\r\n{SMALL}");
    connection.client.write_all(requests.as_bytes()).await.unwrap();
    let (mut client, mut stream, pending) = connection.wait_for_return().await;
    assert_eq!(String::from_utf8(pending.read).unwrap(), SMALL, "the next request is unanswered");
    let body = pending.body.expect("the body exceeds the socket buffer");
    let sending = async {
        stream.write_all(&pending.unsent).await.unwrap();
        stream.write_all(body.bytes()).await.unwrap();
        drop(stream);
    };
    let mut answer = Vec::new();
    let (read, ()) = tokio::join!(client.read_to_end(&mut answer), sending);
    read.unwrap();
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nready: 1\r\n\r\n", huge().len());
    assert!(answer == [head.into_bytes(), huge()].concat(), "wrong response of {} bytes", answer.len());
}

#[tokio::test]
async fn event_loop_returns_idle_connection() {
    let connection = LoopClient::new(SHORT).await;
    let (client, mut stream, pending) = connection.wait_for_return().await;
    assert!(pending.read.is_empty() && pending.unsent.is_empty() && pending.body.is_none());
    drop(client);
    assert_eq!(stream.read(&mut [0; 9]).await.unwrap(), 0, "the task sees the end of stream");
}

#[tokio::test]
async fn event_loop_answers_pending_requests_at_shutdown() {
    let mut connection = LoopClient::new(LONG).await;
    connection.exchange(SMALL, SMALL_ANSWER).await;
    connection.client.write_all(format!("{SMALL}GET /sm").as_bytes()).await.unwrap();
    connection.stop.send(true).unwrap();
    tokio::time::timeout(LONG, &mut connection.loop_task).await.unwrap().unwrap();
    connection.expect_response(SMALL_ANSWER).await;
    let (.., pending) = connection.wait_for_return().await;
    assert_eq!(pending.read, b"GET /sm");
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
        ready::serve(stream, &SampleResponses, Some(&keep_alive), &limits, &counters, &mut task_stopping)
            .await;
    });
    let mut answer = vec![0; SMALL_ANSWER.len()];
    make_busy(&mut client).await;
    wait_until(|| event_loop.queued() == 1).await;
    let before = loop_counters.counts().requests;
    client.write_all(SMALL.as_bytes()).await.unwrap();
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
    make_busy(&mut stream).await;
    let large =
        format!("HTTP/1.1 200 OK\r\ncontent-length: 100000\r\nready: 1\r\n\r\n{}", "x".repeat(100_000));
    // Send far more than one read can take. Pad each request, so that requests straddle the buffer boundaries.
    let small = SMALL.replace("Host: a", "Host: abc");
    let requests = format!("{}GET /large HTTP/1.1\r\nHost: a\r\n\r\n", small.repeat(700)).repeat(9);
    let answers = format!("{}{large}", SMALL_ANSWER.repeat(700)).repeat(9);
    let (mut reading, mut writing) = stream.split();
    let mut read = vec![0; answers.len()];
    let both = async { tokio::join!(writing.write_all(requests.as_bytes()), reading.read_exact(&mut read)) };
    let (written, complete) = tokio::time::timeout(LONG, both).await.unwrap();
    written.unwrap();
    complete.unwrap();
    assert!(read == answers.as_bytes(), "wrong responses, or in the wrong order");
    wait_until(|| running.counters.counts().requests == ready::BUSY_RESPONSES_MIN + 701 * 9).await;
    get(&mut stream, "/other", "Connection: close\r\n").await;
    assert!(read_all(&mut stream).await.contains("RemoteAddress"));
}

#[tokio::test]
async fn blocked_response_on_busy_connection_arrives_whole() {
    let running = start_fast_path(generous_limits());
    let mut stream = connect(&running).await;
    make_busy(&mut stream).await;
    stream.write_all(format!("GET /huge HTTP/1.1\r\nHost: a\r\n\r\n{SMALL}").as_bytes()).await.unwrap();
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nready: 1\r\n\r\n", huge().len());
    let expected = [head.as_bytes(), &huge(), SMALL_ANSWER.as_bytes()].concat();
    let mut read = vec![0; expected.len()];
    tokio::time::timeout(LONG, stream.read_exact(&mut read)).await.unwrap().unwrap();
    assert!(read == expected, "wrong responses, or in the wrong order");
}

#[tokio::test]
async fn write_timeout_closes_busy_connection() {
    let running = start_fast_path(Limits { write_timeout: SHORT, ..generous_limits() });
    let mut stream = connect(&running).await;
    make_busy(&mut stream).await;
    get(&mut stream, "/huge", "").await;
    wait_until(|| running.counters.counts().open == 0).await;
}
