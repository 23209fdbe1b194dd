//! Checks the files and rows of a full backup.

use std::path::Path;

use node_client::operator::block_on;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use store::RocksDisk;
use store::backup::{BackupDirectory, BackupManifest, Fault, VerifiedBackup};

use super::catalog::how_to_give_up;
use super::place::{Archived, Place};
use crate::{data, scratch};

/// A backup that was verified, and the directory it is in.
pub struct BackupCheck {
    pub directory: BackupDirectory<RocksDisk>,
    pub verified: VerifiedBackup,
}

/// Summarises a backup's faults in one line.
pub(super) fn damaged(faults: &[Fault]) -> Failure {
    let lines: Vec<String> =
        faults.iter().map(|Fault { file, detail }| format!("{file}: {detail}")).collect();
    let lines = lines.join("; ");
    Failure::failed(text!("cadangan rusak: {lines}", "the backup is damaged: {lines}"))
}

/// The backups whose manifest is intact, in the order of their names. Warns about the others.
pub(super) fn intact(directory: &BackupDirectory<RocksDisk>) -> Result<Vec<String>, Failure> {
    let ids = directory.list().map_err(|error| data::refused(&error))?;
    let (intact, damaged): (Vec<_>, Vec<_>) = ids.into_iter().partition(|id| directory.is_intact(id));
    for id in damaged {
        print_error(&text!(
            "peringatan: daftar isi cadangan {id} rusak dan dilewati; periksa diska ini",
            "warning: the manifest of backup {id} is damaged and is skipped; check this disk"
        ));
    }
    Ok(intact)
}

/// The manifest of the backup `id`. Fails if `id` is `None` or names no backup.
pub(super) fn manifest(
    directory: &BackupDirectory<RocksDisk>,
    dir: &Path,
    id: Option<&str>,
) -> Result<BackupManifest, Failure> {
    let ids = directory.list().map_err(|error| data::refused(&error))?;
    let Some(id) = id.filter(|id| ids.iter().any(|stored| stored == id)) else {
        let shown = dir.display();
        return Err(Failure::precondition(text!(
            "{shown}: tidak ada cadangan seperti itu",
            "{shown}: there is no such backup"
        )));
    };
    directory.manifest(id).map_err(|error| {
        let remedy = how_to_give_up(id);
        Failure::failed(text!(
            "{error}; ambil cadangan baru, atau pilih yang lain dari `rakit backup list` dengan --id; {remedy}",
            "{error}; take a new backup, or choose another from `rakit backup list` with --id; {remedy}"
        ))
    })
}

/// Checks every byte and row of the backup `id` without changing it. Fails if `id` is `None` or names no backup.
pub(super) fn check(
    place: &mut Place,
    directory: BackupDirectory<RocksDisk>,
    id: Option<&str>,
) -> Result<BackupCheck, Failure> {
    let manifest = manifest(&directory, place.dir(), id)?;
    block_on(place.fetch_objects(&manifest, Archived::Fail, None))?;
    let faults = directory.faults(&manifest).map_err(|error| Failure::failed(error.to_string()))?;
    if !faults.is_empty() {
        return Err(damaged(&faults));
    }
    let scratch = scratch::create()?;
    let verified = directory.verify_rows(&manifest, &RocksDisk::new(scratch.path()));
    let verified = verified.map_err(|error| Failure::failed(error.to_string()))?;
    Ok(BackupCheck { directory, verified })
}
