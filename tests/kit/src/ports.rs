//! Finds free ports, and assigns them to nodes as `rakit init` does.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::net::TcpListener;
use std::ops::Range;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixListener};

/// Ports for test nodes, below the kernel's ephemeral range.
const RANGE: Range<u16> = 20_000..31_000;
/// Distance between the ports of two nodes.
const PER_NODE: u16 = 10;
/// A thread with this many reservations gets its idle ones again, or a long run would take all ports.
const RESERVATIONS_MAX: usize = 64;

thread_local! {
    /// The port ranges that this thread has reserved, keyed by the first port of each range. `cargo test` runs tests as
    /// threads of one process.
    static RESERVATIONS: RefCell<BTreeMap<u16, UnixListener>> = const { RefCell::new(BTreeMap::new()) };
}

/// Reserves one node's ports until this thread ends, so that nothing else takes them while the node is down.
fn reserve(first_port: u16) -> bool {
    RESERVATIONS.with_borrow_mut(|reservations| {
        // The lock is an abstract Unix socket: it can be bound only once per network namespace, and it leaves no file.
        (reservations.len() >= RESERVATIONS_MAX && reservations.contains_key(&first_port))
            || SocketAddr::from_abstract_name(format!("rakit-test-ports-{first_port}"))
                .and_then(|name| UnixListener::bind_addr(&name))
                .map(|socket| reservations.insert(first_port, socket))
                .is_ok()
    })
}

/// Finds a free port range for `nodes` nodes, and returns its first port. Skips reserved ports.
pub fn free(nodes: u16) -> io::Result<u16> {
    let step = nodes * PER_NODE;
    let ranges = (RANGE.end - RANGE.start) / step;
    // Each process starts at a different offset, so that two rarely probe the same ports at once.
    let offset = u16::try_from(std::process::id() % u32::from(ranges)).unwrap_or_default();
    (0..ranges)
        .map(|range| RANGE.start + (offset + range) % ranges * step)
        .filter(|base| (*base..*base + step).step_by(PER_NODE.into()).all(reserve))
        .find(|base| (*base..*base + step).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok()))
        .ok_or_else(|| io::Error::other("no free ports"))
}

/// The four ports of the node at index `place`: public, officer, peer, ops.
pub fn of(base_port: u16, place: usize) -> [u16; 4] {
    let first = base_port + u16::try_from(place).unwrap_or(u16::MAX) * PER_NODE;
    [0, 1, 2, 3].map(|port| first + port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_of_a_node_that_is_down_are_not_given_again() {
        let first = free(3).unwrap();
        for _ in 0..10 {
            assert!(!(first..first + 3 * PER_NODE).contains(&free(1).unwrap()));
        }
    }
}
