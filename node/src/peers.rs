//! Gives the cluster its connections to other nodes. [`node_setup::tls::dial`] runs the handshakes.

use std::io;
use std::sync::Arc;

use cluster::{BoxedIo, Dial, PeerIdentity, Purpose};
use futures_util::future::BoxFuture;
use node_setup::tls::dial;
use node_setup::tls::live::LiveTls;
use rustls::ServerConfig;
use tally::ids::NodeId;
use tokio::net::TcpStream;

#[derive(Clone)]
pub(crate) struct PeerDialer {
    tls: Arc<LiveTls>,
}

impl PeerDialer {
    /// A dialer that presents the most recently loaded certificate on each new connection.
    pub(crate) const fn new(tls: Arc<LiveTls>) -> Self {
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
        let configuration = Arc::clone(&self.tls.now().peer_client);
        let address = address.to_owned();
        Box::pin(async move {
            let stream: BoxedIo = Box::new(dial::connect_peer(configuration, peer, &address).await?);
            Ok(stream)
        })
    }
}

/// Runs the handshake on an accepted connection and returns the peer's identity. The caller sets a deadline.
pub(crate) async fn accept_peer(
    configuration: Arc<ServerConfig>,
    stream: TcpStream,
) -> io::Result<(BoxedIo, PeerIdentity)> {
    let (stream, name) = dial::accept_peer(configuration, stream).await?;
    let identity = PeerIdentity { cluster: name.cluster, node: name.node, edge: name.edge };
    Ok((Box::new(stream), identity))
}
