//! A TCP proxy in front of a node's peer listener. It counts inbound bytes, stops at a limit, and can close all
//! connections.
//!
//! Invariant: bytes are counted when forwarded and never parsed, since peers use TLS. Forwarding stops at the byte
//! limit, but each connection may exceed it by one buffer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;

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
    orders: Option<watch::Sender<ProxyControls>>,
    thread: Option<JoinHandle<()>>,
}

impl Proxy {
    /// Forwards `port` to `target` on a separate thread, so that it does not slow the clients down.
    pub(super) fn new(port: u16, target: String) -> Result<Self, RunError> {
        let listener = std::net::TcpListener::bind(("127.0.0.1", port)).map_err(harness)?;
        listener.set_nonblocking(true).map_err(harness)?;
        let passed: Arc<AtomicU64> = Arc::default();
        let (orders, controls) = watch::channel(ProxyControls { closings: 0, mark: u64::MAX });
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(harness)?;
        let counted = Arc::clone(&passed);
        let serve = move || runtime.block_on(serve(listener, target, counted, controls));
        let thread = std::thread::Builder::new().name("proxy".to_owned()).spawn(serve).map_err(harness)?;
        Ok(Self { passed, orders: Some(orders), thread: Some(thread) })
    }

    /// Bytes forwarded to the node.
    pub(super) fn passed(&self) -> u64 {
        self.passed.load(Ordering::Relaxed)
    }

    /// Makes the proxy pause once it has forwarded `mark` bytes in total.
    pub(super) fn set_mark(&self, mark: u64) {
        if let Some(orders) = &self.orders {
            orders.send_modify(|orders| orders.mark = mark);
        }
    }

    pub(super) fn close_all(&self) {
        if let Some(orders) = &self.orders {
            orders.send_modify(|orders| orders.closings += 1);
        }
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // Dropping the sender ends the thread.
        self.orders = None;
        drop(self.thread.take().map(JoinHandle::join));
    }
}

async fn serve(
    listener: std::net::TcpListener,
    target: String,
    passed: Arc<AtomicU64>,
    mut controls: watch::Receiver<ProxyControls>,
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    let mut connections = JoinSet::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            changed = controls.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return,
            },
        };
        let Ok((outside, _)) = accepted else { continue };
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
