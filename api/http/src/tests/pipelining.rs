//! The fast path under long pipelines.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::{LONG, connect, generous_limits, get, read_all, read_head, start_fast_path, wait_until};

const SMALL: &str = "GET /small HTTP/1.1\r\nHost: a\r\n\r\n";
const SMALL_ANSWER: &str = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\nready: 1\r\n\r\nxxxxx";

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
    assert!(read == answers.as_bytes(), "others, or in another order");
    wait_until(|| running.counters.counts().requests == 40 + 701 * 9).await;
    get(&mut stream, "/other", "Connection: close\r\n").await;
    assert!(read_all(&mut stream).await.contains("RemoteAddress"));
}
