//! `rakit-chaos flood`.

use std::process::ExitCode;

use clap::Args;

use super::{CommonArguments, code_of};
use crate::output::print_stderr;

/// The arguments of `flood`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Length of each flood, and of the quiet periods
    #[arg(long, value_name = "S", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(Arguments { seconds, common }: &Arguments) -> ExitCode {
    let flood = |rakit| chaos::live::flood::run(rakit, common.dir.clone(), *seconds, &mut print_stderr);
    code_of(&common.rakit().and_then(flood))
}
