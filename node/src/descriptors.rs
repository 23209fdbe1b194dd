//! At startup, raises the file descriptor limit and divides the descriptors between the listeners and the store.
//!
//! Invariant: connections never use up the store's descriptors, because the node stops if the store cannot open a file.
//! If descriptors are scarce, the public listener's connection limit is lowered first.

use node_setup::failure::Failure;
use node_setup::settings::{Limits, Settings};
use node_setup::text;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Descriptors reserved for the store, peers, the scanner and other uses. With the data of a whole country, the store
/// has a few hundred table files.
const RESERVED: u64 = 512;
const BUCKET: u64 = 192;
/// The lowest useful connection limit of a listener.
const CONNECTIONS_MIN: usize = 64;

/// Raises the descriptor limit to the system's maximum and lowers the connection limits to fit. If they cannot fit, the
/// error tells the operator which limit to raise.
pub fn allocate(settings: &mut Settings) -> Result<(), Failure> {
    let allowed = getrlimit(Resource::Nofile);
    let all = Rlimit { current: allowed.maximum, maximum: allowed.maximum };
    let descriptors =
        if setrlimit(Resource::Nofile, all).is_ok() { allowed.maximum } else { allowed.current };
    // `None` means unlimited.
    let Some(descriptors) = descriptors else { return Ok(()) };
    let (available, limits) = (available(descriptors, &settings.bucket.url), &mut settings.limits);
    let wanted = (limits.public_connections, limits.officer_connections);
    if !fit(limits, available) {
        return Err(Failure::precondition(text!(
            "hanya {descriptors} berkas boleh dibuka; naikkan LimitNOFILE (systemd) atau ulimit -n, paling sedikit 16384",
            "only {descriptors} files may be open; raise LimitNOFILE (systemd) or ulimit -n, to 16384 at least"
        )));
    }
    let (public, officer) = (limits.public_connections, limits.officer_connections);
    if (public, officer) != wanted {
        tracing::warn!(descriptors, public, officer, "connection limits lowered; raise the open file limit");
    }
    Ok(())
}

/// Maximum number of uploads that may have a temporary file open at once. Call this after [`allocate`].
pub fn uploads_max(settings: &Settings) -> usize {
    let descriptors = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    uploads_within(&settings.limits, available(descriptors, &settings.bucket.url))
}

/// The descriptors that remain for connections and uploads.
fn available(descriptors: u64, bucket_url: &str) -> usize {
    let reserved = if bucket_url.is_empty() { RESERVED } else { RESERVED + BUCKET };
    usize::try_from(descriptors.saturating_sub(reserved)).unwrap_or(usize::MAX)
}

/// The limit for concurrent uploads: the number of descriptors left after all connection limits are subtracted. Uploads
/// may use at most three quarters of the officer connections, so that the last quarter stays free for forms.
fn uploads_within(limits: &Limits, available: usize) -> usize {
    let connections = limits.public_connections + limits.officer_connections + limits.ops_connections;
    available.saturating_sub(connections).min(limits.officer_connections * 3 / 4)
}

/// Lowers the connection limits until their sum fits in `available`. Returns `false` if that is impossible.
fn fit(limits: &mut Limits, available: usize) -> bool {
    let available = available.saturating_sub(limits.ops_connections);
    let officer = limits.officer_connections.min(available.saturating_sub(CONNECTIONS_MIN));
    let public = limits.public_connections.min(available - officer);
    if officer < CONNECTIONS_MIN.min(limits.officer_connections)
        || public < CONNECTIONS_MIN.min(limits.public_connections)
    {
        return false;
    }
    limits.officer_connections = officer;
    limits.public_connections = public;
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fitted(descriptors: u64) -> Option<(usize, usize)> {
        let mut limits = Limits::default();
        let fits = fit(&mut limits, available(descriptors, ""));
        fits.then_some((limits.public_connections, limits.officer_connections))
    }

    #[test]
    fn descriptor_shortage_lowers_public_connection_limit_first() {
        assert_eq!(fitted(1 << 20), Some((4_096, 4_096)));
        assert_eq!(fitted(8_192), Some((3_520, 4_096)));
        assert_eq!(fitted(4_096), Some((64, 3_456)));
        assert_eq!(fitted(1_024), Some((64, 384)));
        assert_eq!(fitted(512), None);
    }

    #[test]
    fn upload_limit_depends_on_spare_file_descriptors() {
        let uploads = |descriptors| uploads_within(&Limits::default(), available(descriptors, ""));
        assert_eq!([16_384, 9_000, 8_192].map(uploads), [3_072, 232, 0]);
    }
}
