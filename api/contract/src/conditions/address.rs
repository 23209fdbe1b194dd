//! Judges from a URL alone whether officers' phones can open it.

use std::net::{IpAddr, Ipv4Addr};

use texts::{Language, text};

const PRIVATE_SUFFIXES: [&str; 4] = [".local", ".lan", ".internal", ".home.arpa"];

/// The host of a URL in lower case, without brackets and without a final dot.
pub(super) fn host_of(url: &str) -> Option<String> {
    let host = url.parse::<http::Uri>().ok()?.host()?.to_ascii_lowercase();
    Some(host.trim_matches(['[', ']']).trim_end_matches('.').to_owned())
}

fn ip_of(url: &str) -> Option<IpAddr> {
    let host = host_of(url)?;
    browser_ipv4(&host).map(IpAddr::V4).or_else(|| host.parse().ok()).map(|ip| ip.to_canonical())
}

/// Parses an IPv4 address as browsers do: a part may be octal or hexadecimal, and the last one fills the remaining
/// bytes. So `127.1` and `0x7f000001` are 127.0.0.1.
fn browser_ipv4(host: &str) -> Option<Ipv4Addr> {
    let number = |part: &str| match part.strip_prefix("0x") {
        Some("") => Some(0),
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => u32::from_str_radix(part, if part.starts_with('0') { 8 } else { 10 }).ok(),
    };
    let parts: Vec<u32> = host.split('.').map(number).collect::<Option<_>>()?;
    let (last, leading) = parts.split_last().filter(|_| parts.len() <= 4)?;
    let mut octets = last.to_be_bytes();
    for (octet, part) in octets.iter_mut().zip(leading) {
        *octet = u8::try_from(*part).ok().filter(|_| *octet == 0)?;
    }
    Some(octets.into())
}

/// Whether no other machine can reach the URL's host. That includes a URL without a host.
pub fn is_local_address(url: &str) -> bool {
    host_of(url).is_none_or(|host| host == "localhost" || host.ends_with(".localhost"))
        || ip_of(url).is_some_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

/// Whether the host is an IP address that the internet does not route, or a name that public DNS never has.
fn is_private_address(url: &str) -> bool {
    match ip_of(url) {
        // Carriers and VPNs use 100.64.0.0/10.
        Some(IpAddr::V4(ip)) => {
            ip.is_private() || ip.is_link_local() || matches!(ip.octets(), [100, 64..=127, ..])
        }
        Some(IpAddr::V6(ip)) => ip.is_unique_local() || ip.is_unicast_link_local(),
        None => host_of(url).is_some_and(|host| {
            !host.contains('.') || PRIVATE_SUFFIXES.iter().any(|suffix| host.ends_with(suffix))
        }),
    }
}

/// A warning if only phones in the office's own network can open `url`. It is no fault: an office may use a VPN.
pub(super) fn private_address_warning(url: &str, language: Language) -> Option<String> {
    is_private_address(url).then(|| {
        text!(
            language,
            "{url} hanya terjangkau dari jaringan lokal; untuk HP di TPS, isi `tls.common_url` dengan nama publik",
            "only the local network reaches {url}; for phones at the stations, set `tls.common_url` to a public name"
        )
    })
}

/// Why cards with this address fail on all phones, or on those outside the office.
pub fn card_warning(url: &str, language: Language) -> Option<String> {
    address_fault(url, language).or_else(|| private_address_warning(url, language))
}

/// Why no phone can open the apps at `url`, with the remedy. `None` says nothing about its DNS record or certificate.
pub fn address_fault(url: &str, language: Language) -> Option<String> {
    let is_https = url.get(.."https://".len()).is_some_and(|scheme| scheme.eq_ignore_ascii_case("https://"));
    let why = if host_of(url).is_some() && is_local_address(url) {
        text!(
            language,
            "alamat ini hanya terjangkau dari mesin ini",
            "only this machine reaches that address"
        )
    } else if !is_https || host_of(url).is_none() {
        text!(language, "aplikasinya perlu alamat https://", "the apps need an https:// address")
    } else {
        return None;
    };
    Some(text!(
        language,
        "HP petugas tidak dapat membuka {url}: {why}; isi `tls.common_url` dengan nama publik (docs/operating/phones.md)",
        "no phone can open {url}: {why}; set `tls.common_url` to a public name (docs/operating/phones.md)"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_and_cleartext_addresses_are_faults() {
        let fault = |url| address_fault(url, Language::English).unwrap_or_default();
        for url in [
            "https://127.0.0.1:28201/entri/",
            "https://127.86.2.1",
            "https://LocalHost.:8081",
            "https://rakit.localhost",
            "https://[::1]:8081",
            "https://[::ffff:127.0.0.1]",
            "https://0.0.0.0:8081",
            "https://127.1",
            "https://127.0.1:8081",
            "https://2130706433",
            "https://0X7F.1",
            "https://0177.0.0.01",
            "https://0",
        ] {
            assert!(fault(url).contains("only this machine"), "{url}");
        }
        for url in ["http://hasil.example", "hasil.example", "", "https://", "\u{e9}"] {
            assert!(fault(url).contains("need an https"), "{url}");
        }
        for url in [
            "https://hasil.example",
            "HTTPS://localhost.example:8081/",
            "https://192.168.1.5",
            "https://127.example",
            "https://127.0.0.0.1",
            "https://127.0.0.256",
        ] {
            assert_eq!(fault(url), "", "{url}");
        }
    }

    #[test]
    fn cards_for_a_private_address_get_a_warning() {
        let warning = |host| card_warning(&format!("https://{host}:8081"), Language::English);
        for host in [
            "10.0.0.5",
            "10.5",
            "172.16.0.5",
            "192.168.1.5",
            "100.64.0.5",
            "[fd00::5]",
            "server",
            "kpu.local",
        ] {
            assert!(warning(host).unwrap().contains("only the local network"), "{host}");
        }
        assert!(warning("localhost").unwrap().contains("only this machine"));
        for host in ["hasil.example", "local.example", "192.0.2.5", "100.128.0.5", "[2001:db8::5]"] {
            assert_eq!(warning(host), None, "{host}");
        }
    }
}
