//! `rakit backup list` and `prune`: the backups of a directory.
//!
//! Invariant: nothing is pruned unless every file of the newest readable backup is intact.

use std::path::Path;

use node_setup::failure::Failure;
use node_setup::{data, text};
use serde_json::{Value, json};
use store::RocksDisk;
use store::backup::BackupDirectory;

use super::{damaged, intact, manifest};
use crate::output::Output;

pub(super) fn list(dir: &Path, output: &Output) -> Result<(), Failure> {
    let directory = BackupDirectory::open(RocksDisk::new(dir)).map_err(|error| data::refused(&error))?;
    let describe = |id: String| -> (Value, String) {
        match directory.manifest(&id) {
            Err(error) => (json!({"backup": id, "error": error.to_string()}), format!("{id}  {error}")),
            Ok(manifest) => {
                let (time, bytes) = (api_contract::dto::text::time(manifest.log_time), manifest.size());
                let (index, revisions) =
                    (manifest.meta.applied.unwrap_or_default().index, manifest.revisions);
                let value = json!({"backup": id, "log_time": time, "index": index, "revisions": revisions, "bytes": bytes});
                (
                    value,
                    text!(
                        "{id}  {time}  {revisions} revisi  {bytes} bita",
                        "{id}  {time}  {revisions} revisions  {bytes} bytes"
                    ),
                )
            }
        }
    };
    let ids = directory.list().map_err(|error| data::refused(&error))?;
    let (values, lines): (Vec<_>, Vec<_>) = ids.into_iter().map(describe).unzip();
    output.answer(&json!({"backups": values}), || {
        if lines.is_empty() { text!("belum ada cadangan", "no backups yet") } else { lines.join("\n") }
    });
    Ok(())
}

pub(super) fn prune(dir: &Path, keep: u32, dry_run: bool, output: &Output) -> Result<(), Failure> {
    // Opening it for writing would make a directory that is missing.
    let opened = BackupDirectory::open(RocksDisk::new(dir))
        .and_then(|_| BackupDirectory::open_or_create(RocksDisk::new(dir)));
    let mut directory = opened.map_err(|error| data::refused(&error))?;
    // A damaged backup does not count as a kept one. It goes when a newer one is the oldest to keep.
    let intact = intact(&directory)?;
    let oldest = intact.iter().rev().take(usize::try_from(keep).unwrap_or(usize::MAX)).next_back();
    let all = directory.list().map_err(|error| data::refused(&error))?;
    let (removed, kept): (Vec<_>, Vec<_>) = all.into_iter().partition(|id| Some(id) < oldest);
    if !removed.is_empty() {
        let newest = manifest(&directory, dir, intact.last().map(String::as_str))?;
        let faults = directory.faults(&newest).map_err(|error| data::refused(&error))?;
        if !faults.is_empty() {
            return Err(damaged(&faults));
        }
    }
    let freed =
        if dry_run { 0 } else { directory.remove(&removed).map_err(|error| data::refused(&error))? };
    output.answer(
        &json!({"removed": removed, "kept": kept, "freed_bytes": freed, "dry_run": dry_run}),
        || {
            let (removed, kept) = (removed.len(), kept.len());
            if dry_run {
                text!(
                    "akan dihapus: {removed} cadangan, disimpan: {kept}",
                    "would remove {removed} backups and keep {kept}"
                )
            } else {
                text!(
                    "dihapus: {removed} cadangan ({freed} bita), disimpan: {kept}",
                    "removed {removed} backups ({freed} bytes), kept {kept}"
                )
            }
        },
    );
    Ok(())
}
