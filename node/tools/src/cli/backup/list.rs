//! The `rakit backup list` and `rakit backup prune` commands.
//!
//! Invariant: a backup is pruned only if every file of the newest backup that continues it is intact.

use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::text;
use serde_json::{Value, json};
use store::RocksDisk;
use store::backup::BackupDirectory;

use super::catalog::{Catalog, Entry};
use super::check::{damaged, intact, manifest};
use super::lock::Lock;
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
    let (values, lines): (Vec<_>, Vec<_>) = Catalog::read(&directory)?.entries().iter().map(describe).unzip();
    output.answer(&json!({"backups": values}), || {
        if lines.is_empty() { text!("belum ada cadangan", "no backups yet") } else { lines.join("\n") }
    });
    Ok(())
}

/// What `prune` is about to do.
struct Pruning {
    directory: BackupDirectory<RocksDisk>,
    removed: Vec<String>,
    kept: Vec<String>,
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
        Ok(Self { directory, removed: ids(removed), kept: ids(kept) })
    }
}

pub(super) fn prune(place: &mut Place, keep: u32, dry_run: bool, output: &Output) -> Result<(), Failure> {
    let (Pruning { removed, kept, .. }, freed) = block_on(async {
        let Some(bucket) = &place.bucket()?.filter(|_| !dry_run) else {
            let mut plan = Pruning::plan(place, keep, None).await?;
            let freed = if dry_run {
                plan.directory.needed_without(&plan.removed).map(|needed| needed.map(|_| 0))
            } else {
                plan.directory.remove(&plan.removed)
            };
            return Ok((plan, freed.map_err(|error| data::refused(&error))?));
        };
        if bucket.size(place::FORMAT).await?.is_none() && place::list_manifests(bucket).await?.is_empty() {
            let url = bucket.url();
            return Err(Failure::precondition(text!(
                "{url} tidak memuat cadangan",
                "{url} holds no backups"
            )));
        }
        Lock::hold(bucket, async |lock| {
            let plan = Pruning::plan(place, keep, Some(lock)).await?;
            let needed =
                plan.directory.needed_without(&plan.removed).map_err(|error| data::refused(&error))?;
            let freed = place::remove(bucket, lock, &plan.removed, needed).await?;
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
    let freed = freed.unwrap_or(0);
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
