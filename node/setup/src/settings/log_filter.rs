//! The setting `telemetry.filter`.

use tracing_subscriber::EnvFilter;

use crate::failure::Failure;
use crate::text;

const RAFT_LIBRARY: &str = "openraft";

pub fn check_filter(filter: &str) -> Result<(), Failure> {
    parse(filter).map(drop).map_err(|error| {
        Failure::usage(text!(
            "telemetry.filter \"{filter}\" tidak berlaku: {error}; contoh: info,cluster=debug",
            "telemetry.filter \"{filter}\" is not valid: {error}; for example: info,cluster=debug"
        ))
    })
}

/// Parses the filter. Turns off openraft's events, unless the filter sets openraft to a level more verbose than `warn`.
/// Otherwise openraft would log a warning in debug format for every failed heartbeat.
pub fn parse(filter: &str) -> Result<EnvFilter, String> {
    EnvFilter::try_new(filter).map_err(|error| error.to_string())?;
    let is_library = |directive: &&str| directive.trim().starts_with(RAFT_LIBRARY);
    let (library, mut directives): (Vec<&str>, Vec<&str>) = filter.split(',').partition(is_library);
    let quiet = |directive: &str| {
        let level = directive.rsplit('=').next().unwrap_or_default().trim();
        ["warn", "error", "off"].iter().any(|quiet| level.eq_ignore_ascii_case(quiet))
    };
    let off = format!("{RAFT_LIBRARY}=off");
    directives.push(&off);
    let chosen = if library.into_iter().all(quiet) { directives.join(",") } else { filter.to_owned() };
    EnvFilter::try_new(chosen).map_err(|error| error.to_string())
}
