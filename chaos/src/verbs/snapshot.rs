//! `rakit-chaos snapshot`.

use std::process::ExitCode;

use chaos::live::snapshot::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::print_stderr;

const MEBIBYTE: u64 = 1024 * 1024;

/// The arguments of `snapshot`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Size of the snapshot in GiB
    #[arg(long, value_name = "N", default_value_t = 2, conflicts_with = "megabytes")]
    gigabytes: u64,
    /// Size of the snapshot in MiB, for smaller runs
    #[arg(long, value_name = "N")]
    megabytes: Option<u64>,
    /// Number of interruptions. They cycle through: kill the receiver, close its connections, kill the leader
    #[arg(long, value_name = "N", default_value_t = 2)]
    cuts: u32,
    #[command(flatten)]
    common: CommonArguments,
    /// Report slow writes and leader changes, but do not fail
    #[arg(long, alias = "unjudged")]
    no_latency_limits: bool,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let megabytes = arguments.megabytes.unwrap_or_else(|| arguments.gigabytes.saturating_mul(1024));
    let bytes = megabytes.saturating_mul(MEBIBYTE);
    let (cuts, enforce_limits) = (arguments.cuts, !arguments.no_latency_limits);
    let parent_dir = arguments.common.dir.clone();
    let played = play(&arguments.common, |rakit| {
        snapshot::run(&Plan { bytes, cuts, rakit, parent_dir, enforce_limits }, &mut print_stderr)
    });
    code_of(&played)
}
