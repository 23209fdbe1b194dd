//! Connections to other nodes.
//!
//! Invariant: a returned stream is connected to the requested node: the handshake checks the node id in the peer's
//! certificate. If a peer stops acknowledging data, TCP detects that after one second.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls::{ClientConfig, ServerConfig};
use rustls_pki_types::{CertificateDer, ServerName};
use tally::ids::NodeId;
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::faults;
use super::identity::NodeName;

/// Longest time that sent bytes may stay unacknowledged.
const USER_TIMEOUT: Duration = Duration::from_secs(1);

/// Connects to the node `peer` at `address`, and runs the handshake. The caller sets a deadline.
pub async fn connect_peer(
    configuration: Arc<ClientConfig>,
    peer: NodeId,
    address: &str,
) -> io::Result<client::TlsStream<TcpStream>> {
    let stream = TcpStream::connect(address).await?;
    prepare(&stream)?;
    // Any name will do: the verifier ignores host names, and the node id in the certificate is checked below.
    let name = ServerName::try_from("rakit.invalid").map_err(io::Error::other)?;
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

/// Runs the handshake on an accepted connection and returns the peer's name. The caller sets a deadline.
pub async fn accept_peer(
    configuration: Arc<ServerConfig>,
    stream: TcpStream,
) -> io::Result<(server::TlsStream<TcpStream>, NodeName)> {
    prepare(&stream)?;
    let stream = TlsAcceptor::from(configuration).accept(stream).await?;
    let (_, session) = stream.get_ref();
    let name = session.peer_certificates().and_then(first_name).ok_or(io::ErrorKind::PermissionDenied)?;
    Ok((stream, name))
}

fn first_name(chain: &[CertificateDer<'_>]) -> Option<NodeName> {
    NodeName::of_certificate(chain.first()?)
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(USER_TIMEOUT))
}
