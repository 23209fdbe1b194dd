//! `rakit-chaos members`.

use std::process::ExitCode;

use chaos::live::members::{self, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::print_stderr;

/// The arguments of `members`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Rounds that kill the leader during a change; each has a promotion and a removal
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u32).range(..=11))]
    interruptions: u32,
    /// Skip slow cases: commands refused only after a deadline, a removed node that returns, concurrent changes
    #[arg(long)]
    short: bool,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (interruptions, short) = (arguments.interruptions, arguments.short);
    let parent_dir = arguments.common.dir.clone();
    let played = play(&arguments.common, |rakit| {
        members::run(&Plan { interruptions, short, rakit, parent_dir }, &mut print_stderr)
    });
    code_of(&played)
}
