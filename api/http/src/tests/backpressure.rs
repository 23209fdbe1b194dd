//! Tests of clients that send requests but do not read the responses.

use futures_util::poll;

use super::super::stream::TimeoutStream;
use super::*;

/// At most this many 1 MB responses fit in the buffers of the socket and the server.
const HELD_MAX: u64 = 30;

#[tokio::test]
async fn responses_do_not_pile_up_for_a_slow_pipelining_client() {
    const REQUESTS: u64 = 100;
    let running = start(generous_limits(), Arc::new(Plain), Gate::default());
    let mut client = connect(&running).await;
    for _ in 0..REQUESTS {
        get(&mut client, "/megabyte", "").await;
    }
    let mut body = vec![0; MEGABYTE];
    for taken in 1..=REQUESTS {
        read_head(&mut client).await;
        client.read_exact(&mut body).await.unwrap();
        let answered = running.counters.counts().requests;
        assert!(answered <= taken + HELD_MAX, "{answered} answers when {taken} were taken");
    }
    end(running).await;
}

#[tokio::test]
async fn reading_resumes_when_stalled_write_completes() {
    let (mut client, server) = tokio::io::duplex(64);
    let mut server = TimeoutStream::new(Box::new(server), Arc::default(), Some(LONG), LONG);
    client.write_all(b"next").await.unwrap();
    assert_eq!(server.write(&[b'x'; 100]).await.unwrap(), 64);
    assert!(poll!(Box::pin(server.write(b"x"))).is_pending(), "the client has taken nothing");
    let (mut next, mut taken) = ([0; 4], [0; 65]);
    assert!(poll!(Box::pin(server.read_exact(&mut next))).is_pending(), "nor is it read from");
    let (mut reading, mut writing) = tokio::io::split(server);
    let read = tokio::spawn(async move { reading.read_exact(&mut next).await.map(|_| next) });
    let (written, _) = tokio::join!(writing.write_all(b"x"), client.read_exact(&mut taken));
    written.unwrap();
    assert_eq!(&tokio::time::timeout(LONG, read).await.unwrap().unwrap().unwrap(), b"next");
}

#[tokio::test]
async fn http2_client_with_zero_window_is_disconnected() {
    let limits = Limits { idle_timeout: SHORT, ..generous_limits() };
    let running = start(limits, Arc::new(FakeAlpn { ends: true }), Gate::default());
    let stream = TokioIo::new(connect(&running).await);
    let mut builder = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
    builder.initial_stream_window_size(0_u32);
    let (mut sender, connection) = builder.handshake(stream).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = Request::get("http://rakit/").body(Empty::<Bytes>::new()).unwrap();
    let response = sender.send_request(request).await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);
    drop(tokio::time::timeout(LONG, connection).await.unwrap());
    assert!(response.into_body().collect().await.is_err(), "nothing of it can have come");
    end(running).await;
}
