//! Encodes and validates the manifest of a backup.

use bytes::Bytes;
use sha2::{Digest as _, Sha256};

use crate::codec::{self, CodecError};
use crate::records::{BackupManifest, BackupObject};
use crate::snapshot::name_allowed;

/// Maximum number of objects that a manifest may list. Each object is a file of the state database.
const OBJECTS_MAX: usize = 1_100_000;

impl BackupManifest {
    pub fn encode(&self) -> Bytes {
        codec::encode_backup(self).into()
    }

    /// Decodes the frame. Refuses names that could escape a directory.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let manifest = codec::decode_backup(bytes)?;
        let names_allowed = manifest.objects.iter().all(|object| name_allowed(&object.name));
        if manifest.objects.len() > OBJECTS_MAX || !names_allowed || !name_allowed(&manifest.id) {
            return Err(CodecError::Value("backup manifest"));
        }
        Ok(manifest)
    }

    /// SHA-256 of the encoded manifest. It covers the whole backup, because the manifest lists each object's hash.
    pub fn sha256(&self) -> [u8; 32] {
        Sha256::digest(self.encode()).into()
    }

    pub fn size(&self) -> u64 {
        self.objects.iter().fold(0, |sum, object| sum.saturating_add(object.size))
    }

    pub fn object(&self, sha256: &[u8; 32]) -> Option<&BackupObject> {
        self.objects.iter().find(|object| object.sha256 == *sha256)
    }
}
