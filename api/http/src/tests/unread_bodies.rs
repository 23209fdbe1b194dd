//! HTTP/1 responses to requests whose body the service does not read.

use std::sync::Arc;

use tokio::io::AsyncWriteExt as _;

use super::{Gate, MEGABYTE, Plain, connect, generous_limits, get, read_all, read_head, start};

fn post(path: &str, rest: &str) -> Vec<u8> {
    format!("POST {path} HTTP/1.1\r\nHost: rakit\r\n{rest}").into_bytes()
}

#[tokio::test]
async fn response_before_the_end_of_the_body_announces_the_close() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    for rest in [
        "Content-Length: 9\r\n\r\n",
        "Content-Length: 9\r\n\r\nabc",
        "Content-Length: 9\r\nExpect: 100-continue\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n",
    ] {
        let mut client = connect(&running).await;
        client.write_all(&post("/", rest)).await.unwrap();
        let text = read_all(&mut client).await;
        assert!(text.starts_with("HTTP/1.1 200 "), "{rest:?}: {text}");
        assert!(text.contains("connection: close\r\n"), "{rest:?}: {text}");
    }
}

#[tokio::test]
async fn response_to_a_long_or_malformed_body_announces_the_close() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    let long = format!("Content-Length: {MEGABYTE}\r\n\r\n{}", "x".repeat(MEGABYTE));
    for (path, rest) in [("/", &*long), ("/body", "Transfer-Encoding: chunked\r\n\r\nzz\r\n")] {
        let mut client = connect(&running).await;
        // The server may close the connection before it has the whole body.
        drop(client.write_all(&post(path, rest)).await);
        let text = read_all(&mut client).await;
        assert!(text.contains("connection: close\r\n"), "{path}: {text}");
    }
}

#[tokio::test]
async fn connection_stays_open_after_a_complete_body() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    for (path, rest) in [
        ("/", "Content-Length: 3\r\n\r\nabc"),
        ("/body", "Content-Length: 3\r\n\r\nabc"),
        ("/", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"),
        ("/body", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"),
    ] {
        let mut client = connect(&running).await;
        client.write_all(&post(path, rest)).await.unwrap();
        let head = read_head(&mut client).await;
        assert!(!head.contains("connection: close"), "{path} {rest:?}: {head}");
        get(&mut client, "/", "Connection: close\r\n").await;
        assert!(read_all(&mut client).await.contains("HTTP/1.1 200 "), "{path} {rest:?}");
    }
}

#[tokio::test]
async fn client_that_sends_a_whole_refused_batch_reads_the_refusal() {
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    let rest = format!("Content-Length: {}\r\n\r\n{}", 4 * MEGABYTE, "x".repeat(4 * MEGABYTE));
    let mut client = connect(&running).await;
    client.write_all(&post("/forbidden", &rest)).await.unwrap();
    let head = read_head(&mut client).await;
    assert!(head.starts_with("HTTP/1.1 403 ") && !head.contains("connection: close"), "{head}");
}
