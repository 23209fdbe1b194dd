//! `rakit recover`: recovers from the loss of a majority with the data of one surviving node.
//!
//! Invariant: `plan` changes nothing. `apply` only reads the old data and writes new data elsewhere, after the operator
//! has named the voters that are given up.

mod apply;
mod assessment;
pub(crate) mod attachments;
mod plan;

use std::path::PathBuf;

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
    /// Compare the data of all survivors, propose the best, and show what may be lost
    Plan {
        /// Data directory of a survivor that is stopped; may be repeated
        #[arg(value_name = "DIR", required = true)]
        dir: Vec<PathBuf>,
    },
    /// Create a single-node cluster from the best survivor
    Apply(apply::Arguments),
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Verb::Plan { dir } => plan::run(dir, output),
        Verb::Apply(arguments) => apply::run(arguments, output),
    }
}
