//! Tests that during shutdown the server still answers pending requests and a new connection's first request.

use std::sync::Arc;

use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

use super::super::{Limits, Plain};
use super::{
    Gate, SHORT, connect, end, generous_limits, get, read_all, read_head, start, start_fast_path, wait_until,
};

#[tokio::test]
async fn shutdown_finishes_requests_and_closes_idle_connections() {
    let gate = Gate::default();
    let running = start(generous_limits(), Arc::new(Plain), gate.clone());
    let (mut busy, mut idle, mut silent) =
        (connect(&running).await, connect(&running).await, connect(&running).await);
    get(&mut idle, "/", "").await;
    read_head(&mut idle).await;
    get(&mut busy, "/wait", "").await;
    gate.entered.notified().await;
    wait_until(|| running.counters.counts().open == 3).await;
    running.stop.send(()).unwrap();
    read_all(&mut idle).await;
    assert_eq!(read_all(&mut silent).await, "");
    assert!(TcpStream::connect(running.address).await.is_err(), "the listener is closed");
    assert!(!running.task.is_finished(), "a request is at work");
    gate.release.notify_one();
    let text = read_all(&mut busy).await;
    assert!(text.starts_with("HTTP/1.1 200 OK") && text.contains("connection: close"), "{text}");
    running.task.await.unwrap().unwrap();
    assert_eq!(running.counters.counts().open, 0);
}

#[tokio::test]
async fn shutdown_aborts_requests_after_grace_period() {
    let gate = Gate::default();
    let limits = Limits { shutdown_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), gate.clone());
    let mut client = connect(&running).await;
    get(&mut client, "/wait", "").await;
    gate.entered.notified().await;
    end(running).await;
    assert_eq!(read_all(&mut client).await, "");
}

#[tokio::test]
async fn shutdown_answers_late_requests_on_open_connections() {
    for running in
        [start(generous_limits(), Arc::new(Plain), Gate::default()), start_fast_path(generous_limits())]
    {
        let (mut new, mut half) = (connect(&running).await, connect(&running).await);
        half.write_all(b"GET /small HTTP/1.1\r\nHo").await.unwrap();
        wait_until(|| running.counters.counts().open == 2).await;
        running.stop.send(()).unwrap();
        // Once the port is closed, shutdown has started.
        wait_until_closed(running.address).await;
        get(&mut new, "/small", "").await;
        half.write_all(b"st: a\r\n\r\n").await.unwrap();
        for stream in [&mut new, &mut half] {
            let text = read_all(stream).await;
            assert!(text.starts_with("HTTP/1.1 200 OK") && text.contains("connection: close"), "{text}");
        }
        running.task.await.unwrap().unwrap();
    }
}

async fn wait_until_closed(address: std::net::SocketAddr) {
    while TcpStream::connect(address).await.is_ok() {
        tokio::task::yield_now().await;
    }
}
