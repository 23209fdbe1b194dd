//! `rakit backup prune`: removes the old full backups of one history, and the log before the remaining ones.
//!
//! Invariant: something is removed only if the newest full backup is intact and its chain has that entry, or if the
//! operator has named its history.

use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use store::backup::{BackupDirectory, FORMAT, LogLink};

use crate::catalog::{Catalog, History, HistoryId};
use crate::injected::Bug;
use crate::inventory::{HISTORIES, SETTINGS};
use crate::lock::Lock;
use crate::log_files::{FileKind, LogFolder};
use crate::log_survey::surplus;
use crate::medium::Medium;
use crate::place::Place;
use crate::point::{failed, intact};
use crate::{refused, take, transfer};

#[derive(Clone, Copy)]
pub struct Order<'a> {
    pub keep: u32,
    /// Histories to remove as a whole.
    pub given_up: &'a [HistoryId],
    pub dry_run: bool,
}

/// What `prune` is about to do.
#[derive(Default)]
struct Pruning {
    removed: Vec<String>,
    kept: Vec<String>,
    /// Keys and sizes, the oldest first.
    log_files: Vec<(String, u64)>,
}

impl Pruning {
    async fn plan<D: Medium>(
        place: &mut Place<D>,
        directory: &BackupDirectory<D>,
        order: Order<'_>,
        lock: Option<&mut Lock<'_>>,
        output: &Output,
    ) -> Result<Self, Failure> {
        let all = place.catalog(directory).await?;
        take::warn_of_damage(directory, &all, output)?;
        let mut catalog = all.clone();
        let mut plan = Self::default();
        for id in order.given_up {
            plan.removed.extend(all.history(*id)?.backups.iter().map(|backup| backup.id.clone()));
            let folder = LogFolder::open(place, *id).await?;
            plan.log_files.extend(folder.files.iter().map(|(file, size)| (folder.key(*file), *size)));
            catalog.histories.remove(id);
        }
        match catalog.thinned() {
            Some(history) => plan.thin(place, directory, history, order, lock).await?,
            None if order.given_up.is_empty() => {}
            None => return Err(nothing_would_be_left()),
        }
        let names = all.all().flat_map(|history| &history.backups).map(|backup| backup.id.clone());
        plan.kept = names.filter(|name| !plan.removed.contains(name)).collect();
        note_other_histories(&catalog, output);
        Ok(plan)
    }

    /// Adds what the newest readable backup of `history` contains, and no kept one needs.
    async fn thin<D: Medium>(
        &mut self,
        place: &mut Place<D>,
        directory: &BackupDirectory<D>,
        history: &History,
        order: Order<'_>,
        lock: Option<&mut Lock<'_>>,
    ) -> Result<(), Failure> {
        let old = history.surplus(usize::try_from(order.keep).unwrap_or(usize::MAX));
        let folder = LogFolder::open(place, history.id).await?;
        let oldest = history.backups.get(old.len()).filter(|_| history.is_proved());
        let log_files = surplus(&folder, oldest.map_or(0, |backup| backup.link.id.index)).await?;
        if old.is_empty() && log_files.is_empty() && order.given_up.is_empty() {
            return Ok(());
        }
        let Some(newest) = history.backups.iter().rfind(|backup| backup.summary.is_some()) else {
            return if order.given_up.is_empty() { Ok(()) } else { Err(nothing_would_be_left()) };
        };
        let manifest = intact(place, directory, &newest.id, lock).await?;
        let (scratch, _guard) = D::scratch()?;
        let rows = directory.rows(&manifest, &scratch).map_err(failed)?;
        let contains = |link: LogLink| {
            let chain = rows.chain(link.id.index).map_err(failed)?;
            Ok::<_, Failure>(
                link.chain.is_none() || link.chain == chain || Bug::GuessedAncestry.is_injected(),
            )
        };
        let mut is_whole = true;
        for backup in old {
            is_whole &= contains(backup.link)?;
        }
        for file in log_files
            .iter()
            .filter(|file| !matches!(file.kind, FileKind::Gap { .. }) && !folder.is_replaced(**file))
        {
            if let Ok(batch) = folder.read(*file).await? {
                is_whole &= contains(batch.last())?;
            }
        }
        if !is_whole {
            let (id, history) = (&newest.id, history.id);
            return Err(Failure::precondition(text!(
                "cadangan {id} tidak memuat semua yang lebih lama di riwayat {history}, jadi salah satunya berasal dari klon; tidak ada yang dihapus. Pakai direktori lain",
                "backup {id} does not contain all that is older in history {history}, so one of them is from a clone; nothing was removed. Use another directory"
            )));
        }
        self.removed.extend(old.iter().map(|backup| backup.id.clone()));
        self.log_files.extend(log_files.iter().map(|file| (folder.key(*file), folder.files[file])));
        Ok(())
    }

    /// Removes the log files, and the small files of the histories that are given up.
    async fn remove_files<D: Medium>(
        &self,
        place: &Place<D>,
        given_up: &[HistoryId],
        mut lock: Option<&mut Lock<'_>>,
    ) -> Result<(), Failure> {
        let small = given_up
            .iter()
            .flat_map(|id| [HISTORIES, SETTINGS].map(|folder| (format!("{folder}/{id}"), None)));
        for (key, size) in self.log_files.iter().map(|(key, size)| (key.clone(), Some(*size))).chain(small) {
            // A follower has added to its open file since the plan.
            if size.is_some() && key.rsplit('.').next() == Some("open") && place.size(&key).await? != size {
                continue;
            }
            if let Some(lock) = &mut lock {
                lock.renew().await?;
            }
            if !place.remove(&key).await? {
                return Err(transfer::deletion_refused(&format!("{}/{key}", place.name.display())));
            }
        }
        Ok(())
    }
}

fn nothing_would_be_left() -> Failure {
    Failure::precondition(text!(
        "tidak ada cadangan utuh yang akan tersisa; tidak ada yang dihapus",
        "no intact backup would be left; nothing was removed"
    ))
}

fn note_other_histories(catalog: &Catalog, output: &Output) {
    let thinned = catalog.thinned().filter(|history| history.is_proved()).map(|history| history.id);
    for history in catalog.all().filter(|history| Some(history.id) != thinned) {
        let (name, id) = (history.describe(), history.id);
        output.note(&text!(
            "riwayat {name} disimpan seluruhnya; --give-up {id} menghapusnya",
            "history {name} is kept as a whole; --give-up {id} removes it"
        ));
    }
}

/// Prunes the backups, and returns the result as JSON and as text.
pub async fn run<D: Medium>(
    place: &mut Place<D>,
    order: Order<'_>,
    output: &Output,
) -> Result<(Value, String), Failure> {
    let open = async |place: &mut Place<D>| {
        // Open for reading first, because opening for writing would create a missing directory.
        place.open().await?;
        BackupDirectory::open_or_create(place.disk.clone()).map_err(|error| refused(&error))
    };
    let Some(bucket) = &place.bucket.clone().filter(|_| !order.dry_run) else {
        let mut directory = open(place).await?;
        let plan = Pruning::plan(place, &directory, order, None, output).await?;
        if order.dry_run {
            let needed = directory.needed_without(&plan.removed).map_err(|error| refused(&error))?;
            return Ok(describe(&plan, needed.map(|_| 0), true, output));
        }
        let freed = directory.remove(&plan.removed).map_err(|error| refused(&error))?;
        plan.remove_files(place, order.given_up, None).await?;
        return Ok(describe(&plan, freed, false, output));
    };
    if bucket.size(FORMAT).await?.is_none() && transfer::list_manifests(bucket).await?.is_empty() {
        let url = bucket.url();
        return Err(Failure::precondition(text!("{url} tidak memuat cadangan", "{url} holds no backups")));
    }
    Lock::hold(bucket, async |lock| {
        let directory = open(place).await?;
        let plan = Pruning::plan(place, &directory, order, Some(lock), output).await?;
        let needed = directory.needed_without(&plan.removed).map_err(|error| refused(&error))?;
        let freed = transfer::remove(bucket, lock, &plan.removed, needed).await?;
        plan.remove_files(place, order.given_up, Some(lock)).await?;
        Ok(describe(&plan, freed, false, output))
    })
    .await
}

fn describe(plan: &Pruning, freed: Option<u64>, dry_run: bool, output: &Output) -> (Value, String) {
    if freed.is_none() {
        output.warn(&text!(
            "peringatan: tidak ada ruang yang dibebaskan, karena cadangan yang daftar isinya tidak terbaca mungkin memerlukan berkas mana pun; perbaiki atau hapus daftar isi itu, lalu jalankan lagi",
            "warning: no space is freed, because a backup with an unreadable manifest may need any file; repair or delete that manifest, then run it again"
        ));
    }
    let log_bytes = if dry_run { 0 } else { plan.log_files.iter().map(|(_, size)| size).sum() };
    let (freed, log_files) = (freed.unwrap_or(0) + log_bytes, plan.log_files.len());
    let value = json!({
        "removed": plan.removed, "kept": plan.kept, "log_files": log_files, "freed_bytes": freed, "dry_run": dry_run,
        "notes": output.notes(),
    });
    let (removed, kept) = (plan.removed.len(), plan.kept.len());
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
    (value, line)
}
