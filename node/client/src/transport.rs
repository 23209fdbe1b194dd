//! Real sockets, clock and randomness for the typed client of `api`.
//!
//! Invariant: a buffered response body has a size limit. TLS accepts only servers signed by the given authority.
//! Proxies from the environment are ignored, because they do not know a cluster's addresses.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use api_contract::client::{Transport, TransportError};
use bytes::{Bytes, BytesMut};
use futures_util::future::BoxFuture;
use http::{Request, Response};
use node_setup::failure::Failure;
use node_setup::text;
use node_setup::tls;
use tally::units;
use tokio::time::Instant;

/// Connect timeout, after which the next node is tried. It allows for a lost SYN, which is retransmitted after one
/// second (RFC 6298, section 2.1). With socket activation, a planned restart can also delay a connection by about a
/// second.
const CONNECT_MAX: Duration = Duration::from_secs(3);
const IDLE_CONNECTIONS_MAX: usize = 16;

/// Default limit for a response body, in bytes. It is several times the largest response, which is an attachment.
const BODY_BYTES_MAX: usize = 64 * 1024 * 1024;

/// HTTP over TCP, with TLS where the URL says so.
#[derive(Clone, Debug)]
pub struct HttpTransport {
    client: reqwest::Client,
    began: Instant,
    body_bytes_max: usize,
}

impl HttpTransport {
    /// A transport that trusts the authority in `ca`; without one it speaks plain HTTP only.
    pub fn new(ca: Option<&Path>) -> Result<Self, Failure> {
        Self::with_identity(ca, None)
    }

    /// Like [`Self::new`], with a client certificate and key for servers that require one.
    pub(crate) fn with_identity(
        ca: Option<&Path>,
        identity: Option<(&Path, &Path)>,
    ) -> Result<Self, Failure> {
        Self::with_tls(match ca {
            Some(ca) => tls::client_config(ca, identity)?,
            None => tls::plain_client_config()?,
        })
    }

    /// A transport that trusts the given authority (PEM).
    pub fn trusting(authority: &[u8]) -> Result<Self, Failure> {
        Self::with_tls(tls::client_config_of(authority)?)
    }

    /// A transport that reaches the host `name` only at `address`.
    pub(crate) fn pinned(
        tls: rustls::ClientConfig,
        name: &str,
        address: SocketAddr,
    ) -> Result<Self, Failure> {
        Self::build(reqwest::Client::builder().resolve(name, address), tls)
    }

    fn with_tls(tls: rustls::ClientConfig) -> Result<Self, Failure> {
        Self::build(reqwest::Client::builder(), tls)
    }

    fn build(builder: reqwest::ClientBuilder, tls: rustls::ClientConfig) -> Result<Self, Failure> {
        let client = builder
            .tls_backend_preconfigured(tls)
            .connect_timeout(CONNECT_MAX)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .tcp_nodelay(true)
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .map_err(|error| Failure::failed(error_chain(&error)))?;
        Ok(Self { client, began: Instant::now(), body_bytes_max: BODY_BYTES_MAX })
    }

    #[must_use]
    pub fn with_body_max(self, body_bytes_max: usize) -> Self {
        Self { body_bytes_max, ..self }
    }

    /// Sends a request and returns the response with its body unread. No size limit applies.
    pub(crate) async fn begin(&self, request: Request<Bytes>) -> Result<reqwest::Response, TransportError> {
        let request = reqwest::Request::try_from(request).map_err(|error| transport_error(&error))?;
        self.client.execute(request).await.map_err(|error| transport_error(&error))
    }

    async fn exchange(self, request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let mut response = self.begin(request).await?;
        let mut answer = Response::new(Bytes::new());
        *answer.status_mut() = response.status();
        *answer.headers_mut() = response.headers().clone();
        let mut body = BytesMut::new();
        while let Some(piece) = response.chunk().await.map_err(|error| transport_error(&error))? {
            if body.len() + piece.len() > self.body_bytes_max {
                return Err(TransportError::new(format!(
                    "an answer of more than {} bytes",
                    self.body_bytes_max
                )));
            }
            body.extend_from_slice(&piece);
        }
        *answer.body_mut() = body.freeze();
        Ok(answer)
    }
}

impl Transport for HttpTransport {
    fn send(
        &self,
        _base: &str,
        request: Request<Bytes>,
    ) -> BoxFuture<'static, Result<Response<Bytes>, TransportError>> {
        Box::pin(self.clone().exchange(request))
    }

    fn pause(&self, milliseconds: u64) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(Duration::from_millis(milliseconds)))
    }

    fn now_ms(&self) -> u64 {
        units::millis(self.began.elapsed())
    }

    fn random(&self) -> u64 {
        // The number is only used for jitter, so a fallback of 0 is harmless.
        getrandom::u64().unwrap_or_default()
    }
}

pub(crate) fn transport_error(error: &reqwest::Error) -> TransportError {
    let origin =
        error.url().map(|url| format!("{}: ", url.origin().ascii_serialization())).unwrap_or_default();
    if let Some(fault) = tls::faults::of_command(error) {
        return TransportError { text: format!("{origin}{fault}"), permanent: true };
    }
    // Use the innermost cause: the outer errors only say that a request failed.
    let causes = std::iter::successors(Some::<&dyn std::error::Error>(error), |error| error.source());
    let cause = causes.last().unwrap_or(error);
    let cause = match cause.downcast_ref::<std::io::Error>().map(std::io::Error::kind) {
        Some(ErrorKind::ConnectionRefused) => text!("koneksi ditolak", "{cause}"),
        Some(ErrorKind::ConnectionReset) => text!("koneksi diputus", "{cause}"),
        Some(ErrorKind::HostUnreachable) => text!("host tidak terjangkau", "{cause}"),
        _ => cause.to_string(),
    };
    TransportError::new(format!("{origin}{cause}"))
}

/// An error and its causes on one line. The outermost error alone rarely gives the reason.
fn error_chain(error: &(dyn std::error::Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |&error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
