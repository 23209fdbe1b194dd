//! `rakit backup`: takes a backup of a running cluster; lists, verifies and prunes backups.
//!
//! Invariant: a backup is reported as complete only after every byte was read back from disk.

pub(crate) mod attachments;
mod list;
mod lock;
mod place;
mod scratch;
mod source;
mod take;
mod verify;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use node_setup::failure::Failure;
use node_setup::messages::complain;
use node_setup::{data, text};
use store::RocksDisk;
use store::backup::{BackupDirectory, BackupManifest, Fault, VerifiedBackup};

pub use self::place::Place;
use self::scratch::Scratch;
use node_client::operator::{Operator, block_on};
use node_client::output::Output;

/// Arguments of `rakit backup`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Directory of backups, created if missing; or an S3 address
    #[arg(value_name = "DIR", required = true)]
    dir: Option<PathBuf>,
    /// Data directory of the node on this machine; its photos are copied too
    #[arg(long, value_name = "DATA")]
    photos: Option<PathBuf>,
    /// Accept a state that no leader confirms, after the loss of a majority
    #[arg(long)]
    allow_stale: bool,
    #[command(flatten)]
    operator: Operator,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List the backups of a directory, oldest first
    List {
        /// Directory of backups, or an S3 address
        #[arg(value_name = "DIR")]
        dir: PathBuf,
    },
    /// Remove all backups but the newest ones; photos stay
    Prune {
        /// Directory of backups, or an S3 address
        #[arg(value_name = "DIR")]
        dir: PathBuf,
        /// Number of backups to keep
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
        keep: u32,
        /// Say what would be removed, and remove nothing
        #[arg(long)]
        dry_run: bool,
    },
    /// Check every byte and row of a backup
    Verify {
        /// Directory of backups, or an S3 address
        #[arg(value_name = "DIR")]
        dir: PathBuf,
        /// Name of the backup; default: the newest
        #[arg(long, value_name = "ID")]
        id: Option<String>,
    },
}

/// Runs the command.
pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Some(Verb::List { dir }) => Place::with(dir, |place| list::list(place, output)),
        Some(Verb::Prune { dir, keep, dry_run }) => {
            Place::with(dir, |place| list::prune(place, *keep, *dry_run, output))
        }
        Some(Verb::Verify { dir, id }) => Place::with(dir, |place| verify::run(place, id.as_deref(), output)),
        None => Place::with(&arguments.dir.clone().unwrap_or_default(), |place| {
            take::run(
                place,
                arguments.photos.as_deref(),
                (&arguments.operator, arguments.allow_stale),
                output,
            )
        }),
    }
}

/// A backup that was verified, and the directory it is in.
pub struct BackupCheck {
    /// The directory.
    pub directory: BackupDirectory<RocksDisk>,
    /// The backup.
    pub verified: VerifiedBackup,
}

/// Summarises a backup's faults in one line.
fn damaged(faults: &[Fault]) -> Failure {
    let lines: Vec<String> =
        faults.iter().map(|Fault { file, detail }| format!("{file}: {detail}")).collect();
    let lines = lines.join("; ");
    Failure::failed(text!("cadangan rusak: {lines}", "the backup is damaged: {lines}"))
}

/// The backups whose manifest is intact, oldest first. Warns about the others.
fn intact(directory: &BackupDirectory<RocksDisk>) -> Result<Vec<String>, Failure> {
    let ids = directory.list().map_err(|error| data::refused(&error))?;
    let (intact, damaged): (Vec<_>, Vec<_>) = ids.into_iter().partition(|id| directory.is_intact(id));
    for id in damaged {
        complain(&text!(
            "peringatan: daftar isi cadangan {id} rusak dan dilewati; periksa diska ini",
            "warning: the manifest of backup {id} is damaged and is skipped; check this disk"
        ));
    }
    Ok(intact)
}

/// The manifest of the named backup, or of the newest.
fn manifest(
    directory: &BackupDirectory<RocksDisk>,
    dir: &Path,
    id: Option<&str>,
) -> Result<BackupManifest, Failure> {
    let ids = directory.list().map_err(|error| data::refused(&error))?;
    let wanted = id.map(str::to_owned).or_else(|| ids.last().cloned());
    let Some(id) = wanted.filter(|id| ids.contains(id)) else {
        let shown = dir.display();
        return Err(Failure::precondition(text!(
            "{shown}: tidak ada cadangan seperti itu",
            "{shown}: there is no such backup"
        )));
    };
    directory.manifest(&id).map_err(|error| {
        Failure::failed(text!(
            "{error}; ambil cadangan baru, atau pilih yang lain dari `rakit backup list` dengan --id",
            "{error}; take a new backup, or choose another from `rakit backup list` with --id"
        ))
    })
}

/// Checks every byte and row of a backup, without changing it.
pub fn check(place: &mut Place, id: Option<&str>) -> Result<BackupCheck, Failure> {
    block_on(place.fetch_manifests())?;
    let directory =
        BackupDirectory::open(RocksDisk::new(place.dir())).map_err(|error| data::refused(&error))?;
    let manifest = manifest(&directory, place.dir(), id)?;
    block_on(place.fetch_objects(&manifest, None))?;
    let faults = directory.faults(&manifest).map_err(|error| Failure::failed(error.to_string()))?;
    if !faults.is_empty() {
        return Err(damaged(&faults));
    }
    let scratch = Scratch::make()?;
    let verified = directory.verify_rows(&manifest, &RocksDisk::new(&scratch.0));
    let verified = verified.map_err(|error| Failure::failed(error.to_string()))?;
    Ok(BackupCheck { directory, verified })
}
