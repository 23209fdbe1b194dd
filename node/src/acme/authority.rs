//! The requests to an ACME authority (RFC 8555). The caller sets their deadlines.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use api_contract::client::Transport as _;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use http::header::RETRY_AFTER;
use http::{HeaderMap, HeaderValue, Request};
use http_body_util::BodyExt as _;
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, CertificateIdentifier, ChallengeType, Error,
    HttpClient, Identifier, Key, NewOrder, Order, OrderStatus, RetryPolicy,
};
use node_client::transport::HttpTransport;
use node_setup::tls::issued::IssuedCertificate;
use node_setup::tls::validity::now_s;
use rustls_pki_types::PrivatePkcs8KeyDer;
use tally::ids::{hex, unhex};

use node_setup::acme_record::RETRY_AFTER_S_MAX;

/// How an order is polled while the authority validates the name, and while it signs.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_mins(2));
/// Pause before the download of an issued certificate is tried again.
const DOWNLOAD_PAUSE: Duration = Duration::from_secs(15);
const BODY_BYTES_MAX: usize = 256 * 1024;

#[derive(Clone)]
pub(super) struct Authority {
    pub(super) directory: String,
    transport: HttpTransport,
    /// The `Retry-After` of the last response, in seconds. The library does not report it for a refusal.
    retry_after_s: Arc<AtomicI64>,
}

/// Generates an account key, in the form that the record stores.
pub(super) fn new_account_key() -> Result<String, Error> {
    Ok(hex(Key::generate_pkcs8()?.1.secret_pkcs8_der()))
}

/// The name of a certificate in requests about its renewal.
pub(super) fn identifier(certificate: &IssuedCertificate) -> Option<CertificateIdentifier<'static>> {
    CertificateIdentifier::try_from(certificate.leaf()?).ok().map(CertificateIdentifier::into_owned)
}

impl Authority {
    pub(super) fn new(directory: &str, transport: HttpTransport) -> Self {
        let transport = transport.with_body_max(BODY_BYTES_MAX);
        Self { directory: directory.to_owned(), transport, retry_after_s: Arc::default() }
    }

    pub(super) fn retry_after_s(&self) -> i64 {
        self.retry_after_s.load(Ordering::Relaxed)
    }

    /// Finds the account of a key, or creates it and agrees to the authority's terms.
    pub(super) async fn account(&self, key: &str) -> Result<Account, Error> {
        let der = PrivatePkcs8KeyDer::from(unhex(key.as_bytes()).ok_or(Error::KeyRejected)?);
        let key = (Key::from_pkcs8_der(der.clone_key())?, der.into());
        let builder = Account::builder_with_http(Box::new(self.clone()));
        Ok(builder.create_from_key(key, self.directory.clone()).await?.0)
    }
}

/// Orders a certificate with the HTTP challenge. Returns its chain and its new key, both PEM. `publish` must make
/// the nodes give this response to the challenge.
pub(super) async fn order<F: Future<Output = ()>>(
    account: &Account,
    name: &str,
    replaced: Option<CertificateIdentifier<'_>>,
    publish: impl Fn(String) -> F,
) -> Result<(String, String), Error> {
    let names = [Identifier::Dns(name.to_owned())];
    let mut request = NewOrder::new(&names);
    if let Some(identifier) = replaced {
        request = request.replaces(identifier);
    }
    let mut order = account.new_order(&request).await?;
    let mut authorizations = order.authorizations();
    while let Some(authorization) = authorizations.next().await {
        let mut authorization = authorization?;
        if authorization.status == AuthorizationStatus::Pending {
            let challenge = authorization.challenge(ChallengeType::Http01);
            let mut challenge = challenge.ok_or(Error::Unsupported("the HTTP challenge"))?;
            publish(challenge.key_authorization().as_str().to_owned()).await;
            challenge.set_ready().await?;
        }
    }
    match order.poll_ready(&POLLING).await {
        Ok(OrderStatus::Ready) => {}
        ended => {
            return Err(challenge_error(&mut order)
                .await
                .or(ended.err())
                .unwrap_or(Error::Str("a valid order")));
        }
    }
    let key = order.finalize().await?;
    // The certificate counts against a weekly limit from here on, so a broken connection must not lose it.
    loop {
        match order.poll_certificate(&POLLING).await {
            Err(Error::Other(_)) => tokio::time::sleep(DOWNLOAD_PAUSE).await,
            chain => return Ok((chain?, key)),
        }
    }
}

/// The authority's reason for a failed validation. It names the address that was tried.
async fn challenge_error(order: &mut Order) -> Option<Error> {
    if order.state().status != OrderStatus::Invalid {
        return None;
    }
    let mut authorizations = order.authorizations();
    let mut authorization = authorizations.next().await?.ok()?;
    let challenges = &authorization.refresh().await.ok()?.challenges;
    challenges.iter().find_map(|challenge| challenge.error.clone()).map(Error::Api)
}

/// The authority's window for the renewal (RFC 9773), and the seconds until it should be asked again.
pub(super) async fn window(
    account: &Account,
    certificate: &CertificateIdentifier<'_>,
) -> Result<((i64, i64), i64), Error> {
    let (information, pause) = account.renewal_info(certificate).await?;
    let window = information.suggested_window;
    Ok(((window.start.unix_timestamp(), window.end.unix_timestamp()), pause.as_secs().cast_signed()))
}

/// The wait that `Retry-After` asks for, as seconds or as a date (RFC 9110, section 10.2.3).
fn retry_after_s(headers: &HeaderMap, now_s: i64) -> Option<i64> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    let wait_s = if let Ok(seconds) = text.parse::<u64>() {
        i64::try_from(seconds).unwrap_or(i64::MAX)
    } else {
        httpdate::parse_http_date(text).ok()?.duration_since(UNIX_EPOCH).ok()?.as_secs().cast_signed() - now_s
    };
    Some(wait_s.clamp(0, RETRY_AFTER_S_MAX))
}

impl HttpClient for Authority {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let authority = self.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let Ok(body) = body.collect().await;
            authority.retry_after_s.store(0, Ordering::Relaxed);
            let sent = authority.transport.send("", Request::from_parts(head, body.to_bytes())).await;
            let (mut parts, body) = sent.map_err(|error| Error::Other(error.text.into()))?.into_parts();
            if let Some(wait_s) = retry_after_s(&parts.headers, now_s()) {
                authority.retry_after_s.store(wait_s, Ordering::Relaxed);
                // The library panics if the header's time overflows the clock.
                parts.headers.insert(RETRY_AFTER, HeaderValue::from(wait_s));
            }
            if parts.status.is_server_error() && serde_json::from_slice::<serde_json::Value>(&body).is_err() {
                return Err(Error::Other(format!("the authority answers with HTTP {}", parts.status).into()));
            }
            Ok(BytesResponse { parts, body: Box::new(body) })
        })
    }
}

#[cfg(test)]
#[path = "authority_tests.rs"]
mod tests;
