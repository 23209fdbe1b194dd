//! Tests of the fast path on a connection that has been answered many times.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::super::Limits;
use super::{LONG, SHORT, connect, generous_limits, get, huge, read_all, start_fast_path, wait_until};

const SMALL: &str = "GET /small HTTP/1.1\r\nHost: a\r\n\r\n";
const SMALL_ANSWER: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\nready: 1\r\n\r\nxxxxx";
const FIRST_REQUESTS: u64 = 16;

async fn make_busy(client: &mut TcpStream) {
    for _ in 0..FIRST_REQUESTS {
        client.write_all(SMALL.as_bytes()).await.unwrap();
        client.read_exact(&mut [0; SMALL_ANSWER.len()]).await.unwrap();
    }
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
    wait_until(|| running.counters.counts().requests == FIRST_REQUESTS + 701 * 9).await;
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
