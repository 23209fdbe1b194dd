//! Verifies every byte and row of a backup, without changing it.

use tally::row::Ledger;

use super::directory::{object_path, refused};
use super::{BackupDirectory, BackupManifest, BackupObject, ObjectKind, StoredRows};
use crate::engine::{Disk, Reader};
use crate::error::StoreError;
use crate::identity::Identity;
use crate::machine::{Sums, describe, read_ledger, sums};
use crate::snapshot::digest;
use crate::{codec, keys};

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Fault {
    /// The file, relative to the directory of backups.
    pub file: String,
    /// A description of the fault. It refers to the file by its original name in the database.
    pub detail: String,
}

/// A backup whose every byte and row was checked.
#[derive(Clone, Debug)]
pub struct VerifiedBackup {
    pub manifest: BackupManifest,
    /// Hashes and counts computed from the backup's rows.
    pub sums: Sums,
    pub ledger: Ledger,
}

/// Directory on the scratch disk in which the database is assembled.
const STATE: &str = "state";

impl<D: Disk> BackupDirectory<D> {
    /// The objects that do not match the manifest.
    pub fn faults(&self, manifest: &BackupManifest) -> Result<Vec<Fault>, StoreError> {
        let mut faults = Vec::new();
        for object in &manifest.objects {
            if let Some(detail) = self.fault(object)? {
                faults.push(Fault { file: object_path(&object.sha256), detail });
            }
        }
        Ok(faults)
    }

    /// What is wrong with one object; `None` if it is intact.
    pub fn fault(&self, object: &BackupObject) -> Result<Option<String>, StoreError> {
        let path = object_path(&object.sha256);
        let name = &object.name;
        if !self.disk.exists(&path).map_err(StoreError::file(format!("reading {path}")))? {
            return Ok(Some(format!("{name} is missing")));
        }
        let found = digest(&self.disk, &path, name)?;
        Ok(if found.size != object.size {
            Some(format!("{name} has {} bytes instead of {}", found.size, object.size))
        } else if found.sha256 != object.sha256 {
            Some(format!("{name} does not have the SHA-256 it is named after"))
        } else {
            None
        })
    }

    /// Opens a backup whose objects are intact. The database is assembled on the empty disk `scratch`, from read-only
    /// links to the objects.
    pub fn rows(&self, manifest: &BackupManifest, scratch: &D) -> Result<StoredRows<D>, StoreError> {
        for object in &manifest.objects {
            match object.kind {
                ObjectKind::State => {
                    let from = object_path(&object.sha256);
                    let to = format!("{STATE}/{}", object.name);
                    let failed = StoreError::file(format!("referring to {from}"));
                    scratch.refer(&to, &self.disk, &from).map_err(failed)?;
                }
            }
        }
        StoredRows::open(scratch, STATE)
    }

    /// Opens a backup like [`Self::rows`], and compares its rows with the manifest.
    pub fn verify_rows(&self, manifest: &BackupManifest, scratch: &D) -> Result<VerifiedBackup, StoreError> {
        let id = &manifest.id;
        let StoredRows(rows) = self.rows(manifest, scratch)?;
        let Some(value) = rows.get(&keys::IDENTITY)? else {
            return refused(format!("the rows of {id} have no identity"));
        };
        let identity = codec::decode_identity(&value).map_err(StoreError::damaged("the identity"))?;
        let owner = Identity { cluster: manifest.meta.cluster, epoch: manifest.meta.epoch, ..identity };
        if identity != owner || describe(&rows, &identity)? != manifest.meta {
            return refused(format!("the rows of {id} are of another state than its manifest says"));
        }
        let sums = sums(&rows)?;
        if sums.state != manifest.meta.hash {
            return refused(format!("the rows of {id} do not have the hash that its manifest names"));
        }
        Ok(VerifiedBackup { manifest: manifest.clone(), sums, ledger: founded_ledger(&rows)? })
    }
}

/// Reads the ledger row of a state database. Fails if the row is missing, which means the cluster was never founded.
pub(crate) fn founded_ledger<R: Reader>(rows: &R) -> Result<Ledger, StoreError> {
    let unfounded = || StoreError::BackupRefused("it belongs to no cluster: it was never founded".to_owned());
    read_ledger(rows)?.ok_or_else(unfounded)
}
