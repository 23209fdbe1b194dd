//! `rakit verify`: checks a proof offline, or recounts all results from the public files.

mod receipt;
mod results;
mod verdict;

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
    /// Check the proof of a receipt or of a station's totals, offline
    Receipt(receipt::Arguments),
    /// Count all forms of the log again and compare the published totals
    Results(results::Arguments),
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    match &arguments.verb {
        Verb::Receipt(arguments) => receipt::run(arguments, output),
        Verb::Results(arguments) => results::run(arguments, output),
    }
}
