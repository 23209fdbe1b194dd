//! Connections at the peers' port: between nodes, and from operators.
//!
//! Invariant: a returned stream is connected to the requested node: the handshake checks the node id in the peer's
//! certificate. If a peer stops acknowledging data, TCP detects that after one second.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use api_contract::credentials::operator::OperatorAccount;
use api_http::HttpStream;
use rustls::ClientConfig;
use rustls::server::Acceptor;
use rustls_pki_types::{CertificateDer, ServerName};
use tally::ids::NodeId;
use tokio::net::TcpStream;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, client, server};

use super::accept::http_stream;
use super::identity::NodeName;
use super::{NodeTls, faults};

/// Longest time that sent bytes may stay unacknowledged.
const USER_TIMEOUT: Duration = Duration::from_secs(1);
/// The server name that a node sends. It only tells nodes from operators: a node's identity is in its certificate.
const PEER_NAME: &str = "rakit.invalid";

/// An authenticated connection at the peers' port.
pub enum Incoming {
    Peer(Box<server::TlsStream<TcpStream>>, NodeName),
    Operator(HttpStream),
}

/// Connects to the node `peer` at `address`, and runs the handshake. The caller sets a deadline.
pub async fn connect_peer(
    configuration: Arc<ClientConfig>,
    peer: NodeId,
    address: &str,
) -> io::Result<client::TlsStream<TcpStream>> {
    let stream = TcpStream::connect(address).await?;
    prepare(&stream)?;
    let name = ServerName::try_from(PEER_NAME).map_err(io::Error::other)?;
    let stream = TlsConnector::from(configuration)
        .connect(name, stream)
        .await
        .map_err(|error| io::Error::new(error.kind(), faults::of_peer(&error)))?;
    let (_, session) = stream.get_ref();
    let actual = session.peer_certificates().and_then(first_name);
    if actual.is_none_or(|name| name.node != peer) {
        let actual = actual.map_or(0, |name| name.node.0);
        let fault = format!("{address} is node {actual}, not node {}", peer.0);
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, fault));
    }
    Ok(stream)
}

/// Runs the handshake on an accepted connection. The caller sets a deadline.
pub async fn accept(tls: Arc<NodeTls>, stream: TcpStream) -> io::Result<Incoming> {
    stream.set_nodelay(true)?;
    let start = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
    if start.client_hello().server_name() != Some(PEER_NAME) {
        let stream = http_stream(start.into_stream(Arc::clone(&tls.operators)).await?);
        // A node's certificate has every right at `ops`. Here it has none, because every edge reaches this port.
        stream.peer.get::<OperatorAccount>().ok_or(io::ErrorKind::PermissionDenied)?;
        return Ok(Incoming::Operator(stream));
    }
    let stream = start.into_stream(Arc::clone(&tls.peer_server)).await?;
    let (socket, session) = stream.get_ref();
    prepare(socket)?;
    let name = session.peer_certificates().and_then(first_name).ok_or(io::ErrorKind::PermissionDenied)?;
    Ok(Incoming::Peer(Box::new(stream), name))
}

fn first_name(chain: &[CertificateDer<'_>]) -> Option<NodeName> {
    NodeName::of_certificate(chain.first()?)
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(USER_TIMEOUT))
}
