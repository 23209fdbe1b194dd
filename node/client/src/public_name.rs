//! Reaches each address of the public name as a browser does: with the system's resolver and authorities.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use api_contract::client::{Transport as _, TransportError};
use api_contract::dto::status::Status;
use api_contract::routes::PublicCall;
use bytes::Bytes;
use node_setup::failure::Failure;
use node_setup::{text, tls};
use tokio::net::TcpStream;

use crate::transport::HttpTransport;
use crate::web;

const ADDRESSES_MAX: usize = 32;

pub struct PublicName {
    url: String,
    host: String,
    port: u16,
    tls: rustls::ClientConfig,
    /// Deadline of a lookup, and of a request.
    patience: Duration,
}

impl PublicName {
    /// `url` is an HTTPS origin. The authorities in `SSL_CERT_FILE` replace those of the system.
    pub fn new(url: &str, patience: Duration) -> Result<Self, Failure> {
        let uri = url.parse::<http::Uri>().map_err(|error| Failure::usage(format!("{url}: {error}")))?;
        let named = std::env::var_os("SSL_CERT_FILE").filter(|file| !file.is_empty()).map(PathBuf::from);
        let tls = match named.as_deref().or(web::system_authorities()) {
            Some(authorities) => tls::client_config(authorities, None)?,
            None => tls::plain_client_config()?,
        };
        let (host, port) = (uri.host().unwrap_or_default().to_owned(), uri.port_u16().unwrap_or(443));
        Ok(Self { url: url.trim_end_matches('/').to_owned(), host, port, tls, patience })
    }

    pub async fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        let lookup = tokio::net::lookup_host(format!("{}:{}", self.host, self.port));
        let found = tokio::time::timeout(self.patience, lookup).await??;
        Ok(found.collect::<BTreeSet<_>>().into_iter().take(ADDRESSES_MAX).collect())
    }

    /// Whether an attempt to connect gets no answer, not even a refusal.
    pub async fn is_silent(&self, address: SocketAddr) -> bool {
        match tokio::time::timeout(self.patience, TcpStream::connect(address)).await {
            Ok(Ok(_)) => false,
            Ok(Err(error)) => error.kind() != io::ErrorKind::ConnectionRefused,
            Err(_elapsed) => true,
        }
    }

    /// Whether the status at an address names another cluster than `own`. The officers' listener wants a token for the
    /// status, so only a name that also serves readers shows its cluster.
    pub async fn has_other_cluster(&self, address: SocketAddr, own: &str) -> bool {
        let answer = self.get(address, PublicCall::GetStatus.route().path).await.ok();
        let status = answer.and_then(|answer| serde_json::from_slice::<Status>(answer.body()).ok());
        status.is_some_and(|status| status.cluster != own)
    }

    /// Sends a GET request on a new connection. Only a refused certificate is a permanent error.
    pub async fn get(
        &self,
        address: SocketAddr,
        path: &str,
    ) -> Result<http::Response<Bytes>, TransportError> {
        let transport = HttpTransport::pinned(self.tls.clone(), &self.host, address);
        let transport = transport.map_err(|failure| TransportError::new(failure.text))?;
        let request = http::Request::get(format!("{}{path}", self.url)).body(Bytes::new());
        let request = request.map_err(|error| TransportError::new(error.to_string()))?;
        let response = tokio::time::timeout(self.patience, transport.send(&self.url, request)).await;
        response.unwrap_or_else(|_| {
            Err(TransportError::new(text!("tidak ada jawaban pada waktunya", "no answer in time")))
        })
    }
}
