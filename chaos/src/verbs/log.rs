//! `rakit-chaos log`.

use std::process::ExitCode;

use chaos::live::log::{self, LogBug, Plan};
use clap::Args;

use super::{CommonArguments, code_of, play};
use crate::output::print_stderr;

/// The arguments of `log`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Inject only this bug; repeatable. Default: all
    #[arg(long = "inject", alias = "plant", value_name = "BUG", value_enum)]
    bug: Vec<LogBug>,
    /// How long the offline witness stays away, on the nodes' clocks
    #[arg(long, value_name = "N", default_value_t = 24, value_parser = clap::value_parser!(u8).range(1..))]
    hours_offline: u8,
    #[command(flatten)]
    common: CommonArguments,
}

pub(crate) fn run(arguments: &Arguments) -> ExitCode {
    let (bugs, parent_dir) = (arguments.bug.clone(), arguments.common.dir.clone());
    let hours_offline = arguments.hours_offline;
    code_of(&play(&arguments.common, |rakit| {
        log::run(&Plan { bugs, hours_offline, rakit, parent_dir }, &mut print_stderr)
    }))
}
