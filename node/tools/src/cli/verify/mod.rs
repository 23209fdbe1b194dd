//! `rakit verify`: checks a proof offline, or recounts all results from the public files.

mod receipt;
mod results;
mod verdict;

use clap::Subcommand;
use node_client::output::Output;
use node_setup::failure::Failure;

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Check the proof of a receipt or of a station's totals, offline
    /// | Memeriksa bukti tanda terima atau total sebuah TPS, tanpa jaringan
    Receipt(receipt::Arguments),
    /// Count all forms of the log again and compare the published totals
    /// | Menghitung ulang semua formulir dalam log dan membandingkan total yang diumumkan
    Results(results::Arguments),
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Receipt(arguments) => receipt::run(arguments, output),
        Verb::Results(arguments) => results::run(arguments, output),
    }
}
