//! Forwards ports from the clients' namespace (the hub) to each node's loopback, to reach the operator listeners.
//!
//! Invariant: a forwarder carries no peer traffic, so partitions never affect it.

use std::fs::File;
use std::net::Ipv4Addr;
use std::os::fd::AsFd as _;

use kit::proxy_thread::{ProxyThread, accept, listen};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use tokio::net::{TcpListener, TcpStream};

/// The running port forwarders. They stop on drop.
pub(super) struct PortForwarders {
    _threads: Vec<ProxyThread>,
}

impl PortForwarders {
    /// For each (namespace, port) pair, forwards that port from the hub namespace to the same port in the given
    /// namespace. The calling thread must be in the hub namespace.
    pub(super) fn open(ports: Vec<(String, u16)>) -> Result<Self, String> {
        let mut threads = Vec::new();
        for (space, port) in ports {
            let describe = |error: std::io::Error| format!("forwarding port {port}: {error}");
            let serving = serve(listen(port).map_err(describe)?, space, port);
            threads.push(ProxyThread::start(&format!("forward-{port}"), serving).map_err(describe)?);
        }
        Ok(Self { _threads: threads })
    }
}

/// Moves its thread into the namespace `space`, and forwards each connection to `port` there.
async fn serve(listener: std::net::TcpListener, space: String, port: u16) {
    // If the thread cannot enter the namespace, the port refuses connections. The caller notices that at once.
    if enter(&space).is_err() {
        return;
    }
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    loop {
        let (inside, _) = accept(&listener).await;
        drop(tokio::spawn(carry(inside, port)));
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
