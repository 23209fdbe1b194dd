//! `rakit backup`: takes a backup of a running cluster, or follows its log; lists, verifies and prunes backups.
//!
//! Invariant: a backup is reported as complete only after every byte was read back from disk.

pub(crate) mod attachments;
mod catalog;
mod check;
mod follow;
mod list;
mod lock;
mod log_files;
mod log_survey;
mod place;
mod point;
mod source;
mod take;
mod typed_time;
mod verify;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use node_setup::failure::Failure;

pub use self::check::BackupCheck;
pub use self::place::Place;
pub use self::point::{CheckedState, PointArguments};
use node_client::operator::Operator;
use node_client::output::Output;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Directory of backups, created if missing; or an S3 address
    /// | Direktori cadangan, dibuat bila belum ada; atau alamat S3
    #[arg(value_name = "DIR", required = true)]
    dir: Option<PathBuf>,
    /// Data directory of the node on this machine; its photos are copied too
    /// | Direktori data simpul di mesin ini; fotonya ikut disalin
    #[arg(long, value_name = "DATA")]
    photos: Option<PathBuf>,
    /// Accept a state that no leader confirms, after the loss of a majority
    /// | Menerima keadaan yang tidak dipastikan pemimpin, sesudah mayoritas hilang
    #[arg(long)]
    allow_stale: bool,
    #[command(flatten)]
    operator: Operator,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Keep copying the log and the photos, and take full backups, until stopped
    /// | Terus menyalin log dan foto, dan mengambil cadangan penuh, sampai dihentikan
    Follow(follow::Arguments),
    /// End the alarm about a continuous backup that was stopped on purpose
    /// | Mengakhiri peringatan tentang cadangan berkelanjutan yang sengaja dihentikan
    Unfollow(Operator),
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
        /// Number of backups to keep of each epoch
        /// | Banyaknya cadangan yang disimpan dari setiap epoch
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        keep: u32,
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
    },
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let print = |(value, line): (serde_json::Value, String)| output.answer(&value, || line);
    match &arguments.verb {
        Some(Verb::Follow(arguments)) => follow::run(arguments, output),
        Some(Verb::Unfollow(operator)) => follow::unfollow(operator, output),
        Some(Verb::List { dir }) => Place::with(dir, |place| list::list(place, output)),
        Some(Verb::Prune { dir, keep, dry_run }) => {
            Place::with(dir, |place| list::prune(place, *keep, *dry_run)).map(print)
        }
        Some(Verb::Verify { dir, point }) => Place::with(dir, |place| verify::run(place, point, output)),
        None => {
            let request = take::Request {
                operator: &arguments.operator,
                photos: arguments.photos.as_deref(),
                may_be_stale: arguments.allow_stale,
                node: None,
            };
            let dir = arguments.dir.clone().unwrap_or_default();
            Place::with(&dir, |place| take::run(place, &request, output)).map(print)
        }
    }
}
