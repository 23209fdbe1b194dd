//! `rakit backup`: takes a backup of a running cluster, or follows its log; lists, verifies and prunes backups.

mod typed_time;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use node_backup::{Choice, HistoryId, Place, follow, list, prune, single, verify};
use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use store::restore::RestorePoint;
use tally::followers::{NAME_BYTES_MAX, name_allowed};
use tally::ids::LogTime;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Directory of backups, created if missing; or an S3 address
    /// | Direktori cadangan, dibuat bila belum ada; atau alamat S3
    #[arg(value_name = "DIR", required = true)]
    dir: Option<PathBuf>,
    #[command(flatten)]
    photos: Photos,
    /// A history here that has ended, so that a restore takes this cluster's; nothing is removed
    /// | Riwayat di sini yang sudah berakhir, agar pemulihan memakai riwayat klaster ini; tidak ada yang dihapus
    #[arg(long, value_name = "HISTORY")]
    take_over: Vec<HistoryId>,
    /// Accept a state that no leader confirms, after the loss of a majority
    /// | Menerima keadaan yang tidak dipastikan pemimpin, sesudah mayoritas hilang
    #[arg(long)]
    allow_stale: bool,
    #[command(flatten)]
    operator: Operator,
}

#[derive(Debug, Args)]
struct Photos {
    /// Data directory of a node on this machine; its photos are linked or copied, not downloaded
    /// | Direktori data simpul di mesin ini; fotonya ditautkan atau disalin, tidak diunduh
    #[arg(long = "photos", value_name = "DATA")]
    data: Option<PathBuf>,
    /// Leave the photos out
    /// | Tidak menyertakan foto
    #[arg(long, conflicts_with = "data")]
    no_photos: bool,
}

#[derive(Debug, Args)]
struct FollowArguments {
    /// Directory of backups, created if missing; or an S3 address
    /// | Direktori cadangan, dibuat bila belum ada; atau alamat S3
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Its name in `rakit health`; default: the host and the directory, or the S3 address
    /// | Namanya di `rakit health`; bawaan: host dan direktorinya, atau alamat S3
    #[arg(long, value_name = "NAME", value_parser = parse_name)]
    name: Option<String>,
    /// Minutes between two full backups
    /// | Menit di antara dua cadangan penuh
    #[arg(long, value_name = "MINUTES", default_value_t = 60, value_parser = clap::value_parser!(u32).range(1..))]
    full_every: u32,
    /// Prune to this many full backups after each new one; default: remove none
    /// | Menyisakan sekian cadangan penuh sesudah setiap cadangan baru; tanpa ini tidak ada yang dihapus
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    #[command(flatten)]
    photos: Photos,
    #[command(flatten)]
    operator: Operator,
}

fn parse_name(name: &str) -> Result<String, String> {
    if name_allowed(name) {
        Ok(name.to_owned())
    } else {
        Err(texts::follower_name_wrong(NAME_BYTES_MAX).text(node_setup::messages::language()))
    }
}

/// The options that choose a state.
#[derive(Debug, Args)]
pub struct PointArguments {
    /// Name of a full backup. Without --time or --index, its log is not applied
    /// | Nama cadangan penuh. Tanpa --time atau --index, lognya tidak diterapkan
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// The history, if there are several that do not continue each other
    /// | Riwayatnya, bila ada beberapa yang tidak saling melanjutkan
    #[arg(long, value_name = "HISTORY", conflicts_with = "id")]
    history: Option<HistoryId>,
    /// The state at this time, such as "2029-02-14 19:30 WIB"; default: the newest
    /// | Keadaan pada waktu ini, misalnya "2029-02-14 19:30 WIB"; tanpa ini yang terbaru
    #[arg(long, value_name = "TIME", value_parser = typed_time::parse, conflicts_with = "index")]
    time: Option<LogTime>,
    /// The state right after the log entry with this index
    /// | Keadaan tepat sesudah entri log dengan indeks ini
    #[arg(long, value_name = "N")]
    index: Option<u64>,
}

impl PointArguments {
    pub fn choice(&self) -> Choice {
        let point = self.index.map(RestorePoint::Index).or(self.time.map(RestorePoint::Time));
        Choice { id: self.id.clone(), history: self.history, point: point.unwrap_or(RestorePoint::Newest) }
    }
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Keep copying the log and the photos, and take full backups, until stopped
    /// | Terus menyalin log dan foto, dan mengambil cadangan penuh, sampai dihentikan
    Follow(FollowArguments),
    /// End the alarm about a continuous backup that was stopped on purpose
    /// | Mengakhiri peringatan tentang cadangan berkelanjutan yang sengaja dihentikan
    Unfollow {
        /// Its name in `rakit health`; default: all
        /// | Namanya di `rakit health`; bawaan: semua
        #[arg(value_name = "NAME", value_parser = parse_name)]
        name: Option<String>,
        #[command(flatten)]
        operator: Operator,
    },
    /// List the backups of a directory, oldest first
    /// | Menampilkan cadangan di sebuah direktori, mulai dari yang tertua
    List {
        /// Directory of backups, or an S3 address
        /// | Direktori cadangan, atau alamat S3
        #[arg(value_name = "DIR")]
        dir: PathBuf,
    },
    /// Remove all backups but the newest ones; photos stay
    /// | Menghapus semua cadangan kecuali yang terbaru; foto tetap ada
    Prune {
        /// Directory of backups, or an S3 address
        /// | Direktori cadangan, atau alamat S3
        #[arg(value_name = "DIR")]
        dir: PathBuf,
        /// Number of backups to keep of the history that was written last
        /// | Banyaknya cadangan yang disimpan dari riwayat yang terakhir ditulis
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        keep: u32,
        /// Another history to remove as a whole; may be repeated
        /// | Riwayat lain yang dihapus seluruhnya; boleh berulang
        #[arg(long, value_name = "HISTORY")]
        give_up: Vec<HistoryId>,
        /// Say what would be removed, and remove nothing
        /// | Mengatakan apa yang akan dihapus, tanpa menghapus
        #[arg(long)]
        dry_run: bool,
    },
    /// Check every byte and row of a backup
    /// | Memeriksa setiap bita dan baris sebuah cadangan
    Verify {
        /// Directory of backups, or an S3 address
        /// | Direktori cadangan, atau alamat S3
        #[arg(value_name = "DIR")]
        dir: PathBuf,
        #[command(flatten)]
        point: PointArguments,
        /// Do not check the photos
        /// | Tidak memeriksa foto
        #[arg(long)]
        no_photos: bool,
    },
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let print = |(value, line): (serde_json::Value, String)| output.answer(&value, || line);
    match &arguments.verb {
        Some(Verb::Follow(FollowArguments { dir, name, full_every, keep, photos, operator })) => {
            let order = follow::Order {
                dir: dir.clone(),
                name: name.clone(),
                full_every: Duration::from_mins((*full_every).into()),
                keep: *keep,
                has_photos: !photos.no_photos,
                data: photos.data.clone(),
                operator: operator.clone(),
            };
            follow::run(&order, output)
        }
        Some(Verb::Unfollow { name, operator }) => {
            let nodes = block_on(follow::unfollow(operator, name.as_deref()))?;
            output.answer(&json!({"nodes": nodes}), || {
                text!(
                    "{nodes} simpul tidak lagi menunggu cadangan berkelanjutan itu, sampai `rakit backup follow` berjalan lagi",
                    "{nodes} nodes do not expect that continuous backup until `rakit backup follow` runs again"
                )
            });
            Ok(())
        }
        Some(Verb::List { dir }) => Place::with(dir, async |place| list::run(place, output).await),
        Some(Verb::Prune { dir, keep, give_up, dry_run }) => {
            let order = prune::Order { keep: *keep, given_up: give_up, dry_run: *dry_run };
            Place::with(dir, async |place| prune::run(place, order, output).await).map(print)
        }
        Some(Verb::Verify { dir, point, no_photos }) => {
            Place::with(dir, async |place| verify::run(place, &point.choice(), !no_photos, output).await)
        }
        None => {
            let order = single::Order {
                operator: &arguments.operator,
                has_photos: !arguments.photos.no_photos,
                data: arguments.photos.data.as_deref(),
                may_be_stale: arguments.allow_stale,
                taken_over: &arguments.take_over,
            };
            let dir = arguments.dir.clone().unwrap_or_default();
            Place::with(&dir, async |place| single::run(place, &order, output).await).map(print)
        }
    }
}
