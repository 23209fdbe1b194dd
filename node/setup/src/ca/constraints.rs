//! Name constraints (RFC 5280, 4.2.1.10): a phone that trusts `ca.pem` trusts it only for the hosts listed in that
//! certificate.
//!
//! Invariant: adding a host reissues the authority's certificate with the same key and subject. Copies installed on
//! phones keep their constraints. So even if the authority's key is stolen, those phones refuse a certificate that it
//! signs for another site.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;

use rcgen::{CidrSubnet, GeneralSubtree};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, DnsName};
use x509_parser::extensions::GeneralName;
use x509_parser::oid_registry::OID_X509_SERIALNUMBER;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use super::{AUTHORITY_CERTIFICATE, Authority, authority_parameters, first_certificate, save};
use crate::durable::Access;
use crate::failure::Failure;
use crate::text;

/// Loopback and private networks, which host no public site.
const PRIVATE_NETWORKS: [(IpAddr, u8); 6] = [
    (IpAddr::V4(Ipv4Addr::new(127, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(10, 0, 0, 0)), 8),
    (IpAddr::V4(Ipv4Addr::new(172, 16, 0, 0)), 12),
    (IpAddr::V4(Ipv4Addr::new(192, 168, 0, 0)), 16),
    (IpAddr::V6(Ipv6Addr::LOCALHOST), 128),
    (IpAddr::V6(Ipv6Addr::new(0xfc00, 0, 0, 0, 0, 0, 0, 0)), 7),
];

/// Returns `localhost` and the loopback and private address ranges. A certificate authority with name constraints
/// always permits these.
pub(super) fn local() -> Vec<GeneralSubtree> {
    let networks = PRIVATE_NETWORKS
        .map(|(address, bits)| GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, bits)));
    std::iter::once(GeneralSubtree::DnsName("localhost".to_owned())).chain(networks).collect()
}

/// Adds each host to `permitted` unless it is already covered, and returns the added hosts. A permitted domain also
/// covers its subdomains.
pub(super) fn widen(permitted: &mut Vec<GeneralSubtree>, hosts: &[String]) -> Result<Vec<String>, Failure> {
    let mut added = Vec::new();
    for host in hosts {
        let name = host.trim_start_matches("*.").trim_end_matches('.').to_ascii_lowercase();
        let wanted = match name.parse::<IpAddr>() {
            Ok(address) => GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(
                address,
                if address.is_ipv4() { 32 } else { 128 },
            )),
            Err(_) if DnsName::try_from(name.as_str()).is_ok() => GeneralSubtree::DnsName(name),
            Err(_) => {
                return Err(Failure::usage(text!(
                    "\"{host}\" bukan nama host atau alamat IP; tulis tanpa skema dan porta",
                    "\"{host}\" is no host name or IP address; write it without scheme and port"
                )));
            }
        };
        if !permitted.iter().any(|subtree| contains(subtree, &wanted)) {
            permitted.push(wanted);
            added.push(host.clone());
        }
    }
    Ok(added)
}

fn contains(subtree: &GeneralSubtree, host: &GeneralSubtree) -> bool {
    use GeneralSubtree::{DnsName, IpAddress};
    let within = |network: &[u8], mask: &[u8], address: &[u8]| {
        network
            .iter()
            .zip(mask)
            .zip(address)
            .all(|((network, mask), address)| network & mask == address & mask)
    };
    match (subtree, host) {
        (DnsName(domain), DnsName(name)) => {
            name.strip_suffix(domain.as_str()).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
        }
        (IpAddress(CidrSubnet::V4(network, mask)), IpAddress(CidrSubnet::V4(address, _))) => {
            within(network, mask, address)
        }
        (IpAddress(CidrSubnet::V6(network, mask)), IpAddress(CidrSubnet::V6(address, _))) => {
            within(network, mask, address)
        }
        _ => false,
    }
}

fn subtree(name: &GeneralName<'_>) -> Option<GeneralSubtree> {
    if let GeneralName::DNSName(name) = name {
        return Some(GeneralSubtree::DnsName((*name).to_owned()));
    }
    let GeneralName::IPAddress(bytes) = name else { return None };
    let (address, mask) = bytes.split_at_checked(bytes.len() / 2)?;
    let short = address
        .try_into()
        .ok()
        .zip(mask.try_into().ok())
        .map(|(address, mask)| CidrSubnet::V4(address, mask));
    let long = || Some(CidrSubnet::V6(address.try_into().ok()?, mask.try_into().ok()?));
    short.or_else(long).map(GeneralSubtree::IpAddress)
}

impl Authority {
    fn inspect<T>(&self, read: impl FnOnce(&X509Certificate<'_>) -> Option<T>) -> Option<T> {
        let certificate = CertificateDer::from_pem_slice(self.certificate_pem.as_bytes()).ok()?;
        read(&X509Certificate::from_der(&certificate).ok()?.1)
    }

    /// The names for which this authority may issue certificates; `None` if it has no name constraints.
    pub(super) fn permitted(&self) -> Option<Vec<GeneralSubtree>> {
        self.inspect(|certificate| {
            let subtrees = certificate.name_constraints().ok()??.value.permitted_subtrees.as_ref()?;
            Some(subtrees.iter().filter_map(|permitted| subtree(&permitted.base)).collect())
        })
    }

    /// Fails unless each entry is a host name or an IP address.
    pub fn check_hosts(hosts: &[String]) -> Result<(), Failure> {
        widen(&mut Vec::new(), hosts).map(drop)
    }

    pub fn is_constrained(&self) -> bool {
        self.permitted().is_some()
    }

    /// Rewrites the authority's certificate to permit `hosts`. Returns the hosts that were not permitted before.
    pub fn permit(&mut self, directory: &Path, hosts: &[String]) -> Result<Vec<String>, Failure> {
        let Some(mut permitted) = self.permitted() else { return Ok(Vec::new()) };
        let added = widen(&mut permitted, hosts)?;
        if added.is_empty() {
            return Ok(added);
        }
        let rotation_id = self.inspect(|certificate| {
            Some(certificate.subject().iter_by_oid(&OID_X509_SERIALNUMBER).next()?.as_str().ok()?.to_owned())
        });
        let parameters =
            authority_parameters(self.cluster, &self.name, rotation_id.as_deref(), Some(permitted))?;
        let certificate = parameters.self_signed(self.issuer.key())?;
        let bundle = self.certificate_pem.replacen(
            first_certificate(&self.certificate_pem),
            certificate.pem().trim_end(),
            1,
        );
        save(directory, AUTHORITY_CERTIFICATE, bundle.as_bytes(), Access::Everyone)?;
        self.certificate_pem = bundle;
        Ok(added)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_constraints_are_extended_only_for_uncovered_hosts() {
        let directory = tempfile::tempdir().unwrap();
        let permit = |hosts: &[&str]| {
            let hosts: Vec<String> = hosts.iter().map(ToString::to_string).collect();
            Authority::open(directory.path()).unwrap().permit(directory.path(), &hosts)
        };
        Authority::create(directory.path(), "uji").unwrap();
        let first = ["KPU.example", "10.1.2.3", "203.0.113.7", "fd00::1", "2001:db8::1", "localhost"];
        assert_eq!(permit(&first).unwrap(), ["KPU.example", "203.0.113.7", "2001:db8::1"]);
        Authority::rotate(directory.path(), &[]).unwrap();
        let second = ["a.kpu.example", "*.kpu.example", "bukankpu.example", "203.0.113.7", "2001:db8::1"];
        assert_eq!(permit(&second).unwrap(), ["bukankpu.example"]);
        assert!(permit(&["https://a.example"]).is_err());
        let bundle = Authority::open(directory.path()).unwrap().certificate_pem();
        assert_eq!(bundle.matches("BEGIN CERTIFICATE").count(), 2);
    }
}
