//! Forwards ports from the clients' namespace (the hub) to each node's loopback, to reach the operator listeners.
//!
//! Invariant: a forwarder carries no peer traffic, so partitions never affect it.

use std::fs::File;
use std::net::Ipv4Addr;
use std::os::fd::AsFd as _;
use std::thread::JoinHandle;
use std::time::Duration;

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// Pause after a connection that could not be accepted.
const ACCEPT_PAUSE: Duration = Duration::from_millis(20);

/// The running port forwarders. They stop on drop.
pub(super) struct PortForwarders {
    stop: Option<watch::Sender<()>>,
    threads: Vec<JoinHandle<()>>,
}

impl PortForwarders {
    /// For each (namespace, port) pair, forwards that port from the hub namespace to the same port in the given
    /// namespace. The calling thread must be in the hub namespace.
    pub(super) fn open(ports: Vec<(String, u16)>) -> Result<Self, String> {
        let (stop, stopped) = watch::channel(());
        let mut forwarders = Self { stop: Some(stop), threads: Vec::new() };
        for (space, port) in ports {
            let describe = |error: std::io::Error| format!("forwarding port {port}: {error}");
            let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).map_err(describe)?;
            listener.set_nonblocking(true).map_err(describe)?;
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(describe)?;
            let stopped = stopped.clone();
            let serve = move || {
                // If the thread cannot enter the namespace, the port refuses connections. The caller notices that at
                // once.
                if enter(&space).is_ok() {
                    runtime.block_on(serve(listener, port, stopped));
                }
            };
            forwarders.threads.push(
                std::thread::Builder::new().name(format!("forward-{port}")).spawn(serve).map_err(describe)?,
            );
        }
        Ok(forwarders)
    }
}

impl Drop for PortForwarders {
    fn drop(&mut self) {
        self.stop = None;
        for thread in self.threads.drain(..) {
            drop(thread.join());
        }
    }
}

async fn serve(listener: std::net::TcpListener, port: u16, mut stopped: watch::Receiver<()>) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            // `PortForwarders` was dropped.
            _ = stopped.changed() => return,
        };
        match accepted {
            Ok((inside, _)) => drop(tokio::spawn(carry(inside, port))),
            Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
        }
    }
}

async fn carry(mut inside: TcpStream, port: u16) {
    if let Ok(mut outside) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await {
        // Either side may close at any time.
        drop(tokio::io::copy_bidirectional(&mut inside, &mut outside).await);
    }
}

/// Moves this thread into a network namespace.
pub(super) fn enter(name: &str) -> Result<(), String> {
    let path = format!("/run/netns/{name}");
    let space = File::open(&path).map_err(|error| format!("{path}: {error}"))?;
    let moved = move_into_link_name_space(space.as_fd(), Some(LinkNameSpaceType::Network));
    moved.map_err(|error| format!("setns: {error}"))
}
