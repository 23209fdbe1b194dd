//! Puts distance and faults between nodes. A TCP proxy in front of each peer listener identifies the calling node and
//! cuts, delays or throttles each direction.
//!
//! Invariant: data arrives complete and in order. A cut link buffers data and delivers it when healed, like TCP
//! retransmission, unless its connections are reset. A connection from an unidentified caller is not forwarded.

mod caller;
mod carry;
mod controls;
mod distance;
mod timer;

use std::io;
use std::net::SocketAddr;
use std::time::Instant;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

use self::controls::LinkControls;
pub use self::controls::{LinkCondition, Pair};
pub use self::distance::Distance;
use self::distance::Random;
use self::timer::Timer;
use crate::ports;
use crate::proxy_thread::{ProxyThread, accept, listen};

/// Controls the proxies, which stop on drop.
#[derive(Debug)]
pub struct Links {
    controls: watch::Sender<LinkControls>,
    _thread: ProxyThread,
}

#[derive(Clone, Debug)]
pub struct LinkProxy {
    /// Position of the node behind this proxy.
    pub node: usize,
    /// The loopback port on which the proxy listens.
    pub port: u16,
    /// Where the node listens.
    pub target: String,
}

impl LinkProxy {
    /// The proxy that occupies the advertised peer port of the node at position `node`.
    pub fn of(base_port: u16, node: usize) -> Self {
        /// Offset of the node's peer listener from its first port. `rakit init` assigns only lower ones.
        const BEHIND: u16 = 5;
        let [first, _, port, _] = ports::of(base_port, node);
        Self { node, port, target: format!("127.0.0.1:{}", first + BEHIND) }
    }

    /// The environment variable that moves the node's peer listener behind this proxy.
    pub fn setting(self) -> (String, String) {
        ("RAKIT_LISTENERS_PEER_ADDRESS".to_owned(), self.target)
    }
}

impl Links {
    /// Opens proxies that forward the connections of the processes named by [`Self::set_process`].
    pub fn open(proxies: impl IntoIterator<Item = LinkProxy>) -> io::Result<Self> {
        Self::start(proxies, LinkControls::default())
    }

    /// Opens proxies that forward the connections of any process, all with the same distance.
    pub fn uniform(proxies: impl IntoIterator<Item = LinkProxy>, distance: Distance) -> io::Result<Self> {
        Self::start(proxies, LinkControls { uniform: Some(distance), ..LinkControls::default() })
    }

    fn start(proxies: impl IntoIterator<Item = LinkProxy>, controls: LinkControls) -> io::Result<Self> {
        let bind = |proxy: LinkProxy| listen(proxy.port).map(|listener| (proxy, listener));
        let listeners = proxies.into_iter().map(bind).collect::<io::Result<_>>()?;
        let (controls, watched) = watch::channel(controls);
        Ok(Self { controls, _thread: ProxyThread::start("links", serve(listeners, watched))? })
    }

    pub fn set_process(&self, node: usize, process: u32) {
        self.controls.send_modify(|controls| {
            controls.processes.insert(node, process);
        });
    }

    /// Sets the distance between two nodes. Faults add to it, and [`Self::heal`] keeps it.
    pub fn set_distance(&self, (one, other): Pair, distance: Distance) {
        let both = [((one, other), distance), ((other, one), distance)];
        self.controls.send_modify(|controls| controls.distances.extend(both));
    }

    /// Applies the `LinkCondition` to each (sender, receiver) direction in `pairs`.
    pub fn set(&self, pairs: impl IntoIterator<Item = Pair>, way: LinkCondition) {
        self.controls.send_modify(|controls| controls.ways.extend(pairs.into_iter().map(|pair| (pair, way))));
    }

    /// Heals all links and delivers buffered data.
    pub fn heal(&self) {
        self.controls.send_modify(|controls| controls.ways.clear());
    }

    /// Closes every connection of a link.
    pub fn reset(&self, pair: Pair) {
        self.controls.send_modify(|controls| *controls.resets.entry(pair).or_default() += 1);
    }
}

async fn serve(listeners: Vec<(LinkProxy, std::net::TcpListener)>, controls: watch::Receiver<LinkControls>) {
    let mut proxies = JoinSet::new();
    for (proxy, listener) in listeners {
        let Ok(listener) = TcpListener::from_std(listener) else { continue };
        proxies.spawn(attend(proxy, listener, controls.clone()));
    }
    while proxies.join_next().await.is_some() {}
}

async fn attend(proxy: LinkProxy, listener: TcpListener, controls: watch::Receiver<LinkControls>) {
    let mut lines = JoinSet::new();
    let mut seeds = Random(proxy.port.into());
    loop {
        let (outside, address) = accept(&listener).await;
        lines.spawn(line(outside, address, proxy.clone(), controls.clone(), Random(seeds.next())));
        // Reap finished connections.
        while lines.try_join_next().is_some() {}
    }
}

/// The position of the node that connected from `address`.
async fn identify(address: SocketAddr, controls: &watch::Receiver<LinkControls>) -> Option<usize> {
    if controls.borrow().uniform.is_some() {
        return Some(usize::MAX);
    }
    let processes = controls.borrow().processes.clone();
    // Reading the kernel's tables takes milliseconds, and must not delay other connections.
    tokio::task::spawn_blocking(move || caller::of(address, processes)).await.ok()?
}

/// Proxies one connection until both ends close it or it is reset.
async fn line(
    outside: TcpStream,
    address: SocketAddr,
    proxy: LinkProxy,
    mut controls: watch::Receiver<LinkControls>,
    mut seeds: Random,
) {
    let accepted = Instant::now();
    // Peers try a dead node hundreds of times a second. Identifying each attempt would use up a core.
    let refusal = controls.borrow().refusal_time(proxy.node);
    if let Some(time) = refusal {
        return tokio::time::sleep(time).await;
    }
    let Some(caller) = identify(address, &controls).await else { return };
    let pair = (caller, proxy.node);
    let resets = controls.borrow_and_update().resets(pair);
    // TCP's handshake takes one round trip.
    let established = accepted + controls.borrow().distance(pair).round_trip;
    if async { Timer::new()?.sleep_until(established).await }.await.is_err() {
        return;
    }
    // A connection attempt hangs while the link is cut.
    if controls.wait_for(|orders| !orders.way(pair).cut).await.is_err() {
        return;
    }
    if controls.borrow().resets(pair) != resets {
        return;
    }
    let Ok(inside) = TcpStream::connect(proxy.target).await else { return };
    drop((outside.set_nodelay(true), inside.set_nodelay(true)));
    let (from_caller, to_caller) = outside.into_split();
    let (from_node, to_node) = inside.into_split();
    let there = carry::carry(from_caller, to_node, pair, controls.clone(), Random(seeds.next()));
    let back = carry::carry(from_node, to_caller, (pair.1, pair.0), controls.clone(), Random(seeds.next()));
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
    async fn distant_lossy_link_delivers_all_data_in_order() {
        let (links, port) = answering().await;
        links.set_distance((1, 7), Distance { loss_per_mille: 10, ..Distance::of_ms(10) });
        let sent: Vec<u8> = (0..250_000_u32).flat_map(u32::to_be_bytes).collect();
        let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        // The proxy identifies a caller only while its connection is open in both directions.
        assert_eq!(say(&mut stream).await, *b"halo");
        let (mut read, mut write) = stream.into_split();
        let mut received = Vec::new();
        let writing = async {
            write.write_all(&sent).await?;
            write.shutdown().await
        };
        tokio::try_join!(writing, read.read_to_end(&mut received)).unwrap();
        assert!(received == sent, "{} of {} bytes arrived", received.len(), sent.len());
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
