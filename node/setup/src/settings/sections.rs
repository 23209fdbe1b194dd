//! The sections of the settings file, one type each.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tally::defaults;

use super::bucket::{Bucket, origin};
use crate::failure::Failure;
use crate::text;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    pub node: Node,
    pub listeners: Listeners,
    pub tls: Tls,
    #[serde(default)]
    pub acme: Acme,
    #[serde(default)]
    pub timers: Timers,
    #[serde(default)]
    pub limits: Limits,
    #[serde(default)]
    pub log: Log,
    #[serde(default)]
    pub scrub: Scrub,
    #[serde(default)]
    pub attachments: Attachments,
    #[serde(default)]
    pub scanner: Scanner,
    #[serde(default)]
    pub sms: Sms,
    #[serde(default)]
    pub site: Site,
    #[serde(default)]
    pub bucket: Bucket,
    #[serde(default)]
    pub telemetry: Telemetry,
}

/// Which node this is and where its data lies.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Node {
    /// A human-readable name. The node id is stored in the data directory.
    pub name: String,
    /// The data directory, made by `rakit init` or `rakit join`. Relative to the settings file.
    pub data: PathBuf,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Listeners {
    /// For the public: read-only, and needs no account.
    pub public: ProxiedListener,
    /// The listener for officers, over TLS. An edge does not open this listener, even if it is configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub officer: Option<ProxiedListener>,
    /// The listener for other nodes, over mutual TLS.
    pub peer: Peer,
    /// The listener for operators, on loopback or over mutual TLS.
    pub ops: Listener,
    /// Serves readers and officers under `tls.common_url`. An edge does not open it.
    #[serde(default)]
    pub https: NameListener,
    /// Redirects to `tls.common_url`, and answers ACME challenges. An edge does not open it.
    #[serde(default)]
    pub http: NameListener,
}

impl Listeners {
    /// The officer URL; empty if there is no officer listener.
    pub fn officer_url(&self) -> String {
        self.officer.as_ref().map(|listener| listener.url.clone()).unwrap_or_default()
    }

    /// Returns the officer listener, or `None` on an edge. Fails if any other node has no officer listener configured.
    pub fn officer_of(&self, edge: bool) -> Result<Option<&ProxiedListener>, Failure> {
        match (&self.officer, edge) {
            (_, true) => Ok(None),
            (Some(officer), false) => Ok(Some(officer)),
            (None, false) => Err(Failure::usage(text!(
                "listeners.officer belum ada: tulis address dan url-nya; hanya simpul tepi (`rakit node invite --edge`) yang tanpa itu",
                "listeners.officer is missing: write its address and url; only an edge node (`rakit node invite --edge`) goes without"
            ))),
        }
    }
}

/// An HTTP listener for operators.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Listener {
    pub address: SocketAddr,
    pub url: String,
}

/// A listener that may have proxies in front.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ProxiedListener {
    pub address: SocketAddr,
    pub url: String,
    /// Comma-separated addresses and networks of the proxies in front of this listener. The node trusts the client
    /// address that these proxies report.
    #[serde(default)]
    pub proxies: String,
    /// Whether each connection from a proxy begins with a PROXY header.
    #[serde(default)]
    pub proxy_protocol: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Peer {
    pub address: SocketAddr,
    /// The `host:port` at which other nodes reach this listener.
    pub advertised: String,
    /// Comma-separated `ID=host:port`: where this node reaches other nodes, instead of their stored addresses.
    #[serde(default)]
    pub overrides: String,
}

impl Peer {
    /// The addresses of `overrides` by node id. `None` if the text is malformed, or names a node twice.
    pub fn overridden(&self) -> Option<BTreeMap<u64, String>> {
        let mut addresses = BTreeMap::new();
        for part in self.overrides.split(',').filter(|part| !part.trim().is_empty()) {
            let (id, address) = part.split_once('=')?;
            let (host, port) = address.trim().rsplit_once(':')?;
            let is_valid = !host.is_empty() && port.parse::<std::num::NonZeroU16>().is_ok();
            if !is_valid || addresses.insert(id.trim().parse().ok()?, address.trim().to_owned()).is_some() {
                return None;
            }
        }
        Some(addresses)
    }
}

/// Certificates and keys, PEM. Relative to the settings file.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    pub ca: PathBuf,
    /// The certificate that this node presents to other nodes.
    pub peer_certificate: PathBuf,
    pub peer_key: PathBuf,
    /// The certificate for this node's own host names. The `officer` listener uses it, and so does the `ops` listener
    /// unless that is on loopback.
    pub server_certificate: PathBuf,
    pub server_key: PathBuf,
    /// Whether `public` uses TLS too, with the server certificate. For nodes without a TLS proxy in front.
    #[serde(default)]
    pub public: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crl: Option<PathBuf>,
    /// The URL that officers use. It is the same for all nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub common_url: Option<String>,
    /// The certificate for the host of `common_url`, with its chain. It must come from an authority that phones trust.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub common_certificate: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub common_key: Option<PathBuf>,
}

impl Tls {
    pub fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        let always =
            [&self.ca, &self.peer_certificate, &self.peer_key, &self.server_certificate, &self.server_key];
        always.into_iter().chain(&self.crl).chain(&self.common_certificate).chain(&self.common_key)
    }

    pub fn common_name(&self) -> Option<String> {
        Some(self.common_url.as_ref()?.parse::<http::Uri>().ok()?.host()?.to_owned())
    }

    /// The host of `common_url`, unless it is an IP address.
    pub fn common_dns_name(&self) -> Option<String> {
        self.common_name().filter(|host| !host.starts_with('[') && host.parse::<std::net::IpAddr>().is_err())
    }
}

/// A listener of the public name. Its URL is `tls.common_url`.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct NameListener {
    /// Without it, the listener stays closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<SocketAddr>,
}

/// The authority that issues the certificate of `tls.common_url`.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Acme {
    /// The URL of the authority's ACME directory. Without it, the node asks no authority.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<String>,
    /// The authority of the directory's own TLS certificate, PEM. Without it, those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Timers {
    /// `fast`, `lan` or `wan`.
    pub profile: String,
}

impl Default for Timers {
    fn default() -> Self {
        Self { profile: "lan".to_owned() }
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    pub public_connections: usize,
    pub officer_connections: usize,
    pub ops_connections: usize,
    pub public_threads: usize,
    /// Longest time a planned stop waits for open requests, in milliseconds.
    pub drain_ms: u64,
    /// Limit for failed sign-ins from one address in ten minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_in_failures_per_address: Option<u32>,
    /// Limit for failed sign-ins to one account in ten minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sign_in_failures_per_account: Option<u32>,
    /// Maximum number of complaints that one address may submit in ten minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub complaints_per_address: Option<u32>,
}

impl Limits {
    /// The limits for each client address, with defaults for the unset keys.
    pub fn of_address(&self) -> api_contract::limits::AddressLimits {
        let usual = api_contract::limits::AddressLimits::default();
        api_contract::limits::AddressLimits {
            failures_per_account: self.sign_in_failures_per_account.unwrap_or(usual.failures_per_account),
            failures: self.sign_in_failures_per_address.unwrap_or(usual.failures),
            complaints: self.complaints_per_address.unwrap_or(usual.complaints),
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            public_connections: 4_096,
            officer_connections: 4_096,
            ops_connections: 64,
            public_threads: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
            drain_ms: 5_000,
            sign_in_failures_per_address: None,
            sign_in_failures_per_account: None,
            complaints_per_address: None,
        }
    }
}

/// How much log is retained after a snapshot, for lagging nodes.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    pub entries_kept: u64,
    pub bytes_kept: u64,
}

impl Default for Log {
    fn default() -> Self {
        Self { entries_kept: defaults::LOG_ENTRIES_KEPT, bytes_kept: defaults::LOG_BYTES_KEPT }
    }
}

/// The background scrub, which rereads and verifies the stored data.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Scrub {
    /// Seconds from the start of one scrub pass to the start of the next.
    pub interval_s: u64,
    pub rows_per_second: u64,
}

impl Default for Scrub {
    fn default() -> Self {
        // The scrub runs twice a day. At this rate, one pass over a whole country's rows takes less than a minute.
        Self { interval_s: 43_200, rows_per_second: 200_000 }
    }
}

/// Where the entry app uploads attachments, and rate limits for background work on them.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Attachments {
    /// Bytes per second for fetching missing attachments from other nodes.
    pub pull_bytes_per_second: u64,
    /// Bytes per second for rereading and verifying attachments.
    pub scrub_bytes_per_second: u64,
    /// The URL that the upload nodes share.
    pub upload_url: String,
}

impl Attachments {
    /// Scheme and host of `upload_url`; `None` if it is unset or invalid. A content security policy must be able to
    /// name the host, which rules out IPv6 addresses and underscores.
    pub fn upload_origin(&self) -> Option<String> {
        let url = self.upload_url.trim_end_matches('/');
        origin(url).filter(|origin| origin == url && url.starts_with("https://") && !url.contains(['[', '_']))
    }
}

impl Default for Attachments {
    fn default() -> Self {
        Self {
            pull_bytes_per_second: defaults::ATTACHMENT_BYTES_PER_S,
            scrub_bytes_per_second: defaults::ATTACHMENT_BYTES_PER_S,
            upload_url: String::new(),
        }
    }
}

/// The virus scanner that sees every upload.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Scanner {
    /// Where `clamd` listens: `unix:PATH` or `tcp:HOST:PORT`, or several with commas. If empty, uploads are refused.
    pub address: String,
    /// Timeout for one scan in milliseconds, including its time in the queue.
    pub deadline_ms: u64,
    pub scans_max: usize,
}

impl Default for Scanner {
    fn default() -> Self {
        // The socket of Debian's `clamd` package.
        Self { address: "unix:/run/clamav/clamd.ctl".to_owned(), deadline_ms: 30_000, scans_max: 4 }
    }
}

/// Settings for receiving forms by SMS.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Sms {
    /// The gateways' phone numbers, separated by commas. If empty, the node accepts no SMS.
    pub numbers: String,
}

impl Sms {
    /// The gateways' phone numbers, without spaces and hyphens.
    pub fn numbers(&self) -> Vec<String> {
        let numbers = self.numbers.split([',', ';']).map(|number| number.replace([' ', '-'], ""));
        numbers.filter(|number| !number.is_empty()).collect()
    }
}

/// The public pages.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Site {
    /// Whether the national map shows the leading option of each province.
    pub leader_map: bool,
}

impl Default for Site {
    fn default() -> Self {
        Self { leader_map: true }
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Telemetry {
    /// `text` or `json`.
    pub format: String,
    /// Which events are logged, such as `info,openraft=warn` or `info,cluster=debug`.
    pub filter: String,
    /// URL of an OpenTelemetry collector that takes traces over HTTP, such as `http://127.0.0.1:4318`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub otlp_endpoint: Option<String>,
    /// Percentage of traces to send (default: 100). All nodes sample the same traces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub otlp_percent: Option<u8>,
}

impl Default for Telemetry {
    fn default() -> Self {
        let (format, filter) = ("text".to_owned(), "info,openraft=warn".to_owned());
        Self { format, filter, otlp_endpoint: None, otlp_percent: None }
    }
}
