//! TLS: who may connect to whom, and with which certificates.
//!
//! Invariant: peers authenticate each other as nodes of this cluster, and officers always use TLS. All rustls
//! configuration of the workspace is here.

pub mod accept;
pub mod dial;
pub mod faults;
pub mod identity;
pub mod issued;
pub mod live;
mod sni;
pub mod validity;
mod verify;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::crypto::CryptoProvider;
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, RootCertStore, ServerConfig, SupportedProtocolVersion};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, ServerName};
use sha2::{Digest as _, Sha256};

use crate::failure::Failure;
use crate::settings;
use crate::text;
use identity::{NodeName, authority_cluster};
use validity::Validity;
use verify::ClusterVerifier;

/// TLS 1.3 only, because peers and operators use `rakit` itself.
const MODERN: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13];
/// Includes TLS 1.2 for officers' older phones.
const COMPATIBLE: &[&SupportedProtocolVersion] = &[&rustls::version::TLS13, &rustls::version::TLS12];

/// All TLS configurations of a serving node, built from validated files.
#[derive(Clone)]
pub struct NodeTls {
    /// Who this node is, from its peer certificate.
    pub name: NodeName,
    pub peer_server: Arc<ServerConfig>,
    pub peer_client: Arc<ClientConfig>,
    pub officer: Arc<ServerConfig>,
    /// Accepts operators that show a certificate of this cluster.
    pub operators: Arc<ServerConfig>,
    /// When each certificate expires.
    pub ends: Vec<CertificateEnd>,
    pub peer_validity: Validity,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct CertificateEnd {
    /// The kind of certificate: `authority`, `peer`, `server` or `common`.
    pub name: &'static str,
    /// Seconds since 1970.
    pub at_s: i64,
    /// SHA-256 of the certificate. Distinguishes it from a successor that expires on the same day.
    pub sha256: [u8; 32],
}

/// The provider of all cryptography: aws-lc-rs.
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}

impl NodeTls {
    /// Reads and checks the files of `[tls]`. The authority must belong to a cluster. The peer certificate must be
    /// signed by that authority and name a node of its cluster. Every key must fit its certificate. Expiry is not
    /// checked, so a node with expired certificates still serves plain HTTP pages.
    pub fn load(files: &settings::Tls) -> Result<Self, Failure> {
        Self::load_with(files, Arc::default())
    }

    /// Like [`Self::load`]. Without `tls.common_certificate`, the public name gets the current value of `issued`.
    fn load_with(files: &settings::Tls, issued: sni::IssuedSlot) -> Result<Self, Failure> {
        let authority = certificates(&files.ca)?;
        let cluster = authority
            .first()
            .and_then(authority_cluster)
            .ok_or_else(|| foreign_authority_error(&files.ca))?;
        let mut ends = vec![expiry("authority", &files.ca, &authority)?];
        let roots = Arc::new(roots(&files.ca, authority)?);
        let revoked = files.crl.as_deref().map(revocations).transpose()?.unwrap_or_default();
        let peer = certificates(&files.peer_certificate)?;
        let name = peer.first().and_then(NodeName::of_certificate);
        let name = name.filter(|name| name.cluster == cluster).ok_or_else(|| {
            let fault = text!(
                "tidak menyebut simpul klaster ini; buat lagi dengan `rakit ca issue`",
                "does not name a node of this cluster; issue it again with `rakit ca issue`"
            );
            certificate_error(&files.peer_certificate, &fault)
        })?;
        verify_chain(&peer, &roots).map_err(|_| untrusted_error(&files.peer_certificate))?;
        let peer_validity = Validity::of(&peer).unwrap_or_default();
        let peer_key = key(&files.peer_key)?;
        let server = certificates(&files.server_certificate)?;
        verify_intact(&server, &roots).map_err(|_| untrusted_error(&files.server_certificate))?;
        let server_key = key(&files.server_key)?;
        ends.push(expiry("peer", &files.peer_certificate, &peer)?);
        ends.push(expiry("server", &files.server_certificate, &server)?);
        let provider = provider();
        let clients = client_verifier(roots, revoked, &provider)
            .map_err(|error| certificate_error(&files.ca, &error))?;
        let verifier = Arc::new(ClusterVerifier { cluster, clients: Arc::clone(&clients) });
        let mut peer_client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(MODERN)
            .map_err(config_error(&files.peer_certificate))?
            .dangerous()
            .with_custom_certificate_verifier(verifier.clone())
            .with_client_auth_cert(peer.clone(), peer_key.clone_key())
            .map_err(config_error(&files.peer_key))?;
        // A resumed session would skip the certificate check, which must run on every connection.
        peer_client.resumption = rustls::client::Resumption::disabled();
        peer_client.alpn_protocols = vec![b"h2".to_vec()];
        let mut peer_server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(MODERN)
            .map_err(config_error(&files.peer_certificate))?
            .with_client_cert_verifier(verifier)
            .with_single_cert(peer, peer_key)
            .map_err(config_error(&files.peer_key))?;
        peer_server.alpn_protocols = vec![b"h2".to_vec()];
        peer_server.send_tls13_tickets = 0;
        let mut officer = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(COMPATIBLE)
            .map_err(config_error(&files.server_certificate))?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(sni::SniResolver::load(files, issued, &mut ends)?));
        officer.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let mut operators = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(MODERN)
            .map_err(config_error(&files.server_certificate))?
            .with_client_cert_verifier(clients)
            .with_single_cert(server, server_key)
            .map_err(config_error(&files.server_key))?;
        operators.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        // Send no session tickets, because a resumed session would skip the check of the client certificate.
        operators.send_tls13_tickets = 0;
        Ok(Self {
            name,
            peer_server: Arc::new(peer_server),
            peer_client: Arc::new(peer_client),
            officer: Arc::new(officer),
            operators: Arc::new(operators),
            ends,
            peer_validity,
        })
    }

    /// Fails while the peer certificate is not yet valid by this machine's clock.
    pub fn begun(&self, files: &settings::Tls) -> Result<(), Failure> {
        self.peer_validity
            .early()
            .map_or(Ok(()), |fault| Err(certificate_error(&files.peer_certificate, &fault)))
    }
}

/// Returns an error if a file named in the `[tls]` settings is missing.
pub fn present(files: &settings::Tls) -> Result<(), Failure> {
    let Some(missing) = files.paths().find(|path| matches!(path.try_exists(), Ok(false))) else {
        return Ok(());
    };
    let fault = text!(
        "tidak ada; pasang diskanya, atau perbaiki [tls] di pengaturan",
        "is missing; mount its disk, or correct [tls] in the settings"
    );
    Err(certificate_error(missing, &fault))
}

fn config_error(path: &Path) -> impl FnOnce(rustls::Error) -> Failure + '_ {
    move |error| {
        let fault = if matches!(error, rustls::Error::InconsistentKeys(_)) {
            text!(
                "kunci dan sertifikatnya tidak sepasang; salin keduanya dari satu `rakit ca issue`",
                "key and certificate do not belong together; copy both from one `rakit ca issue`"
            )
        } else {
            error.to_string()
        };
        certificate_error(path, &fault)
    }
}

fn foreign_authority_error(ca: &Path) -> Failure {
    certificate_error(ca, &text!("bukan otoritas klaster Rakit", "not the authority of a Rakit cluster"))
}

fn untrusted_error(path: &Path) -> Failure {
    let fault = text!(
        "rusak, atau bukan dari otoritas di tls.ca; salin ca.pem terbaru, atau buat lagi dengan `rakit ca issue`",
        "is damaged, or not of an authority in tls.ca; copy the current ca.pem, or issue it again with `rakit ca issue`"
    );
    certificate_error(path, &fault)
}

/// Whether the authority in `ca` signed the first certificate of a chain.
pub(crate) fn is_issued_by(chain: &[CertificateDer<'static>], ca: &Path) -> bool {
    let roots = certificates(ca).and_then(|authority| roots(ca, authority));
    roots.is_ok_and(|roots| verify_chain(chain, &roots).is_ok())
}

/// Whether a client's certificate fits its key, comes from an authority in `ca`, and is valid at `at_s`.
pub(crate) fn is_valid_client(ca: &Path, certificate: &Path, client_key: &Path, at_s: i64) -> bool {
    let verify = || {
        client_config(ca, Some((certificate, client_key))).ok()?;
        let verifier =
            client_verifier(Arc::new(roots(ca, certificates(ca).ok()?).ok()?), Vec::new(), &provider());
        let at = rustls_pki_types::UnixTime::since_unix_epoch(Duration::from_secs(at_s.try_into().ok()?));
        verifier.ok()?.verify_client_cert(certificates(certificate).ok()?.first()?, &[], at).ok()
    };
    verify().is_some()
}

/// Whether the first certificate of a chain is valid for a host name or address.
pub(crate) fn covers(chain: &[CertificateDer<'_>], host: &str) -> bool {
    let certificate = chain.first().and_then(|first| ParsedCertificate::try_from(first).ok());
    let pair = certificate.zip(ServerName::try_from(host).ok());
    pair.is_some_and(|(certificate, name)| rustls::client::verify_server_name(&certificate, &name).is_ok())
}

/// A client configuration for the commands. It trusts only the authority in `ca`, and verifies host names.
///
/// `identity` is a client certificate and its key.
pub fn client_config(ca: &Path, identity: Option<(&Path, &Path)>) -> Result<ClientConfig, Failure> {
    let authority = certificates(ca)?;
    let roots = roots(ca, authority)?;
    let builder = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(COMPATIBLE)
        .map_err(|error| certificate_error(ca, &error.to_string()))?
        .with_root_certificates(roots);
    let Some((shown, client_key)) = identity else { return Ok(builder.with_no_client_auth()) };
    let configured = builder.with_client_auth_cert(certificates(shown)?, key(client_key)?);
    configured.map_err(|error| certificate_error(shown, &error.to_string()))
}

/// Like [`client_config`], with the authority given as PEM.
pub fn client_config_of(authority: &[u8]) -> Result<ClientConfig, Failure> {
    let invitation = Path::new("authority");
    let read = CertificateDer::pem_slice_iter(authority).collect::<Result<Vec<_>, _>>();
    let read = read.map_err(|error| certificate_error(invitation, &error.to_string()))?;
    let roots = roots(invitation, read)?;
    let builder = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(MODERN)
        .map_err(|error| Failure::failed(error.to_string()))?;
    Ok(builder.with_root_certificates(roots).with_no_client_auth())
}

/// A client configuration without trust roots, for plain HTTP on loopback.
pub fn plain_client_config() -> Result<ClientConfig, Failure> {
    let builder = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(COMPATIBLE)
        .map_err(|error| Failure::failed(error.to_string()))?;
    Ok(builder.with_root_certificates(RootCertStore::empty()).with_no_client_auth())
}

/// Reads the cluster's name from the CA certificate in the file `ca`.
pub fn authority_name(ca: &Path) -> Result<String, Failure> {
    let authority = certificates(ca)?;
    authority.first().and_then(identity::common_name).ok_or_else(|| foreign_authority_error(ca))
}

pub(crate) fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Failure> {
    let read = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let certificates = read.map_err(|error| certificate_error(path, &error.to_string()))?;
    if certificates.is_empty() {
        return Err(certificate_error(path, &text!("tidak memuat sertifikat", "holds no certificate")));
    }
    Ok(certificates)
}

fn key(path: &Path) -> Result<PrivateKeyDer<'static>, Failure> {
    PrivateKeyDer::from_pem_file(path).map_err(|error| certificate_error(path, &error.to_string()))
}

fn roots(path: &Path, authority: Vec<CertificateDer<'static>>) -> Result<RootCertStore, Failure> {
    let mut roots = RootCertStore::empty();
    for certificate in authority {
        let own = authority_cluster(&certificate).is_some();
        roots.add(certificate).map_err(|error| certificate_error(path, &error.to_string()))?;
        // Ignore the name constraints in a cluster's CA certificate, so that a node with an older `ca.pem` accepts
        // nodes that were added later. The constraints exist only so that phones do not trust this CA for other sites.
        if let Some(root) = roots.roots.last_mut().filter(|_| own) {
            root.name_constraints = None;
        }
    }
    Ok(roots)
}

/// A verifier for client certificates: signed by the authority, valid now, not revoked.
fn client_verifier(
    roots: Arc<RootCertStore>,
    revoked: Vec<CertificateRevocationListDer<'static>>,
    provider: &Arc<CryptoProvider>,
) -> Result<Arc<dyn ClientCertVerifier>, String> {
    let mut builder = WebPkiClientVerifier::builder_with_provider(roots, Arc::clone(provider));
    if !revoked.is_empty() {
        // While the CA is being rotated, the old or the new CA may have no revocation list.
        builder =
            builder.with_crls(revoked).only_check_end_entity_revocation().allow_unknown_revocation_status();
    }
    builder.build().map_err(|error| error.to_string())
}

fn revocations(path: &Path) -> Result<Vec<CertificateRevocationListDer<'static>>, Failure> {
    let read = CertificateRevocationListDer::pem_file_iter(path);
    let read = read.and_then(Iterator::collect::<Result<Vec<_>, _>>);
    read.map_err(|error| certificate_error(path, &error.to_string()))
}

/// The expiry of the first certificate of a chain.
fn expiry(name: &'static str, path: &Path, chain: &[CertificateDer<'_>]) -> Result<CertificateEnd, Failure> {
    let read =
        chain.first().and_then(|first| Some((Validity::of(chain)?.until_s, Sha256::digest(first).into())));
    let (at_s, sha256) =
        read.ok_or_else(|| certificate_error(path, &text!("tidak terbaca", "cannot be read")))?;
    Ok(CertificateEnd { name, at_s, sha256 })
}

/// Checks that the authority signed the first certificate of a chain. The current time is ignored.
fn verify_chain(chain: &[CertificateDer<'static>], roots: &RootCertStore) -> Result<(), rustls::Error> {
    let (first, rest) = chain.split_first().ok_or(rustls::Error::NoCertificatesPresented)?;
    let parsed = ParsedCertificate::try_from(first)?;
    let algorithms = provider().signature_verification_algorithms.all;
    let from_s = Validity::of(chain).and_then(|validity| u64::try_from(validity.from_s).ok());
    let begin = rustls_pki_types::UnixTime::since_unix_epoch(Duration::from_secs(from_s.unwrap_or_default()));
    rustls::client::verify_server_cert_signed_by_trust_anchor(&parsed, roots, rest, begin, algorithms)
}

/// Rejects a certificate only if its encoding or signature is bad. An unknown issuer is accepted, because it may be a
/// public authority. An expired certificate is accepted, so that the node can continue its other work.
fn verify_intact(chain: &[CertificateDer<'static>], roots: &RootCertStore) -> Result<(), rustls::Error> {
    use rustls::CertificateError::{BadEncoding, BadSignature};
    match verify_chain(chain, roots) {
        Err(error @ rustls::Error::InvalidCertificate(BadEncoding | BadSignature)) => Err(error),
        Err(_) | Ok(()) => Ok(()),
    }
}

pub(crate) fn certificate_error(path: &Path, fault: &str) -> Failure {
    let shown = path.display();
    Failure::precondition(text!("sertifikat {shown}: {fault}", "certificate {shown}: {fault}"))
}

#[cfg(test)]
mod tests;
