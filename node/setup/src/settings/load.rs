//! Reading settings: file, then environment, then flags.

use std::path::Path;

use api_contract::dto::sms::SMS_NUMBERS_MAX;
use api_http::Proxies;
use tally::units::to_u64;
use toml::{Table, Value};

use super::keys::{KEYS, nearest, variable};
use super::sections::{ProxiedListener, Settings};
use crate::failure::Failure;
use crate::settings::scanner_address::ScannerAddress;
use crate::text;

/// Prefixes of the keys of integer settings. An override for such a key is parsed as an integer if possible.
const INTEGER_PREFIXES: [&str; 7] =
    ["limits.", "log.", "scrub.", "attachments.", "scanner.", "bucket.keep_", "telemetry.otlp_percent"];
const BOOLEAN_KEYS: [&str; 6] = [
    "tls.public",
    "site.leader_map",
    "bucket.virtual_hosted",
    "bucket.instance_credentials",
    "listeners.public.proxy_protocol",
    "listeners.officer.proxy_protocol",
];

/// A value that overrides a setting in the file, and the flag or variable that it came from.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Override {
    /// Dotted key.
    pub key: String,
    pub value: String,
    /// The flag or environment variable that set this value. Error messages show it.
    pub origin: String,
}

impl Override {
    /// Parses the `KEY=VALUE` argument of a `--set` flag.
    pub fn from_flag(flag: &str) -> Result<Self, Failure> {
        let (key, value) = flag.split_once('=').ok_or_else(|| {
            Failure::usage(text!("--set {flag}: tulis KUNCI=NILAI", "--set {flag}: write KEY=VALUE"))
        })?;
        Ok(Self { key: key.to_owned(), value: value.to_owned(), origin: format!("--set {key}") })
    }

    fn from_environment(variable_of: impl Fn(&str) -> Option<String>) -> Vec<Self> {
        let found = KEYS.iter().filter_map(|key| {
            let origin = variable(key);
            let value = variable_of(&origin)?;
            Some(Self { key: (*key).to_owned(), value, origin })
        });
        found.collect()
    }
}

/// Reads a settings file and applies the environment and `flags` on top. Relative paths are resolved against the file's
/// directory. A wrong key or value is a usage failure that names its location.
pub fn load(path: &Path, flags: &[String]) -> Result<Settings, Failure> {
    let content = std::fs::read_to_string(path).map_err(|error| {
        let shown = path.display();
        Failure::usage(text!(
            "{shown}: berkas pengaturan tidak terbaca: {error}",
            "{shown}: cannot read the settings file: {error}"
        ))
    })?;
    let mut overrides = Override::from_environment(|name| std::env::var(name).ok());
    for flag in flags {
        overrides.push(Override::from_flag(flag)?);
    }
    let mut settings = parse(&content, &path.display().to_string(), &overrides)?;
    let directory = path.parent().unwrap_or_else(|| Path::new(""));
    for relative in [
        &mut settings.node.data,
        &mut settings.tls.ca,
        &mut settings.tls.peer_certificate,
        &mut settings.tls.peer_key,
        &mut settings.tls.server_certificate,
        &mut settings.tls.server_key,
    ]
    .into_iter()
    .chain(&mut settings.tls.crl)
    .chain(&mut settings.tls.common_certificate)
    .chain(&mut settings.tls.common_key)
    .chain(&mut settings.acme.ca)
    .chain(&mut settings.bucket.ca)
    .chain(&mut settings.bucket.credentials_file)
    {
        *relative = directory.join(&*relative);
    }
    Ok(settings)
}

/// Parses settings from text. `name` is the file name shown in errors.
pub fn parse(content: &str, name: &str, overrides: &[Override]) -> Result<Settings, Failure> {
    let mut table: Table = toml::from_str(content).map_err(|error| error_with_line(&error, content, name))?;
    for change in overrides {
        apply(&mut table, change)?;
    }
    let settings = match Value::Table(table).try_into::<Settings>() {
        Ok(settings) => settings,
        // Parse the file without overrides to get the error's line number. If that succeeds, an override caused the
        // error.
        Err(fault) => {
            if let Err(error) = toml::from_str::<Settings>(content) {
                return Err(error_with_line(&error, content, name));
            }
            let origins: Vec<&str> = overrides.iter().map(|change| change.origin.as_str()).collect();
            let origins = origins.join(", ");
            return Err(Failure::usage(format!("{origins}: {fault}")));
        }
    };
    check(&settings, name)?;
    Ok(settings)
}

/// Builds the `[bucket]` section from environment variables alone, for commands that have no settings file.
#[cfg(feature = "bucket")]
pub(crate) fn bucket_from(variable_of: impl Fn(&str) -> Option<String>) -> Result<super::Bucket, Failure> {
    const NAME: &str = "RAKIT_BUCKET_*";
    let mut table = Table::new();
    for change in Override::from_environment(variable_of) {
        apply(&mut table, &change)?;
    }
    let section = table.remove("bucket").unwrap_or(Value::Table(table));
    let bucket: super::Bucket =
        section.try_into().map_err(|fault| Failure::usage(format!("{NAME}: {fault}")))?;
    bucket.check(NAME).map(|()| bucket)
}

fn apply(table: &mut Table, change: &Override) -> Result<(), Failure> {
    if !KEYS.contains(&change.key.as_str()) {
        let (origin, key) = (&change.origin, &change.key);
        let hint = suggestion(key, KEYS);
        return Err(Failure::usage(text!(
            "{origin}: kunci \"{key}\" tidak dikenal{hint}",
            "{origin}: unknown key \"{key}\"{hint}"
        )));
    }
    let (sections, name) = change.key.rsplit_once('.').unwrap_or_default();
    let mut place = table;
    for section in sections.split('.') {
        let below = place.entry(section).or_insert_with(|| Value::Table(Table::new()));
        // The file has a plain value where this section should be. Deserialisation reports the mistake later.
        let Value::Table(below) = below else { return Ok(()) };
        place = below;
    }
    place.insert(name.to_owned(), typed_value(change));
    Ok(())
}

/// An integer or a boolean if the key has that type and the value parses as one, otherwise a string.
fn typed_value(Override { key, value, .. }: &Override) -> Value {
    let typed = if INTEGER_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) {
        value.parse().ok().map(Value::Integer)
    } else if BOOLEAN_KEYS.contains(&key.as_str()) {
        value.parse().ok().map(Value::Boolean)
    } else {
        None
    };
    typed.unwrap_or_else(|| Value::String(value.clone()))
}

/// Formats a parser error as `FILE:LINE: what is wrong`. For an unknown key, suggests a similar known key.
fn error_with_line(error: &toml::de::Error, content: &str, name: &str) -> Failure {
    let start = error.span().map_or(0, |span| span.start);
    let line = content.get(..start).map_or(1, |before| before.matches('\n').count() + 1);
    let message = error.message();
    let mut words = message.split('`').skip(1).step_by(2);
    if let (true, Some(wrong)) = (message.starts_with("unknown field"), words.next()) {
        let hint = suggestion(wrong, words);
        return Failure::usage(text!(
            "{name}:{line}: kunci \"{wrong}\" tidak dikenal{hint}",
            "{name}:{line}: unknown key \"{wrong}\"{hint}"
        ));
    }
    Failure::usage(format!("{name}:{line}: {message}"))
}

fn suggestion<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    nearest(wrong, known)
        .map_or_else(String::new, |meant| text!("; maksudnya \"{meant}\"?", "; did you mean \"{meant}\"?"))
}

/// Validates ranges and relations between settings. `name` is shown in errors.
pub fn check(settings: &Settings, name: &str) -> Result<(), Failure> {
    if settings.node.name.trim().is_empty() {
        return Err(Failure::usage(text!(
            "{name}: node.name kosong; isi nama simpul ini",
            "{name}: node.name is empty; fill in this node's name"
        )));
    }
    let profile = settings.timers.profile.as_str();
    if !matches!(profile, "fast" | "lan" | "wan") {
        return Err(Failure::usage(text!(
            "{name}: timers.profile \"{profile}\" tidak dikenal; pilih fast, lan atau wan",
            "{name}: timers.profile \"{profile}\" is unknown; choose fast, lan or wan"
        )));
    }
    let format = settings.telemetry.format.as_str();
    if !matches!(format, "text" | "json") {
        return Err(Failure::usage(text!(
            "{name}: telemetry.format \"{format}\" tidak dikenal; pilih text atau json",
            "{name}: telemetry.format \"{format}\" is unknown; choose text or json"
        )));
    }
    if let Some(percent) = settings.telemetry.otlp_percent.filter(|percent| *percent > 100) {
        return Err(Failure::usage(text!(
            "{name}: telemetry.otlp_percent = {percent}; harus 0 sampai 100",
            "{name}: telemetry.otlp_percent = {percent}; must be 0 to 100"
        )));
    }
    check_common_name(settings, name)?;
    super::public_name::check(settings, name)?;
    check_upload_url(settings, name)?;
    let limits = &settings.limits;
    let of_address = limits.of_address();
    check_ranges(
        name,
        &[
            ("limits.public_connections", to_u64(limits.public_connections), 1_000_000),
            ("limits.officer_connections", to_u64(limits.officer_connections), 1_000_000),
            ("limits.ops_connections", to_u64(limits.ops_connections), 10_000),
            ("limits.public_threads", to_u64(limits.public_threads), 256),
            ("limits.sign_in_failures_per_address", of_address.failures.into(), 1_000_000),
            ("limits.sign_in_failures_per_account", of_address.failures_per_account.into(), 100),
            ("limits.complaints_per_address", of_address.complaints.into(), 600),
            // The scrub must check every row at least once a day.
            ("scrub.interval_s", settings.scrub.interval_s, 86_400),
            ("scrub.rows_per_second", settings.scrub.rows_per_second, 100_000_000),
        ],
    )?;
    check_scanner(settings, name)?;
    check_sms(settings, name)?;
    settings.bucket.check(name)?;
    let listeners = &settings.listeners;
    let public = ("public", &listeners.public, &["http://", "https://"][..]);
    let officer = listeners.officer.as_ref().map(|officer| ("officer", officer, &["https://"][..]));
    for (which, listener, schemes) in std::iter::once(public).chain(officer) {
        check_url(name, which, &listener.url, schemes)?;
        check_proxies(name, which, listener)?;
    }
    let ops: &[&str] = if listeners.ops.address.ip().is_loopback() { &["http://"] } else { &["https://"] };
    check_url(name, "ops", &listeners.ops.url, ops)?;
    if listeners.peer.overridden().is_none() {
        return Err(Failure::usage(text!(
            "{name}: listeners.peer.overrides harus seperti \"1=host:porta,2=host:porta\", setiap simpul sekali",
            "{name}: listeners.peer.overrides must look like \"1=host:port,2=host:port\", with each node once"
        )));
    }
    let advertised = listeners.peer.advertised.as_str();
    let port = advertised.rsplit_once(':').and_then(|(_, port)| port.parse::<u16>().ok());
    if port.is_none_or(|port| port == 0) {
        return Err(Failure::usage(text!(
            "{name}: listeners.peer.advertised \"{advertised}\" bukan host:porta",
            "{name}: listeners.peer.advertised \"{advertised}\" is not host:port"
        )));
    }
    Ok(())
}

/// Refuses the first `(key, value, maximum)` whose value is 0 or above its maximum.
fn check_ranges(name: &str, ranges: &[(&str, u64, u64)]) -> Result<(), Failure> {
    let Some((key, value, most)) = ranges.iter().find(|(_, value, most)| *value == 0 || value > most) else {
        return Ok(());
    };
    Err(Failure::usage(text!(
        "{name}: {key} = {value}; harus 1 sampai {most}",
        "{name}: {key} = {value}; must be 1 to {most}"
    )))
}

fn check_common_name(settings: &Settings, name: &str) -> Result<(), Failure> {
    let tls = &settings.tls;
    let origin = |url: &String| {
        let uri = url.parse::<http::Uri>();
        url.starts_with("https://") && uri.is_ok_and(|uri| uri.path() == "/" && uri.query().is_none())
    };
    if !tls.common_url.iter().all(origin) {
        return Err(Failure::usage(text!(
            "{name}: tls.common_url harus seperti https://petugas.contoh.id, tanpa jalur",
            "{name}: tls.common_url must look like https://petugas.example, without a path"
        )));
    }
    let named = tls.common_dns_name().is_some();
    if tls.common_certificate.is_some() != tls.common_key.is_some() || (tls.common_key.is_some() && !named) {
        return Err(Failure::usage(text!(
            "{name}: tls.common_certificate perlu tls.common_key, dan tls.common_url dengan nama, bukan alamat IP",
            "{name}: tls.common_certificate needs tls.common_key, and tls.common_url with a name, not an IP address"
        )));
    }
    let own = settings.listeners.officer_url().parse::<http::Uri>().ok();
    let has_certificate = tls.common_key.is_some() || settings.acme.directory.is_some();
    if has_certificate && own.as_ref().and_then(http::Uri::host) == tls.common_name().as_deref() {
        return Err(Failure::usage(text!(
            "{name}: listeners.officer.url harus memakai nama simpul ini sendiri, bukan nama di tls.common_url",
            "{name}: listeners.officer.url must use this node's own name, not the one in tls.common_url"
        )));
    }
    Ok(())
}

fn check_upload_url(settings: &Settings, name: &str) -> Result<(), Failure> {
    if settings.attachments.upload_url.is_empty() || settings.attachments.upload_origin().is_some() {
        return Ok(());
    }
    Err(Failure::usage(text!(
        "{name}: attachments.upload_url harus seperti https://foto.contoh.id:8081, tanpa jalur, garis bawah, atau alamat IPv6",
        "{name}: attachments.upload_url must look like https://foto.example:8081, without a path, underscore or IPv6 address"
    )))
}

fn check_sms(settings: &Settings, name: &str) -> Result<(), Failure> {
    let is_number = |number: &String| {
        let digits = number.strip_prefix('+').unwrap_or(number);
        (3..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
    };
    let numbers = settings.sms.numbers();
    if numbers.len() > SMS_NUMBERS_MAX || !numbers.iter().all(is_number) {
        return Err(Failure::usage(text!(
            "{name}: sms.numbers harus paling banyak {SMS_NUMBERS_MAX} nomor telepon seperti +628110000001, dipisahkan koma",
            "{name}: sms.numbers must be at most {SMS_NUMBERS_MAX} phone numbers like +628110000001, separated by commas"
        )));
    }
    Ok(())
}

fn check_scanner(settings: &Settings, name: &str) -> Result<(), Failure> {
    let scanner = &settings.scanner;
    if let Err(address) = ScannerAddress::parse_list(&scanner.address) {
        return Err(Failure::usage(text!(
            "{name}: scanner.address \"{address}\" harus unix:JALUR atau tcp:HOST:PORTA, atau kosong",
            "{name}: scanner.address \"{address}\" must be unix:PATH or tcp:HOST:PORT, or empty"
        )));
    }
    check_ranges(
        name,
        &[
            ("scanner.deadline_ms", scanner.deadline_ms, 60_000),
            ("scanner.scans_max", to_u64(scanner.scans_max), 64),
        ],
    )
}

fn check_proxies(name: &str, which: &str, listener: &ProxiedListener) -> Result<(), Failure> {
    if let Err(wrong) = listener.trusted_proxies() {
        return Err(Failure::usage(text!(
            "{name}: listeners.{which}.proxies: \"{wrong}\" bukan alamat atau jaringan; contoh: 127.0.0.1, 10.0.0.0/8",
            "{name}: listeners.{which}.proxies: \"{wrong}\" is no address or network; for example: 127.0.0.1, 10.0.0.0/8"
        )));
    }
    if listener.proxy_protocol && listener.proxies.is_empty() {
        return Err(Failure::usage(text!(
            "{name}: listeners.{which}.proxy_protocol perlu listeners.{which}.proxies: alamat proksi yang mengirimnya",
            "{name}: listeners.{which}.proxy_protocol needs listeners.{which}.proxies: the addresses of those who send it"
        )));
    }
    Ok(())
}

impl ProxiedListener {
    /// Parses the list of trusted proxies. On failure, returns the entry that is not an address.
    pub fn trusted_proxies(&self) -> Result<Proxies, &str> {
        let texts = self.proxies.split(',').map(str::trim).filter(|text| !text.is_empty());
        Proxies::parse(texts, self.proxy_protocol)
    }
}

fn check_url(name: &str, which: &str, url: &str, schemes: &[&str]) -> Result<(), Failure> {
    if schemes.iter().any(|scheme| url.strip_prefix(scheme).is_some_and(|rest| !rest.is_empty())) {
        return Ok(());
    }
    let wanted = schemes.join(", ");
    Err(Failure::usage(text!(
        "{name}: listeners.{which}.url \"{url}\" harus diawali {wanted}",
        "{name}: listeners.{which}.url \"{url}\" must start with {wanted}"
    )))
}

#[cfg(test)]
#[path = "load_tests.rs"]
mod tests;
