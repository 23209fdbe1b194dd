//! Tests of stalled handshakes.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

/// The per-address handshake limit when the listener has 16 handshake slots.
const SHARE: usize = 8;

/// A fake handshake that completes once the client has sent two bytes.
#[derive(Default)]
struct FakeHandshake {
    begun: AtomicUsize,
}

impl Accept for FakeHandshake {
    fn accept(
        &self,
        mut connection: BoxedStream,
        _remote: SocketAddr,
    ) -> BoxFuture<'static, io::Result<HttpStream>> {
        self.begun.fetch_add(1, Ordering::Relaxed);
        Box::pin(async move {
            connection.read_exact(&mut [0; 2]).await?;
            let (stream, peer) = (connection, http::Extensions::new());
            Ok(HttpStream { stream, protocol: Protocol::Http1, peer })
        })
    }
}

/// Opens `count` connections from `address` and sends `sent` on each.
async fn begin(running: &Running, address: [u8; 4], count: usize, sent: &[u8]) -> Vec<TcpStream> {
    let mut connections = Vec::new();
    for _ in 0..count {
        let mut connection = shares::connect_from(running, address).await;
        connection.write_all(sent).await.unwrap();
        connections.push(connection);
    }
    connections
}

async fn is_served(running: &Running, address: [u8; 4]) {
    let mut connection = begin(running, address, 1, b"hi").await.remove(0);
    get(&mut connection, "/", "").await;
    assert!(read_head(&mut connection).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn silent_clients_do_not_occupy_handshake_slots() {
    let (limits, handshake) =
        (Limits { handshakes_max: 2 * SHARE, ..generous_limits() }, Arc::<FakeHandshake>::default());
    let running = start(limits, Arc::<FakeHandshake>::clone(&handshake), Gate::default());
    let silent = begin(&running, [127, 0, 0, 2], 3 * SHARE, b"").await;
    wait_until(|| running.counters.counts().open == 24).await;
    is_served(&running, [127, 0, 0, 2]).await;
    is_served(&running, [127, 0, 0, 3]).await;
    assert_eq!((handshake.begun.load(Ordering::Relaxed), silent.len()), (2, 3 * SHARE));
}

#[tokio::test]
async fn stalled_handshakes_are_limited_per_address() {
    let (limits, handshake) =
        (Limits { handshakes_max: 2 * SHARE, ..generous_limits() }, Arc::<FakeHandshake>::default());
    let running = start(limits, Arc::<FakeHandshake>::clone(&handshake), Gate::default());
    let mut stuck = begin(&running, [127, 0, 0, 2], 3 * SHARE, b"h").await;
    wait_until(|| handshake.begun.load(Ordering::Relaxed) == SHARE).await;
    is_served(&running, [127, 0, 0, 3]).await;
    assert_eq!(handshake.begun.load(Ordering::Relaxed), SHARE + 1, "the others wait for the address' own");
    // Each finished handshake frees a slot for the next.
    for connection in &mut stuck {
        connection.write_all(b"i").await.unwrap();
    }
    wait_until(|| handshake.begun.load(Ordering::Relaxed) == 3 * SHARE + 1).await;
}
