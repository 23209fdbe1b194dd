//! A listener with lanes: eviction, and the threads that serve each kind of connection.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, mpsc};

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{Empty, Full};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::{oneshot, watch};

use super::{FakeAlpn, LONG, generous_limits, read_all, read_head};
use crate::{
    Accept, ConnectionLane, Counters, Lanes, Limits, Plain, RequestBody, Server, ThreadStart, on_thread,
    promote,
};

/// A server with eight slots, of which one is spare. Each lane has a thread with the lane's name.
struct Listener {
    address: SocketAddr,
    counters: Arc<Counters>,
    readers: Handle,
    stop: watch::Sender<bool>,
}

async fn runtime(name: &'static str, stop: &watch::Sender<bool>) -> Handle {
    let ((sender, handle), mut stop) = (oneshot::channel(), stop.subscribe());
    on_thread(ThreadStart { name, begin: || () }, 1, async move {
        sender.send(Handle::current()).unwrap();
        while stop.changed().await.is_ok() {}
        Ok(())
    });
    handle.await.unwrap()
}

async fn answer(request: Request<RequestBody>) -> Result<Response<Full<Bytes>>, Infallible> {
    match request.uri().path() {
        "/session" => promote(request.extensions()),
        "/page" => request.extensions().get::<ConnectionLane>().unwrap().mark_reader(),
        _ => {}
    }
    let response = Response::builder().header("thread", std::thread::current().name().unwrap());
    Ok(response.body(Full::default()).unwrap())
}

impl Listener {
    async fn start(accept: Arc<dyn Accept>, priority_max: usize) -> Self {
        let stop = watch::Sender::new(false);
        let lanes = Lanes::new(runtime("priority", &stop).await, priority_max, runtime("known", &stop).await);
        let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, readers) = (socket.local_addr().unwrap(), runtime("readers", &stop).await);
        let limits = Limits { connections_max: 8, ..generous_limits() };
        let server = Server::new(socket, accept, limits).with_lanes(Arc::new(lanes));
        let (counters, mut stopping) = (server.counters(), stop.subscribe());
        readers.spawn(server.run(tower::service_fn(answer), async move { drop(stopping.changed().await) }));
        Self { address, counters, readers, stop }
    }

    async fn connect(&self, host: u8) -> TcpStream {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(SocketAddr::from(([127, 0, 0, host], 0))).unwrap();
        socket.connect(self.address).await.unwrap()
    }

    /// Blocks the readers' thread until the result is dropped.
    async fn block_readers(&self) -> mpsc::Sender<()> {
        let ((release, released), (entered, blocked)) = (mpsc::channel(), oneshot::channel());
        self.readers.spawn(async move {
            entered.send(()).unwrap();
            released.recv().unwrap_err();
        });
        blocked.await.unwrap();
        release
    }
}

/// Returns the name of the thread that answered.
async fn get(stream: &mut TcpStream, path: &str) -> String {
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: a\r\n\r\n").as_bytes()).await.unwrap();
    let head = read_head(stream).await;
    head.lines().find_map(|line| line.strip_prefix("thread: ")).unwrap().to_owned()
}

/// Sends requests until the connection has moved to the thread.
async fn moves_to(stream: &mut TcpStream, thread: &str) {
    tokio::time::timeout(LONG, async { while get(stream, "/").await != thread {} }).await.unwrap();
}

#[tokio::test]
async fn connection_with_a_session_is_served_while_the_readers_thread_is_blocked() {
    let listener = Listener::start(Arc::new(Plain), 1).await;
    let mut officer = listener.connect(2).await;
    assert_eq!(get(&mut officer, "/session").await, "readers-1");
    moves_to(&mut officer, "priority-1").await;
    let _blocked = listener.block_readers().await;
    for path in ["/", "/page", "/"] {
        assert_eq!(get(&mut officer, path).await, "priority-1");
    }
}

#[tokio::test]
async fn http2_connection_with_a_session_is_served_while_the_readers_thread_is_blocked() {
    let listener = Listener::start(Arc::new(FakeAlpn { ends: true }), 1).await;
    let io = TokioIo::new(listener.connect(2).await);
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), io).await.unwrap();
    tokio::spawn(connection);
    let mut thread = async || {
        let request = Request::get("https://a/session").body(Empty::<Bytes>::new()).unwrap();
        let response = tokio::time::timeout(LONG, sender.send_request(request)).await.unwrap().unwrap();
        response.headers()["thread"].clone()
    };
    assert_eq!(thread().await, "readers-1");
    tokio::time::timeout(LONG, async { while thread().await != "priority-1" {} }).await.unwrap();
    let _blocked = listener.block_readers().await;
    assert_eq!(thread().await, "priority-1");
}

#[tokio::test]
async fn flood_evicts_only_its_own_connections() {
    let listener = Listener::start(Arc::new(Plain), 1).await;
    let (mut officer, mut reader) = (listener.connect(2).await, listener.connect(3).await);
    get(&mut officer, "/session").await;
    get(&mut reader, "/page").await;
    // This client shares the flood's address, and has not sent its first request yet.
    let mut neighbour = listener.connect(4).await;
    let mut flood = Vec::new();
    for _ in 0..30 {
        flood.push(listener.connect(4).await);
        get(flood.last_mut().unwrap(), "/page").await;
    }
    assert_eq!(listener.counters.counts().shed, 25);
    for evicted in &mut flood[..25] {
        assert_eq!(read_all(evicted).await, "");
    }
    for kept in flood[25..].iter_mut().chain([&mut officer, &mut reader, &mut neighbour]) {
        get(kept, "/").await;
    }
}

#[tokio::test]
async fn address_with_an_earlier_session_avoids_the_readers_thread_until_it_reads_a_page() {
    let listener = Listener::start(Arc::new(Plain), 1).await;
    get(&mut listener.connect(2).await, "/session").await;
    assert_eq!(get(&mut listener.connect(3).await, "/").await, "readers-1");
    let mut again = listener.connect(2).await;
    assert_eq!(get(&mut again, "/").await, "known-1");
    let blocked = listener.block_readers().await;
    assert_eq!(get(&mut again, "/").await, "known-1");
    drop(blocked);
    get(&mut again, "/page").await;
    moves_to(&mut again, "readers-1").await;
}

#[tokio::test]
async fn full_priority_lane_leaves_a_connection_with_the_readers_until_a_slot_is_free() {
    let listener = Listener::start(Arc::new(Plain), 1).await;
    let (mut first, mut second) = (listener.connect(2).await, listener.connect(3).await);
    get(&mut first, "/session").await;
    for _ in 0..3 {
        assert_eq!(get(&mut second, "/session").await, "readers-1");
    }
    drop(first);
    let promoted = async { while get(&mut second, "/session").await != "priority-1" {} };
    tokio::time::timeout(LONG, promoted).await.unwrap();
}

#[tokio::test]
async fn stop_serves_the_queued_connections_closes_the_moved_ones_and_refuses_new_ones() {
    let listener = Listener::start(Arc::new(Plain), 1).await;
    let mut officer = listener.connect(2).await;
    get(&mut officer, "/session").await;
    moves_to(&mut officer, "priority-1").await;
    let blocked = listener.block_readers().await;
    let mut queued = listener.connect(3).await;
    queued.write_all(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n").await.unwrap();
    listener.stop.send_replace(true);
    drop(blocked);
    assert!(read_all(&mut queued).await.starts_with("HTTP/1.1 200"));
    assert_eq!(officer.read(&mut [0]).await.unwrap(), 0);
    TcpStream::connect(listener.address).await.unwrap_err();
}
