//! The settings with which a node serves the public name itself.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use super::sections::{Listeners, NameListener, Settings};
use crate::failure::Failure;
use crate::text;

/// The directory of Let's Encrypt.
pub const ACME_DIRECTORY_DEFAULT: &str = "https://acme-v02.api.letsencrypt.org/directory";
const HTTPS_PORT: u16 = 443;
const HTTP_PORT: u16 = 80;

impl Settings {
    /// Makes the node serve `tls.common_url` on ports 443 and 80 of `ip`, in place of a proxy. Without a certificate in
    /// files, it gets one from `acme_directory`.
    pub fn serve_public_name(&mut self, ip: IpAddr, acme_directory: &str) {
        self.listeners.https = NameListener { address: Some(SocketAddr::new(ip, HTTPS_PORT)) };
        self.listeners.http = NameListener { address: Some(SocketAddr::new(ip, HTTP_PORT)) };
        self.listeners.keep_only_https_open();
        if self.tls.common_certificate.is_none() {
            self.acme.directory.get_or_insert_with(|| acme_directory.to_owned());
        }
    }
}

impl Listeners {
    /// The host of the peer address, as URLs write it.
    pub fn host(&self) -> &str {
        self.peer.advertised.rsplit_once(':').map_or("", |(host, _)| host)
    }

    /// Whether other machines reach this node's routes for officers and readers only through `https`.
    pub fn has_only_https_open(&self) -> bool {
        self.https.address.is_some() && self.officer_url() == format!("https://{}", self.host())
    }

    /// Moves `public` and `officer` to loopback. Commands then use `https` under the node's own name, where it presents
    /// its own certificate.
    pub fn keep_only_https_open(&mut self) {
        let own_url = format!("https://{}", self.host());
        if let Some(officer) = &mut self.officer {
            officer.url = own_url;
        }
        for listener in self.officer.iter_mut().chain([&mut self.public]) {
            listener.address.set_ip(Ipv4Addr::LOCALHOST.into());
            listener.proxies.clear();
            listener.proxy_protocol = false;
        }
    }
}

pub(super) fn check(settings: &Settings, name: &str) -> Result<(), Failure> {
    let Settings { listeners, tls, acme, .. } = settings;
    let has_acme = acme.directory.is_some();
    let is_https = |url: &String| url.starts_with("https://") && url.parse::<http::Uri>().is_ok();
    let is_own_host = |name: String| listeners.host().trim_end_matches('.').eq_ignore_ascii_case(&name);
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
    } else if listeners.has_only_https_open() && tls.common_dns_name().is_some_and(is_own_host) {
        text!(
            "nama publik dipakai semua mesin, jadi simpul ini perlu nama lain atau alamat IP; lihat docs/operating/new-addresses.md",
            "all machines share the public name, so this node needs another name or its IP address; see docs/operating/new-addresses.md"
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
