//! The certificate of the public name, as an ACME authority issued it.

use std::sync::Arc;

use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};

use super::validity::Validity;
use super::{covers, provider};

/// A certificate chain whose first certificate fits its key and its name.
#[derive(Clone, Debug)]
pub struct IssuedCertificate {
    pub(super) pair: Arc<CertifiedKey>,
    pub validity: Validity,
}

impl IssuedCertificate {
    /// Parses and checks a chain and its key, both PEM. The current time is ignored.
    pub fn parse(chain: &str, key: &str, name: &str) -> Result<Self, String> {
        let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<Vec<_>, _>>();
        let chain = chain.map_err(|error| error.to_string())?;
        let validity = Validity::of(&chain).filter(|_| covers(&chain, name));
        let validity = validity.ok_or_else(|| format!("the certificate is not valid for {name}"))?;
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|error| error.to_string())?;
        let pair = CertifiedKey::from_der(chain, key, &provider()).map_err(|error| error.to_string())?;
        Ok(Self { pair: Arc::new(pair), validity })
    }

    /// The certificate without its chain.
    pub fn leaf(&self) -> Option<&CertificateDer<'static>> {
        self.pair.cert.first()
    }
}
