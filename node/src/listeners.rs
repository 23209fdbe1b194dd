//! The listeners of a node. An edge has three; other nodes have four, and may have two more for the public name.
//!
//! Invariant: all sockets are bound before anything else is changed, so a port that is already in use causes only an
//! error message.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use api_http::HttpStream;
use cluster::{Cluster, PeerIdentity, Reminders};
use node_setup::failure::{Failure, Obstacle};
use node_setup::settings::Listeners;
use node_setup::text;
use node_setup::tls::dial::{self, Incoming};
use node_setup::tls::faults;
use node_setup::tls::live::LiveTls;
use socket2::{Domain, Protocol, Socket, Type};
use store::Engine;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};

use crate::inherited::InheritedSockets;
use crate::waiting::{Halt, Waiter};

const BACKLOG: i32 = 1_024;
/// Limit for unfinished handshakes at the peer listener. `cluster` limits the authenticated connections.
const PEER_HANDSHAKES_MAX: usize = 128;
const PEER_HANDSHAKE_MAX: Duration = Duration::from_secs(5);
/// Pause after `accept` failed for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub struct NodeSockets {
    /// The public listener's sockets, one per serving thread.
    pub public: Vec<TcpListener>,
    /// For officers; `None` on an edge.
    pub officer: Option<TcpListener>,
    pub peer: TcpListener,
    pub ops: TcpListener,
}

impl NodeSockets {
    /// Takes the inherited sockets and binds the others that the node's role needs. The public address is bound once
    /// per thread.
    pub fn bind(
        listeners: &Listeners,
        mut inherited: InheritedSockets,
        edge: bool,
        public_threads: usize,
        waiter: &mut Waiter<'_>,
    ) -> Result<Self, Halt> {
        let officer = listeners.officer_of(edge)?;
        let public = match inherited.shared("public", listeners.public.address, public_threads)? {
            Some(public) => public,
            None => waiter.until(|| bind_shared("public", listeners.public.address, public_threads))?,
        };
        let mut own = |name: &'static str, address: SocketAddr| match inherited.one(name, address)? {
            Some(listener) => Ok(listener),
            None => waiter.until(|| bind(name, address)),
        };
        let bound = Self {
            public,
            officer: officer.map(|officer| own("officer", officer.address)).transpose()?,
            peer: own("peer", listeners.peer.address)?,
            ops: own("ops", listeners.ops.address)?,
        };
        inherited.end()?;
        // Only test these ports. They must refuse browsers until the node serves.
        for (name, listener) in [("https", listeners.https), ("http", listeners.http)] {
            if let Some(address) = listener.address.filter(|_| !edge) {
                drop(waiter.until(|| bind(name, address))?);
            }
        }
        Ok(bound)
    }

    /// Whether the ops listener is on loopback and so may use plain HTTP. Checks the socket instead of the settings,
    /// because an inherited socket may be bound elsewhere.
    pub fn ops_is_local(&self) -> bool {
        is_local(self.ops.local_addr())
    }
}

/// A socket whose address cannot be read counts as not local.
fn is_local(address: io::Result<SocketAddr>) -> bool {
    address.is_ok_and(|address| address.ip().is_loopback())
}

pub(crate) fn open(address: SocketAddr, shared: bool) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    // Let a restarted node bind the port at once, without waiting for its old connections to time out.
    socket.set_reuse_address(true)?;
    socket.set_reuse_port(shared)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    socket.set_nonblocking(true)?;
    Ok(socket.into())
}

/// Binds `sockets` sockets to one address. The kernel spreads connections among them.
fn bind_shared(name: &str, address: SocketAddr, sockets: usize) -> Result<Vec<TcpListener>, Obstacle> {
    // Bind without `SO_REUSEPORT` first. With that option, a bind succeeds even if another node already uses the port.
    let alone = bind(name, address)?;
    let address = alone.local_addr().unwrap_or(address);
    drop(alone);
    let shared = (0..sockets.max(1)).map(|_| open(address, true));
    let shared: io::Result<Vec<TcpListener>> = shared.collect();
    shared.map_err(|error| unusable(name, address, &error))
}

fn bind(name: &str, address: SocketAddr) -> Result<TcpListener, Obstacle> {
    open(address, false).map_err(|error| unusable(name, address, &error))
}

fn unusable(name: &str, address: SocketAddr, error: &io::Error) -> Obstacle {
    if error.kind() == io::ErrorKind::AddrInUse {
        return Obstacle::Brief(Failure::precondition(text!(
            "{address} ({name}) sudah dipakai; hentikan yang memakainya atau ganti listeners.{name}.address",
            "{address} ({name}) is in use; stop what uses it or change listeners.{name}.address"
        )));
    }
    if error.kind() == io::ErrorKind::AddrNotAvailable {
        return Obstacle::Lasting(Failure::precondition(text!(
            "{address} ({name}) belum menjadi alamat mesin ini; periksa jaringan atau listeners.{name}.address",
            "{address} ({name}) is not an address of this machine yet; check the network or listeners.{name}.address"
        )));
    }
    if error.kind() == io::ErrorKind::PermissionDenied {
        return Obstacle::Final(Failure::precondition(text!(
            "{address} ({name}) tidak boleh dibuka pengguna ini; beri layanannya CAP_NET_BIND_SERVICE (https.conf), atau ganti listeners.{name}.address",
            "this user may not open {address} ({name}); give the service CAP_NET_BIND_SERVICE (https.conf), or change listeners.{name}.address"
        )));
    }
    Obstacle::Final(Failure::precondition(text!(
        "{address} ({name}) tidak dapat dibuka: {error}; periksa listeners.{name}.address",
        "{address} ({name}) cannot be opened: {error}; check listeners.{name}.address"
    )))
}

/// Finds the address with the most unfinished handshakes, and picks its oldest handshake. That way, a flood from other
/// hosts cannot evict a slow peer's handshake.
fn handshake_to_evict<T>(unfinished: &VecDeque<(IpAddr, T)>) -> Option<usize> {
    let mut sources = BTreeMap::<IpAddr, (usize, Reverse<usize>)>::new();
    for (place, (address, _)) in unfinished.iter().enumerate() {
        let (count, _) = sources.entry(*address).or_insert((0, Reverse(place)));
        *count += 1;
    }
    sources.into_values().max().map(|(_, oldest)| oldest.0)
}

/// Serves peers until stopped. Stop this listener only after the last client request is answered. After a node forwards
/// a write to the leader, it must receive and apply the log entry before it can answer the client.
///
/// An operator's connection goes to `operators`, and is closed if that queue is full.
pub async fn serve_peers<E: Engine>(
    listener: TcpListener,
    tls: Arc<LiveTls>,
    handshakes: tokio::runtime::Handle,
    cluster: Cluster<E>,
    operators: mpsc::Sender<(HttpStream, SocketAddr)>,
    mut stopping: watch::Receiver<bool>,
) -> io::Result<()> {
    let listener = tokio::net::TcpListener::from_std(listener)?;
    let mut unfinished = VecDeque::<(IpAddr, AbortHandle)>::new();
    let (mut connections, reminders) = (JoinSet::new(), Arc::new(Reminders::default()));
    loop {
        let accepted = tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => break,
            Some(_ended) = connections.join_next() => continue,
            accepted = listener.accept() => accepted,
        };
        let Ok((stream, remote)) = accepted else {
            tokio::time::sleep(ACCEPT_PAUSE).await;
            continue;
        };
        unfinished.retain(|(_, handshake)| !handshake.is_finished());
        if unfinished.len() >= PEER_HANDSHAKES_MAX
            && let Some((_, oldest)) =
                handshake_to_evict(&unfinished).and_then(|place| unfinished.remove(place))
        {
            oldest.abort();
            if reminders.due(None) {
                tracing::warn!(%remote, "too many handshakes at the peer listener; the oldest was closed");
            }
        }
        let (cluster, operators) = (cluster.clone(), operators.clone());
        let reminders = Arc::clone(&reminders);
        // Any client can start a handshake, so handshakes must not run on Raft's threads.
        let handshake =
            handshakes.spawn(tokio::time::timeout(PEER_HANDSHAKE_MAX, dial::accept(tls.now(), stream)));
        unfinished.push_back((remote.ip(), handshake.abort_handle()));
        connections.spawn(async move {
            let Ok(handshake) = handshake.await else { return };
            match handshake.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
                Ok(Incoming::Peer(stream, name)) => {
                    let identity = PeerIdentity { cluster: name.cluster, node: name.node, edge: name.edge };
                    cluster.serve_peer(stream, identity).await;
                }
                Ok(Incoming::Operator(stream)) => drop(operators.try_send((stream, remote))),
                // The client gave up, or was only checking that the port is open.
                Err(error)
                    if matches!(
                        error.kind(),
                        io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset
                    ) => {}
                Err(error) if reminders.due(Some(remote.ip())) => {
                    let reason = faults::of_peer(&error);
                    tracing::warn!(%remote, reason, "a handshake at the peer listener failed");
                }
                Err(_) => {}
            }
        });
    }
    connections.shutdown().await;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oldest_handshake_of_busiest_address_is_evicted() {
        let of = |hosts: &[u8]| {
            handshake_to_evict(&hosts.iter().map(|host| (IpAddr::from([127, 0, 0, *host]), ())).collect())
        };
        assert_eq!([of(&[1, 2, 3, 2]), of(&[3, 2, 1]), of(&[])], [Some(1), Some(0), None]);
    }

    #[test]
    fn error_for_occupied_port_names_the_setting() {
        let taken = TcpListener::bind("127.0.0.1:0").expect("binds");
        let address = taken.local_addr().expect("bound");
        let Err(Obstacle::Brief(failure)) = bind("officer", address) else { panic!("the port is taken") };
        assert_eq!(failure.exit, node_setup::failure::Exit::Precondition);
        assert!(failure.to_string().contains("listeners.officer.address"), "{failure}");
    }

    #[test]
    fn public_port_is_shared_only_within_one_node() {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let sockets = bind_shared("public", any, 3).expect("bound");
        let address = sockets[0].local_addr().expect("bound");
        assert!(sockets.iter().all(|socket| socket.local_addr().expect("bound") == address));
        assert!(matches!(bind_shared("public", address, 3), Err(Obstacle::Brief(_))));
    }

    #[test]
    fn only_loopback_socket_counts_as_local() {
        assert!(is_local(Ok(SocketAddr::from(([127, 0, 0, 9], 8_083)))));
        assert!(!is_local(Ok(SocketAddr::from(([0, 0, 0, 0], 8_083)))));
        assert!(!is_local(Ok(SocketAddr::from(([10, 0, 0, 1], 8_083)))));
        assert!(!is_local(Err(io::ErrorKind::Other.into())));
    }
}
