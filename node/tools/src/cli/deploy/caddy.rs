//! Moves an installation of 0.5.0 from its Caddy to the nodes' own ports 443 and 80.
//!
//! Invariant: the nodes have Caddy's certificate before Caddy stops, so the move does not depend on the authority.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::process::{Command, Stdio};

use node_setup::acme_record::{self, Certificate, Record};
use node_setup::failure::Failure;
use node_setup::settings::Settings;
use node_setup::text;
use node_setup::tls::issued::IssuedCertificate;
use node_setup::tls::validity::now_s;
use serde_json::Value;

use super::machine::{Access, Machine};
use super::service::{self, DATA, PROXIED_SOCKETS, SETTINGS_FILE};

const UNIT: &str = "caddy.service";
const CADDYFILE: &str = "/etc/caddy/Caddyfile";
const CERTIFICATES: &str = "/var/lib/caddy/.local/share/caddy/certificates";
const ANY_ADDRESS: IpAddr = IpAddr::V6(Ipv6Addr::UNSPECIFIED);
/// The settings that a node gets in its turn, and those that it had.
const NEW_SETTINGS: &str = "/var/lib/rakit/rakit.toml.new";
const OLD_SETTINGS: &str = "/var/lib/rakit/rakit.toml.caddy";

/// Whether Caddy runs on a machine, or starts at its next boot.
pub(super) fn is_in_use(machine: &Machine) -> Result<bool, Failure> {
    Ok(machine.succeeds(&["systemctl", "is-active", UNIT])?
        || machine.succeeds(&["systemctl", "is-enabled", UNIT])?)
}

/// Puts new settings and the certificate on each machine. No node uses them before its restart.
pub(super) fn prepare(machines: &[Machine], acme_directory: &str) -> Result<(), Failure> {
    let mut planned = Vec::new();
    let mut certificates = Vec::new();
    for machine in machines {
        let mut settings = service::settings(machine)?;
        let is_moved = settings.listeners.https.address.is_some();
        // Caddy listens on both families.
        let any = if machine.has("/proc/net/if_inet6")? { ANY_ADDRESS } else { Ipv4Addr::UNSPECIFIED.into() };
        settings.serve_public_name(any, acme_directory);
        node_setup::settings::check(&settings, &machine.host)?;
        if is_in_use(machine)? {
            check_configuration(machine, &settings)?;
        }
        certificates.extend(certificates_of(machine, &settings)?);
        planned.push((machine, settings, is_moved));
    }
    let certificate = certificates.into_iter().max_by_key(|certificate| certificate.until_s);
    let record_file = format!("{DATA}/{}", acme_record::FILE);
    for (machine, settings, is_moved) in planned {
        if !is_moved {
            machine.run(&["cp", "--preserve", SETTINGS_FILE, OLD_SETTINGS])?;
        }
        if certificate.is_some() && !machine.has(&record_file)? {
            let record =
                Record { name: name(&settings), certificate: certificate.clone(), ..Record::default() };
            let record =
                serde_json::to_string(&record).map_err(|error| Failure::failed(error.to_string()))?;
            machine.write(&record_file, Access::Node, &record)?;
        }
        service::link_drop_in(machine, "https.conf")?;
        machine.write(NEW_SETTINGS, Access::Node, &settings.to_file()?)?;
    }
    Ok(())
}

/// The command that switches a prepared machine. It may be repeated.
pub(super) fn switch(machine: &Machine, has_caddy: bool) -> Command {
    let close_sockets = [&["systemctl", "disable", "--now"][..], &PROXIED_SOCKETS].concat();
    let stop_caddy: &[&str] = if has_caddy { &["systemctl", "disable", "--now", UNIT] } else { &["true"] };
    // The node stops first, which ends the event streams that Caddy would wait for. Its next process waits for the ports.
    let steps: [&[&str]; 7] = [
        &["cp", "--preserve", NEW_SETTINGS, "/var/lib/rakit/rakit.toml.partial"],
        &["sync", "--file-system", SETTINGS_FILE],
        &["mv", "/var/lib/rakit/rakit.toml.partial", SETTINGS_FILE],
        &close_sockets,
        &["systemctl", "restart", "--no-block", service::UNIT],
        stop_caddy,
        &["systemctl", "start", service::UNIT],
    ];
    machine.command(&steps, "10m")
}

/// Completes a switch that was interrupted before Caddy stopped. The node would wait for Caddy's ports.
pub(super) fn finish_switch(machine: &Machine) -> Result<(), Failure> {
    if is_prepared(machine)?
        && service::settings(machine)?.listeners.https.address.is_some()
        && is_in_use(machine)?
    {
        let switched = machine.attempt(switch(machine, true), Stdio::null())?;
        switched.map_err(|cause| machine.failure(&["systemctl", "stop", UNIT], &cause))?;
    }
    Ok(())
}

/// Whether a move was begun on a machine, and has not finished.
pub(super) fn is_prepared(machine: &Machine) -> Result<bool, Failure> {
    machine.has(NEW_SETTINGS)
}

pub(super) fn finish(machine: &Machine) -> Result<(), Failure> {
    machine.run(&["rm", "--force", NEW_SETTINGS]).map(drop)
}

fn name(settings: &Settings) -> String {
    settings.tls.common_dns_name().unwrap_or_default().to_ascii_lowercase()
}

/// Refuses to stop a Caddy that does more than `rakit-deploy` set up.
fn check_configuration(machine: &Machine, settings: &Settings) -> Result<(), Failure> {
    let host = &machine.host;
    let adapted = machine.run(&["caddy", "adapt", "--config", CADDYFILE])?;
    let adapted: Value = serde_json::from_str(&adapted).unwrap_or_default();
    if !serves_only(&adapted, &name(settings)) {
        return Err(Failure::precondition(text!(
            "{host}: Caddy juga melayani situs lain; pindahkan situs itu dan hapus dari {CADDYFILE}, lalu ulangi",
            "{host}: Caddy serves other sites too; move them and remove them from {CADDYFILE}, then repeat"
        )));
    }
    if adapted.pointer("/apps/tls/certificates").is_some() && settings.tls.common_certificate.is_none() {
        return Err(Failure::precondition(text!(
            "{host}: Caddy memakai sertifikat Anda sendiri; sebutkan berkasnya di tls.common_certificate dan tls.common_key setiap simpul, lalu ulangi",
            "{host}: Caddy uses a certificate of your own; name its files in tls.common_certificate and tls.common_key of each node, then repeat"
        )));
    }
    Ok(())
}

/// Whether every route of Caddy's JSON configuration is for this name alone.
fn serves_only(configuration: &Value, name: &str) -> bool {
    let servers =
        configuration["apps"]["http"]["servers"].as_object().into_iter().flat_map(|all| all.values());
    let mut routes = servers.flat_map(|server| server["routes"].as_array().into_iter().flatten());
    routes.all(|route| route["match"] == serde_json::json!([{"host": [name]}]))
}

/// Caddy's certificates for the public name that are valid now. The cluster renews one as if it had ordered it.
fn certificates_of(machine: &Machine, settings: &Settings) -> Result<Vec<Certificate>, Failure> {
    let Some(directory) = &settings.acme.directory else { return Ok(Vec::new()) };
    let name = name(settings);
    let files =
        machine.try_run(&["find", CERTIFICATES, "-name", &format!("{name}.crt")])?.unwrap_or_default();
    let mut found = Vec::new();
    for stem in files.lines().filter_map(|file| file.strip_suffix(".crt")) {
        let chain = machine.read(&format!("{stem}.crt"))?.unwrap_or_default();
        let key = machine.read(&format!("{stem}.key"))?.unwrap_or_default();
        if let Ok(issued) = IssuedCertificate::parse(&chain, &key, &name)
            && issued.validity.expired().is_none()
        {
            found.push(Certificate::new(directory, chain, key, issued.validity, now_s()));
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn another_site_or_a_route_for_every_host_keeps_caddy() {
        let own = json!({"match": [{"host": ["hasil.example"]}]});
        let serves = |routes: Value| {
            serves_only(
                &json!({"apps": {"http": {"servers": {"srv0": {"routes": routes}}}}}),
                "hasil.example",
            )
        };
        assert!(serves(json!([own])));
        assert!(!serves(json!([own, {"match": [{"host": ["kpu.example"]}]}])));
        assert!(!serves(json!([own, {"handle": []}])));
    }
}
