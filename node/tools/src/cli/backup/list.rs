//! The `rakit backup list` and `rakit backup prune` commands.
//!
//! Invariant: a backup is pruned only if every file of the newest backup that continues it is intact. The log is
//! kept from the oldest remaining backup of its epoch on.

use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use store::RocksDisk;
use store::backup::BackupDirectory;

use super::catalog::{Catalog, Entry, Position};
use super::check::{damaged, intact, manifest};
use super::lock::Lock;
use super::log_files::LogFolder;
use super::log_survey::{LogSurvey, surplus};
use super::place::{self, Archived, Place};
use crate::data;

pub(super) fn list(place: &mut Place, output: &Output) -> Result<(), Failure> {
    block_on(place.fetch_manifests())?;
    let directory = place.open()?;
    let describe = |Entry { id, .. }: &Entry| -> (Value, String) {
        match directory.manifest(id) {
            Err(error) => (json!({"backup": id, "error": error.to_string()}), format!("{id}  {error}")),
            Ok(manifest) => {
                let (time, bytes) = (api_contract::dto::text::time(manifest.log_time), manifest.size());
                let (index, revisions) =
                    (manifest.meta.applied.unwrap_or_default().index, manifest.revisions);
                let epoch = manifest.meta.epoch;
                let value = json!({
                    "backup": id, "log_time": time, "epoch": epoch, "index": index, "revisions": revisions, "bytes": bytes,
                });
                (
                    value,
                    text!(
                        "{id}  {time}  {revisions} revisi  {bytes} bita  epoch {epoch}",
                        "{id}  {time}  {revisions} revisions  {bytes} bytes  epoch {epoch}"
                    ),
                )
            }
        }
    };
    let catalog = Catalog::read(&directory)?;
    let (values, mut lines): (Vec<_>, Vec<_>) = catalog.entries().iter().map(describe).unzip();
    let logs = block_on(survey_logs(place, &catalog, false))?;
    lines.extend(logs.iter().flat_map(LogSurvey::lines));
    let logs: Vec<Value> = logs.iter().map(LogSurvey::json).collect();
    output.answer(&json!({"backups": values, "log": logs}), || {
        if lines.is_empty() { text!("belum ada cadangan", "no backups yet") } else { lines.join("\n") }
    });
    Ok(())
}

/// Describes the stored log of each epoch. Reads every file only if `reads_all` is set.
pub(super) async fn survey_logs(
    place: &Place,
    catalog: &Catalog,
    reads_all: bool,
) -> Result<Vec<LogSurvey>, Failure> {
    let mut surveys = Vec::new();
    for folder in LogFolder::all(place).await? {
        let backups = catalog.indexes(folder.epoch);
        let mut survey = LogSurvey::of(&folder, &backups, reads_all).await?;
        if !survey.faults.is_empty() {
            // A running follower may have pruned files since they were listed.
            let again = LogFolder::open(place, folder.epoch).await?;
            if again.files.keys().next() != folder.files.keys().next() {
                survey = LogSurvey::of(&again, &[], reads_all).await?;
            }
        }
        surveys.push(survey);
    }
    Ok(surveys)
}

/// What `prune` is about to do.
struct Pruning {
    directory: BackupDirectory<RocksDisk>,
    removed: Vec<String>,
    kept: Vec<String>,
    /// The positions of the kept backups. `None` if one is unreadable, because it may need any part of the log.
    positions: Option<Vec<Position>>,
    log_files: usize,
    log_bytes: u64,
}

impl Pruning {
    async fn plan(place: &mut Place, keep: u32, mut lock: Option<&mut Lock<'_>>) -> Result<Self, Failure> {
        place.fetch_manifests().await?;
        // Open read-only first, because opening for writing would create a missing directory.
        place.open()?;
        let opened = BackupDirectory::open_or_create(RocksDisk::new(place.dir()));
        let directory = opened.map_err(|error| data::refused(&error))?;
        // Only for its warnings.
        intact(&directory)?;
        let catalog = Catalog::read(&directory)?;
        for warning in catalog.unreadable_heads() {
            print_error(&warning);
        }
        let keep = usize::try_from(keep).unwrap_or(usize::MAX);
        let (removed, kept): (Vec<_>, Vec<_>) =
            catalog.entries().iter().partition(|entry| catalog.is_continued(entry, keep));
        for id in catalog.heads_of(&removed) {
            let newest = manifest(&directory, place.dir(), Some(id))?;
            place.fetch_objects(&newest, Archived::Fail, lock.as_deref_mut()).await?;
            let faults = directory.faults(&newest).map_err(|error| data::refused(&error))?;
            if !faults.is_empty() {
                return Err(damaged(&faults));
            }
        }
        let ids = |entries: Vec<&Entry>| entries.into_iter().map(|entry| entry.id.clone()).collect();
        let positions = kept.iter().map(|entry| entry.position).collect();
        Ok(Self { directory, removed: ids(removed), kept: ids(kept), positions, log_files: 0, log_bytes: 0 })
    }

    /// Removes the log that only the removed backups needed, oldest first.
    async fn trim_log(
        &mut self,
        place: &Place,
        dry_run: bool,
        mut lock: Option<&mut Lock<'_>>,
    ) -> Result<(), Failure> {
        let Some(positions) = &self.positions else { return Ok(()) };
        for folder in LogFolder::all(place).await? {
            let files = surplus(&folder, positions).await?;
            self.log_files += files.len();
            for file in files.into_iter().filter(|_| !dry_run) {
                if let Some(lock) = &mut lock {
                    lock.renew().await?;
                }
                if !folder.remove(file).await? {
                    return Err(place::deletion_refused(&format!(
                        "{}/{}",
                        place.name.display(),
                        folder.key(file)
                    )));
                }
                self.log_bytes = self.log_bytes.saturating_add(folder.files[&file]);
            }
        }
        Ok(())
    }
}

/// Prunes the backups, and returns the result as JSON and as text.
pub(super) fn prune(place: &mut Place, keep: u32, dry_run: bool) -> Result<(Value, String), Failure> {
    let (Pruning { removed, kept, log_files, log_bytes, .. }, freed) = block_on(async {
        let Some(bucket) = &place.bucket()?.filter(|_| !dry_run) else {
            let mut plan = Pruning::plan(place, keep, None).await?;
            let freed = if dry_run {
                plan.directory.needed_without(&plan.removed).map(|needed| needed.map(|_| 0))
            } else {
                plan.directory.remove(&plan.removed)
            };
            let freed = freed.map_err(|error| data::refused(&error))?;
            plan.trim_log(place, dry_run, None).await?;
            return Ok((plan, freed));
        };
        if bucket.size(place::FORMAT).await?.is_none() && place::list_manifests(bucket).await?.is_empty() {
            let url = bucket.url();
            return Err(Failure::precondition(text!(
                "{url} tidak memuat cadangan",
                "{url} holds no backups"
            )));
        }
        Lock::hold(bucket, async |lock| {
            let mut plan = Pruning::plan(place, keep, Some(lock)).await?;
            let needed =
                plan.directory.needed_without(&plan.removed).map_err(|error| data::refused(&error))?;
            let freed = place::remove(bucket, lock, &plan.removed, needed).await?;
            plan.trim_log(place, false, Some(lock)).await?;
            Ok((plan, freed))
        })
        .await
    })?;
    if freed.is_none() {
        print_error(&text!(
            "peringatan: tidak ada ruang yang dibebaskan, karena cadangan yang daftar isinya tidak terbaca mungkin memerlukan berkas mana pun; perbaiki atau hapus daftar isi itu, lalu jalankan lagi",
            "warning: no space is freed, because a backup with an unreadable manifest may need any file; repair or delete that manifest, then run it again"
        ));
    }
    let freed = freed.unwrap_or(0).saturating_add(log_bytes);
    let value = json!({"removed": removed, "kept": kept, "log_files": log_files, "freed_bytes": freed, "dry_run": dry_run});
    let (removed, kept) = (removed.len(), kept.len());
    let log = if log_files > 0 {
        text!(", {log_files} berkas log", ", {log_files} log files")
    } else {
        String::new()
    };
    let line = if dry_run {
        text!(
            "akan dihapus: {removed} cadangan{log}, disimpan: {kept}",
            "would remove {removed} backups{log} and keep {kept}"
        )
    } else {
        text!(
            "dihapus: {removed} cadangan{log} ({freed} bita), disimpan: {kept}",
            "removed {removed} backups{log} ({freed} bytes), kept {kept}"
        )
    };
    Ok((value, line))
}
