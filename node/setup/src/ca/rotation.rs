//! Rotation of the authority while nodes run, and revocation of certificates.
//!
//! Invariant: the old and the new authority belong to the same cluster. Between `rotate` and `finish_rotation`, the
//! bundle `ca.pem` holds both, the new one first. A node with this bundle trusts certificates from either authority, so
//! any two nodes can connect throughout the rotation.

use std::path::Path;

use rcgen::{
    CertificateRevocationListParams, Issuer, KeyIdMethod, KeyPair, RevocationReason, RevokedCertParams,
    SerialNumber,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use serde::{Deserialize, Serialize};
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::{
    AUTHORITY_CERTIFICATE, AUTHORITY_KEY, Authority, authority_parameters, constraints, date_in,
    first_certificate, new_key, save,
};
use crate::durable::{self, Access};
use crate::failure::{Failure, write_error};
use crate::text;

/// File that holds the previous authority until the rotation is finished.
const OLD_CERTIFICATE: &str = "ca-old.pem";
const OLD_KEY: &str = "ca-old-key.pem";
/// File with the serial numbers of all revoked certificates.
const REVOKED: &str = "revoked.json";
/// Validity of a revocation list, in years. It is long, because nodes never fetch a newer list, and an expired list
/// must not block all connections.
const LIST_YEARS: i64 = 20;

#[derive(Debug, Default, Deserialize, Serialize)]
struct RevocationRecord {
    /// CRL number of the last revocation list.
    number: u64,
    /// Serial numbers of the revoked certificates, in hexadecimal.
    serials: Vec<String>,
}

impl Authority {
    /// Creates a new authority for the same cluster. Its name constraints permit everything that the old authority's
    /// constraints permit, plus `hosts`. If the old authority has no constraints and `hosts` is empty, the new one has
    /// none either, because the host names in use are unknown here.
    pub fn rotate(directory: &Path, hosts: &[String]) -> Result<Self, Failure> {
        let shown = directory.display();
        undo_interrupted(directory)?;
        if directory.join(OLD_CERTIFICATE).exists() {
            return Err(Failure::precondition(text!(
                "{shown}: pergantian otoritas sedang berjalan; salin ca.pem ke setiap simpul, beri setiap simpul sertifikat baru dengan `rakit ca issue`, baru kemudian `rakit ca rotate --finish`",
                "{shown}: a rotation is under way; copy ca.pem to every node, give every node new certificates with `rakit ca issue`, and only then run `rakit ca rotate --finish`"
            )));
        }
        let old = Self::open(directory)?;
        let key = new_key()?;
        let mut rotation_id = [0; 8];
        getrandom::fill(&mut rotation_id).map_err(|error| Failure::failed(error.to_string()))?;
        let mut permitted = old.permitted().or_else(|| (!hosts.is_empty()).then(constraints::local));
        permitted.as_mut().map(|permitted| constraints::widen(permitted, hosts)).transpose()?;
        let parameters =
            authority_parameters(old.cluster, &old.name, Some(&tally::ids::hex(&rotation_id)), permitted)?;
        let certificate = parameters.self_signed(&key)?;
        let certificate_pem = certificate.pem();
        save(directory, OLD_KEY, &read(directory, AUTHORITY_KEY)?.unwrap_or_default(), Access::Owner)?;
        save(directory, OLD_CERTIFICATE, old.certificate_pem.as_bytes(), Access::Everyone)?;
        save(directory, AUTHORITY_KEY, key.serialize_pem().as_bytes(), Access::Owner)?;
        let bundle = format!("{certificate_pem}{}", old.certificate_pem);
        save(directory, AUTHORITY_CERTIFICATE, bundle.as_bytes(), Access::Everyone)?;
        Ok(Self {
            cluster: old.cluster,
            name: old.name,
            certificate_pem: bundle,
            issuer: Issuer::new(parameters, key),
        })
    }

    /// The certificate of the old authority (PEM), while a rotation is under way.
    pub fn predecessor(directory: &Path) -> Result<Option<Vec<u8>>, Failure> {
        read(directory, OLD_CERTIFICATE)
    }

    /// This authority's certificate (PEM), without the predecessor's.
    pub fn own_certificate_pem(&self) -> String {
        format!("{}\n", first_certificate(&self.certificate_pem))
    }

    /// Removes the old authority from the bundle. Every node must already have certificates from the new authority.
    pub fn finish_rotation(directory: &Path) -> Result<(), Failure> {
        let shown = directory.display();
        if !directory.join(OLD_CERTIFICATE).exists() {
            return Err(Failure::precondition(text!(
                "{shown}: tidak ada pergantian otoritas yang berjalan; mulai dengan `rakit ca rotate`",
                "{shown}: no rotation is under way; begin one with `rakit ca rotate`"
            )));
        }
        if undo_interrupted(directory)? {
            return Err(Failure::precondition(text!(
                "{shown}: pergantian otoritas terputus sebelum jadi; ulangi `rakit ca rotate`",
                "{shown}: the rotation was interrupted before it took place; run `rakit ca rotate` again"
            )));
        }
        let first = Self::open(directory)?.own_certificate_pem();
        save(directory, AUTHORITY_CERTIFICATE, first.as_bytes(), Access::Everyone)?;
        for name in [OLD_KEY, OLD_CERTIFICATE] {
            durable::remove(&directory.join(name)).map_err(|error| Failure::failed(error.to_string()))?;
        }
        Ok(())
    }

    /// Revokes a certificate and writes the complete revocation list to `list`.
    pub fn revoke(&self, directory: &Path, certificate: &Path, list: &Path) -> Result<(), Failure> {
        let wrong = |fault: String| {
            let shown = certificate.display();
            Failure::precondition(text!(
                "{shown}: bukan sertifikat: {fault}",
                "{shown}: not a certificate: {fault}"
            ))
        };
        let der = CertificateDer::from_pem_file(certificate).map_err(|error| wrong(error.to_string()))?;
        let (_, parsed) = X509Certificate::from_der(&der).map_err(|error| wrong(error.to_string()))?;
        let serial = tally::ids::hex(parsed.raw_serial());
        let known = read(directory, REVOKED)?.map(|bytes| serde_json::from_slice(&bytes)).transpose();
        let mut revoked: RevocationRecord =
            known.map_err(|error| Failure::failed(error.to_string()))?.unwrap_or_default();
        if !revoked.serials.contains(&serial) {
            revoked.serials.push(serial);
        }
        revoked.number = revoked.number.saturating_add(1);
        let bytes =
            serde_json::to_vec_pretty(&revoked).map_err(|error| Failure::failed(error.to_string()))?;
        save(directory, REVOKED, &bytes, Access::Everyone)?;
        let mut pem = signed_revocation_list(&revoked, &self.issuer)?;
        // During a rotation, the old and the new authority have both issued certificates. So each signs a revocation
        // list.
        if let Some(old) = previous_issuer(directory)? {
            pem.push_str(&signed_revocation_list(&revoked, &old)?);
        }
        durable::write(list, pem.as_bytes(), Access::Everyone).map_err(|error| write_error(list, &error))
    }
}

/// Rolls back a rotation that was interrupted before the new certificate was written. Returns whether it found such a
/// rotation.
fn undo_interrupted(directory: &Path) -> Result<bool, Failure> {
    let Some(certificate) = read(directory, OLD_CERTIFICATE)? else { return Ok(false) };
    if read(directory, AUTHORITY_CERTIFICATE)?.as_ref() != Some(&certificate) {
        return Ok(false);
    }
    if let Some(key) = read(directory, OLD_KEY)? {
        save(directory, AUTHORITY_KEY, &key, Access::Owner)?;
    }
    // Remove the old certificate before the old key, because the presence of the certificate file means that a rotation
    // is under way.
    for name in [OLD_CERTIFICATE, OLD_KEY] {
        durable::remove(&directory.join(name)).map_err(|error| Failure::failed(error.to_string()))?;
    }
    Ok(true)
}

/// The previous authority, while a rotation is under way.
fn previous_issuer(directory: &Path) -> Result<Option<Issuer<'static, KeyPair>>, Failure> {
    let Some((certificate, key)) = read(directory, OLD_CERTIFICATE)?.zip(read(directory, OLD_KEY)?) else {
        return Ok(None);
    };
    let (certificate, key) = (String::from_utf8_lossy(&certificate), String::from_utf8_lossy(&key));
    let key = KeyPair::from_pem(&key)?;
    Issuer::from_ca_cert_pem(first_certificate(&certificate), key).map(Some).map_err(Failure::from)
}

/// Reads a file in the directory; `None` if it does not exist.
fn read(directory: &Path, name: &str) -> Result<Option<Vec<u8>>, Failure> {
    let path = directory.join(name);
    durable::read(&path).map_err(|error| Failure::failed(format!("{}: {error}", path.display())))
}

fn signed_revocation_list(
    revoked: &RevocationRecord,
    issuer: &Issuer<'_, KeyPair>,
) -> Result<String, Failure> {
    let (year, month, day) = date_in(jiff::Span::new().days(-1))?;
    let this_update = rcgen::date_time_ymd(year, month, day);
    let (year, month, day) = date_in(jiff::Span::new().years(LIST_YEARS))?;
    let next_update = rcgen::date_time_ymd(year, month, day);
    let entry = |serial: &String| {
        let bytes = tally::ids::unhex(serial.as_bytes())
            .ok_or_else(|| Failure::failed(format!("{REVOKED}: {serial}")))?;
        Ok(RevokedCertParams {
            serial_number: SerialNumber::from(bytes),
            revocation_time: this_update,
            reason_code: Some(RevocationReason::Unspecified),
            invalidity_date: None,
        })
    };
    let parameters = CertificateRevocationListParams {
        this_update,
        next_update,
        crl_number: SerialNumber::from(revoked.number),
        issuing_distribution_point: None,
        revoked_certs: revoked.serials.iter().map(entry).collect::<Result<_, Failure>>()?,
        key_identifier_method: KeyIdMethod::Sha256,
    };
    let list = parameters.signed_by(issuer)?;
    list.pem().map_err(Failure::from)
}
