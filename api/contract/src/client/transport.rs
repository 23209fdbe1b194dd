//! The client's interface to network, clock and randomness.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use http::{Request, Response};

/// An attempt without a response: the node was unreachable, or the connection broke.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{text}")]
pub struct TransportError {
    pub text: String,
    /// True if retries will keep failing until an operator fixes the cause, such as an untrusted certificate.
    pub permanent: bool,
}

impl TransportError {
    /// A transient error.
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), permanent: false }
    }
}

/// Sockets, time and randomness. `rakit` supplies the real ones, the simulation its own.
pub trait Transport: Send + Sync + 'static {
    /// Sends a request and reads the whole response. The request's absolute URI starts with the base URL. Dropping the
    /// future cancels the attempt.
    fn send(
        &self,
        base: &str,
        request: Request<Bytes>,
    ) -> BoxFuture<'static, Result<Response<Bytes>, TransportError>>;
    fn pause(&self, milliseconds: u64) -> BoxFuture<'static, ()>;
    /// Milliseconds on a monotonic clock.
    fn now_ms(&self) -> u64;
    fn random(&self) -> u64;
}
