//! HTTP clients for URLs that may be outside the cluster: a result site, a proxy, an SMS provider.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientSettings};
use node_setup::failure::Failure;
use node_setup::text;
use tally::units;

use crate::transport::HttpTransport;

/// Size limit for a response body. It is large enough for a transparency log bundle that holds 256 maximum-length
/// entries.
pub const BODY_BYTES_MAX: usize = 17 * 1024 * 1024;
const ATTEMPT_MS: u64 = 20_000;
/// Where Linux distributions keep the public certificate authorities.
const SYSTEM_AUTHORITIES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

pub fn is_url(text: &str) -> bool {
    text.starts_with("http://") || text.starts_with("https://")
}

pub fn settings(urls: &[String], patience: Duration) -> ClientSettings {
    let deadline_ms = units::millis(patience);
    let urls = urls.iter().map(|url| url.trim_end_matches('/').to_owned()).collect();
    ClientSettings { attempt_ms: ATTEMPT_MS.min(deadline_ms), deadline_ms, ..ClientSettings::new(urls) }
}

/// Creates a client that may use any of `urls`, and retries until `patience` has elapsed.
pub fn client(transport: HttpTransport, urls: &[String], patience: Duration) -> Client<HttpTransport> {
    Client::new(Arc::new(transport), settings(urls, patience))
}

/// Creates a transport for one URL. It trusts the CA certificate in `ca` if given, otherwise the system's CAs.
pub fn transport(url: &str, ca: Option<&Path>) -> Result<HttpTransport, Failure> {
    if !is_url(url) || url.parse::<http::Uri>().is_err() {
        return Err(Failure::usage(text!(
            "{url}: bukan URL; tulis seperti https://hasil.example",
            "{url}: not a URL; write it like https://hasil.example"
        )));
    }
    let ca = ca.or(system_authorities().filter(|_| url.starts_with("https://")));
    Ok(HttpTransport::new(ca)?.with_body_max(BODY_BYTES_MAX))
}

pub(crate) fn system_authorities() -> Option<&'static Path> {
    SYSTEM_AUTHORITIES.into_iter().map(Path::new).find(|file| file.exists())
}
