//! TLS on the listeners that speak HTTP.
//!
//! Invariant: ALPN selects the protocol. Without ALPN it is HTTP/1.1.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use api_http::{Accept, BoxedStream, HttpStream, Protocol, Stream, TlsMarker};
use futures_util::future::BoxFuture;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::identity::operator_account;
use super::live::LiveTls;

#[derive(Clone)]
pub struct TlsAccept {
    tls: Arc<LiveTls>,
    side: Side,
}

/// The kind of client that a listener serves.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Side {
    /// Officers need no client certificate. Their accounts control access.
    Officers,
    /// Operators: a client certificate of this cluster is required.
    Operators,
}

impl TlsAccept {
    /// An acceptor that uses the most recently loaded certificates for each new connection.
    pub const fn new(tls: Arc<LiveTls>, side: Side) -> Self {
        Self { tls, side }
    }
}

impl Accept for TlsAccept {
    fn accept(
        &self,
        connection: BoxedStream,
        _remote: SocketAddr,
    ) -> BoxFuture<'static, io::Result<HttpStream>> {
        let now = self.tls.now();
        let configuration = match self.side {
            Side::Officers => &now.officer,
            Side::Operators => &now.operators,
        };
        let acceptor = TlsAcceptor::from(Arc::clone(configuration));
        Box::pin(async move { acceptor.accept(connection).await.map(http_stream) })
    }
}

/// Prepares a connection for HTTP. Its requests carry the account of the client's certificate, if that names one.
pub(super) fn http_stream(stream: TlsStream<impl Stream>) -> HttpStream {
    let (_, session) = stream.get_ref();
    let http2 = session.alpn_protocol() == Some(b"h2");
    let protocol = if http2 { Protocol::Http2 } else { Protocol::Http1 };
    let mut peer = http::Extensions::new();
    peer.insert(TlsMarker);
    if let Some(account) = session.peer_certificates().and_then(|chain| operator_account(chain.first()?)) {
        peer.insert(account);
    }
    HttpStream { stream: Box::new(stream), protocol, peer }
}
