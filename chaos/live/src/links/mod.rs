//! Injects network faults between nodes. A TCP proxy in front of each peer listener identifies the calling node and
//! cuts, delays or throttles each direction.
//!
//! Invariant: data arrives complete and in order. A cut link buffers data and delivers it when healed, like TCP
//! retransmission, unless its connections are reset. A connection from an unidentified caller is not forwarded.

mod caller;
mod carry;
mod controls;

use std::sync::Arc;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

pub(super) use self::controls::{LinkCondition, Pair};
use self::controls::{LinkControls, Processes};
use super::proxy_thread::{ProxyThread, accept, listen};
use super::{RunError, harness};

/// Controls the proxies, which stop on drop.
pub(super) struct Links {
    controls: watch::Sender<LinkControls>,
    processes: Processes,
    _thread: ProxyThread,
}

#[derive(Clone, Debug)]
pub(super) struct LinkProxy {
    /// Index in the fleet of the node behind this proxy.
    pub(super) node: usize,
    /// The loopback port on which the proxy listens.
    pub(super) port: u16,
    /// Where the node listens.
    pub(super) target: String,
}

impl Links {
    pub(super) fn open(proxies: Vec<LinkProxy>) -> Result<Self, RunError> {
        let mut listeners = Vec::new();
        for proxy in proxies {
            let listener = listen(proxy.port).map_err(harness)?;
            listeners.push((proxy, listener));
        }
        let (controls, watched) = watch::channel(LinkControls::default());
        let processes = Processes::default();
        let serving = serve(listeners, Arc::clone(&processes), watched);
        let thread = ProxyThread::start("links", serving).map_err(harness)?;
        Ok(Self { controls, processes, _thread: thread })
    }

    pub(super) fn set_process(&self, node: usize, process: u32) {
        self.processes.lock().insert(node, process);
    }

    /// Applies the `LinkCondition` to each (sender, receiver) direction in `pairs`.
    pub(super) fn set(&self, pairs: impl IntoIterator<Item = Pair>, way: LinkCondition) {
        self.controls.send_modify(|controls| controls.ways.extend(pairs.into_iter().map(|pair| (pair, way))));
    }

    /// Heals all links and delivers buffered data.
    pub(super) fn heal(&self) {
        self.controls.send_modify(|controls| controls.ways.clear());
    }

    /// Closes every connection of a link.
    pub(super) fn reset(&self, pair: Pair) {
        self.controls.send_modify(|controls| *controls.resets.entry(pair).or_default() += 1);
    }
}

async fn serve(
    listeners: Vec<(LinkProxy, std::net::TcpListener)>,
    processes: Processes,
    controls: watch::Receiver<LinkControls>,
) {
    let mut proxies = JoinSet::new();
    for (proxy, listener) in listeners {
        let Ok(listener) = TcpListener::from_std(listener) else { continue };
        proxies.spawn(attend(proxy, listener, Arc::clone(&processes), controls.clone()));
    }
    while proxies.join_next().await.is_some() {}
}

async fn attend(
    proxy: LinkProxy,
    listener: TcpListener,
    processes: Processes,
    controls: watch::Receiver<LinkControls>,
) {
    let mut lines = JoinSet::new();
    loop {
        let (outside, address) = accept(&listener).await;
        let Some(caller) = caller::of(address, &processes) else { continue };
        let (proxy, controls) = (proxy.clone(), controls.clone());
        lines.spawn(line(outside, (caller, proxy.node), proxy.target, controls));
        // Reap finished connections.
        while lines.try_join_next().is_some() {}
    }
}

/// Proxies one connection until both ends close it or it is reset.
async fn line(outside: TcpStream, pair: Pair, target: String, mut controls: watch::Receiver<LinkControls>) {
    let resets = controls.borrow_and_update().resets(pair);
    // A connection attempt hangs while the link is cut.
    if controls.wait_for(|orders| !orders.way(pair).cut).await.is_err() {
        return;
    }
    if controls.borrow().resets(pair) != resets {
        return;
    }
    let Ok(inside) = TcpStream::connect(target).await else { return };
    drop((outside.set_nodelay(true), inside.set_nodelay(true)));
    let (from_caller, to_caller) = outside.into_split();
    let (from_node, to_node) = inside.into_split();
    let there = carry::carry(from_caller, to_node, pair, controls.clone());
    let back = carry::carry(from_node, to_caller, (pair.1, pair.0), controls.clone());
    let reset = async { drop(controls.wait_for(|orders| orders.resets(pair) != resets).await) };
    tokio::select! {
        ((), ()) = async { tokio::join!(there, back) } => {}
        () = reset => {}
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Starts an echo server behind a proxy. The proxy identifies the test process as node 7.
    async fn answering() -> (Links, u16) {
        let node = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let target = node.local_addr().unwrap().to_string();
        tokio::spawn(async move {
            while let Ok((stream, _)) = node.accept().await {
                tokio::spawn(async move {
                    let (mut read, mut write) = stream.into_split();
                    drop(tokio::io::copy(&mut read, &mut write).await);
                });
            }
        });
        // Between the probe and the proxy, another test can take the port, or its child process can hold it.
        let open = |_attempt| {
            let port = listen(0).unwrap().local_addr().unwrap().port();
            let links = Links::open(vec![LinkProxy { node: 1, port, target: target.clone() }]).ok()?;
            Some((links, port))
        };
        let (links, port) = (0..10).find_map(open).unwrap();
        links.set_process(7, std::process::id());
        (links, port)
    }

    async fn say(stream: &mut TcpStream) -> [u8; 4] {
        stream.write_all(b"halo").await.unwrap();
        let mut heard = [0; 4];
        stream.read_exact(&mut heard).await.unwrap();
        heard
    }

    #[tokio::test]
    async fn healthy_link_forwards_data() {
        let (_links, port) = answering().await;
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        assert_eq!(say(&mut stream).await, *b"halo");
    }

    #[tokio::test]
    async fn healed_link_delivers_buffered_data() {
        let (links, port) = answering().await;
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        assert_eq!(say(&mut stream).await, *b"halo");
        links.set([(1, 7)], LinkCondition { cut: true, ..LinkCondition::default() });
        let mut other = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        stream.write_all(b"satu").await.unwrap();
        other.write_all(b"dua.").await.unwrap();
        links.heal();
        let mut heard = [0; 4];
        stream.read_exact(&mut heard).await.unwrap();
        assert_eq!(heard, *b"satu");
        other.read_exact(&mut heard).await.unwrap();
        assert_eq!(heard, *b"dua.");
    }

    #[tokio::test]
    async fn link_reset_closes_open_connections() {
        let (links, port) = answering().await;
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        assert_eq!(say(&mut stream).await, *b"halo");
        links.reset((1, 7));
        let mut heard = Vec::new();
        drop(stream.read_to_end(&mut heard).await);
        assert_eq!(heard, b"");
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        assert_eq!(say(&mut stream).await, *b"halo");
    }

    #[tokio::test]
    async fn connection_from_unknown_process_is_not_forwarded() {
        let (links, port) = answering().await;
        links.set_process(7, u32::MAX);
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let mut heard = Vec::new();
        drop(stream.write_all(b"halo").await);
        drop(stream.read_to_end(&mut heard).await);
        assert_eq!(heard, b"");
    }
}
