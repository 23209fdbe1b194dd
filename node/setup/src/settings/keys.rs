//! The dotted name of every setting, and the environment variable that overrides it.
//!
//! Invariant: the list matches the file's structure exactly. A test compares it with a serialised [`super::Settings`].

use crate::text;

/// Every settings key, in file order. A key's environment variable is `RAKIT_` followed by the key in upper case, with
/// each `.` replaced by `_`.
pub const KEYS: [&str; 63] = [
    "node.name",
    "node.data",
    "listeners.public.address",
    "listeners.public.url",
    "listeners.public.proxies",
    "listeners.public.proxy_protocol",
    "listeners.officer.address",
    "listeners.officer.url",
    "listeners.officer.proxies",
    "listeners.officer.proxy_protocol",
    "listeners.peer.address",
    "listeners.peer.advertised",
    "listeners.peer.overrides",
    "listeners.ops.address",
    "listeners.ops.url",
    "listeners.https.address",
    "listeners.http.address",
    "tls.ca",
    "tls.peer_certificate",
    "tls.peer_key",
    "tls.server_certificate",
    "tls.server_key",
    "tls.public",
    "tls.crl",
    "tls.common_url",
    "tls.common_certificate",
    "tls.common_key",
    "acme.directory",
    "acme.ca",
    "timers.profile",
    "limits.public_connections",
    "limits.officer_connections",
    "limits.ops_connections",
    "limits.public_threads",
    "limits.drain_ms",
    "limits.sign_in_failures_per_address",
    "limits.sign_in_failures_per_account",
    "limits.complaints_per_address",
    "log.entries_kept",
    "log.bytes_kept",
    "scrub.interval_s",
    "scrub.rows_per_second",
    "attachments.pull_bytes_per_second",
    "attachments.scrub_bytes_per_second",
    "attachments.upload_url",
    "scanner.address",
    "scanner.deadline_ms",
    "scanner.scans_max",
    "sms.numbers",
    "site.leader_map",
    "bucket.url",
    "bucket.endpoint",
    "bucket.region",
    "bucket.virtual_hosted",
    "bucket.ca",
    "bucket.credentials_file",
    "bucket.instance_credentials",
    "bucket.cdn_url",
    "bucket.keep_unnamed_s",
    "telemetry.format",
    "telemetry.filter",
    "telemetry.otlp_endpoint",
    "telemetry.otlp_percent",
];
/// Known variables that are not settings: commands and tests read them, or a rollout passes them to its hook.
const OTHER_VARIABLES: [&str; 11] = [
    "RAKIT_CLUSTER",
    "RAKIT_HOST",
    "RAKIT_NAMES_FROM_ZERO",
    "RAKIT_NODE",
    "RAKIT_OPS",
    "RAKIT_PASSWORD",
    "RAKIT_RELEASE",
    "RAKIT_SEND_BODY",
    "RAKIT_SEND_HEADER",
    "RAKIT_SEND_URL",
    "RAKIT_WAIT_S",
];

/// Returns a warning for each environment variable that looks like a Rakit variable but has no effect.
pub fn misspelt_variables() -> Vec<String> {
    std::env::vars_os().filter_map(|(name, _)| misspelt(name.to_str()?)).collect()
}

/// Returns a warning for an unknown `RAKIT_` variable if its name resembles a known one, or starts with the name of a
/// settings section. Other names get no warning, because scripts define their own `RAKIT_` variables.
fn misspelt(name: &str) -> Option<String> {
    let capitals = name.to_uppercase();
    let rest = capitals.strip_prefix("RAKIT_")?;
    let known: Vec<String> =
        KEYS.into_iter().map(variable).chain(OTHER_VARIABLES.map(str::to_owned)).collect();
    if known.iter().any(|known| known == name) {
        return None;
    }
    if let Some(meant) = nearest(rest, known.iter().filter_map(|known| known.strip_prefix("RAKIT_"))) {
        return Some(text!(
            "variabel {name} tidak dikenal dan diabaikan; maksudnya RAKIT_{meant}?",
            "the variable {name} is unknown and is ignored; did you mean RAKIT_{meant}?"
        ));
    }
    let section = rest.split_once('_')?.0.to_lowercase() + ".";
    KEYS.iter().any(|key| key.starts_with(&section)).then(|| {
        text!("variabel {name} tidak dikenal dan diabaikan", "the variable {name} is unknown and is ignored")
    })
}

pub(super) fn variable(key: &str) -> String {
    format!("RAKIT_{}", key.replace('.', "_").to_uppercase())
}

/// The known word closest to a misspelled one, if any is close enough.
pub(super) fn nearest<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let near = |word: &str| strsim::levenshtein(wrong, word);
    let (best, steps) = known.into_iter().map(|word| (word, near(word))).min_by_key(|(_, steps)| *steps)?;
    let tolerated = wrong.chars().count().div_ceil(3).max(1);
    (steps <= tolerated).then_some(best)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_misspelt_variables_cause_a_warning() {
        for (name, meant) in [
            ("RAKIT_LIMITS_OFFICER_CONNECTION", "RAKIT_LIMITS_OFFICER_CONNECTIONS?"),
            ("RAKIT_CLUSTR", "RAKIT_CLUSTER?"),
            ("Rakit_Ops", "RAKIT_OPS?"),
            ("RAKIT_TLS_VERSION_MIN", ""),
        ] {
            assert!(misspelt(name).is_some_and(|warning| warning.ends_with(meant)), "{name}");
        }
        for name in ["RAKIT_TLS_CA", "RAKIT_WAIT_S", "RAKIT_BIN_DIR", "PATH"] {
            assert_eq!(misspelt(name), None);
        }
    }

    #[test]
    fn unknown_key_gets_a_suggestion_only_if_a_similar_key_exists() {
        assert_eq!(nearest("adress", ["url", "address"]), Some("address"));
        assert_eq!(nearest("colour", ["url", "address"]), None);
    }
}
