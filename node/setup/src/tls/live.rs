//! Reloads certificates while the node runs, for renewals and for rotating the authority.
//!
//! Invariant: the active files were validated together and name this node. Files that do not match each other, or name
//! another node, are ignored until they change.

use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tally::units;

use super::issued::IssuedCertificate;
use super::sni::IssuedSlot;
use super::validity::Validity;
use super::{NodeTls, certificate_error, certificates};
use crate::failure::Failure;
use crate::settings;
use crate::text;

pub const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The node's active TLS configuration, which can be reloaded.
pub struct LiveTls {
    files: settings::Tls,
    current: ArcSwap<NodeTls>,
    issued: IssuedSlot,
    /// Hash of the files at the last check, even if that check refused them.
    checked_hash: Mutex<[u8; 32]>,
}

impl LiveTls {
    /// Reads and checks the files of `[tls]`.
    pub fn load(files: &settings::Tls) -> Result<Arc<Self>, Failure> {
        let checked_hash = Mutex::new(hash(files));
        let issued = IssuedSlot::default();
        let current = ArcSwap::from_pointee(NodeTls::load_with(files, Arc::clone(&issued))?);
        Ok(Arc::new(Self { files: files.clone(), current, issued, checked_hash }))
    }

    /// Presents this certificate for the public name on all new connections.
    pub fn use_issued(&self, certificate: &IssuedCertificate) {
        self.issued.store(Some(Arc::clone(&certificate.pair)));
    }

    /// When the certificate of the public name expires, in seconds since 1970. `None` if the node has none.
    pub fn common_certificate_end_s(&self) -> Option<i64> {
        let from_files = self.now().ends.iter().find(|end| end.name == "common").map(|end| end.at_s);
        from_files.or_else(|| Some(Validity::of(&self.issued.load_full()?.cert)?.until_s))
    }

    /// The active configuration.
    pub fn now(&self) -> Arc<NodeTls> {
        self.current.load_full()
    }

    /// Rereads the files. Returns whether the active configuration changed.
    pub fn refresh(&self) -> Result<bool, Failure> {
        let found = hash(&self.files);
        {
            let mut checked_hash = self.checked_hash.lock();
            if *checked_hash == found {
                return Ok(false);
            }
            *checked_hash = found;
        }
        let fresh = NodeTls::load_with(&self.files, Arc::clone(&self.issued))?;
        // Skip the date check if the peer certificate's validity period is unchanged. That way a node with an expired
        // certificate can still load a new CA.
        let same_peer = fresh.peer_validity == self.now().peer_validity;
        if let Some(fault) =
            fresh.peer_validity.early().or(fresh.peer_validity.expired()).filter(|_| !same_peer)
        {
            return Err(certificate_error(&self.files.peer_certificate, &fault));
        }
        let (found, expected) = (fresh.name, self.now().name);
        if (found.cluster, found.node) != (expected.cluster, expected.node) {
            return Err(Failure::precondition(text!(
                "sertifikat baru menyebut {found}, simpul ini {expected}; yang lama tetap dipakai",
                "the new certificate names {found}, this node is {expected}; the old one stays in use"
            )));
        }
        self.current.store(Arc::new(fresh));
        Ok(true)
    }
}

/// Hash of all files; a missing file counts as empty. The hash also changes when the peer certificate becomes valid.
fn hash(files: &settings::Tls) -> [u8; 32] {
    let mut hasher = Sha256::new();
    for path in files.paths() {
        let content = std::fs::read(path).unwrap_or_default();
        hasher.update(units::to_u64(content.len()).to_be_bytes());
        hasher.update(&content);
    }
    let validity = certificates(&files.peer_certificate).ok().and_then(|chain| Validity::of(&chain));
    hasher.update([u8::from(validity.and_then(Validity::early).is_some())]);
    hasher.finalize().into()
}
