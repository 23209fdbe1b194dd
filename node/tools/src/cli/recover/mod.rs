//! `rakit recover`: uses the data of one surviving node to recover from the loss of a majority, or from a log
//! entry that cannot be applied.
//!
//! Invariant: `plan` changes nothing. `apply` never changes the old data. It writes new data elsewhere, and only after
//! the operator has listed the voters that are given up as lost.

mod apply;
mod assessment;
mod backups;
mod bad_entries;
mod plan;

use std::path::PathBuf;

use clap::Subcommand;
use node_client::output::Output;
use node_setup::failure::Failure;

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Compare the data of all survivors, propose the best, and show what may be lost
    /// | Melihat data semua simpul yang selamat, mengusulkan yang terbaik, menyebut apa yang mungkin hilang
    Plan {
        /// Data directory of a survivor that is stopped; may be repeated
        /// | Direktori data simpul yang selamat dan sudah dihentikan; boleh berulang
        #[arg(value_name = "DIR", required = true)]
        dir: Vec<PathBuf>,
        #[command(flatten)]
        limit: bad_entries::EntryLimit,
        #[command(flatten)]
        backups: backups::Backups,
    },
    /// Create a single-node cluster from the best survivor
    /// | Membuat klaster baru dengan satu simpul dari data yang terbaik
    Apply(apply::Arguments),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Plan { dir, limit, backups } => plan::run(dir, *limit, backups, output),
        Verb::Apply(arguments) => apply::run(arguments, output),
    }
}
