//! Connections to other nodes.
//!
//! Invariant: a returned stream is connected to the requested node: the handshake checks the node id in the peer's
//! certificate. If a peer stops acknowledging data, TCP detects that after one second.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use cluster::{BoxedIo, Dial, PeerIdentity, Purpose};
use futures_util::future::BoxFuture;
use rustls::ServerConfig;
use rustls_pki_types::{CertificateDer, ServerName};
use tally::ids::NodeId;
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::faults;
use super::identity::NodeName;
use super::live::LiveTls;

/// Longest time that sent bytes may stay unacknowledged.
const USER_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct PeerDialer {
    tls: Arc<LiveTls>,
}

impl PeerDialer {
    /// A dialer that presents the most recently loaded certificate on each new connection.
    pub const fn new(tls: Arc<LiveTls>) -> Self {
        Self { tls }
    }
}

impl Dial for PeerDialer {
    fn dial(
        &self,
        peer: NodeId,
        address: &str,
        _purpose: Purpose,
    ) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let connector = TlsConnector::from(Arc::clone(&self.tls.now().peer_client));
        let address = address.to_owned();
        Box::pin(async move {
            let stream = TcpStream::connect(&address).await?;
            prepare(&stream)?;
            // Any name will do: the verifier ignores host names, and the node id in the certificate is checked below.
            let name = ServerName::try_from("rakit.invalid").map_err(io::Error::other)?;
            let stream = connector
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
            let boxed: BoxedIo = Box::new(stream);
            Ok(boxed)
        })
    }
}

/// Runs the handshake on an accepted connection and returns the peer's identity. The caller sets a deadline.
pub async fn accept_peer(
    configuration: Arc<ServerConfig>,
    stream: TcpStream,
) -> io::Result<(BoxedIo, PeerIdentity)> {
    prepare(&stream)?;
    let stream = TlsAcceptor::from(configuration).accept(stream).await?;
    let (_, session) = stream.get_ref();
    let name = session.peer_certificates().and_then(first_name).ok_or(io::ErrorKind::PermissionDenied)?;
    let identity = PeerIdentity { cluster: name.cluster, node: name.node, edge: name.edge };
    Ok((Box::new(stream), identity))
}

fn first_name(chain: &[CertificateDer<'_>]) -> Option<NodeName> {
    NodeName::of_certificate(chain.first()?)
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(USER_TIMEOUT))
}
