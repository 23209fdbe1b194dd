//! The node's signing key: the file `log.key` in its data directory.
//!
//! Invariant: a key is on disk before it is announced. It is in no backup and no snapshot.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use arc_swap::ArcSwapOption;
use node_setup::durable::{self, Access};
use tally::ids::hex;
use tlog::key::{KeyRole, SigningKey};

const FILE: &str = "log.key";

type Seed = [u8; 32];

pub(super) struct KeyFile {
    path: PathBuf,
    seed: ArcSwapOption<Seed>,
    /// Held during file access, so that the file and `seed` agree.
    access: Mutex<()>,
}

fn parse(text: &str) -> Option<Seed> {
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).ok()?, 16).ok();
    let digits = Some(text.trim()).filter(|digits| digits.len() == 64)?;
    digits.as_bytes().chunks(2).map(byte).collect::<Option<Vec<u8>>>()?.try_into().ok()
}

impl KeyFile {
    pub(super) fn new(data: &Path) -> Self {
        Self { path: data.join(FILE), seed: ArcSwapOption::empty(), access: Mutex::default() }
    }

    /// The key under a log's name, if the file was read.
    pub(super) fn loaded(&self, origin: &str) -> Option<SigningKey> {
        SigningKey::new(origin, KeyRole::Log, self.seed.load().as_deref()?)
    }

    /// The public key, if the file was read.
    pub(super) fn public(&self) -> Option<[u8; 32]> {
        self.loaded(FILE).map(|key| key.verifier().public())
    }

    /// Reads the file once, and creates it if it is missing.
    pub(super) fn load(&self) -> io::Result<()> {
        let _access = self.access.lock().unwrap_or_else(PoisonError::into_inner);
        if self.seed.load().is_some() {
            return Ok(());
        }
        let damaged = || io::Error::other(format!("{} is damaged; replace the key", self.path.display()));
        match std::fs::read_to_string(&self.path) {
            Ok(text) => self.seed.store(Some(parse(&text).ok_or_else(damaged)?.into())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.create()?,
            Err(error) => return Err(io::Error::other(format!("{}: {error}", self.path.display()))),
        }
        Ok(())
    }

    /// Replaces the key with a new one.
    pub(super) fn replace(&self) -> io::Result<()> {
        let _access = self.access.lock().unwrap_or_else(PoisonError::into_inner);
        self.create()
    }

    fn create(&self) -> io::Result<()> {
        let mut seed = Seed::default();
        getrandom::fill(&mut seed).map_err(|error| io::Error::other(error.to_string()))?;
        durable::write(&self.path, format!("{}\n", hex(&seed)).as_bytes(), Access::Owner)?;
        self.seed.store(Some(seed.into()));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_key_survives_a_restart_and_a_damaged_one_can_be_replaced() {
        let data = tempfile::tempdir().unwrap();
        let started = || {
            let file = KeyFile::new(data.path());
            file.load().map(|()| file.public().unwrap())
        };
        let first = started().unwrap();
        assert_eq!(started().unwrap(), first);
        assert_eq!(data.path().join(FILE).metadata().unwrap().permissions().mode() & 0o777, 0o600);
        durable::write(&data.path().join(FILE), b"12", Access::Owner).unwrap();
        assert!(started().unwrap_err().to_string().contains("is damaged"));
        KeyFile::new(data.path()).replace().unwrap();
        assert_ne!(started().unwrap(), first);
    }
}
