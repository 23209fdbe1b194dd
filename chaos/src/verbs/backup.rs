//! `rakit-chaos backup`.

use std::process::ExitCode;

use chaos::live::backup::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::complain;

/// The arguments of `backup`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Writes before the backup, before the first kill, and before the last two kills
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    writes: u64,
    #[command(flatten)]
    ground: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let below = arguments.ground.dir.clone();
    let played = play(&arguments.ground, |rakit| {
        backup::run(&Plan { writes: arguments.writes, rakit, below }, &mut complain)
    });
    code_of(&played)
}
