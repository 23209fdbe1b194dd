//! The validity periods of certificates, checked against this machine's clock.

use rustls_pki_types::CertificateDer;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::text;

/// The node warns about a certificate that expires in fewer than this many days.
pub const WARNING_DAYS: i64 = 30;

/// The validity period of a certificate, in seconds since 1970.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Validity {
    pub from_s: i64,
    pub until_s: i64,
}

impl Validity {
    /// The validity of the first certificate of a chain.
    pub fn of(chain: &[CertificateDer<'_>]) -> Option<Self> {
        let (_, parsed) = X509Certificate::from_der(chain.first()?).ok()?;
        let validity = parsed.validity();
        Some(Self { from_s: validity.not_before.timestamp(), until_s: validity.not_after.timestamp() })
    }

    /// An error message if the certificate is not valid yet.
    pub fn early(self) -> Option<String> {
        let (from, now) = (date(self.from_s), date(now_s()));
        (now_s() < self.from_s).then(|| {
            text!(
                "baru berlaku mulai {from}, sedangkan jam mesin ini menunjukkan {now}; periksa jamnya",
                "is not valid before {from}, and this machine's clock says {now}; check the clock"
            )
        })
    }

    /// An error message if the certificate has expired.
    pub fn expired(self) -> Option<String> {
        let until = date(self.until_s);
        (now_s() > self.until_s).then(|| text!("kedaluwarsa pada {until}", "expired on {until}"))
    }
}

/// This machine's clock, in seconds since 1970.
pub fn now_s() -> i64 {
    jiff::Timestamp::now().as_second()
}

/// Whole days until `at_s`; negative if it has passed.
pub fn days_until(at_s: i64) -> i64 {
    (at_s - now_s()).div_euclid(24 * 60 * 60)
}

/// A time for people: `2024-02-14 06:00 UTC`.
pub fn date(at_s: i64) -> String {
    let shown = jiff::Timestamp::from_second(at_s).map(|at| at.strftime("%Y-%m-%d %H:%M UTC").to_string());
    shown.unwrap_or_else(|_| at_s.to_string())
}

/// Returns the command that renews a certificate of this `kind`. The certificate that all nodes share (kind `common`)
/// has no such command: the operator must ask its issuer for a new one.
pub fn renewal(kind: &str, node: u64) -> String {
    match kind {
        "authority" => "rakit ca rotate --dir CA".to_owned(),
        "common" => text!("minta yang baru kepada penerbitnya", "get a new one from its issuer"),
        _ => format!("rakit ca issue --dir CA --node {node} --host NAME --out DIR"),
    }
}
