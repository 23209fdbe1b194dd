//! Floods one listener of every node with the requests that cost that listener the most. The flood uses no account.
//!
//! Invariant: the flood runs on one thread at the lowest priority, so that its own CPU use is not mistaken for load on
//! the nodes.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use reqwest::Client;
use tokio::sync::oneshot;

use crate::node::Node;

/// Each node gets `CONNECTIONS` keep-alive connections, which come from `ADDRESSES` source addresses.
const CONNECTIONS: u8 = 48;
const ADDRESSES: u8 = 8;
const PATIENCE: Duration = Duration::from_secs(10);
/// The paths to request. `{}` is replaced with a changing number, so that requests miss the cache.
const PAGES: &[&str] = &[
    "/pemilu/hhcw/ppwp.json?n={}",
    "/ppwp/0?n={}",
    "/gambar/ppwp/0.png?n={}",
    "/tren/ppwp/0?n={}",
    "/cari?q=kecamatn%20sukamadju%20timur%20{}",
    "/log/forms/000",
    "/docs",
    "/entri/",
    "/api/v1/contests",
    "/api/v1/changes?limit=1000",
];
/// Paths on the officer listener. Requests to them carry a guessed password or token.
const SIGN_IN: &str = "/api/v1/session";
const ACCOUNT: &str = "/api/v1/me";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Listener {
    Public,
    Officer,
    /// The flood has no certificate, so every request to this listener fails in the handshake.
    Peer,
    Ops,
}

impl Listener {
    pub const ALL: [Self; 4] = [Self::Public, Self::Officer, Self::Peer, Self::Ops];

    fn urls(self, node: &Node) -> Vec<String> {
        // The peer port is the officer port plus one.
        let peer = node
            .officer
            .rsplit_once(':')
            .and_then(|(host, port)| Some((host, port.parse::<u16>().ok()? + 1)));
        let peer = peer.map(|(host, port)| format!("{host}:{port}")).unwrap_or_default();
        let (base, paths): (&str, &[&str]) = match self {
            Self::Public => (&node.public, PAGES),
            Self::Officer => (&node.officer, PAGES),
            Self::Peer => (&peer, &["/"]),
            Self::Ops => (&node.ops, &["/metrics", "/", "/api/v1/cluster", "/livez"]),
        };
        let guesses: &[&str] = if self == Self::Officer { &[SIGN_IN, ACCOUNT] } else { &[] };
        paths.iter().chain(guesses).map(|path| format!("{base}{path}")).collect()
    }
}

/// A running flood. It ends when it is dropped.
#[derive(Debug)]
pub struct Flood {
    requests: Arc<AtomicU64>,
    _stop: oneshot::Sender<()>,
}

impl Flood {
    pub fn start(listener: Listener, nodes: &[Node], authority_pem: &[u8]) -> io::Result<Self> {
        let (requests, mut readers) = (Arc::<AtomicU64>::default(), Vec::new());
        for (node, number) in nodes.iter().flat_map(|node| (0..CONNECTIONS).map(move |number| (node, number)))
        {
            let client = crate::tls::trusting(authority_pem).map_err(io::Error::other)?.http1_only();
            let client =
                client.local_address(IpAddr::from([127, 77, 0, 1 + number % ADDRESSES])).timeout(PATIENCE);
            let (client, urls) = (client.build().map_err(io::Error::other)?, listener.urls(node));
            readers.push(read(client, urls, number.into(), Arc::clone(&requests)));
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, stopped) = oneshot::channel();
        std::thread::Builder::new().name("flood".into()).spawn(move || {
            // Lower the priority. If that fails, the flood runs at normal priority, which only makes the test harder.
            rustix::process::setpriority_process(None, 19).ok();
            for reader in readers {
                runtime.spawn(reader);
            }
            runtime.block_on(stopped).ok();
        })?;
        Ok(Self { requests, _stop: stop })
    }

    /// Requests that have ended so far, whatever their result.
    pub fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }
}

async fn read(client: Client, urls: Vec<String>, first: usize, requests: Arc<AtomicU64>) {
    for url in urls.iter().cycle().skip(first) {
        let number = requests.load(Ordering::Relaxed);
        let request = if url.ends_with(SIGN_IN) {
            let guess = format!(r#"{{"username":"guess{number}","password":"guess {number:020}"}}"#);
            client.post(url).header("content-type", "application/json").body(guess)
        } else if url.ends_with(ACCOUNT) {
            client.get(url).bearer_auth(format!("{number:042}A"))
        } else {
            client.get(url.replace("{}", &number.to_string()))
        };
        if let Ok(response) = request.send().await {
            drop(response.bytes().await);
        }
        requests.fetch_add(1, Ordering::Relaxed);
    }
}
