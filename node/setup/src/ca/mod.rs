//! The cluster's certificate authority: a key and a certificate in one directory. Nodes do not need that directory.
//!
//! Invariant: the authority's certificate names the cluster. A node's certificate names the cluster, the node id and
//! the role. Keys are readable by their owner only and never leave the directory they are created in.

mod constraints;
mod operator;
mod rotation;
mod signing;

use std::path::Path;

use getrandom::fill;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, NameConstraints, PKCS_ECDSA_P256_SHA256, SanType,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::durable::{self, Access};
use crate::failure::{Failure, write_error};
use crate::text;
use crate::tls::identity::{NodeName, authority_cluster, authority_uri, common_name};

pub use operator::{OPERATOR_CERTIFICATE, OPERATOR_KEY};
pub use signing::{NodeKeys, Requests};

/// File name of the authority's certificate. The name is the same in the authority's directory and in each node's
/// certificate directory.
pub const AUTHORITY_CERTIFICATE: &str = "ca.pem";
pub const AUTHORITY_KEY: &str = "ca-key.pem";
pub const PEER_CERTIFICATE: &str = "peer.pem";
pub const PEER_KEY: &str = "peer-key.pem";
/// File name of a node's server certificate, which it presents to officers and operators.
pub const SERVER_CERTIFICATE: &str = "server.pem";
pub const SERVER_KEY: &str = "server-key.pem";

/// The attribute `serialNumber` (X.520, 6.2.9).
const SERIAL_NUMBER: [u64; 4] = [2, 5, 4, 5];
const AUTHORITY_YEARS: i16 = 20;
/// Validity of a node's certificates, in days. Browsers accept at most 825 from a private authority.
const CERTIFICATE_DAYS: i32 = 820;

/// A certificate authority with its signing key.
pub struct Authority {
    pub cluster: [u8; 16],
    pub name: String,
    certificate_pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    /// Creates an authority with a random cluster identifier. The directory must not already contain an authority.
    pub fn create(directory: &Path, name: &str) -> Result<Self, Failure> {
        let shown = directory.display();
        if directory.join(AUTHORITY_CERTIFICATE).exists() || directory.join(AUTHORITY_KEY).exists() {
            return Err(Failure::precondition(text!(
                "{shown}: sudah ada otoritas sertifikat; pilih direktori lain",
                "{shown}: there is a certificate authority already; choose another directory"
            )));
        }
        if name.is_empty() || name.len() > tally::command::NAME_BYTES_MAX {
            return Err(Failure::usage(text!(
                "nama klaster kosong atau terlalu panjang",
                "the cluster's name is empty or too long"
            )));
        }
        let mut cluster = [0; 16];
        fill(&mut cluster).map_err(|error| Failure::failed(error.to_string()))?;
        let key = new_key()?;
        let parameters = authority_parameters(cluster, name, None, Some(constraints::local()))?;
        let certificate = parameters.self_signed(&key)?;
        save(directory, AUTHORITY_KEY, key.serialize_pem().as_bytes(), Access::Owner)?;
        save(directory, AUTHORITY_CERTIFICATE, certificate.pem().as_bytes(), Access::Everyone)?;
        let certificate_pem = certificate.pem();
        Ok(Self { cluster, name: name.to_owned(), certificate_pem, issuer: Issuer::new(parameters, key) })
    }

    pub fn certificate_pem(&self) -> String {
        self.certificate_pem.clone()
    }

    pub fn open(directory: &Path) -> Result<Self, Failure> {
        let read = |name: &str| {
            let path = directory.join(name);
            std::fs::read_to_string(&path).map_err(|error| {
                let shown = path.display();
                Failure::precondition(text!(
                    "{shown}: tidak terbaca ({error}); buat otoritas dengan `rakit ca init`",
                    "{shown}: cannot be read ({error}); make an authority with `rakit ca init`"
                ))
            })
        };
        let certificate_pem = read(AUTHORITY_CERTIFICATE)?;
        let key = KeyPair::from_pem(&read(AUTHORITY_KEY)?)?;
        let certificate = CertificateDer::from_pem_slice(certificate_pem.as_bytes()).ok();
        let names = certificate
            .as_ref()
            .and_then(|certificate| Some((authority_cluster(certificate)?, common_name(certificate)?)));
        let shown = directory.display();
        let (cluster, name) = names.ok_or_else(|| {
            Failure::precondition(text!(
                "{shown}: sertifikat ini bukan otoritas klaster Rakit",
                "{shown}: this certificate is not the authority of a Rakit cluster"
            ))
        })?;
        if !certificate.is_some_and(|certificate| matches_key(&certificate, &key)) {
            return Err(Failure::precondition(text!(
                "{shown}: sertifikat dan kuncinya tidak sepasang; kalau pergantian otoritas terputus, ulangi `rakit ca rotate`",
                "{shown}: certificate and key do not belong together; if a rotation was interrupted, run `rakit ca rotate` again"
            )));
        }
        let issuer = Issuer::from_ca_cert_pem(first_certificate(&certificate_pem), key)?;
        Ok(Self { cluster, name, certificate_pem, issuer })
    }

    /// Issues a node's peer and server certificates into a directory. The server certificate is valid for `hosts`
    /// (names or addresses). Refuses to overwrite existing keys.
    pub fn issue(&self, node: NodeName, hosts: &[String], directory: &Path) -> Result<(), Failure> {
        for name in [PEER_KEY, SERVER_KEY] {
            refuse_existing(&directory.join(name))?;
        }
        let (peer, server) = self.leaves(node, hosts)?;
        self.issue_pair(&peer, directory, PEER_CERTIFICATE, PEER_KEY)?;
        self.issue_pair(&server, directory, SERVER_CERTIFICATE, SERVER_KEY)?;
        save(directory, AUTHORITY_CERTIFICATE, self.certificate_pem.as_bytes(), Access::Everyone)
    }

    /// Writes a new key and its certificate into a directory.
    fn issue_pair(
        &self,
        parameters: &CertificateParams,
        directory: &Path,
        certificate_name: &str,
        key_name: &str,
    ) -> Result<(), Failure> {
        let key = new_key()?;
        let certificate = parameters.signed_by(&key, &self.issuer)?;
        save(directory, key_name, key.serialize_pem().as_bytes(), Access::Owner)?;
        save(directory, certificate_name, certificate.pem().as_bytes(), Access::Everyone)
    }

    /// Parameters of a node's peer and server certificates.
    fn leaves(
        &self,
        node: NodeName,
        hosts: &[String],
    ) -> Result<(CertificateParams, CertificateParams), Failure> {
        let uri = node.to_string().try_into()?;
        // If the CA has name constraints, omit the hosts from the peer certificate. Peers do not need them.
        let peer_hosts = if self.is_constrained() { &[] } else { hosts };
        let mut peer = leaf(&format!("rakit node {}", node.node.0), peer_hosts)?;
        peer.subject_alt_names.push(SanType::URI(uri));
        peer.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        // Do not use an IP address as the subject. OpenSSL would treat an IPv4 address there as a DNS name, and check
        // it against the name constraints.
        let name = hosts.first().filter(|host| host.parse::<std::net::IpAddr>().is_err());
        let mut server = leaf(name.map_or("rakit server", String::as_str), hosts)?;
        server.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        Ok((peer, server))
    }
}

fn refuse_existing(key: &Path) -> Result<(), Failure> {
    let shown = key.display();
    if key.exists() {
        return Err(Failure::precondition(text!(
            "{shown}: sudah ada; hapus atau pilih direktori lain",
            "{shown}: is there already; remove it or choose another directory"
        )));
    }
    Ok(())
}

fn matches_key(certificate: &CertificateDer<'_>, key: &KeyPair) -> bool {
    X509Certificate::from_der(certificate).is_ok_and(|(_, certificate)| {
        certificate.public_key().subject_public_key.data == key.public_key_raw()
    })
}

/// Builds the parameters of an authority's certificate. `rotation_id` gives a new authority a different subject than
/// the old one. The subjects must differ because verifiers find revocation lists by issuer name.
fn authority_parameters(
    cluster: [u8; 16],
    name: &str,
    rotation_id: Option<&str>,
    permitted: Option<Vec<GeneralSubtree>>,
) -> Result<CertificateParams, Failure> {
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = rcgen::DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, name);
    if let Some(rotation_id) = rotation_id {
        parameters.distinguished_name.push(DnType::CustomDnType(SERIAL_NUMBER.into()), rotation_id);
    }
    let uri = authority_uri(cluster).try_into()?;
    parameters.subject_alt_names = vec![SanType::URI(uri)];
    parameters.name_constraints = permitted
        .map(|permitted_subtrees| NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    // Use a random serial number. The default is derived from the key, so a reissued certificate would repeat it, and
    // browsers refuse two certificates with one serial number.
    let serial = getrandom::u64().map_err(|error| Failure::failed(error.to_string()))?;
    parameters.serial_number = Some(serial.into());
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    set_validity(&mut parameters, jiff::Span::new().years(AUTHORITY_YEARS))?;
    Ok(parameters)
}

fn leaf(name: &str, hosts: &[String]) -> Result<CertificateParams, Failure> {
    let mut parameters = CertificateParams::new(hosts).map_err(|error| {
        Failure::usage(text!("--host tidak berlaku: {error}", "--host is not valid: {error}"))
    })?;
    parameters.distinguished_name = rcgen::DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, name);
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters.use_authority_key_identifier_extension = true;
    set_validity(&mut parameters, jiff::Span::new().days(CERTIFICATE_DAYS))?;
    Ok(parameters)
}

/// Makes the certificate valid from yesterday, so that a machine whose clock is a little behind accepts it.
fn set_validity(parameters: &mut CertificateParams, span: jiff::Span) -> Result<(), Failure> {
    let (year, month, day) = date_in(jiff::Span::new().days(-1))?;
    parameters.not_before = rcgen::date_time_ymd(year, month, day);
    let (year, month, day) = date_in(span)?;
    parameters.not_after = rcgen::date_time_ymd(year, month, day);
    Ok(())
}

/// Adds `span` to today's date in UTC. Returns year, month and day.
fn date_in(span: jiff::Span) -> Result<(i32, u8, u8), Failure> {
    let today = jiff::Timestamp::now().to_zoned(jiff::tz::TimeZone::UTC).date();
    let date = today.checked_add(span).map_err(|error| Failure::failed(error.to_string()))?;
    let month = u8::try_from(date.month()).unwrap_or(1);
    Ok((i32::from(date.year()), month, u8::try_from(date.day()).unwrap_or(1)))
}

/// The first certificate of a PEM bundle. It belongs to the authority that signs new certificates.
fn first_certificate(bundle: &str) -> &str {
    const END: &str = "-----END CERTIFICATE-----";
    bundle.find(END).and_then(|place| bundle.get(..place + END.len())).unwrap_or(bundle)
}

fn new_key() -> Result<KeyPair, Failure> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(Failure::from)
}

impl From<rcgen::Error> for Failure {
    fn from(error: rcgen::Error) -> Self {
        Self::precondition(text!("sertifikat: {error}", "certificate: {error}"))
    }
}

fn save(directory: &Path, name: &str, bytes: &[u8], access: Access) -> Result<(), Failure> {
    let path = directory.join(name);
    let saved = durable::create_directory(directory).and_then(|()| durable::write(&path, bytes, access));
    saved.map_err(|error| write_error(&path, &error))
}
