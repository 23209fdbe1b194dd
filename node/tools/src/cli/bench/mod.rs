//! `rakit bench`: benchmarks a disk or a running cluster.
//!
//! Invariant: a benchmark does not change the cluster's count.

mod cluster;
mod disk;
mod times;

use clap::{Args, Subcommand};
use node_client::output::Output;
use node_setup::failure::Failure;

#[derive(Debug, Args)]
pub struct Arguments {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Measure how long a disk takes to flush, and which timer profile goes with it
    Disk(disk::Arguments),
    /// Measure writes and linearizable reads through all nodes; every write is refused in the end, so nothing is counted
    Cluster(Box<cluster::Arguments>),
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Verb::Disk(arguments) => disk::run(arguments, output),
        Verb::Cluster(arguments) => cluster::run(arguments, output),
    }
}
