//! Chooses between two certificates: the node's own, and a common certificate that all nodes share and phones trust.
//!
//! Invariant: a client that asks for one of the node's own names gets the node's certificate, issued by the cluster's
//! authority. So `rakit` commands need to trust only that authority.

use std::path::Path;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::{CertificateEnd, certificate_error, certificates, config_error, covers, expiry, key, provider};
use crate::failure::Failure;
use crate::{settings, text};

/// Holds the newest certificate from an ACME authority.
pub(super) type IssuedSlot = Arc<ArcSwapOption<CertifiedKey>>;

#[derive(Debug)]
pub(super) struct SniResolver {
    own: Arc<CertifiedKey>,
    /// The certificate that all nodes share, from files or from an ACME authority.
    common: IssuedSlot,
    common_name: String,
}

fn certified(certificate: &Path, private_key: &Path) -> Result<Arc<CertifiedKey>, Failure> {
    let pair = CertifiedKey::from_der(certificates(certificate)?, key(private_key)?, &provider());
    pair.map(Arc::new).map_err(config_error(private_key))
}

impl SniResolver {
    /// Loads this node's certificate, and the optional one that all nodes share. Adds the shared one's expiry to
    /// `ends`.
    pub(super) fn load(
        files: &settings::Tls,
        issued: IssuedSlot,
        ends: &mut Vec<CertificateEnd>,
    ) -> Result<Self, Failure> {
        let own = certified(&files.server_certificate, &files.server_key)?;
        let name = files.common_name().unwrap_or_default();
        let Some((path, private_key)) = files.common_certificate.as_ref().zip(files.common_key.as_ref())
        else {
            return Ok(Self { own, common: issued, common_name: name });
        };
        let pair = certified(path, private_key)?;
        if !covers(&pair.cert, &name) {
            let fault = text!(
                "tidak berlaku untuk {name}, nama di tls.common_url; minta sertifikat untuk nama itu",
                "is not valid for {name}, the name in tls.common_url; get a certificate for that name"
            );
            return Err(certificate_error(path, &fault));
        }
        ends.push(expiry("common", path, &pair.cert)?);
        Ok(Self { own, common: Arc::new(Some(pair).into()), common_name: name })
    }
}

impl ResolvesServerCert for SniResolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let common = self.common.load_full().zip(hello.server_name()).filter(|(pair, asked)| {
            // If both a shared wildcard and the node's certificate cover the requested name, use the node's.
            asked.eq_ignore_ascii_case(&self.common_name)
                || (covers(&pair.cert, asked) && !covers(&self.own.cert, asked))
        });
        Some(common.map_or_else(|| Arc::clone(&self.own), |(pair, _)| pair))
    }
}
