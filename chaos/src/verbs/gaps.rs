//! `rakit-chaos gaps`.

use std::process::ExitCode;

use chaos::live::gaps::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::{SKIPPED, complain};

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
    #[arg(long)]
    beside_etcd: bool,
    /// Report gaps above their limit, but do not fail
    #[arg(long)]
    unjudged: bool,
    #[command(flatten)]
    ground: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (handovers, kills, beside_etcd) = (arguments.handovers, arguments.kills, arguments.beside_etcd);
    let (below, judged) = (arguments.ground.dir.clone(), !arguments.unjudged);
    let played = play(&arguments.ground, |rakit| {
        gaps::run(&Plan { handovers, kills, rakit, below, beside_etcd, judged }, &mut complain)
    });
    match played {
        Ok(gaps) if gaps.skipped.is_some() => ExitCode::from(SKIPPED),
        played => code_of(&played),
    }
}
