//! Turns an accepted TCP connection into a stream that is ready for HTTP.
//!
//! This crate does not depend on TLS. The node implements [`Accept`] for TLS; [`Plain`] is the cleartext
//! implementation.

use std::any::Any;
use std::io;
use std::net::SocketAddr;

use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};

/// A bidirectional byte stream. `Any` lets the fast path recognise a cleartext socket and use `sendfile` on it.
pub trait Stream: AsyncRead + AsyncWrite + Any + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Stream for T {}

pub type BoxedStream = Box<dyn Stream>;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Protocol {
    /// HTTP/1.1 (and 1.0).
    Http1,
    /// HTTP/2, negotiated by ALPN only. A cleartext listener always uses HTTP/1.
    Http2,
}

/// A connection that is ready for HTTP.
pub struct HttpStream {
    /// The decrypted byte stream.
    pub stream: BoxedStream,
    pub protocol: Protocol,
    /// Facts about the peer, such as the identity in its certificate. Copied into the extensions of every request.
    pub peer: http::Extensions,
}

/// A marker in [`HttpStream::peer`] that shows that the connection uses TLS.
#[derive(Clone, Copy, Debug)]
pub struct TlsMarker;

/// Sets up a connection before HTTP starts, for example with a TLS handshake.
pub trait Accept: Send + Sync + 'static {
    /// Whether connection setup is an expensive handshake that the client starts. If so, the server waits for the
    /// client's first byte and then for a handshake slot before it calls [`Self::accept`].
    /// [`super::Limits::handshakes_max`] sets the number of slots.
    fn has_handshake(&self) -> bool {
        true
    }

    /// Sets up a connection. The caller cancels it after [`super::Limits::handshake_timeout`].
    fn accept(
        &self,
        connection: BoxedStream,
        remote: SocketAddr,
    ) -> BoxFuture<'static, io::Result<HttpStream>>;
}

/// Cleartext HTTP/1.
#[derive(Clone, Copy, Debug, Default)]
pub struct Plain;

impl Accept for Plain {
    fn has_handshake(&self) -> bool {
        false
    }

    fn accept(
        &self,
        connection: BoxedStream,
        _remote: SocketAddr,
    ) -> BoxFuture<'static, io::Result<HttpStream>> {
        let accepted =
            HttpStream { stream: connection, protocol: Protocol::Http1, peer: http::Extensions::new() };
        Box::pin(std::future::ready(Ok(accepted)))
    }
}
