//! Explains failed TLS handshakes in plain words, and suggests a remedy.

use std::error::Error;
use std::io;

use rustls::{AlertDescription, CertificateError};

use super::validity::{date, now_s};
use crate::text;

/// What is wrong with our certificate or with the other side's certificate.
#[derive(Clone, Debug, Eq, PartialEq)]
enum Fault {
    /// The other side's certificate comes from an unknown authority.
    Untrusted,
    /// The other side's certificate is expired or not yet valid by this machine's clock.
    Time,
    /// The other side's certificate is for other host names.
    Names {
        wanted: String,
        present: String,
    },
    Revoked,
    /// The other side refuses our certificate as expired or not yet valid.
    OwnTime,
    /// The other side refuses our certificate for another reason, or requires one that we did not send.
    OwnRefused,
}

/// Finds the rustls error in an error's chain of causes.
fn cause<'e>(error: &'e (dyn Error + 'static)) -> Option<&'e rustls::Error> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    // `io::Error::source` does not return the wrapped error itself, so use `get_ref` to reach it.
    match error.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        Some(wrapped) => cause(wrapped),
        None => cause(error.source()?),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the library's lists are long and open")]
fn fault(error: &(dyn Error + 'static)) -> Option<Fault> {
    use AlertDescription as Alert;
    use CertificateError as Certificate;
    Some(match cause(error)? {
        rustls::Error::InvalidCertificate(error) => match error {
            Certificate::ExpiredContext { .. } | Certificate::NotValidYetContext { .. } => Fault::Time,
            Certificate::NotValidForNameContext { expected, presented } => {
                // rustls formats each name as `DnsName("x")` or `IpAddress(x)`.
                let names = presented.iter().filter_map(|name| name.split(['(', ')']).nth(1));
                let present = names.map(|name| name.trim_matches('"')).collect::<Vec<_>>().join(", ");
                Fault::Names { wanted: expected.to_str().into_owned(), present }
            }
            Certificate::Revoked => Fault::Revoked,
            _ => Fault::Untrusted,
        },
        rustls::Error::AlertReceived(Alert::CertificateExpired) => Fault::OwnTime,
        rustls::Error::AlertReceived(
            Alert::UnknownCA
            | Alert::BadCertificate
            | Alert::DecryptError
            | Alert::AccessDenied
            | Alert::CertificateRevoked
            | Alert::CertificateRequired
            | Alert::UnsupportedCertificate,
        ) => Fault::OwnRefused,
        _ => return None,
    })
}

/// Why a connection between nodes failed, for the log.
pub fn of_peer(error: &io::Error) -> String {
    let now = date(now_s());
    match fault(error) {
        None if cause(error).is_some() => "the other side does not speak the peer protocol".to_owned(),
        None => error.to_string(),
        Some(Fault::Untrusted | Fault::Names { .. }) => {
            "its certificate is of an authority that tls.ca lacks; after `rakit ca rotate`, copy ca.pem to every node; after `rakit restore`, stop the old cluster's nodes".to_owned()
        }
        Some(Fault::Time) => {
            format!("its certificate is not valid at {now}; check this machine's clock, or run `rakit ca issue`")
        }
        Some(Fault::Revoked) => "its certificate is revoked".to_owned(),
        Some(Fault::OwnTime) => {
            "it finds this node's certificate expired or not valid yet; check its clock, or run `rakit ca issue`".to_owned()
        }
        Some(Fault::OwnRefused) => {
            "it refuses this node's certificate; check its tls.ca and tls.crl, and that this node is of its cluster".to_owned()
        }
    }
}

/// Explains why a `rakit` command could not connect to a node. Returns `None` unless a certificate is the cause.
pub fn of_command(error: &(dyn Error + 'static)) -> Option<String> {
    let now = date(now_s());
    Some(match fault(error)? {
        Fault::Untrusted => text!(
            "sertifikat simpul bukan dari otoritas yang dipercaya perintah ini; pakai ca.pem terbaru klaster itu sebagai --ca",
            "the node's certificate is not of the authority that this command trusts; give that cluster's current ca.pem as --ca"
        ),
        Fault::Time => text!(
            "sertifikat simpul tidak berlaku pada {now}; periksa jam mesin ini, atau perbarui dengan `rakit ca issue`",
            "the node's certificate is not valid at {now}; check this machine's clock, or renew it with `rakit ca issue`"
        ),
        Fault::Names { wanted, present } => text!(
            "sertifikat simpul berlaku untuk {present}, bukan {wanted}; pakai salah satu nama itu, atau `rakit ca issue --host {wanted}`",
            "the node's certificate is for {present}, not for {wanted}; use one of those names, or `rakit ca issue --host {wanted}`"
        ),
        Fault::Revoked | Fault::OwnTime | Fault::OwnRefused => text!(
            "simpul meminta sertifikat operator yang berlaku; buat dengan `rakit ca operator`, lalu pakai --certificate dan --key",
            "the node wants a valid operator's certificate; make one with `rakit ca operator`, then give --certificate and --key"
        ),
    })
}
