//! Checks the settings with which a node serves the public name itself.

use super::sections::Settings;
use crate::failure::Failure;
use crate::text;

pub(super) fn check(settings: &Settings, name: &str) -> Result<(), Failure> {
    let Settings { listeners, tls, acme, .. } = settings;
    let has_acme = acme.directory.is_some();
    let is_https = |url: &String| url.starts_with("https://") && url.parse::<http::Uri>().is_ok();
    let fault = if !acme.directory.iter().all(is_https) {
        text!(
            "acme.directory harus seperti https://acme.contoh.id/directory",
            "acme.directory must look like https://acme.example/directory"
        )
    } else if has_acme && tls.common_certificate.is_some() {
        text!(
            "sertifikat berasal dari acme.directory atau dari tls.common_certificate; hapus salah satunya",
            "the certificate comes from acme.directory or from tls.common_certificate; remove one of them"
        )
    } else if (has_acme || listeners.https.address.is_some()) && tls.common_dns_name().is_none() {
        text!(
            "listeners.https dan acme.directory perlu tls.common_url dengan nama, bukan alamat IP",
            "listeners.https and acme.directory need tls.common_url with a name, not an IP address"
        )
    } else if listeners.https.address.is_some() && !has_acme && tls.common_certificate.is_none() {
        text!(
            "listeners.https perlu sertifikat; isi acme.directory atau tls.common_certificate",
            "listeners.https needs a certificate; set acme.directory or tls.common_certificate"
        )
    } else if listeners.http.address.is_some() && listeners.https.address.is_none() {
        text!(
            "listeners.http hanya mengalihkan ke listeners.https; isi listeners.https.address",
            "listeners.http only redirects to listeners.https; set listeners.https.address"
        )
    } else if has_acme && listeners.https.address.is_some() && listeners.http.address.is_none() {
        text!(
            "otoritas ACME memeriksa nama lewat porta 80; isi listeners.http.address",
            "an ACME authority checks the name on port 80; set listeners.http.address"
        )
    } else {
        return Ok(());
    };
    Err(Failure::usage(format!("{name}: {fault}")))
}
