//! `rakit backup follow`: copies the cluster's log into the backups every second, and takes the full backups.
//!
//! Invariant: the stored files are the follower's only state, so it may be killed at any time. It reports to the nodes
//! only what is durable. It ends by itself only if the backups belong to another history than the cluster.

mod full;
mod nodes;
mod photos;
mod writer;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::shutdown::Signals;
use node_setup::text;
use serde_json::json;
use store::backup::{BATCH_BYTES_MAX, BackupDirectory, BackupManifest, LogBatch};
use store::engine::Disk;
use store::{RocksDisk, StoreError};
use tally::ids::LogTime;

use self::full::FullBackups;
pub(super) use self::nodes::unfollow;
use self::nodes::{History, Nodes, Reading};
use self::photos::PhotoCopier;
use self::writer::LogWriter;
use super::catalog::{Catalog, Position};
use super::log_files::{LOG, LogFolder};
use super::log_survey::gap_line;
use super::place::{FORMAT, Place};
use super::{lock, take};
use crate::data;

/// Interval between two reads of the log. Each read that finds entries costs one write.
const ROUND: Duration = Duration::from_secs(1);
/// A lasting failure is printed once in this time.
const WARNING_INTERVAL: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Args)]
pub(super) struct Arguments {
    /// Directory of backups, created if missing; or an S3 address
    /// | Direktori cadangan, dibuat bila belum ada; atau alamat S3
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Minutes between two full backups
    /// | Menit di antara dua cadangan penuh
    #[arg(long, value_name = "MINUTES", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    full_every: u32,
    /// Prune to this many full backups after each new one; default: remove none
    /// | Menyisakan sekian cadangan penuh sesudah setiap cadangan baru; tanpa ini tidak ada yang dihapus
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Do not copy the photos that the nodes store
    /// | Tidak menyalin foto yang disimpan simpul
    #[arg(long)]
    no_photos: bool,
    #[command(flatten)]
    operator: Operator,
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    lock::leave_signals_to_caller();
    block_on(async {
        let mut signals = Signals::listen()?;
        let ended = tokio::select! {
            _ = signals.next() => Ok(()),
            ended = Box::pin(follow(arguments, output)) => ended,
        };
        lock::wait_until_free().await;
        ended
    })
}

async fn follow(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let nodes = Nodes::new(&arguments.operator)?;
    let _lock = prepare(arguments).await?;
    let mut follower = Follower {
        arguments,
        output,
        nodes,
        full: FullBackups::new(arguments, output),
        writer: None,
        unprotected: None,
        photos: None,
        warned_at: None,
        is_announced: false,
    };
    loop {
        let next_round = tokio::time::Instant::now() + ROUND;
        match follower.round().await {
            Ok(Pace::CatchUp) => continue,
            Ok(Pace::Regular) => {}
            Err(Setback::Passing(failure)) => follower.warn(&failure),
            Err(Setback::Final(failure)) => return Err(failure),
        }
        tokio::time::sleep_until(next_round).await;
    }
}

/// Refuses a place that cannot take backups. Locks a directory against a second follower.
async fn prepare(arguments: &Arguments) -> Result<Option<<RocksDisk as Disk>::Lock>, Failure> {
    let mut place = Place::new(&arguments.dir)?;
    place.fetch_manifests().await?;
    if place.bucket()?.is_some() {
        return Ok(None);
    }
    place.require_format()?;
    let shown = place.dir().display();
    // These faults can pass, and systemd would not restart the unit after a failed precondition.
    let failed = |error| Failure::unavailable(format!("{shown}: {error}"));
    node_setup::durable::create_directory(place.dir()).map_err(failed)?;
    match BackupDirectory::open_or_create(RocksDisk::new(place.dir())) {
        // Another command is adding a full backup.
        Ok(_) | Err(StoreError::Locked { .. }) => {}
        Err(error) => return Err(data::refused(&error)),
    }
    let lock = RocksDisk::new(&place.dir().join(LOG)).lock().map_err(failed)?;
    lock.map(Some).ok_or_else(|| {
        Failure::unavailable(text!(
            "{shown}: `rakit backup follow` lain sudah menulis ke sini",
            "{shown}: another `rakit backup follow` already writes here"
        ))
    })
}

/// When the next round begins.
enum Pace {
    Regular,
    CatchUp,
}

enum Setback {
    /// The next round tries again.
    Passing(Failure),
    Final(Failure),
}

impl From<Failure> for Setback {
    fn from(failure: Failure) -> Self {
        Self::Passing(failure)
    }
}

struct Follower<'a> {
    arguments: &'a Arguments,
    output: &'a Output,
    nodes: Nodes,
    full: FullBackups,
    /// `None` until a full backup of the cluster's epoch is stored.
    writer: Option<LogWriter>,
    /// The cluster's epoch, while it has no full backup.
    unprotected: Option<History>,
    photos: Option<PhotoCopier>,
    warned_at: Option<Instant>,
    /// Whether the last message said that the follower works.
    is_announced: bool,
}

impl Follower<'_> {
    async fn round(&mut self) -> Result<Pace, Setback> {
        let tip = self.writer.as_ref().map(LogWriter::batch);
        let stored = tip.map(|tip| (History { cluster: tip.cluster, epoch: tip.epoch }, tip.log_time));
        // Reporting that nothing is stored raises the alarm, so a first backup that keeps failing is noticed.
        if let Some((history, log_time)) = self.unprotected.map(|history| (history, LogTime(0))).or(stored) {
            self.nodes.report(history, log_time);
        }
        let reading = self.nodes.read(tip).await;
        // A cluster that does not continue the log may be another history, whose backup would count as the newest.
        let is_trusted = matches!(reading, Reading::Entries(_));
        if self.full.advance(self.nodes.preferred(), is_trusted)
            && let Some(photos) = &self.photos
        {
            photos.compare();
        }
        match reading {
            Reading::Entries(batch) => self.store(batch).await,
            Reading::Purged | Reading::LaterEpoch(_) | Reading::OtherHistory(_) if self.full.is_awaited() => {
                Ok(Pace::Regular)
            }
            Reading::Purged => self.skip_gap().await,
            Reading::LaterEpoch(history) | Reading::OtherHistory(history) => self.resume(history).await,
            Reading::Diverged(why) => Err(Setback::Final(other_history(&why))),
            Reading::Failed(why) => Err(Setback::Passing(Failure::unavailable(why))),
        }
    }

    async fn store(&mut self, batch: LogBatch) -> Result<Pace, Setback> {
        let Some(writer) = &mut self.writer else { return Ok(Pace::Regular) };
        let bytes: usize = batch.entries.iter().map(|entry| entry.payload.size()).sum();
        writer.append(&batch).await?;
        self.full.count_log(bytes);
        if let Some(photos) = &mut self.photos {
            photos.copy_for(&batch);
        }
        if !std::mem::replace(&mut self.is_announced, true) {
            let (epoch, index) = (batch.epoch, batch.last().id.index);
            self.output.line(&json!({"event": "following", "epoch": epoch, "index": index}), || {
                text!(
                    "mengikuti log epoch {epoch} pada indeks {index}",
                    "following the log of epoch {epoch} at index {index}"
                )
            });
        }
        let has_more = bytes >= BATCH_BYTES_MAX / 2
            || batch.entries.last().is_some_and(|last| last.state_hash.is_none());
        Ok(if has_more { Pace::CatchUp } else { Pace::Regular })
    }

    /// Continues the stored log of an epoch, or begins it at the epoch's newest full backup.
    async fn resume(&mut self, history: History) -> Result<Pace, Setback> {
        let History { cluster, epoch } = history;
        let mut place = Place::new(&self.arguments.dir)?;
        let Some(backup) = newest_backup(&mut place, cluster, epoch).await? else {
            // Without an open log, each round asks all nodes, and the latest epoch wins.
            self.writer = None;
            self.unprotected = Some(history);
            self.full.request();
            return Ok(Pace::Regular);
        };
        let folder = LogFolder::open(&place, epoch).await?;
        self.writer = Some(
            LogWriter::resume(folder, &backup).await?.map_err(|why| Setback::Final(other_history(&why)))?,
        );
        self.is_announced = false;
        self.unprotected = None;
        self.full.schedule_after(backup.log_time);
        if self.photos.is_none() && !self.arguments.no_photos {
            self.photos = Some(PhotoCopier::start(self.arguments)?);
        }
        Ok(Pace::CatchUp)
    }

    /// Continues at a full backup that is later than the purged entries, and records the gap.
    async fn skip_gap(&mut self) -> Result<Pace, Setback> {
        let Some(writer) = &mut self.writer else { return Ok(Pace::Regular) };
        let (epoch, first) = (writer.batch().epoch, writer.batch().last().id.next_index());
        let backup =
            newest_backup(&mut Place::new(&self.arguments.dir)?, writer.batch().cluster, epoch).await?;
        let Some(backup) = backup.filter(|backup| Position::of(backup).index >= first) else {
            self.full.request();
            return Err(Setback::Passing(Failure::unavailable(text!(
                "klaster sudah membuang entri {first}, jadi cadangan penuh baru diambil",
                "the cluster has purged entry {first}, so a new full backup is taken"
            ))));
        };
        writer.skip_to(&backup).await?;
        self.is_announced = false;
        let last = Position::of(&backup).index;
        self.output.line(&json!({"event": "gap", "epoch": epoch, "first": first, "last": last}), || {
            gap_line(first, last)
        });
        Ok(Pace::CatchUp)
    }

    fn warn(&mut self, failure: &Failure) {
        if self.warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            print_error(&text!(
                "peringatan: log tidak tersalin: {failure}",
                "warning: the log is not copied: {failure}"
            ));
            self.warned_at = Some(Instant::now());
            self.is_announced = false;
        }
    }
}

/// The newest readable full backup of an epoch. Fails if the backups belong to another cluster.
async fn newest_backup(
    place: &mut Place,
    cluster: [u8; 16],
    epoch: u64,
) -> Result<Option<BackupManifest>, Setback> {
    place.fetch_manifests().await?;
    if !place.dir().join(FORMAT).exists() {
        return Ok(None);
    }
    let directory = place.open()?;
    let catalog = Catalog::read(&directory)?;
    let manifest = |id: Option<&str>| id.and_then(|id| directory.manifest(id).ok());
    let stored = manifest(catalog.positions().next_back().map(|(id, _)| id));
    take::refuse_other_cluster(stored.map(|stored| stored.meta.cluster), cluster).map_err(Setback::Final)?;
    Ok(manifest(catalog.newest_of(epoch)))
}

fn other_history(why: &str) -> Failure {
    Failure::precondition(text!(
        "{why}; klaster dan cadangan ini berbeda riwayat, misalnya karena klon atau diska yang dimundurkan. Simpan cadangan ini, dan pilih direktori lain",
        "{why}; the cluster and these backups have different histories, as after a clone or a rollback. Keep these backups, and choose another directory"
    ))
}
