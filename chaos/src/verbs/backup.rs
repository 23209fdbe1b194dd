//! `rakit-chaos backup`.

use std::process::ExitCode;

use chaos::live::backup::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::print_stderr;

/// The arguments of `backup`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Writes before the backup, before the first kill, and before the last two kills
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    writes: u64,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let parent_dir = arguments.common.dir.clone();
    let played = play(&arguments.common, |rakit| {
        backup::run(&Plan { writes: arguments.writes, rakit, parent_dir }, &mut print_stderr)
    });
    code_of(&played)
}
