//! The witness's state file, and the evidence saved next to it.
//!
//! Invariant: one process at a time holds the file. It is replaced atomically, and a damaged one is never overwritten.

use std::fs::{File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};

use api_contract::dto::text::parse_hex;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::log::WITNESS_NAME_BYTES_MAX;
use tlog::key::{KeyRole, SigningKey, VerifierKey};
use transparency::keys::KeyList;

use crate::finding::Finding;
use crate::signed::SignedCheckpoint;
use crate::site::read_limited;

const FORMAT: u32 = 1;
const FILE_BYTES_MAX: usize = 1024 * 1024;
const FORMER_ORIGINS_MAX: usize = 64;
/// Maximum number of evidence files that one process writes, so that a lasting fault cannot fill the disk.
const EVIDENCE_FILES_MAX: usize = 1_000;

#[derive(Clone, Deserialize, Serialize)]
struct Document {
    format: u32,
    name: String,
    /// The Ed25519 seed, hexadecimal.
    secret: String,
    keys: Option<String>,
    /// The hash of the last key list given with `--keys`. The witness may have adopted a newer list since, and must
    /// keep that list when it restarts with the same `--keys`.
    given_keys: Option<String>,
    checkpoint: Option<String>,
    former_origins: Vec<String>,
}

pub struct State {
    path: PathBuf,
    document: Document,
    key: SigningKey,
    keys: Option<KeyList>,
    last: Option<SignedCheckpoint>,
    evidence_files: usize,
    _lock: File,
}

fn with_suffix(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

fn unusable(path: &Path, fault: &dyn std::fmt::Display) -> Failure {
    Failure::precondition(format!("{}: {fault}", path.display()))
}

/// Locks `<path>.lock`. The state file itself cannot hold the lock, because each write replaces that file.
fn lock(path: &Path) -> Result<File, Failure> {
    let lock = with_suffix(path, ".lock");
    let file = OpenOptions::new().write(true).create(true).truncate(false).open(&lock);
    let file = file.map_err(|error| unusable(&lock, &error))?;
    file.try_lock().map_err(|_| {
        let fault = text!(
            "sedang dipakai `rakit witness` lain; hentikan dulu",
            "another `rakit witness` is using it; stop that one first"
        );
        unusable(path, &fault)
    })?;
    Ok(file)
}

fn damaged(path: &Path) -> Failure {
    let fault = text!(
        "bukan berkas keadaan saksi, atau rusak; pulihkan salinannya, atau sebut berkas lain untuk kunci baru",
        "not a witness's state file, or damaged; restore a copy, or name another file to get a new key"
    );
    unusable(path, &fault)
}

impl Document {
    fn read(path: &Path, name: &str) -> Result<Option<Self>, Failure> {
        let bytes = match read_limited(path, FILE_BYTES_MAX) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(unusable(path, &error)),
        };
        let document = serde_json::from_slice::<Self>(&bytes).ok().filter(|read| read.format == FORMAT);
        let document = document.ok_or_else(|| damaged(path))?;
        let stored = &document.name;
        if stored != name {
            let fault = text!(
                "milik saksi {stored}; pakai --name {stored} atau berkas lain",
                "belongs to the witness {stored}; use --name {stored} or another file"
            );
            return Err(unusable(path, &fault));
        }
        Ok(Some(document))
    }

    fn create(path: &Path, name: &str) -> Result<Self, Failure> {
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(|error| Failure::failed(error.to_string()))?;
        let document = Self {
            format: FORMAT,
            name: name.to_owned(),
            secret: hex(&seed),
            keys: None,
            given_keys: None,
            checkpoint: None,
            former_origins: Vec::new(),
        };
        document.write(path)?;
        Ok(document)
    }

    fn write(&self, path: &Path) -> Result<(), Failure> {
        let bytes = serde_json::to_vec_pretty(self).map_err(|error| Failure::failed(error.to_string()))?;
        durable::write(path, &bytes, Access::Owner).map_err(|error| unusable(path, &error))
    }

    fn key(&self) -> Option<SigningKey> {
        SigningKey::new(&self.name, KeyRole::Witness, &parse_hex(&self.secret)?)
    }
}

impl State {
    /// Opens the file, or creates it with a new key.
    pub fn open(path: &Path, name: &str) -> Result<Self, Failure> {
        if name.len() > WITNESS_NAME_BYTES_MAX || VerifierKey::new(name, KeyRole::Witness, [0; 32]).is_none()
        {
            return Err(Failure::usage(text!(
                "--name: 1 sampai {WITNESS_NAME_BYTES_MAX} bita tanpa spasi dan tanda tambah, misalnya kampus.example",
                "--name: 1 to {WITNESS_NAME_BYTES_MAX} bytes without spaces or plus signs, such as campus.example"
            )));
        }
        let lock = lock(path)?;
        let document = Document::read(path, name)?.map_or_else(|| Document::create(path, name), Ok)?;
        let key = document.key().ok_or_else(|| damaged(path))?;
        let keys = document.keys.as_deref().map(|keys| KeyList::parse(keys).ok_or_else(|| damaged(path)));
        let parse = |note: &str| SignedCheckpoint::parse(note.as_bytes()).ok_or_else(|| damaged(path));
        let (keys, last) = (keys.transpose()?, document.checkpoint.as_deref().map(parse).transpose()?);
        Ok(Self { path: path.to_owned(), document, key, keys, last, evidence_files: 0, _lock: lock })
    }

    /// Returns the witness's public key. Works even while the witness is running. Creates the state file if there is
    /// none.
    pub fn verifier(path: &Path, name: &str) -> Result<VerifierKey, Failure> {
        match Document::read(path, name)? {
            Some(document) => Ok(document.key().ok_or_else(|| damaged(path))?.verifier().clone()),
            None => Ok(Self::open(path, name)?.key.verifier().clone()),
        }
    }

    pub(super) const fn key(&self) -> &SigningKey {
        &self.key
    }

    /// The pinned key list.
    pub(super) const fn keys(&self) -> Option<&KeyList> {
        self.keys.as_ref()
    }

    pub(super) const fn last(&self) -> Option<&SignedCheckpoint> {
        self.last.as_ref()
    }

    /// Whether the witness has stopped following the log with this origin and switched to a new log.
    pub(super) fn has_left(&self, origin: &str) -> bool {
        self.document.former_origins.iter().any(|former| former == origin)
    }

    /// Pins the key list given with `--keys`, unless the same list was given last time. The list is saved with the next
    /// verified checkpoint.
    pub fn pin(&mut self, keys: KeyList) {
        let hash = Some(hex(&keys.hash()));
        if self.document.given_keys != hash {
            (self.document.given_keys, self.keys) = (hash, Some(keys));
        }
    }

    /// Stores a verified checkpoint and its key list durably.
    pub(super) fn advance(&mut self, checkpoint: &SignedCheckpoint, keys: &KeyList) -> Result<(), Failure> {
        let mut document = self.document.clone();
        let left = self.last.as_ref().map(|last| &last.statement.origin);
        if let Some(left) = left.filter(|left| **left != checkpoint.statement.origin) {
            document.former_origins.insert(0, left.clone());
            document.former_origins.truncate(FORMER_ORIGINS_MAX);
        }
        (document.checkpoint, document.keys) = (Some(checkpoint.note.to_string()), Some(keys.to_string()));
        document.write(&self.path)?;
        (self.document, self.keys, self.last) = (document, Some(keys.clone()), Some(checkpoint.clone()));
        Ok(())
    }

    /// Saves faults with their signed notes in an evidence file, and returns its path. Saving the same faults again
    /// returns the same path.
    pub(super) fn save_evidence(&mut self, faults: &[Finding]) -> Result<Option<PathBuf>, Failure> {
        let item = |of: &Finding| json!({"kind": of.kind, "url": of.url, "text": of.text, "notes": of.notes});
        let evidence = json!({
            "faults": faults.iter().map(item).collect::<Vec<_>>(),
            "keys": self.keys.as_ref().map(ToString::to_string),
            "witnessed": self.document.checkpoint,
        });
        let bytes = format!("{evidence:#}\n").into_bytes();
        let name = hex(Sha256::digest(&bytes).get(..8).unwrap_or_default());
        let path = with_suffix(&self.path, &format!(".evidence-{name}.json"));
        if !path.exists() {
            if self.evidence_files >= EVIDENCE_FILES_MAX {
                return Ok(None);
            }
            durable::write(&path, &bytes, Access::Everyone).map_err(|error| unusable(&path, &error))?;
            self.evidence_files += 1;
        }
        Ok(Some(path))
    }
}
