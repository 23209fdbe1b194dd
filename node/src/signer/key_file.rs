//! The node's signing key in memory.
//!
//! Invariant: a key is on disk before it is announced. It is in no backup and no snapshot.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwapOption;
use node_setup::log_key::{self, Seed};
use parking_lot::Mutex;
use tlog::key::{KeyRole, SigningKey};

pub(super) struct KeyFile {
    data: PathBuf,
    seed: ArcSwapOption<Seed>,
    /// Whether the last attempt to read the file failed.
    failed: AtomicBool,
    /// Held during file access, so that the file and `seed` agree.
    access: Mutex<()>,
}

impl KeyFile {
    pub(super) fn new(data: &Path) -> Self {
        let (seed, failed, access) = Default::default();
        Self { data: data.to_owned(), seed, failed, access }
    }

    /// The signing key for the log named `origin`; `None` until the file has been read.
    pub(super) fn loaded(&self, origin: &str) -> Option<SigningKey> {
        SigningKey::new(origin, KeyRole::Log, self.seed.load().as_deref()?)
    }

    /// The public key, if the file was read.
    pub(super) fn public(&self) -> Option<[u8; 32]> {
        self.loaded("any").map(|key| key.verifier().public())
    }

    /// Whether the node needs the key and cannot read it.
    pub(super) fn is_damaged(&self) -> bool {
        self.failed.load(Ordering::Relaxed) && self.seed.load().is_none()
    }

    /// Loads the key from its file, unless it is already loaded. Creates the file if it is missing.
    pub(super) fn load(&self) -> io::Result<()> {
        let _access = self.access.lock();
        if self.seed.load().is_some() {
            return Ok(());
        }
        let found = log_key::read(&self.data);
        self.failed.store(found.is_err(), Ordering::Relaxed);
        let seed = found?.map_or_else(|| log_key::create(&self.data), Ok)?;
        self.seed.store(Some(seed.into()));
        log_key::add_checksum(&self.data)
    }

    pub(super) fn replace(&self) -> io::Result<()> {
        let _access = self.access.lock();
        self.seed.store(Some(log_key::create(&self.data)?.into()));
        Ok(())
    }
}
