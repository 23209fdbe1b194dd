//! HTTP clients that trust only a test cluster's certificate authority.

use std::io;

use reqwest::{Certificate, Client, ClientBuilder};

/// Starts building a client that trusts only these PEM certificates and ignores the user's proxy.
pub fn trusting(authorities_pem: &[u8]) -> io::Result<ClientBuilder> {
    // Ignore the error: it only means that a crypto provider is already installed.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let authorities = Certificate::from_pem_bundle(authorities_pem).map_err(io::Error::other)?;
    Ok(Client::builder().tls_certs_only(authorities).no_proxy())
}
