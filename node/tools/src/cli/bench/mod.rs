//! `rakit bench`: benchmarks a disk or a running cluster.
//!
//! Invariant: a benchmark does not change the election results.

mod cluster;
mod disk;
mod times;

use clap::Subcommand;
use node_client::output::Output;
use node_setup::failure::Failure;

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Measure how long a disk takes to flush, and which timer profile goes with it
    /// | Mengukur lama diska menulis sampai tuntas, dan profil waktu yang cocok
    Disk(disk::Arguments),
    /// Measure writes and linearizable reads through all nodes; the cluster refuses each write, so no votes are added
    /// | Mengukur tulisan dan bacaan linearizable lewat semua simpul; setiap tulisan akhirnya ditolak, jadi tidak ada
    /// yang dihitung
    Cluster(Box<cluster::Arguments>),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Disk(arguments) => disk::run(arguments, output),
        Verb::Cluster(arguments) => cluster::run(arguments, output),
    }
}
