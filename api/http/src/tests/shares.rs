//! Tests of per-address connection limits and trusted proxies.

use std::net::IpAddr;

use tokio::net::TcpSocket;

use super::*;
use crate::Proxies;
use crate::address::ClientAddress;

/// The per-address connection limit in these tests.
const SHARE: u64 = 64;

pub(super) async fn connect_from(running: &Running, address: [u8; 4]) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(SocketAddr::from((address, 0))).unwrap();
    socket.connect(running.address).await.unwrap()
}

#[tokio::test]
async fn connections_are_limited_per_address() {
    let limits = Limits { connections_max: 200, ..generous_limits() };
    let running = start(limits, Arc::new(Plain), Gate::default());
    let mut connections = Vec::new();
    for _ in 0..SHARE {
        let mut connection = connect_from(&running, [127, 0, 0, 2]).await;
        get(&mut connection, "/", "").await;
        read_head(&mut connection).await;
        connections.push(connection);
    }
    let mut refused = connect_from(&running, [127, 0, 0, 2]).await;
    assert_eq!(read_all(&mut refused).await, "");
    assert_eq!(running.counters.counts().shed, 1);
    let mut other = connect_from(&running, [127, 0, 0, 3]).await;
    get(&mut other, "/", "").await;
    assert!(read_head(&mut other).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn proxy_is_exempt_from_per_address_limit() {
    let proxies = Proxies::parse(["127.0.0.2"], false).unwrap();
    let limits = Limits { connections_max: 200, ..generous_limits() };
    let running = start_with(limits, Arc::new(Plain), Gate::default(), |server| server.with_proxies(proxies));
    let mut connections = Vec::new();
    for _ in 0..=SHARE {
        let mut connection = connect_from(&running, [127, 0, 0, 2]).await;
        get(&mut connection, "/", "").await;
        assert!(read_head(&mut connection).await.starts_with("HTTP/1.1 200"));
        connections.push(connection);
    }
    assert_eq!(running.counters.counts().shed, 0);
}

/// The client address that the service sees for a request.
async fn client_seen(proxies: Proxies, before: &str, headers: &str) -> IpAddr {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let server = Server::new(listener, Arc::new(Plain), generous_limits()).with_proxies(proxies);
    let service = tower::service_fn(|request: Request<RequestBody>| async move {
        let client = request.extensions().get::<ClientAddress>().unwrap().0;
        Ok::<_, Infallible>(Response::new(Full::new(Bytes::from(client.to_string()))))
    });
    let task = tokio::spawn(server.run(service, std::future::pending()));
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(before.as_bytes()).await.unwrap();
    get(&mut stream, "/", &format!("Connection: close\r\n{headers}")).await;
    let answer = read_all(&mut stream).await;
    task.abort();
    answer.rsplit("\r\n").next().unwrap().parse().unwrap()
}

#[tokio::test]
async fn client_address_comes_from_trusted_proxy() {
    let here = |headers| Proxies::parse(["127.0.0.1"], headers).unwrap();
    let forwarded_for = "X-Forwarded-For: 203.0.113.9, 198.51.100.7\r\n";
    let header = "PROXY TCP4 192.0.2.5 127.0.0.1 4711 80\r\n";
    assert_eq!(client_seen(Proxies::default(), "", forwarded_for).await.to_string(), "127.0.0.1");
    assert_eq!(client_seen(here(false), "", forwarded_for).await.to_string(), "198.51.100.7");
    assert_eq!(client_seen(here(true), header, "").await.to_string(), "192.0.2.5");
    assert_eq!(
        client_seen(here(true), header, forwarded_for).await.to_string(),
        "192.0.2.5",
        "no proxy is between"
    );
}
