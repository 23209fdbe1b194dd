//! `rakit backup`: takes a backup of a running cluster; lists, verifies and prunes backups.
//!
//! Invariant: a backup is reported as complete only after every byte was read back from disk.

mod list;
pub(crate) mod photos;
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

use crate::operator::Operator;
use crate::output::Output;

/// Arguments of `rakit backup`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Directory of backups; created if missing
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
        /// Directory of backups
        #[arg(value_name = "DIR")]
        dir: PathBuf,
    },
    /// Remove all backups but the newest ones; photos stay
    Prune {
        /// Directory of backups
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
        /// Directory of backups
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
        Some(Verb::List { dir }) => list::list(dir, output),
        Some(Verb::Prune { dir, keep, dry_run }) => list::prune(dir, *keep, *dry_run, output),
        Some(Verb::Verify { dir, id }) => verify::run(dir, id.as_deref(), output),
        None => {
            let dir = arguments.dir.clone().unwrap_or_default();
            take::run(&dir, arguments.photos.as_deref(), (&arguments.operator, arguments.allow_stale), output)
        }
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

/// Temporary directory for a database that is opened only for checking. Removed on drop.
struct Scratch(PathBuf);

impl Scratch {
    fn make() -> Result<Self, Failure> {
        let mut random = [0; 8];
        getrandom::fill(&mut random).map_err(|error| Failure::failed(error.to_string()))?;
        let name = tally::ids::hex(&random);
        let path = std::env::temp_dir().join(format!("rakit-verify-{name}"));
        node_setup::durable::create_directory(&path).map_err(|error| {
            let shown = path.display();
            Failure::failed(format!("{shown}: {error}"))
        })?;
        Ok(Self(path))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Best effort: it holds only references to the backup's files and the database's own log.
        drop(std::fs::remove_dir_all(&self.0));
    }
}

/// Checks every byte and row of a backup, without changing it.
pub fn check(dir: &Path, id: Option<&str>) -> Result<BackupCheck, Failure> {
    let directory = BackupDirectory::open(RocksDisk::new(dir)).map_err(|error| data::refused(&error))?;
    let manifest = manifest(&directory, dir, id)?;
    let faults = directory.faults(&manifest).map_err(|error| Failure::failed(error.to_string()))?;
    if !faults.is_empty() {
        return Err(damaged(&faults));
    }
    let scratch = Scratch::make()?;
    let verified = directory.verify_rows(&manifest, &RocksDisk::new(&scratch.0));
    let verified = verified.map_err(|error| Failure::failed(error.to_string()))?;
    Ok(BackupCheck { directory, verified })
}
