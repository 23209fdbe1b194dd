//! A TCP proxy in front of a node's peer listener. It counts inbound bytes, stops at a limit, and can close all
//! connections.
//!
//! Invariant: bytes are counted when forwarded and never parsed, since peers use TLS. Forwarding stops at the byte
//! limit, but each connection may exceed it by one buffer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kit::proxy_thread::{ProxyThread, accept, listen};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::{RunError, harness};

const BUFFER_BYTES: usize = 64 * 1024;

/// The proxy's controls. `closings` counts the `close_all` calls. The proxy pauses after `mark` bytes in total.
#[derive(Clone, Copy, Debug)]
struct ProxyControls {
    closings: u64,
    mark: u64,
}

/// Controls the proxy thread, which stops on drop.
pub(super) struct Proxy {
    passed: Arc<AtomicU64>,
    controls: watch::Sender<ProxyControls>,
    _thread: ProxyThread,
}

impl Proxy {
    /// Forwards `port` to `target`.
    pub(super) fn new(port: u16, target: String) -> Result<Self, RunError> {
        let listener = listen(port).map_err(harness)?;
        let passed: Arc<AtomicU64> = Arc::default();
        let (controls, watched) = watch::channel(ProxyControls { closings: 0, mark: u64::MAX });
        let serving = serve(listener, target, Arc::clone(&passed), watched);
        let thread = ProxyThread::start("proxy", serving).map_err(harness)?;
        Ok(Self { passed, controls, _thread: thread })
    }

    /// Bytes forwarded to the node.
    pub(super) fn passed(&self) -> u64 {
        self.passed.load(Ordering::Relaxed)
    }

    /// Makes the proxy pause once it has forwarded `mark` bytes in total.
    pub(super) fn set_mark(&self, mark: u64) {
        self.controls.send_modify(|controls| controls.mark = mark);
    }

    pub(super) fn close_all(&self) {
        self.controls.send_modify(|controls| controls.closings += 1);
    }
}

async fn serve(
    listener: std::net::TcpListener,
    target: String,
    passed: Arc<AtomicU64>,
    controls: watch::Receiver<ProxyControls>,
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    let mut connections = JoinSet::new();
    loop {
        let (outside, _) = accept(&listener).await;
        let (target, passed, controls) = (target.clone(), Arc::clone(&passed), controls.clone());
        connections.spawn(async move { forward(outside, &target, &passed, controls).await });
        // Reap finished connections.
        while connections.try_join_next().is_some() {}
    }
}

/// Forwards one connection until either side or `close_all` closes it.
async fn forward(
    outside: TcpStream,
    target: &str,
    passed: &AtomicU64,
    mut controls: watch::Receiver<ProxyControls>,
) {
    let closings = controls.borrow_and_update().closings;
    let Ok(inside) = TcpStream::connect(target).await else { return };
    drop((outside.set_nodelay(true), inside.set_nodelay(true)));
    let (mut from_peer, mut to_peer) = outside.into_split();
    let (mut from_node, mut to_node) = inside.into_split();
    let mut orders = controls.clone();
    let inwards = async {
        let mut buffer = vec![0; BUFFER_BYTES];
        while let Ok(length @ 1..) = from_peer.read(&mut buffer).await {
            let length_bytes = length as u64;
            let fits = |orders: &ProxyControls| passed.load(Ordering::Relaxed) < orders.mark;
            if orders.wait_for(fits).await.is_err() {
                return;
            }
            let Some(bytes) = buffer.get(..length) else { return };
            if to_node.write_all(bytes).await.is_err() {
                return;
            }
            passed.fetch_add(length_bytes, Ordering::Relaxed);
        }
    };
    let outwards = async { drop(tokio::io::copy(&mut from_node, &mut to_peer).await) };
    let close_all = async { drop(controls.wait_for(|orders| orders.closings != closings).await) };
    tokio::select! {
        () = inwards => {}
        () = outwards => {}
        () = close_all => {}
    }
}
