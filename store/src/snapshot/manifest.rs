//! Encodes and validates the manifest of a snapshot, and computes the digests of its files.

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use tally::units;

use super::CHUNK_BYTES_MAX;
use crate::codec::{self, CodecError};
use crate::engine::Disk;
use crate::error::StoreError;
use crate::records::{Manifest, ManifestFile};

pub(super) const FILES_MAX: usize = 10_000;
const NAME_BYTES_MAX: usize = 128;

impl Manifest {
    pub fn encode(&self) -> Bytes {
        codec::encode_manifest(self).into()
    }

    /// Decodes the frame. Refuses names that could escape a directory.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let manifest = codec::decode_manifest(bytes)?;
        let names_allowed = manifest.files.iter().all(|file| name_allowed(&file.name));
        if manifest.files.len() > FILES_MAX || !names_allowed || !name_allowed(&manifest.id) {
            return Err(CodecError::Value("manifest"));
        }
        Ok(manifest)
    }

    pub fn size(&self) -> u64 {
        self.files.iter().fold(0, |sum, file| sum.saturating_add(file.size))
    }

    pub(crate) fn file(&self, name: &str) -> Option<&ManifestFile> {
        self.files.iter().find(|file| file.name == name)
    }
}

pub(crate) fn name_allowed(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
    !name.is_empty() && name.len() <= NAME_BYTES_MAX && !name.starts_with('.') && name.bytes().all(allowed)
}

/// Whether a file is RocksDB's info log or lock file. Neither contains any rows.
pub(crate) fn is_info_log_or_lock(name: &str) -> bool {
    name.starts_with("LOG") || name == "LOCK"
}

/// Size and SHA-256 of a file.
pub(crate) fn digest<D: Disk>(disk: &D, path: &str, name: &str) -> Result<ManifestFile, StoreError> {
    let failed = || StoreError::file(format!("reading {path}"));
    let size = disk.size(path).map_err(failed())?;
    let mut hasher = Sha256::new();
    let mut offset = 0;
    while offset < size {
        let chunk = disk.read_at(path, offset, CHUNK_BYTES_MAX).map_err(failed())?;
        if chunk.is_empty() {
            break;
        }
        offset += units::to_u64(chunk.len());
        hasher.update(&chunk);
    }
    Ok(ManifestFile { name: name.to_owned(), size, sha256: hasher.finalize().into() })
}
