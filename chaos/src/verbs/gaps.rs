//! `rakit-chaos gaps`.

use std::process::ExitCode;

use chaos::live::gaps::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::{SKIPPED, print_stderr};

/// The arguments of `gaps`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Number of leadership transfers
    #[arg(long, value_name = "N", default_value_t = 50)]
    handovers: u32,
    /// Number of leader kills
    #[arg(long, value_name = "N", default_value_t = 50)]
    kills: u32,
    /// Run the same kills on etcd for comparison, with its default timers and with shorter ones
    #[arg(long, alias = "beside-etcd")]
    compare_etcd: bool,
    /// Report gaps above their limit, but do not fail
    #[arg(long, alias = "unjudged")]
    no_latency_limits: bool,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (handovers, kills, compare_etcd) = (arguments.handovers, arguments.kills, arguments.compare_etcd);
    let (parent_dir, enforce_limits) = (arguments.common.dir.clone(), !arguments.no_latency_limits);
    let played = play(&arguments.common, |rakit| {
        gaps::run(
            &Plan { handovers, kills, rakit, parent_dir, compare_etcd, enforce_limits },
            &mut print_stderr,
        )
    });
    match played {
        Ok(gaps) if gaps.skipped.is_some() => ExitCode::from(SKIPPED),
        played => code_of(&played),
    }
}
