//! `rakit backup DIR`: takes an incremental backup.
//!
//! Invariant: the command warns unless the backup has every write that was acknowledged before the command began.

use std::path::Path;
use std::sync::Arc;

use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::{Exit, Failure};
use node_setup::text;
use serde_json::{Value, json};
use store::RocksDisk;
use store::backup::BackupDirectory;
use tally::ids::{NodeId, hex};

use super::catalog::{Catalog, Position};
use super::place::Place;
use super::source::{Backup, Freshness, Source};
use crate::data;
use crate::poller::NodePoller;

pub(super) struct Request<'a> {
    pub(super) operator: &'a Operator,
    /// A node's data directory, whose photos are copied too.
    pub(super) photos: Option<&'a Path>,
    pub(super) may_be_stale: bool,
    /// The URL of the node to try first.
    pub(super) node: Option<&'a str>,
}

/// Takes a backup, and returns the result as JSON and as text.
pub(super) fn run(
    place: &mut Place,
    request: &Request<'_>,
    output: &Output,
) -> Result<(Value, String), Failure> {
    let photos = request.photos;
    if let Some(data) = photos.filter(|data| !data.join("IDENTITY").exists()) {
        let shown = data.display();
        return Err(Failure::usage(text!(
            "--photos {shown}: bukan direktori data simpul yang terbaca; sebutkan node.data simpul di mesin ini",
            "--photos {shown}: not a readable data directory of a node; name node.data of the node on this machine"
        )));
    }
    block_on(place.fetch_manifests())?;
    place.require_format()?;
    let dir = place.dir();
    // Owner only: backups contain password hashes.
    node_setup::durable::create_directory(dir)
        .map_err(|error| Failure::precondition(format!("{}: {error}", dir.display())))?;
    let opened = BackupDirectory::open_or_create(RocksDisk::new(dir));
    let mut directory = opened.map_err(|error| data::refused(&error))?;
    let newest = super::check::intact(&directory)?.pop().map(|id| directory.manifest(&id)).transpose();
    let cluster = newest.map_err(|error| data::refused(&error))?.map(|newest| newest.meta.cluster);
    let catalog = Catalog::read(&directory)?;
    let ((Backup { manifest, freshness }, fetched), photo_bucket) = block_on(async {
        let (source, backup) = choose(&directory, request, output).await?;
        refuse_other_cluster(cluster, backup.manifest.meta.cluster)?;
        let offered = Position::of(&backup.manifest);
        let began = if offered.epoch > 1 { source.start_of(offered.epoch).await } else { None };
        if let Some(id) = catalog.conflicting(offered, began) {
            output.warn(&text!(
                "peringatan: cadangan {id} di sini tampaknya berasal dari klaster yang berjalan bersamaan dengan klaster ini; bila salah satunya klon, beri klon itu direktori lain",
                "warning: backup {id} here seems to be from a cluster that ran at the same time as this one; if one of them is a clone, give it another directory"
            ));
        }
        let photo_bucket = if photos.is_some() { source.photo_bucket().await } else { None };
        Ok((source.fetch(place, &mut directory, backup).await?, photo_bucket))
    })?;
    for warning in Catalog::read(&directory)?.other_histories() {
        output.note(&warning);
    }
    // Copy the state first and the attachments second, so that every attachment that the state references is on disk.
    let photos = photos.map(|data| super::attachments::back_up(data, place, output)).transpose()?;
    let (id, size, time) = (&manifest.id, manifest.size(), api_contract::dto::text::time(manifest.log_time));
    let index = manifest.meta.applied.unwrap_or_default().index;
    if let Some(photos) = photos {
        output.note(&text!("foto baru yang disalin: {photos}", "new photos copied: {photos}"));
    }
    if let Some(url) = photo_bucket {
        output.warn(&photos_in_bucket(&url));
    }
    match freshness {
        Freshness::Current => {}
        Freshness::Resumed => output.warn(&text!(
            "peringatan: ini lanjutan cadangan dari {time}; jalankan lagi untuk keadaan sekarang",
            "warning: this completes a backup from {time}; run it again for the current state"
        )),
        Freshness::Unconfirmed => output.warn(&text!(
            "peringatan: tidak ada pemimpin yang memastikan cadangan ini; formulir sesudah {time} mungkin tidak ada",
            "warning: no leader confirmed this backup; it may lack the forms after {time}"
        )),
    }
    let value = json!({
        "backup": id, "dir": place.name, "cluster": hex(&manifest.meta.cluster),
        "epoch": manifest.meta.epoch, "index": index, "bytes": size, "fetched_bytes": fetched,
        "sha256": hex(&manifest.sha256()), "photos": photos, "log_time": time, "current": freshness == Freshness::Current,
        "notes": output.notes(),
    });
    let shown = place.name.display();
    let line = text!(
        "cadangan {id} sampai indeks {index}: {size} bita, {fetched} di antaranya baru; periksa dengan: rakit backup verify {shown}",
        "backup {id} up to index {index}: {size} bytes, {fetched} of them new; check it with: rakit backup verify {shown}"
    );
    Ok((value, line))
}

pub(super) fn photos_in_bucket(url: &str) -> String {
    text!(
        "peringatan: foto di {url} tidak masuk cadangan; replikasikan bucket itu ke lokasi lain",
        "warning: the photos in {url} are in no backup; replicate that bucket to another site"
    )
}

/// Picks the first node whose backup is confirmed by a leader. If there is none and `may_be_stale` is set, picks the
/// most up-to-date node.
async fn choose(
    directory: &BackupDirectory<RocksDisk>,
    request: &Request<'_>,
    output: &Output,
) -> Result<(Source, Backup), Failure> {
    let Request { operator, may_be_stale, node, .. } = *request;
    let mut urls = operator.urls()?;
    urls.sort_by_key(|url| Some(url.as_str()) != node);
    let transport = operator.transport()?;
    let source = |base, may_be_stale| Source { transport: Arc::clone(&transport), base, may_be_stale };
    let mut last: Option<Failure> = None;
    for source in urls.into_iter().map(|base| source(base, false)) {
        if let Some(failure) = &last {
            output.note(&text!("mencoba simpul berikutnya: {failure}", "trying the next node: {failure}"));
        }
        match source.resume_or_offer(directory).await {
            Ok(backup) => return Ok((source, backup)),
            Err(failure) => last = Some(failure),
        }
    }
    let failure = last.unwrap_or_else(|| Failure::unavailable(String::new()));
    let mut poller = NodePoller::new(operator)?;
    let answers = poller.poll().await;
    let sound = answers.nodes.values().filter(|node| node.equality.quarantine.is_none());
    let newest = sound.max_by_key(|node| node.index).and_then(|node| poller.address_of(NodeId(node.node)));
    match newest {
        Some(newest) if may_be_stale => {
            let source = source(newest.ops, true);
            source.resume_or_offer(directory).await.map(|backup| (source, backup))
        }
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

pub(super) fn refuse_other_cluster(stored: Option<[u8; 16]>, offered: [u8; 16]) -> Result<(), Failure> {
    let Some(stored) = stored.filter(|stored| *stored != offered) else { return Ok(()) };
    let (expected, found) = (hex(&stored), hex(&offered));
    Err(Failure::precondition(text!(
        "direktori ini memuat cadangan klaster {expected}, bukan {found}; pilih direktori lain, atau pindahkan isinya sesudah `rakit restore`",
        "this directory holds backups of cluster {expected}, not of {found}; choose another one, or move its contents away after `rakit restore`"
    )))
}
