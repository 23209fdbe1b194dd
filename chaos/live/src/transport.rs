//! Real sockets, time and randomness for the typed client of `api`.
//!
//! Invariant: TLS trusts only the test cluster's certificate authority. During a rotation it trusts both the old and
//! the new authority.

use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, Transport, TransportError};
use bytes::Bytes;
use chaos_checkers::maintenance::RequestFailure;
use futures_util::future::BoxFuture;
use http::{Request, Response};
use parking_lot::{Mutex, RwLock};
use tally::units::millis;
use tokio::time::Instant;

use super::{RunError, harness};

/// Connect timeout; the `rakit` command uses the same value. It allows for one SYN retransmission (one second), and for
/// a planned node restart.
const CONNECT_MAX: Duration = Duration::from_secs(3);

/// HTTP over TCP, with TLS where the URL says so.
#[derive(Clone, Debug)]
pub(super) struct HttpTransport {
    client: Arc<RwLock<reqwest::Client>>,
    began: Instant,
    missed: Arc<Mutex<Vec<Attempt>>>,
}

pub(super) type HttpClient = Client<HttpTransport>;

/// A failed request: port, time and kind of failure.
type Attempt = (u16, Instant, RequestFailure);

/// Maximum number of failed requests to remember. A run with more has failed anyway.
const MISSED_MAX: usize = 10_000;

fn missed(error: &reqwest::Error) -> RequestFailure {
    let text = format!("{error:?}");
    if error.is_timeout() {
        RequestFailure::Late
    } else if error.is_connect() {
        RequestFailure::Refused
    } else if ["IncompleteMessage", "ConnectionReset", "BrokenPipe", "Canceled"]
        .iter()
        .any(|kind| text.contains(kind))
    {
        RequestFailure::Closed
    } else {
        RequestFailure::Other(text)
    }
}

/// Formats the `code` and `detail` fields of an error response (problem JSON) as one string.
fn reason(body: &[u8]) -> String {
    let problem: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let text =
        |key: &str| problem.get(key).and_then(serde_json::Value::as_str).unwrap_or_default().to_owned();
    format!("{}: {}", text("code"), text("detail"))
}

fn trusting(authorities_pem: &[u8]) -> Result<reqwest::Client, RunError> {
    let builder = kit::tls::trusting(authorities_pem).map_err(harness)?;
    builder.connect_timeout(CONNECT_MAX).tcp_nodelay(true).build().map_err(harness)
}

impl HttpTransport {
    pub(super) fn new(authority_pem: &[u8]) -> Result<Self, RunError> {
        Ok(Self {
            client: Arc::new(RwLock::new(trusting(authority_pem)?)),
            began: Instant::now(),
            missed: Arc::default(),
        })
    }

    /// Replaces the trusted certificate authorities. The change applies to every clone of this transport, starting with
    /// its next request.
    pub(super) fn trust(&self, authorities_pem: &[u8]) -> Result<(), RunError> {
        let client = trusting(authorities_pem)?;
        *self.client.write() = client;
        Ok(())
    }

    pub(super) fn client(&self) -> reqwest::Client {
        self.client.read().clone()
    }

    /// Returns the failed requests to `ports`, with their times. Clears the recorded failures of all ports.
    pub(super) fn take_failures(&self, ports: &[u16]) -> Vec<(Instant, RequestFailure)> {
        let all = std::mem::take(&mut *self.missed.lock());
        let at_these = all.into_iter().filter(|(port, ..)| ports.contains(port));
        at_these.map(|(_, at, missed)| (at, missed)).collect()
    }

    fn miss(&self, port: u16, what: RequestFailure) {
        let mut missed = self.missed.lock();
        if missed.len() < MISSED_MAX {
            missed.push((port, Instant::now(), what));
        }
    }

    async fn exchange(self, request: Request<Bytes>) -> Result<Response<Bytes>, reqwest::Error> {
        let port = request.uri().port_u16().unwrap_or_default();
        let answered = self.clone().exchanged(request).await;
        match &answered {
            Ok(answer) if answer.status().is_server_error() => {
                self.miss(port, RequestFailure::Status(answer.status().as_u16(), reason(answer.body())));
            }
            Ok(_) => {}
            Err(error) => self.miss(port, missed(error)),
        }
        answered
    }

    async fn exchanged(self, request: Request<Bytes>) -> Result<Response<Bytes>, reqwest::Error> {
        let client = self.client();
        let response = client.execute(reqwest::Request::try_from(request)?).await?;
        let mut answer = Response::new(Bytes::new());
        *answer.status_mut() = response.status();
        *answer.headers_mut() = response.headers().clone();
        *answer.body_mut() = response.bytes().await?;
        Ok(answer)
    }
}

impl Transport for HttpTransport {
    fn send(
        &self,
        _base: &str,
        request: Request<Bytes>,
    ) -> BoxFuture<'static, Result<Response<Bytes>, TransportError>> {
        let exchange = self.clone().exchange(request);
        Box::pin(async move { exchange.await.map_err(|error| TransportError::new(format!("{error:?}"))) })
    }

    fn pause(&self, milliseconds: u64) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(Duration::from_millis(milliseconds)))
    }

    fn now_ms(&self) -> u64 {
        millis(self.began.elapsed())
    }

    fn random(&self) -> u64 {
        // Only used for backoff jitter, for which the clock's low digits suffice.
        u64::from(self.began.elapsed().subsec_nanos())
    }
}

/// Maximum number of attempts per write. Each attempt gets the client's full deadline.
pub(super) const PATIENCE: u32 = 4;
