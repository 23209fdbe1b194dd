//! Generates abusive traffic from a separate process: floods, pipelining, slow headers and abandoned handshakes.
//!
//! Invariant: each kind of client uses its own source addresses and runs until the deadline. Every wait has a short
//! timeout, so the offered load stays high when the server slows down.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use rustls::ClientConfig;
use rustls::RootCertStore;
use rustls::pki_types::ServerName;
use serde::Serialize;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;

use crate::wire::HttpConnection;

/// Keep-alive clients that request one page repeatedly.
const KEEPERS: u32 = 384;
/// Clients that pipeline requests without waiting for answers. This is a cheap way for a client to cause load.
const PILERS: u32 = 48;
/// Requests per pipelined burst.
const PILE: usize = 200;
/// Clients that pipeline unique searches. Each search costs the server far more than the client.
const SEEKERS: u32 = 192;
/// Clients that open a new connection for each page.
const CHURNERS: u32 = 64;
/// Clients that request unique URLs, which miss the cache.
const ASKERS: u32 = 64;
/// Connections that send their request headers one byte at a time.
const SLOW: u32 = 5_000;
/// Event streams (SSE) to hold open.
const HOARDERS: u32 = 3_000;
/// Clients that start a TLS handshake with the officer listener and disconnect.
const SHAKERS: u32 = 16;
/// Timeout of every operation.
const MOMENT: Duration = Duration::from_secs(5);
/// Pause between two bytes of a slow request.
const SLOW_PACE: Duration = Duration::from_secs(3);
/// Pause after a refusal.
const AGAIN: Duration = Duration::from_millis(100);

#[derive(Default, Serialize)]
pub(crate) struct FloodTotals {
    /// Pages requested, and how many of them got a 200.
    asked: Cell<u64>,
    answered: Cell<u64>,
    /// Answers that asked the client to retry later.
    put_off: Cell<u64>,
    /// `piled` counts the pipelined requests sent; `pile_answers` counts their responses.
    piled: Cell<u64>,
    pile_answers: Cell<u64>,
    /// Number of pipelined search requests. `found` counts the ones that got a 200.
    sought: Cell<u64>,
    found: Cell<u64>,
    /// Connections that were refused or lost.
    refused: Cell<u64>,
    /// TLS handshakes started.
    handshakes: Cell<u64>,
    /// Slow connections and event streams still open at the end.
    slow_open: Cell<u64>,
    hoarded: Cell<u64>,
}

fn count(cell: &Cell<u64>) {
    add(cell, 1);
}

fn add(cell: &Cell<u64>, more: usize) {
    cell.set(cell.get() + u64::try_from(more).expect("small"));
}

struct StatusLineCounter {
    text: &'static [u8],
    matched: usize,
}

impl StatusLineCounter {
    /// Counts the matches of `self.text` that end within `bytes`. A match may have begun in an earlier call. The first
    /// byte of `self.text` must not occur again in `self.text`.
    fn count(&mut self, bytes: &[u8]) -> usize {
        let mut begins = 0;
        for byte in bytes {
            self.matched = match self.matched {
                matched if self.text[matched] == *byte => matched + 1,
                _ => usize::from(self.text[0] == *byte),
            };
            if self.matched == self.text.len() {
                (begins, self.matched) = (begins + 1, 0);
            }
        }
        begins
    }
}

struct FloodGenerator {
    public: Vec<SocketAddr>,
    officers: Vec<SocketAddr>,
    ends: Instant,
    counts: FloodTotals,
}

pub(crate) async fn run(public: &[String], officers: &[String], duration: Duration) -> FloodTotals {
    let parsed = |texts: &[String]| texts.iter().map(|text| text.parse().expect("an address")).collect();
    let crowd = FloodGenerator {
        public: parsed(public),
        officers: parsed(officers),
        ends: Instant::now() + duration,
        counts: FloodTotals::default(),
    };
    tokio::join!(
        join_all((0..KEEPERS).map(|number| crowd.keeps(number))),
        join_all((0..PILERS).map(|number| crowd.piles(number))),
        join_all((0..SEEKERS).map(|number| crowd.seeks(number))),
        join_all((0..CHURNERS).map(|number| crowd.churns(number))),
        join_all((0..ASKERS).map(|number| crowd.asks(number))),
        join_all((0..SLOW).map(|number| crowd.dawdles(number))),
        join_all((0..HOARDERS).map(|number| crowd.hoards(number))),
        join_all((0..SHAKERS).map(|number| crowd.shakes(number))),
    );
    crowd.counts
}

impl FloodGenerator {
    fn over(&self) -> bool {
        Instant::now() >= self.ends
    }

    /// Connects from one of many source addresses.
    async fn connect(&self, to: SocketAddr, number: u32) -> Option<TcpStream> {
        let [_, _, third, fourth] = (number % 1_000).to_be_bytes();
        let from = SocketAddrV4::new(Ipv4Addr::new(127, 88, third, fourth.max(1)), 0);
        let socket = TcpSocket::new_v4().ok()?;
        socket.bind(from.into()).ok()?;
        let connected = timeout(MOMENT, socket.connect(to)).await;
        let stream = connected.ok().and_then(Result::ok);
        if stream.is_none() {
            count(&self.counts.refused);
            sleep(AGAIN).await;
        }
        stream
    }

    fn node(&self, number: u32) -> SocketAddr {
        self.public[usize::try_from(number).expect("small") % self.public.len()]
    }

    /// Sends one request. Returns whether the connection can be reused.
    async fn ask(&self, line: &mut HttpConnection, path: &str) -> bool {
        count(&self.counts.asked);
        match timeout(MOMENT, line.ask(path)).await.ok().flatten() {
            Some(200) => count(&self.counts.answered),
            Some(429 | 503) => {
                count(&self.counts.put_off);
                sleep(AGAIN).await;
            }
            Some(_) => {}
            None => {
                count(&self.counts.refused);
                return false;
            }
        }
        true
    }

    async fn line(&self, number: u32) -> Option<HttpConnection> {
        self.connect(self.node(number), number).await.map(HttpConnection::new)
    }

    async fn keeps(&self, number: u32) {
        while !self.over() {
            let Some(mut line) = self.line(number).await else { continue };
            while !self.over() && self.ask(&mut line, "/").await {}
        }
    }

    async fn piles(&self, number: u32) {
        let pile = b"GET / HTTP/1.1\r\nHost: rakit\r\nIf-None-Match: *\r\n\r\n".repeat(PILE);
        let counts = (&self.counts.piled, &self.counts.pile_answers);
        self.sends(number, b"HTTP/1.1 ", counts, || pile.clone()).await;
    }

    async fn seeks(&self, number: u32) {
        let mut turn = u64::from(number) << 32;
        let pile = || {
            let mut pile = Vec::new();
            for _ in 0..PILE {
                turn += 1;
                let search = format!(
                    "GET /api/v1/search?q=kecamatn%20sukamadju%20timur%20{turn} HTTP/1.1\r\nHost: rakit\r\n\r\n"
                );
                pile.extend_from_slice(search.as_bytes());
            }
            pile
        };
        let counts = (&self.counts.sought, &self.counts.found);
        self.sends(number, b"HTTP/1.1 200", counts, pile).await;
    }

    /// Sends bursts of pipelined requests as fast as the connection allows, and counts the answers that start with
    /// `text`.
    async fn sends(
        &self,
        number: u32,
        text: &'static [u8],
        (sent, answered): (&Cell<u64>, &Cell<u64>),
        mut pile: impl FnMut() -> Vec<u8>,
    ) {
        let mut buffer = vec![0; 64 * 1024];
        while !self.over() {
            let Some(mut stream) = self.connect(self.node(number), number).await else { continue };
            let (mut reads, mut writes) = stream.split();
            let left = self.ends.duration_since(Instant::now());
            let writing = async {
                while writes.write_all(&pile()).await.is_ok() {
                    add(sent, PILE);
                }
            };
            let reading = async {
                let mut begins = StatusLineCounter { text, matched: 0 };
                while let Ok(read @ 1..) = reads.read(&mut buffer).await {
                    add(answered, begins.count(&buffer[..read]));
                }
            };
            drop(timeout(left, async { tokio::join!(writing, reading) }).await);
        }
    }

    async fn churns(&self, number: u32) {
        while !self.over() {
            let Some(mut line) = self.line(number).await else { continue };
            self.ask(&mut line, "/ppwp/33").await;
        }
    }

    async fn asks(&self, number: u32) {
        let mut turn = u64::from(number);
        while !self.over() {
            let Some(mut line) = self.line(number).await else { continue };
            let mut goes_on = true;
            while goes_on && !self.over() {
                turn += u64::from(ASKERS);
                let path = match turn % 4 {
                    0 => format!("/?acak={turn}"),
                    1 => format!("/cari?q=wilayah%20{turn}"),
                    2 => format!("/api/v1/search?q=wilayah%20{turn}"),
                    _ => format!("/api/v1/results/ppwp/{turn}?acak={turn}"),
                };
                goes_on = self.ask(&mut line, &path).await;
            }
        }
    }

    async fn dawdles(&self, number: u32) {
        while !self.over() {
            let Some(mut stream) = self.connect(self.node(number), number).await else { continue };
            count(&self.counts.slow_open);
            let mut open = stream.write_all(b"GET / HTTP/1.1\r\nHost: rakit\r\nX-A: ").await.is_ok();
            while open && !self.over() {
                let mut byte = [0];
                // Keep sending one byte at a time until the server responds or closes the connection.
                open = timeout(SLOW_PACE, stream.read(&mut byte)).await.is_err()
                    && stream.write_all(b"a").await.is_ok();
            }
            if !self.over() {
                self.counts.slow_open.update(|open| open - 1);
                sleep(AGAIN).await;
            }
        }
    }

    async fn hoards(&self, number: u32) {
        let mut buffer = [0; 1_024];
        while !self.over() {
            let Some(mut stream) = self.connect(self.node(number), number).await else { continue };
            let asked = b"GET /api/v1/events?contest=ppwp&region=0 HTTP/1.1\r\nHost: rakit\r\n\r\n";
            if stream.write_all(asked).await.is_err() {
                continue;
            }
            let first = timeout(MOMENT, stream.read(&mut buffer)).await;
            let begun = matches!(first, Ok(Ok(read)) if buffer[..read].starts_with(b"HTTP/1.1 200"));
            if !begun {
                count(&self.counts.put_off);
                sleep(Duration::from_secs(1)).await;
                continue;
            }
            count(&self.counts.hoarded);
            let left = self.ends.duration_since(Instant::now());
            let end =
                timeout(left, async { while stream.read(&mut buffer).await.is_ok_and(|read| read > 0) {} });
            if end.await.is_ok() {
                self.counts.hoarded.update(|open| open - 1);
            }
        }
    }

    async fn shakes(&self, number: u32) {
        // Fails only if a provider is already installed.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let settings =
            ClientConfig::builder().with_root_certificates(RootCertStore::empty()).with_no_client_auth();
        let connector = TlsConnector::from(Arc::new(settings));
        let place = usize::try_from(number).expect("small") % self.officers.len();
        while !self.over() {
            let Some(stream) = self.connect(self.officers[place], number).await else { continue };
            count(&self.counts.handshakes);
            let name = ServerName::try_from("localhost").expect("a name");
            // Certificate verification fails because the client trusts no CA. By then the server has already spent CPU
            // time on the handshake.
            drop(timeout(MOMENT, connector.connect(name, stream)).await);
        }
    }
}
