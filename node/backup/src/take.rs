//! Takes a full backup, and puts it into the history that the cluster continues.
//!
//! Invariant: a backup exists only after every byte was read back. An interrupted run leaves its files for the next one,
//! which takes a new state.

use node_client::output::{self, Output};
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use store::StoreError;
use store::backup::{BackupDirectory, BackupManifest, LogLink, ObjectProgress};
use tally::units;

use crate::catalog::{Catalog, HistoryId, Lineage, Standing, backup_name};
use crate::log_files::LogFolder;
use crate::medium::Medium;
use crate::place::Place;
use crate::refused;
use crate::source::{END, Offer, Source};
use crate::transfer::Archived;

/// A node that restarts ends its offer. The run fails after this many.
const OFFERS_MAX: usize = 5;

#[derive(Clone, Copy, Default)]
pub(crate) struct Terms<'a> {
    pub(crate) may_be_stale: bool,
    /// Histories that the operator has declared ended.
    pub(crate) taken_over: &'a [HistoryId],
}

pub(crate) struct Taken {
    pub(crate) manifest: BackupManifest,
    pub(crate) history: HistoryId,
    pub(crate) is_current: bool,
    pub(crate) fetched_bytes: u64,
    /// The position of the node among the sources, and its name for the backup.
    pub(crate) offer: (usize, String),
}

fn disk_failure(error: &StoreError) -> Failure {
    if matches!(error, StoreError::File { source, .. } if source.kind() == std::io::ErrorKind::StorageFull) {
        return Failure::failed(text!(
            "diska tujuan penuh; kosongkan tempat, misalnya dengan `rakit backup prune`, lalu jalankan lagi; cadangan sebelumnya utuh",
            "the target disk is full; free some space, such as with `rakit backup prune`, then run it again; earlier backups are whole"
        ));
    }
    Failure::failed(error.to_string())
}

pub(crate) async fn take<S: Source, D: Medium>(
    place: &mut Place<D>,
    sources: &[S],
    terms: Terms<'_>,
    output: &Output,
) -> Result<Taken, Failure> {
    place.fetch_manifests().await?;
    place.require_format()?;
    place.adopt_remains()?;
    let mut directory =
        BackupDirectory::open_or_create(place.disk.clone()).map_err(|error| refused(&error))?;
    // Read it before the offer. A confirmed state then has everything that a follower has stored.
    let catalog = place.catalog(&directory).await?;
    warn_of_damage(&directory, &catalog, output)?;
    for id in terms.taken_over {
        catalog.history(*id)?;
    }
    let mut fetched_bytes = 0;
    for _ in 0..OFFERS_MAX {
        let (position, Offer { manifest, is_current }) = choose(sources, terms.may_be_stale, output).await?;
        let source = &sources[position];
        let lineage = Lineage { cluster: manifest.meta.cluster, epoch: manifest.meta.epoch };
        let standing = source.standing(lineage, &catalog).await?;
        standing.refuse_other_cluster(&catalog)?;
        let link = own_link(source, lineage, &manifest).await?;
        let settings = source.settings().await.unwrap_or_else(|failure| {
            output.warn(&text!(
                "peringatan: pengaturan tidak tersalin: {failure}",
                "warning: the settings are not copied: {failure}"
            ));
            None
        });
        if !fetch(source, place, &mut directory, &manifest, &mut fetched_bytes).await? {
            continue;
        }
        let history = history_for(place, &catalog, &standing, link, is_current).await?;
        place.store_settings(history, settings.as_deref()).await?;
        place.store_successions(history, &standing.successions(&catalog, history, terms.taken_over)).await?;
        let offered = manifest.id.clone();
        let named = BackupManifest { id: backup_name(&offered, history, link), ..manifest };
        let manifest = directory.finish(&named).map_err(|error| disk_failure(&error))?;
        place.store(&manifest).await?;
        let after = place.catalog(&directory).await?;
        let rivalry = after.rivalry().map(|rivalry| text!("peringatan: {rivalry}", "warning: {rivalry}"));
        let is_new = !catalog.histories.contains_key(&history);
        let left_behind = if is_new { after.left_behind(after.history(history)?) } else { Vec::new() };
        for warning in rivalry.iter().chain(&left_behind) {
            output.warn(warning);
        }
        return Ok(Taken { manifest, history, is_current, fetched_bytes, offer: (position, offered) });
    }
    Err(Failure::unavailable(text!(
        "simpul menarik cadangannya berulang kali; jalankan lagi",
        "the nodes withdrew their backups again and again; run it again"
    )))
}

/// Warns of each damaged manifest. Fails on one from a newer release.
pub(crate) fn warn_of_damage<D: Medium>(
    directory: &BackupDirectory<D>,
    catalog: &Catalog,
    output: &Output,
) -> Result<(), Failure> {
    for backup in catalog.all().flat_map(|history| &history.backups).filter(|backup| backup.summary.is_none())
    {
        let id = &backup.id;
        if directory.is_intact(id) {
            directory.manifest(id).map_err(|error| refused(&error))?;
        }
        output.warn(&text!(
            "peringatan: daftar isi cadangan {id} rusak dan dilewati; periksa diska ini",
            "warning: the manifest of backup {id} is damaged and is skipped; check this disk"
        ));
    }
    Ok(())
}

async fn own_link<S: Source>(
    source: &S,
    lineage: Lineage,
    manifest: &BackupManifest,
) -> Result<LogLink, Failure> {
    let id = manifest.meta.applied.unwrap_or_default();
    let evidence = source.evidence(lineage, id.index).await?;
    let link = if evidence.nearest.id == id { evidence.nearest } else { LogLink::at(id) };
    Ok(LogLink { chain: evidence.chain, ..link })
}

/// The history that the cluster continues, or a new one. An unconfirmed state can also be an earlier point of a log.
async fn history_for<D: Medium>(
    place: &Place<D>,
    catalog: &Catalog,
    standing: &Standing,
    link: LogLink,
    is_current: bool,
) -> Result<HistoryId, Failure> {
    if let Some(history) = standing.continued(catalog, None) {
        return Ok(history.id);
    }
    let epoch = standing.lineage.epoch;
    for history in
        catalog.all().filter(|history| !is_current && history.is_proved() && history.id.epoch == epoch)
    {
        let stored = LogFolder::open(place, history.id).await?.link(link.id.index).await?;
        if stored.and_then(|stored| stored.proves(link)) == Some(true) {
            return Ok(history.id);
        }
    }
    let random = getrandom::u32().map_err(|error| Failure::failed(error.to_string()))?;
    Ok(HistoryId { epoch, random: Some(random) })
}

/// Picks the first node whose backup a leader confirms. If there is none and `may_be_stale` is set, picks the node that
/// has come furthest.
async fn choose<S: Source>(
    sources: &[S],
    may_be_stale: bool,
    output: &Output,
) -> Result<(usize, Offer), Failure> {
    let mut last: Option<Failure> = None;
    for (position, source) in sources.iter().enumerate() {
        if let Some(failure) = &last {
            output.note(&text!("mencoba simpul berikutnya: {failure}", "trying the next node: {failure}"));
        }
        match source.offer(false).await {
            Ok(offer) => return Ok((position, offer)),
            Err(failure) => last = Some(failure),
        }
    }
    let failure = last.unwrap_or_else(|| Failure::unavailable(String::new()));
    let ends = futures_util::future::join_all(sources.iter().map(|source| source.log(END))).await;
    let ends =
        ends.into_iter().enumerate().filter_map(|(position, end)| Some((end.ok()?.batch.end(), position)));
    match ends.max() {
        Some((_, position)) if may_be_stale => Ok((position, sources[position].offer(true).await?)),
        Some(_) if failure.exit == Exit::Unavailable => {
            let text = text!(
                "{failure}; sebutkan simpul lain, atau pakai --allow-stale bila mayoritas hilang",
                "{failure}; name another node, or use --allow-stale if the majority is lost"
            );
            Err(Failure { text, ..failure })
        }
        Some(_) | None => Err(failure),
    }
}

/// Fetches the objects that the place lacks. Returns `false` if the node has ended its offer.
async fn fetch<S: Source, D: Medium>(
    source: &S,
    place: &mut Place<D>,
    directory: &mut BackupDirectory<D>,
    manifest: &BackupManifest,
    fetched_bytes: &mut u64,
) -> Result<bool, Failure> {
    place.fetch_objects(manifest, Archived::Skip, None).await?;
    directory.begin(manifest).map_err(|error| disk_failure(&error))?;
    let bar = output::progress(Some(manifest.size()));
    for object in &manifest.objects {
        if let ObjectProgress::Partly(mut offset) =
            directory.placed(object).map_err(|error| disk_failure(&error))?
        {
            while offset < object.size {
                place.require_room(object.size - offset)?;
                let Some(piece) = source.chunk(&manifest.id, object, offset).await? else { return Ok(false) };
                directory.write(object, offset, &piece).map_err(|error| disk_failure(&error))?;
                offset += units::to_u64(piece.len());
                *fetched_bytes += units::to_u64(piece.len());
            }
            directory.finish_object(object).map_err(|error| disk_failure(&error))?;
        }
        bar.inc(object.size);
    }
    bar.finish_and_clear();
    Ok(true)
}
